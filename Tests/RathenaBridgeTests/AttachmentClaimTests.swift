import RathenaBridge
import RathenaProtocol
import Testing
import Wire

@testable import RathenaTestSupport

/// A bridge between a char-server with one mail and its reader's map-server. Each move is one step of one party.
private struct PostOffice {
  enum Move: CaseIterable { case serve, answer, commit, deliver }
  enum Fault: CaseIterable { case crash, link, database, pause }

  struct Goods: Equatable {
    var zeny: UInt32 = 0
    var apples: UInt32 = 0
  }

  static let gift: Goods = Goods(zeny: 900, apples: 3)
  private static let player: PlayerKey = Made.player(1)

  var rig: BridgeRig = BridgeRig()
  var mail: Goods? = gift
  var date: UInt32 = 77
  var refusesRemoval: Bool = false
  /// From the next crash on.
  var hasFailover: Bool = false
  /// The table of items cannot be read.
  var isDamaged: Bool = false
  private(set) var gained: Goods = Goods()
  private var stored: [[UInt8]: [UInt8]] = [:]
  /// How many of the rig's writes the replicas have.
  private var storedWrites: Int = 0
  private var given: Set<UInt64> = []
  private var requests: [[UInt8]] = []
  private var answers: [[UInt8]] = []
  private var chance: Chance

  init(seed: UInt64 = 0) {
    chance = Chance(seed: seed)
    enter()
    settle()
    store(rig.effects.writes.count)
  }

  /// Counts the writes that no commit has followed too.
  var owesNothing: Bool {
    var entries = stored
    for write in rig.effects.writes[storedWrites...] { entries[write.key] = write.value }
    return !entries.keys.contains { $0.starts(with: "@answer/".utf8) }
  }

  var recorded: [UInt16] {
    rig.bridge.events.compactMap { if case .refusedSave(let save) = $0 { save.frame.command } else { nil } }
  }

  mutating func ask(parts: UInt8 = 3, isAnnounced: Bool = true) {
    var announcement = RelayMessage(.answer, body: written(2) { $0.u16(Command.attachment) })
    announcement.actor = Self.player.character
    if isAnnounced { rig.receive(.relay(stream: 1, announcement)) }
    rig.up(Made.frame(Command.takeAttachment, [2: Self.player.character, 6: 5], u8: [10: parts]))
  }

  mutating func delete() { rig.up(Made.frame(Command.deleteMail, [2: Self.player.character, 6: 5])) }

  mutating func settle(_ moves: [Move] = Move.allCases) { while moves.contains(where: { make($0) }) {} }

  /// Stops when the claim is durable, and the char-server has not read the removal.
  mutating func claim() {
    ask()
    settle([.serve, .answer])
    settle([.commit])
  }

  mutating func play(moves: Int) {
    for _ in 0..<moves { _ = Move.allCases.shuffled(using: &chance).contains { make($0) } }
  }

  mutating func suffer(_ fault: Fault) {
    readSocket()
    if fault != .pause { (requests, answers) = ([], []) }
    if fault == .link || fault == .database {
      if fault == .database { for state in [DatabaseState.unwritable, .unknown] { rig.handle(.database(state)) } }
      rig.charServer(.closed)
      rig.handle(.begin)
      rig.charServer(.opened)
      return rig.down([UInt8](hex: "f92a 00") + Made.storageTable + Made.welcome + Made.fameLists)
    }
    store(storedWrites + chance.below(rig.effects.writes.count - storedWrites + 1))
    storedWrites = 0
    var mesh = rig.mesh
    mesh.stored = stored.sorted { $0.key.lexicographicallyPrecedes($1.key) }
    mesh.now.wall += 1_000
    if fault == .crash {
      rig = BridgeRig(serves: false, isReplicated: hasFailover) { $0 = mesh }
    } else {
      rig.handle(.serve(false))
      (rig.mesh, rig.effects.writes, rig.effects.barriers) = (mesh, [], [])
      if chance.happens(0.5) { settle([.serve, .answer]) }
    }
    enter()
  }

  private mutating func enter() {
    rig.commits = false
    rig.handle(.serve(true))
    rig.startMapServer()
    rig.receive(.extended(stream: 1, isLogged: true))
    rig.up(Made.users([Self.player]))
  }

