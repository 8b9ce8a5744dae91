import RathenaMapHost
import RathenaProtocol
import Testing
import Wire

@testable import RathenaTestSupport

/// The owner of a shard, with its own door (1), a current one (2), one of release 0.2.0 (3) and a volunteer's (4).
private struct StreamRig {
  static let shard = ShardID(rawValue: 1)
  static let charLink = PlainConnectionID(PlainConnectionID.acceptedBit | 1)
  static let playLink = PlainConnectionID(PlainConnectionID.acceptedBit | 2)
  static let tick = [UInt8](hex: "6003 00000000")

  var mesh = FakeMesh()
  var host = MapHost(host: HostID(rawValue: 1))
  /// By player, as are the next three.
  var streams: [PlayerStream] = []
  var received: [[UInt8]] = []
  var input: [[UInt8]] = []
  var ended: Set<Int> = []
  var forcedOut: Set<Int> = []
  var linkBytes: [UInt64: Int] = [:]
  var resets = 0
  private let hasPlayLink: Bool
  private var effects = RathenaEffects()
  private var connections: [PlainConnectionID] = []
  private var decoders: [HostID: BundleDecoder] = [:]

  init(doors: [UInt64], hasPlayLink: Bool = true) {
    self.hasPlayLink = hasPlayLink
    for door: UInt64 in 1...4 {
      mesh.admit(door, .all, class: door == 4 ? 1 : 0)
    }
    handle(.begin)
    handle(.clientPackets(FrameTable.client(date: 2021_11_03)))
    handle(.acting(Self.shard, Epoch(1)))
    handle(.bridgeOpened(HostID(rawValue: 2)))
    handle(.mapServer(Self.charLink, Self.shard, ProcessNumber(1)))
    Made.hostLogin().withUnsafeBytes { socket(.received($0), on: Self.charLink) }
    for frame in [[UInt8](hex: "f92a 00"), Made.welcome] {
      frame.withUnsafeBytes { handle(.bridge(.frame(stream: 1, $0))) }
    }
    handle(.playLink(Self.playLink, Self.shard, ProcessNumber(hasPlayLink ? 1 : 2)))
    for (player, door) in doors.enumerated() {
      streams.append(PlayerStream(door: HostID(rawValue: door), number: UInt64(player)))
      (received, input) = (received + [[]], input + [[]])
      handle(.stream(.open(UInt64(player), Self.shard, Epoch(1)), from: streams[player].door))
      handle(.stream(.keep(UInt64(player), token: 5), from: streams[player].door))
      wait(milliseconds: 250)
    }
  }

  mutating func handle(_ input: MapHostInput) {
    host.handle(input, in: mesh, into: &effects)
    collect()
  }

  mutating func socket(_ input: SocketInput, on connection: PlainConnectionID = playLink) {
    _ = host.handle(input, on: connection, in: mesh, into: &effects)
    collect()
  }

  /// The node reads the output in two parts.
  mutating func write(_ output: [UInt8], to player: Int, cutAt cut: Int = 0) {
    let bytes = hasPlayLink ? output.withUnsafeBytes { PlayFrame.data(connections[player], $0).encoded() } : output
    for part in [bytes.prefix(cut), bytes.dropFirst(cut)] where !part.isEmpty {
      part.withUnsafeBytes { socket(.received($0), on: hasPlayLink ? Self.playLink : connections[player]) }
    }
  }

  mutating func share(_ items: String, with player: Int) {
    let frame = [UInt8](hex: items).withUnsafeBytes { PlayFrame.shared(connections[player], items: $0).encoded() }
    frame.withUnsafeBytes { socket(.received($0)) }
  }

  mutating func close(_ player: Int) {
    guard hasPlayLink else { return socket(.closed, on: connections[player]) }
    PlayFrame.close(connections[player]).encoded().withUnsafeBytes { socket(.received($0)) }
  }

  /// Answers all pings so far.
  mutating func answerPings() {
    for _ in 0..<20 { Made.batch([0x23, 0x2b]).withUnsafeBytes { socket(.received($0), on: Self.charLink) } }
  }

