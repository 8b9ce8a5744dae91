import RathenaProtocol
import Wire

/// The extension's side of the link protocol, for a fake map-server.
struct FakeExtension {
  private static let checkpointPause: UInt64 = Nanoseconds.milliseconds(100)

  var field: FakeField = FakeField()
  var sessions: FakeSessions = FakeSessions()
  var answers: FollowingAnswers = FollowingAnswers()
  /// Accounts whose characters have changed in value since the last checkpoint.
  private(set) var changed: Set<UInt32> = []
  private(set) var nextCheckpoint: UInt64 = .max

  private var committed: (field: FakeField, sessions: FakeSessions) = (FakeField(), FakeSessions())
  private var cutter: ExtensionCutter = ExtensionCutter()
  private var isPlaying: Bool = false
  /// `restore` has come on this link.
  private var maySendRecords: Bool = false
  /// The link is new, and the node may have missed the last batch of the link before.
  private(set) var replacesAll: Bool = false
  private var counts: (applied: UInt32, dropped: UInt32) = (0, 0)
  private var pending: [UInt8] = []
  private var requests: [RelayMessage] = []

  /// The bridge's requests for a change of doors or a late logout.
  mutating func takeRequests() -> [RelayMessage] { exchange(&requests, with: []) }

  mutating func send(_ message: RelayMessage) { pending += ExtensionMessage.relay(message).encoded() }

  mutating func noteChange(of accounts: [UInt32], now: UInt64) {
    changed.formUnion(accounts)
    nextCheckpoint = min(nextCheckpoint, now + FakeExtension.checkpointPause)
  }

  /// Tells the bridge to keep the answer to this request.
  mutating func announce(_ request: UInt16, of character: UInt32) {
    var message: RelayMessage = RelayMessage(.answer, body: written(2) { $0.u16(Command.mirrored(request)) })
    message.actor = character
    send(message)
  }

  /// The login frame with the announcement.
  mutating func beginLink(login: [UInt8]) -> [UInt8] {
    (cutter, maySendRecords, pending, replacesAll) = (ExtensionCutter(), false, [], false)
    answers.forgetWaiting()
    var login = login
    login.replaceSubrange(ExtensionState.place, with: ExtensionState.announcement)
    return login
  }

  /// Returns the stock bytes among the node's messages, cut at each kept answer.
  mutating func receive(_ bytes: UnsafeRawBufferPointer) throws(WireError) -> [(stock: [UInt8], answer: KeptAnswer?)] {
    var (cutter, stock) = (cutter, [UInt8]())
    var pieces: [(stock: [UInt8], answer: KeptAnswer?)] = []
    defer { self.cutter = cutter }
    try cutter.cut(bytes) { message throws(WireError) in
      switch message {
      case .link(let frame): stock += frame
      case .change(let record) where !isPlaying:
        if sessions.restore(record) || field.restore(record) { counts.applied += 1 } else { counts.dropped += 1 }
      case .restore:
        if !isPlaying {
          committed = (field, sessions)
          pending += ExtensionMessage.restored(applied: counts.applied, dropped: counts.dropped, microseconds: 0)
            .encoded()
        }
        (replacesAll, isPlaying, maySendRecords) = (isPlaying, true, true)
      case .relay(let message) where [.doorChange, .lateLogout].contains(RelayTopic(rawValue: message.topic)):
        requests.append(message)
      case .relay(let message) where [.session, .carriedAgain].contains(RelayTopic(rawValue: message.topic)):
        sessions.receive(carry: message)
      case .relay(let message) where message.topic == RelayTopic.answer.rawValue:
        guard let frame = KeptAnswer.frame(in: message), !frame.isEmpty else { throw .invalid }
        let number: UInt64 = message.body.withUnsafeBytes { UInt64(littleEndian: $0.loadUnaligned(as: UInt64.self)) }
        let player: PlayerKey = PlayerKey(account: message.account, character: message.actor)
        pieces.append((exchange(&stock, with: []), KeptAnswer(number: number, player: player, frame: Array(frame))))
      case .change, .address, .relay: break
      case .commit, .restored, .report, .miss: throw .invalid
      }
    }
    return pieces + [(stock, nil)]
  }

  /// One batch: the stock bytes, which must include the saves of `changed`, and the field's changes.
  mutating func commit(_ stock: [UInt8]) -> [UInt8] {
    var bytes = pending + DirectLinks.messages(carrying: stock)
    if maySendRecords {
      if replacesAll { committed = (FakeField(), FakeSessions()) }
      for change in field.changes(since: committed.field) + sessions.changes(since: committed.sessions) {
        bytes += ExtensionMessage.change(change).encoded()
      }
      (committed, changed) = ((field, sessions), [])
    }
    bytes += ExtensionMessage.commit(replacesAll: replacesAll).encoded()
    (pending, replacesAll, nextCheckpoint) = ([], false, .max)
    return bytes
  }

  /// Without a link there is nothing to wait for; the next link sends everything.
  mutating func postponeCheckpoint() { nextCheckpoint = .max }
}