  private mutating func store(_ count: Int) {
    for write in rig.effects.writes[storedWrites..<count] { stored[write.key] = write.value }
    storedWrites = count
  }

  private mutating func readSocket() {
    rig.bridge.settle(in: rig.mesh, into: &rig.effects)
    var (cutter, frames) = (FrameCutter(table: .toCharServer), [[UInt8]]())
    for case .write(_, let bytes) in rig.effects.actions {
      try? cutter.cut(rig.effects.bytes(of: bytes)) { frames.append(Array($0)) }
    }
    requests += frames
    rig.effects.actions.removeAll { if case .write = $0 { true } else { false } }
  }

  /// False if that party has nothing to do.
  private mutating func make(_ move: Move) -> Bool {
    readSocket()
    switch move {
    case .serve where !requests.isEmpty: if let answer = serve(requests.removeFirst()) { answers.append(answer) }
    case .answer where !answers.isEmpty: rig.down(answers.removeFirst())
    case .commit where !rig.effects.barriers.isEmpty:
      let barrier = rig.effects.barriers.removeFirst()
      store(barrier.write + 1)
      rig.bridge.commit(through: barrier.number, in: rig.mesh, into: &rig.effects)
    case .deliver where !rig.effects.toHosts.isEmpty:
      for message in rig.effects.takeToHosts() { message.withUnsafeBytes { deliver($0) } }
    default: return false
    }
    return true
  }

  private mutating func serve(_ request: [UInt8]) -> [UInt8]? {
    let character = Self.player.character
    switch request.command {
    case Command.keepalive: return [0x24, 0x2b]
    case Command.askRegistry:
      let failure = SQLFailure(number: 145, table: "mail_attachments", message: "crashed")
      return request.withUnsafeBytes(SQLMarker.init)?.answer(isDamaged ? failure : nil)
    case Command.askInbox:
      var fields: [Int: UInt32] = [4: character]
      if let mail { fields = [4: character, 18: 5, 50: character, 642: date, 650: mail.zeny] }
      if !isDamaged { fields[662] = mail?.apples }
      return Made.frame(Command.inbox, size: 18 + 30 * 1_024, fields)
    case Command.takeAttachment where !refusesRemoval && !isDamaged:
      guard let held = mail else { return nil }
      let taken = Goods(zeny: request[10] & 1 == 0 ? 0 : held.zeny, apples: request[10] & 2 == 0 ? 0 : held.apples)
      mail = Goods(zeny: held.zeny - taken.zeny, apples: held.apples - taken.apples)
      guard taken != Goods() else { return nil }
      return Made.frame(Command.attachment, size: 401, [4: character, 8: 5, 12: taken.zeny, 24: taken.apples])
    case Command.deleteMail: mail = nil
    default: break
    }
    return nil
  }

  private mutating func deliver(_ bytes: UnsafeRawBufferPointer) {
    switch try? CharLinkMessage.FromBridge(bytes) {
    case .frame(_, let frame):
      #expect(Command.of(frame) != Command.inbox)
      if Command.of(frame) == Command.attachment { gain(Array(frame)) }
    case .relay(_, let message):
      guard let frame = KeptAnswer.frame(in: message) else { return }
      let number = message.body.withUnsafeBytes { $0.loadUnaligned(as: UInt64.self) }
      if given.insert(number).inserted { gain(Array(frame)) }
      rig.up(VariableMark.answer.frame(for: Self.player, value: number))
    default: break
    }
  }

  private mutating func gain(_ frame: [UInt8]) {
    #expect(frame.command == Command.attachment && frame.count == 401)
    frame.withUnsafeBytes {
      gained.zeny += $0.loadUnaligned(fromByteOffset: 12, as: UInt32.self)
      gained.apples += $0.loadUnaligned(fromByteOffset: 24, as: UInt32.self)
    }
  }
}

@Suite struct AttachmentClaimTests {
  private let gift: PostOffice.Goods = PostOffice.gift
  private let nothing: PostOffice.Goods = PostOffice.Goods()