  mutating func act(_ player: Int, _ packet: [UInt8] = tick) {
    packet.withUnsafeBytes { handle(.stream(.toServer(streams[player].number, $0), from: streams[player].door)) }
  }

  mutating func resume(_ player: Int, at door: UInt64) {
    let old = streams[player]
    streams[player] = PlayerStream(door: HostID(rawValue: door), number: old.number + 1_000)
    let message = PlayerMessage.takeOver(
      old.number + 1_000, from: old, token: 5, offset: UInt64(received[player].count))
    handle(.stream(message, from: streams[player].door))
  }

  mutating func setLink(to door: UInt64, isFull: Bool) { mesh.underWay[HostID(rawValue: door)] = isFull ? 1 << 20 : 0 }

  mutating func wait(milliseconds: UInt64) {
    let end = mesh.now.monotonic + Nanoseconds.milliseconds(milliseconds)
    while let (index, next) = effects.deadlines.enumerated().min(by: { $0.element.at < $1.element.at }), next.at <= end
    {
      effects.deadlines.remove(at: index)
      mesh.now.monotonic = max(mesh.now.monotonic, next.at)
      handle(.deadline(next.timer))
    }
    mesh.now.monotonic = end
  }

  private mutating func collect() {
    for (door, message) in effects.toPlayerLinks { receive(effects.bytes(of: message), at: door) }
    for action in effects.actions {
      if case .reset = action { resets += 1 }
      if case .open(let connection, _) = action { connections.append(connection) }
      guard case .write(let target, let message) = action else { continue }
      let bytes = effects.bytes(of: message)
      switch target == Self.playLink ? try? PlayFrame(bytes) : PlayFrame.data(target, bytes) {
      case .open(let connection, _): connections.append(connection)
      case .data(let connection, let bytes):
        if let player = connections.firstIndex(of: connection) { input[player] += bytes }
      case .close, .shared, nil: break
      }
    }
    effects.toPlayerLinks = []
    effects.removeAll()
  }

  private mutating func receive(_ message: UnsafeRawBufferPointer, at door: HostID) {
    linkBytes[door.rawValue, default: 0] += message.count
    func deliver(_ number: UInt64, _ output: UnsafeRawBufferPointer) {
      let player = Int(number % 1_000)
      if streams[player] == PlayerStream(door: door, number: number), !ended.contains(player) {
        received[player] += output
      }
    }
    switch message.first == OutputBundle.kind ? nil : try? PlayerMessage(message) {
    case .toClient(let number, let output): deliver(number, output)
    case .ended(let number): ended.insert(Int(number % 1_000))
    case .forcedOut(let number):
      ended.insert(Int(number % 1_000))
      forcedOut.insert(Int(number % 1_000))
    case .some: break
    case nil:
      let isSound = decoders[door, default: BundleDecoder()].expand(message, deliver)
      #expect(isSound)
    }
  }
}

@Suite struct PlayerStreamTests {
  @Test(arguments: [true, false]) func aPlayerWhomTheMapServerHasForgottenReEnters(hasPlayLink: Bool) {
    var rig = StreamRig(doors: [1, 2], hasPlayLink: hasPlayLink)
    for (player, greeting) in ["8302 81841e00", "8302 82841e00"].enumerated() {
      rig.write([UInt8](hex: greeting), to: player)
    }
    Made.batch(Made.authRequest(Made.player(2)) + Made.offline(Made.player(2))).withUnsafeBytes {
      rig.socket(.received($0), on: StreamRig.charLink)
    }
    rig.wait(milliseconds: 100)
    #expect(rig.ended == [1] && rig.forcedOut.isEmpty)
  }

