import RathenaProtocol
import Wire

/// The extension's side of the link protocol, for a fake map-server.
struct FakeExtension {
  private static let checkpointPause: UInt64 = Nanoseconds.milliseconds(100)
  /// Link bytes per message; rAthena's frames are cut anywhere.
  private static let linkSlice: Int = 60_000

  var field: FakeField = FakeField()
  /// Accounts whose characters have changed in value since the last checkpoint.
  private(set) var changed: Set<UInt32> = []
  private(set) var nextCheckpoint: UInt64 = .max

  private var committed: FakeField = FakeField()
  private var cutter: ExtensionCutter = ExtensionCutter()
  private var isPlaying: Bool = false
  /// `restore` has come on this link.
  private var maySendRecords: Bool = false
  /// The link is new, and the node may have missed the last batch of the link before.
  private(set) var replacesAll: Bool = false
  private var counts: (applied: UInt32, dropped: UInt32) = (0, 0)
  private var pending: [UInt8] = []
  private var doorChanges: [(character: UInt32, atOnce: Bool)] = []

  /// The characters that the bridge has asked to cross to this map-server.
  mutating func takeDoorChanges() -> [(character: UInt32, atOnce: Bool)] {
    defer { doorChanges = [] }
    return doorChanges
  }

  mutating func noteChange(of accounts: [UInt32], now: UInt64) {
    changed.formUnion(accounts)
    nextCheckpoint = min(nextCheckpoint, now + FakeExtension.checkpointPause)
  }

  /// The login frame with the announcement.
  mutating func beginLink(login: [UInt8]) -> [UInt8] {
    (cutter, maySendRecords, pending, replacesAll) = (ExtensionCutter(), false, [], false)
    var login = login
    login.replaceSubrange(ExtensionState.place, with: ExtensionState.announcement)
    return login
  }

  /// Returns the stock bytes among the node's messages.
  mutating func receive(_ bytes: UnsafeRawBufferPointer) throws(WireError) -> [UInt8] {
    var (cutter, stock) = (cutter, [UInt8]())
    defer { self.cutter = cutter }
    try cutter.cut(bytes) { message throws(WireError) in
      switch message {
      case .link(let frame): stock += frame
      case .change(let record) where !isPlaying:
        if field.restore(record) { counts.applied += 1 } else { counts.dropped += 1 }
      case .restore:
        if !isPlaying {
          committed = field
          pending += ExtensionMessage.restored(applied: counts.applied, dropped: counts.dropped, microseconds: 0)
            .encoded()
        }
        (replacesAll, isPlaying, maySendRecords) = (isPlaying, true, true)
      case .relay(let message) where message.topic == RelayTopic.doorChange.rawValue:
        doorChanges.append((message.actor, message.body == [1]))
      case .change, .address, .relay: break
      case .commit, .restored, .report, .miss: throw .invalid
      }
    }
    return stock
  }

  /// One batch: the stock bytes, which must include the saves of `changed`, and the field's changes.
  mutating func commit(_ stock: [UInt8]) -> [UInt8] {
    var bytes = pending
    for start in stride(from: 0, to: stock.count, by: FakeExtension.linkSlice) {
      bytes += stock[start...].prefix(FakeExtension.linkSlice).withUnsafeBytes { ExtensionMessage.link($0).encoded() }
    }
    if maySendRecords {
      for change in field.changes(since: replacesAll ? FakeField() : committed) {
        bytes += ExtensionMessage.change(change).encoded()
      }
      (committed, changed) = (field, [])
    }
    bytes += ExtensionMessage.commit(replacesAll: replacesAll).encoded()
    (pending, replacesAll, nextCheckpoint) = ([], false, .max)
    return bytes
  }

  /// Without a link there is nothing to wait for; the next link sends everything.
  mutating func postponeCheckpoint() { nextCheckpoint = .max }
}
