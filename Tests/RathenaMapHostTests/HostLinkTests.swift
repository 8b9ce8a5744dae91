import RathenaBridge
import RathenaMapHost
import RathenaProtocol
import Testing
import Wire

@testable import RathenaTestSupport

@Suite("The char-link of a map-server at its host")
struct HostLinkTests {
  private let player = Made.player(1)
  private let keepalive = [UInt8](hex: "232b")
  private let keepaliveAnswer = [UInt8](hex: "242b")
  private let castles = [UInt8](hex: "4030 0400")

  @Test func aPetThatTheLastMapServerHasAskedForArrivesOnce() {
    var rig = HostLinkRig.serving()
    let pet = Made.numbers(0x3881, player.account, 0)
    rig.up(
      written(14) {
        $0.u16(0x3081)
        for field in [player.account, player.character, 7] { $0.u32(field) }
      })
    for _ in 0..<2 { rig.down(pet) }
    #expect(rig.toMapServer.count { $0 == pet } == 1)
  }

  @Test(
    "from the start to play: nothing that it says of itself is numbered, all else is, and saves go to the outbox too")
  func start() {
    var rig = HostLinkRig(HostLink(reign: Rig.reign(1), after: 40))
    rig.up(HostLinkRig.login)
    #expect(rig.toBridge.isEmpty && rig.link.state == .notLoggedIn)
    rig.handle(.bridgeOpened)
    #expect(rig.toBridge == [.init(bytes: HostLinkRig.login, sequence: 0)])
    rig.down([UInt8](hex: "f92a 00"))
    rig.down(Made.storageTable)
    #expect(rig.link.state == .standby && rig.events == [.loggedIn])
    rig.up(HostLinkRig.maps + castles + keepalive)
    #expect(rig.toBridge.last == .init(bytes: HostLinkRig.maps, sequence: 0))
    #expect(rig.link.state == .standby && rig.asks == 0)
    rig.down(Made.welcome)
    rig.down(Made.fameLists)
    #expect(rig.link.state == .serving && rig.events == [.loggedIn, .serving] && rig.asks == 1)
    #expect(
      rig.toMapServer == [
        [UInt8](hex: "f92a 00"), Made.storageTable, keepaliveAnswer, Made.welcome, Made.fameLists,
      ])
    // The outbox has not said that it is through: a save waits there, the rest here.
    rig.forget()
    rig.up(Made.users([]))
    rig.up(Made.save(player, value: 1))
    rig.up(Made.authRequest(Made.player(2)))
    #expect(rig.toBridge == [.init(bytes: Made.users([]), sequence: 0)])
    #expect(rig.saves == [.init(bytes: Made.save(player, value: 1), sequence: 41, isSent: false)])
    rig.handle(.resent)
    // It asks for the guilds of its castles when it knows them: the answers are for who serves.
    #expect(
      rig.toBridge.suffix(3) == [
        .init(bytes: castles, sequence: 0), .init(bytes: Made.users([]), sequence: 42),
        .init(bytes: Made.authRequest(Made.player(2)), sequence: 43),
      ])
    rig.up(Made.save(player, value: 2))
    #expect(rig.toBridge.last == .init(bytes: Made.save(player, value: 2), sequence: 44))
    #expect(rig.saves.last == .init(bytes: Made.save(player, value: 2), sequence: 44, isSent: true))
    rig.handle(.taken(90))
    rig.up(Made.offline(player))
    #expect(rig.toBridge.last == .init(bytes: Made.offline(player), sequence: 91))
  }

  @Test("a bridge that is away: keepalive answered, saves kept, what has a key held, the rest dropped")
  func away() {
    var rig = HostLinkRig.serving()
    rig.down(Made.authAccepted(player))
    rig.down(Made.authAccepted(Made.player(2)))
    rig.down(Made.authAccepted(Made.player(3)))
    rig.handle(.bridgeClosed)
    rig.forget()
    let registry = [UInt8](hex: "0430 1400 81841e00 f1490200 0000 00000000 0000")
    rig.up(keepalive + Made.save(player, value: 1) + Made.save(Made.player(2), final: true) + registry)
    rig.up(Made.offline(Made.player(3)) + Made.authRequest(Made.player(4)) + [UInt8](hex: "082b 01000000 fe2a 0500"))
    #expect(rig.toMapServer == [keepaliveAnswer])
    #expect(rig.toBridge.isEmpty && rig.closes == 0 && rig.link.state == .serving)
    #expect(rig.saves.map(\.sequence) == [2, 3, 4] && rig.saves.allSatisfy { !$0.isSent })
    #expect(rig.link.counters.held == 2 && rig.link.counters.droppedAway == 2)
    rig.down(Made.kick(player))
    #expect(rig.toMapServer.count == 1)

    // Another bridge: it hears who this is, who plays here, what the outbox has, and then what was held.
    rig.forget()
    rig.handle(.bridgeOpened)
    #expect(
      rig.toBridge == [
        .init(bytes: HostLinkRig.login, sequence: 0), .init(bytes: HostLinkRig.maps, sequence: 0),
        .init(bytes: Made.users([player]), sequence: 0), .init(bytes: Made.users([player]), sequence: 5),
        .init(bytes: Made.offline(Made.player(3)), sequence: 6),
        .init(bytes: Made.authRequest(Made.player(4)), sequence: 7),
      ])
    #expect(rig.asks == 1 && rig.events.isEmpty)
    // The map-server is not told a second time what it must hear once; fame lists may come again.
    #expect(rig.toMapServer == [Made.saveAnswer(Made.player(2)), Made.fameLists])
    rig.down(Made.welcome)
    #expect(rig.asks == 1 && rig.toMapServer.count == 2)
  }

  @Test("with outbox and multiplexer: a bridge without a table takes over, and every save arrives once and in order")
  func anotherBridge() {
    var host = HostLinkRig.serving()
    host.down(Made.authAccepted(player))
    host.handle(.bridgeClosed)
    host.answers = false
    var outbox = OutboxRig()
    outbox.handle(.owner(Rig.reign(1)))
    host.forget()
    let saves = [
      Made.save(player, value: 1), Made.save(player, value: 2), Made.save(Made.player(2), final: true, value: 3),
    ]
    for save in saves { host.up(save) }
    for save in host.saves { outbox.frame(save.bytes, Rig.reign(1), save.sequence, isSent: save.isSent) }

    var rig = Rig.stage(serving: 0)
    rig.handle(.owner(ShardID(rawValue: 1), Rig.reign(1)))
    rig.handle(.streamOpened(StreamID(5), Rig.reign(1), process: ProcessNumber(1), door: Made.door(1)))
    rig.forget()
    func carry() {
      for frame in host.toBridge {
        frame.bytes.withUnsafeBytes { rig.handle(.frame($0, StreamID(5), Epoch(1), sequence: frame.sequence)) }
      }
      host.toBridge = []
      for frame in rig.takeDownstream(StreamID(5)) { host.down(frame) }
    }
    host.handle(.bridgeOpened)
    outbox.handle(.bridgeOpened)
    for _ in 0..<3 { carry() }
    #expect(host.asks == 1)
    // By its list he is taken in; 2 has played out meanwhile.
    #expect(rig.takeUpstream() == [Made.online(player)])
    outbox.handle(.resend(Rig.reign(1)))
    for case .kept(_, let sequence, let bytes) in outbox.takeToBridge() {
      bytes.withUnsafeBytes { rig.handle(.frame($0, StreamID(5), Epoch(1), sequence: sequence)) }
    }
    host.handle(.resent)
    host.up(Made.save(player, value: 9))
    carry()
    // What nobody knows to be there is refused, and journaled; a bridge with a table would have passed it.
    #expect(rig.upstream == [saves[1], Made.save(player, value: 9)])
    #expect(rig.journal.map(\.bytes) == [saves[2]])
    rig.prove()
    for taken in rig.taken { outbox.handle(.taken(taken.reign, sequence: taken.sequence)) }
    #expect(outbox.log.isEmpty)
  }

  @Test(
    "script variables are told in three parts, one by the login-server: what a bridge did not bring is asked for again")
  func variablesInPart() {
    var rig = HostLinkRig.serving()
    rig.down(Made.authAccepted(player))
    let told = { (scope: String) in [UInt8](hex: "0438 1000 81841e00 f1490200 \(scope) 00 0000") }
    rig.up([UInt8](hex: "0530 81841e00 f1490200 010101"))
    rig.down(told("03"))
    rig.down(told("02"))
    rig.handle(.bridgeClosed)
    rig.forget()
    rig.handle(.bridgeOpened)
    #expect(rig.toBridge.last?.bytes == [UInt8](hex: "0530 81841e00 f1490200 010000"))
    rig.down(told("01"))
    rig.handle(.bridgeClosed)
    rig.forget()
    rig.handle(.bridgeOpened)
    #expect(!rig.toBridge.contains { $0.bytes.command == Command.askRegistry })
  }

  @Test("an answer about clans that is lost with a bridge: it begins anew; so it does when it asks nobody")
  func clansLost() {
    let clans = [UInt8](hex: "a030")
    var rig = HostLinkRig.serving()
    rig.up(clans)
    rig.handle(.bridgeClosed)
    #expect(rig.closes == 1 && rig.events == [.beginsAnew] && rig.link.state == .gone)
    rig = HostLinkRig.serving()
    rig.up(clans)
    rig.down([UInt8](hex: "a038 0400"))
    rig.handle(.bridgeClosed)
    #expect(rig.closes == 0)
    rig.up(clans + Made.save(player))
    #expect(rig.closes == 1 && rig.saves.isEmpty)
  }

  @Test("castles are asked for again at each bridge until there is an answer")
  func castlesAreAskedAgain() {
    var rig = HostLinkRig.serving()
    rig.up(castles)
    for _ in 0..<2 {
      rig.handle(.bridgeClosed)
      rig.forget()
      rig.handle(.bridgeOpened)
      #expect(rig.toBridge.suffix(2).map(\.bytes) == [castles, Made.users([])] && rig.closes == 0)
    }
    rig.down([UInt8](hex: "4038 0500 01"))
    rig.handle(.bridgeClosed)
    rig.forget()
    rig.handle(.bridgeOpened)
    #expect(!rig.toBridge.contains { $0.bytes == castles })
  }

  @Test("an unknown command closes the link and is reported; what came before it counts, nothing after it does")
  func fault() {
    var rig = HostLinkRig.serving()
    rig.up(Made.save(player) + [UInt8](hex: "992b 0000") + Made.save(player))
    #expect(rig.saves.count == 1 && rig.closes == 1)
    #expect(rig.events == [.fault(.unknown(0x2b99))] && rig.link.state == .gone)
    rig.up(Made.save(player))
    rig.handle(.bridgeOpened)
    rig.down(Made.welcome)
    #expect(rig.saves.count == 1 && rig.closes == 1 && rig.toBridge.count == 1)
    // What the map-server could not frame does not reach it.
    rig = HostLinkRig.serving()
    rig.down([UInt8](hex: "992b"))
    rig.down([UInt8](hex: "212b 00"))
    #expect(rig.toMapServer.isEmpty && rig.link.counters.malformed == 2)
  }

  @Test("who serves is asked for a sign of life by the number of players that it knows; the answer stays here")
  func ping() {
    var rig = HostLinkRig()
    rig.answers = true
    rig.handle(.bridgeOpened)
    rig.handle(.ping)
    #expect(rig.toMapServer.isEmpty)
    rig.up(Made.login(LinkAddress(ipv4: 0x7f00_0001, port: 17_001)))
    rig.up(Made.mapList(Rig.shardMaps(1)))
    #expect(rig.link.state == .serving)
    rig.down([UInt8](hex: "002b 2a000000"))
    rig.toMapServer = []
    rig.toBridge = []
    rig.handle(.ping)
    rig.up([UInt8](hex: "232b"))
    #expect(rig.toMapServer == [[UInt8](hex: "002b 2a000000"), [UInt8](hex: "242b")] && rig.toBridge.isEmpty)
  }

  @Test("a player who goes to another map-server while the bridge dies is asked for again, until there is an answer")
  func leavingIsAskedAgain() {
    var rig = HostLinkRig.serving()
    let request = Made.changeServer(Made.player(1), map: "map2", address: Made.door(2))
    rig.up(request)
    #expect(rig.toBridge.map(\.bytes) == [request])
    for _ in 0..<2 {
      rig.forget()
      rig.handle(.bridgeClosed)
      rig.handle(.bridgeOpened)
      #expect(rig.toBridge.last?.bytes == request)
    }
    rig.down(Made.changeAnswer(request))
    rig.forget()
    rig.handle(.bridgeClosed)
    rig.handle(.bridgeOpened)
    #expect(!rig.toBridge.contains { $0.bytes == request })
  }

  @Test("what is held has a limit, and reaching it is told")
  func heldLimit() {
    var rig = HostLinkRig.serving()
    rig.handle(.bridgeClosed)
    let frame = Made.offline(player)
    let room = HostLink.heldLimit / frame.count
    for _ in 0..<(room + 3) { rig.up(frame) }
    #expect(rig.link.counters.held == UInt64(room) && rig.link.counters.heldFull == 3)
    #expect(rig.events.last == .heldFull)
  }

  @Test(
    "every segmentation of what recorded map-servers said gives the same",
    .enabled(if: Capture.isThere, Capture.absence))
  func everySegmentation() throws {
    for stream in try Capture().charLinks where stream.table.length(of: Command.login) != .unknown {
      let whole = try frames(stream.bytes, stream.table)
      var expected = whole.filter { $0 != keepalive && $0.command != Command.ownAddress }
      expected.insert(Made.users([]), at: 2)
      var once = HostLinkRig()
      once.answers = true
      once.handle(.bridgeOpened)
      // It waits for answers twice; all else came as it liked.
      #expect(whole[..<2].map(\.command) == [Command.login, Command.mapList])
      let handshake = whole[0].count + whole[1].count
      once.up(whole[0])
      once.up(whole[1])
      once.up(Array(stream.bytes[handshake...]))
      #expect(once.toBridge.map(\.bytes) == expected, "\(stream.name)")
      let numbers = once.toBridge.map(\.sequence).filter { $0 > 0 }
      #expect(numbers == Array(1...UInt64(numbers.count)))
      #expect(once.saves.count > 3 && once.link.counters.toBridge == UInt64(expected.count))

      // Byte by byte.
      var grown = HostLinkRig()
      grown.answers = true
      grown.handle(.bridgeOpened)
      var (place, start) = (0, 0)
      for split in 1...stream.bytes.count {
        grown.up([stream.bytes[split - 1]])
        if split == start + whole[place].count {
          (place, start) = (place + 1, split)
          continue
        }
        let end = start + whole[place].count
        // The rest in one piece, from the first and last bytes of a frame and every 61st between: the cutter's own tests try all.
        guard split - start < 8 || end - split < 8 || split % 61 == 0 else { continue }
        var second = grown
        second.up(Array(stream.bytes[split..<end]))
        if whole[place].command == Command.mapList { #expect(second.toBridge.popLast()?.bytes == Made.users([])) }
        let sent = second.toBridge.count - grown.toBridge.count
        let isQuiet = whole[place] == keepalive || whole[place].command == Command.ownAddress
        if sent != (isQuiet ? 0 : 1) || (!isQuiet && second.toBridge.last?.bytes != whole[place]) {
          Issue.record("\(stream.name): split after \(split)")
        }
      }
      #expect(grown.toBridge == once.toBridge && grown.saves == once.saves, "\(stream.name)")
      #expect(grown.toMapServer == once.toMapServer)
    }
  }
}