  @Test(arguments: [1, 2, 3] as [UInt64], [true, false])
  func everyPlayerGetsExactlyTheOutput(seed: UInt64, hasPlayLink: Bool) {
    var (rig, chance) = (StreamRig(doors: (0..<30).map { 1 + $0 % 3 }, hasPlayLink: hasPlayLink), Chance(seed: seed))
    var expected = rig.received
    for round in 0..<200 {
      let (someone, door) = (chance.below(30), UInt64(2 + chance.below(2)))
      switch chance.below(12) {
      case 0, 1: rig.setLink(to: door, isFull: chance.below(2) == 0)
      case 2: rig.resume(someone, at: door)
      case 3: rig.wait(milliseconds: 40)
      default: rig.act(someone)
      }
      for player in 0..<30 where chance.below(5) > 0 {
        let noise = (0..<(chance.below(20) == 0 ? chance.below(50) : 0)).map { _ in UInt8(chance.below(12)) }
        expected[player] += noise + Made.walk(round)
        rig.write(noise + Made.walk(round), to: player, cutAt: chance.below(600))
      }
    }
    for player in 0..<30 { rig.close(player) }
    rig.socket(.closed, on: StreamRig.charLink)
    // Longer than a closed stream is kept for a resume.
    rig.wait(milliseconds: 40_000)
    rig.mesh.underWay = [:]
    rig.wait(milliseconds: 300)
    #expect(rig.received == expected && rig.ended.count == 30)
  }

  @Test(arguments: [true, false]) func aRunningMapServersCloseIsFinalAtEveryDoorThatKnowsIt(hasPlayLink: Bool) {
    var rig = StreamRig(doors: [1, 2, 3, 2], hasPlayLink: hasPlayLink)
    rig.setLink(to: 2, isFull: true)
    for player in 0..<4 {
      rig.write(Made.walk(1), to: player)
      rig.close(player)
    }
    rig.resume(3, at: 1)
    rig.wait(milliseconds: 250)
    rig.answerPings()
    rig.setLink(to: 2, isFull: false)
    rig.wait(milliseconds: 60)
    #expect(rig.ended.count == 4 && rig.forcedOut.count == 4 && rig.received.allSatisfy { $0 == Made.walk(1) })
  }

  @Test(arguments: [true, false]) func aClosedSocketIsNotFinalWithoutALaterSignOfLife(isPaused: Bool) {
    var rig = StreamRig(doors: [1, 2], hasPlayLink: false)
    rig.handle(.probe)
    rig.close(0)
    rig.answerPings()
    #expect(rig.ended.isEmpty)
    if isPaused { rig.handle(.held(StreamRig.shard)) } else { rig.socket(.closed, on: StreamRig.charLink) }
    rig.close(1)
    if isPaused { rig.wait(milliseconds: 3_000) }
    #expect(rig.ended == [0, 1] && rig.forcedOut.isEmpty)
  }

  @Test func aCrowdsBystandersWaitForTheBatchButAnActorDoesNot() {
    var rig = StreamRig(doors: Array(repeating: 2, count: 100))
    for player in 0..<100 { rig.write(Made.walk(0), to: player) }
    #expect(rig.received.allSatisfy { $0 == Made.walk(0) })
    for round in 1..<20 { for player in 0..<100 { rig.write(Made.walk(round), to: player) } }
    rig.act(99)
    for player in 0..<100 { rig.write(Made.walk(20), to: player) }
    #expect(rig.received[98].count == 2 * 114 && rig.received[99].count == 21 * 114)
    rig.wait(milliseconds: 10)
    #expect(rig.received.prefix(95).count { $0.count == 21 * 114 } == 19)
    rig.wait(milliseconds: 40)
    #expect(rig.received.allSatisfy { $0.count == 21 * 114 })
    #expect(rig.linkBytes[2, default: 0] < 100 * 21 * 114 / 20)
  }