  /// The second fault strikes the recovery. The player then asks for whatever is still in the mail.
  @Test(arguments: PostOffice.Fault.allCases) private func faultsAtEveryStepLeaveOneGift(fault: PostOffice.Fault) {
    for seed in 0..<160 {
      var office = PostOffice(seed: UInt64(seed))
      for parts: UInt8 in seed.isMultiple(of: 3) ? [3, 3] : [1, 2] { office.ask(parts: parts) }
      office.play(moves: seed % 32)
      office.suffer(fault)
      office.play(moves: seed % 23)
      office.suffer(PostOffice.Fault.allCases[seed / 32 % 4])
      office.ask(isAnnounced: seed.isMultiple(of: 2))
      office.settle()
      #expect(office.gained == gift && office.mail == nothing, "seed \(seed)")
      #expect(office.owesNothing && !office.recorded.contains(Command.attachment), "seed \(seed)")
    }
  }

  @Test(arguments: [true, false]) func unannouncedRequestsAroundAClaimDoubleNothing(isRefused: Bool) {
    for seed in 0..<120 {
      var office = PostOffice(seed: UInt64(seed))
      if seed.isMultiple(of: 3) { office.ask(parts: 1, isAnnounced: false) }
      office.refusesRemoval = isRefused
      office.claim()
      if isRefused { office.settle([.serve, .answer]) }
      office.refusesRemoval = false
      if seed % 5 < 2 { office.suffer(.pause) }
      office.ask(isAnnounced: false)
      office.play(moves: seed % 16)
      office.suffer(.crash)
      office.settle()
      #expect(office.gained.zeny <= gift.zeny && office.gained.apples <= gift.apples, "seed \(seed)")
    }
  }

  @Test func theRemovalAndTheDeletionEachWaitForTheReplicas() {
    var office = PostOffice()
    office.ask()
    office.delete()
    office.settle([.serve, .answer, .deliver])
    #expect(office.mail == gift)
    office.settle([.commit])
    office.settle([.serve, .answer, .deliver])
    #expect(office.gained == gift && office.mail == nothing)
    office.settle()
    #expect(office.mail == nil && office.owesNothing)
  }

  @Test(arguments: [0, 3] as [UInt32]) func aLostAnswerIsReplaced(applesLeft: UInt32) {
    var office = PostOffice()
    office.claim()
    office.mail = PostOffice.Goods(apples: applesLeft)
    office.suffer(.crash)
    office.settle()
    #expect(office.gained == gift && office.mail == nothing && office.recorded.isEmpty)
  }

  @Test(arguments: 0..<8) func aClaimSurvivesTheChangeToFailover(moves: Int) {
    var office = PostOffice()
    office.claim()
    office.play(moves: moves)
    office.hasFailover = true
    office.rig.mesh.admit(3, .bridge, class: 0)
    office.suffer(.crash)
    office.settle()
    #expect(office.gained == gift && office.mail == nothing && office.owesNothing && office.recorded.isEmpty)
  }

  @Test(arguments: [true, false]) func aRefusedAttachmentStaysInItsMail(crashes: Bool) {
    var office = PostOffice()
    office.refusesRemoval = true
    office.claim()
    if crashes { office.suffer(.crash) }
    office.settle()
    #expect(office.gained == nothing && office.mail == gift && office.owesNothing && office.recorded.isEmpty)
  }

  @Test(arguments: ["returned", "another mail", "damaged", "second bridge"])
  func aClaimWithoutProofIsOnlyRecorded(doubt: String) {
    var office = PostOffice()
    office.claim()
    office.mail = nothing
    switch doubt {
    case "returned": office.mail = nil
    case "another mail": office.date += 1
    case "damaged": (office.mail, office.isDamaged) = (PostOffice.Goods(apples: 3), true)
    default: office.rig.mesh.admit(3, .bridge, class: 0)
    }
    office.suffer(.crash)
    office.settle()
    #expect(office.gained == nothing && office.owesNothing && office.recorded == [Command.attachment])
  }

  @Test func nothingIsClaimedOnceASecondBridgeHasJoined() {
    var office = PostOffice()
    office.rig.handle(.hostChanged(office.rig.mesh.admit(3, .bridge, class: 0)))
    office.ask()
    office.settle([.serve])
    #expect(office.mail == nothing)
  }
}