  @Test(arguments: [(2, true, [0, 0, 0]), (4, true, [6, 6, 0]), (2, false, [6, 6, 6])] as [(UInt64, Bool, [Int])])
  func aFullLinkToALivingDoorDelaysTheInputOfNoMoreTrustedOnes(door: UInt64, isAlive: Bool, delivered: [Int]) {
    var rig = StreamRig(doors: [1, 2, 4])
    rig.setLink(to: door, isFull: true)
    if !isAlive { rig.mesh.dead = [HostID(rawValue: door)] }
    for player in 0..<3 { rig.write(Made.walk(1), to: player) }
    rig.wait(milliseconds: 600)
    for player in 0..<3 { rig.act(player) }
    #expect(rig.input.map(\.count) == delivered)
    #expect(
      rig.host.outputWaits(now: rig.mesh.now)[HostID(rawValue: door), default: 0] >= Nanoseconds.milliseconds(600))
    rig.setLink(to: door, isFull: false)
    rig.wait(milliseconds: 60)
    #expect(rig.input.allSatisfy { $0 == StreamRig.tick } && rig.received.allSatisfy { $0 == Made.walk(1) })
  }

  @Test func aFullLinkHoldsTheHeaviestSenderFirst() {
    var rig = StreamRig(doors: [2, 2])
    for _ in 0..<100 { rig.act(0) }
    rig.setLink(to: 2, isFull: true)
    rig.write(Made.walk(1), to: 0)
    rig.wait(milliseconds: 600)
    for player in 0..<2 { rig.act(player) }
    #expect(rig.input.map(\.count) == [600, 6])
    rig.wait(milliseconds: 4_000)
    rig.act(1)
    #expect(rig.input.map(\.count) == [600, 6])
  }

  @Test func aFloodEndsOnlyItsOwnStream() {
    var rig = StreamRig(doors: [4, 2])
    for player in 0..<2 { rig.write(Made.walk(1), to: player) }
    for _ in 0..<100 { rig.act(0, [UInt8](repeating: 1, count: 16 << 10)) }
    rig.act(1)
    #expect(rig.ended == [0] && rig.resets == 0 && rig.input[0].count <= 256 << 10 && rig.input[1] == StreamRig.tick)
  }

  @Test func aLinkThatStaysFullHoldsInputForTenSecondsAndEndsOnlyAnOverrunStream() {
    var rig = StreamRig(doors: [2, 2])
    rig.setLink(to: 2, isFull: true)
    rig.write(Made.walk(1), to: 0)
    rig.wait(milliseconds: 600)
    rig.act(0)
    rig.wait(milliseconds: 9_900)
    #expect(rig.input[0].isEmpty)
    rig.wait(milliseconds: 200)
    #expect(rig.input[0] == StreamRig.tick)
    for _ in 0...64 { rig.write([UInt8](repeating: 1, count: 32 << 10), to: 1) }
    #expect(rig.ended == [1] && rig.forcedOut.isEmpty)
    #expect(rig.host.events.contains { if case .outputOverrun = $0 { true } else { false } })
  }

  @Test func aPacketThatTheMapServerSendsOnceReachesEachViewer() {
    var rig = StreamRig(doors: [1, 2, 2])
    rig.share("0540 07 8000 01000000 00 0000", with: 0)
    rig.close(0)
    // The map-server does not know yet that this player has left.
    rig.share("0640 07 8000 02000000 00 0000", with: 0)
    for player in [1, 2] { rig.share("0580 0680 0000", with: player) }
    let (first, second) = ([UInt8](hex: "8000 01000000 00"), [UInt8](hex: "8000 02000000 00"))
    #expect(rig.received == [first, first + second, first + second] && rig.resets == 0)
  }

  @Test(arguments: [
    "0900 0c00", "0200 0400", "0100 1000 0100000000000008 0100007f", "0400 1000 0100000000000008 0580 0000",
    "0400 0f00 0100000000000008 0000 00",
  ])
  func aMalformedFrameEndsThePlayLinkWithItsStreams(frame: String) {
    var rig = StreamRig(doors: [1, 2])
    [UInt8](hex: frame).withUnsafeBytes { rig.socket(.received($0)) }
    rig.write(Made.walk(1), to: 0)
    #expect(rig.resets == 1 && rig.received[0].isEmpty)
    #expect(rig.host.events.contains { if case .malformedPlay(StreamRig.shard) = $0 { true } else { false } })
    rig.socket(.closed)
    #expect(rig.ended == [0, 1] && rig.forcedOut.isEmpty)
  }
}
