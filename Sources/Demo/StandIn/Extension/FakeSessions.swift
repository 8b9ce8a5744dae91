import RathenaProtocol
import Wire

/// The logins whose login event has run, as the extension records them and hands them to the next map-server.
struct FakeSessions: Hashable {
  private static let group: [UInt8] = Array("session".utf8)

  /// By account: a byte that tells its logins apart.
  private var open: [UInt32: UInt8] = [:]
  /// The same by character, for those who are crossing to this map-server.
  private var carried: [UInt32: UInt8] = [:]

  private static func value(_ digest: UInt8) -> [UInt8] { [1 << 3 | 2, 1, digest] }
  private static func digest(of player: MapPlayer) -> UInt8 { UInt8(truncatingIfNeeded: player.loginID1) }

  static func carry(of player: MapPlayer) -> RelayMessage {
    var message: RelayMessage = RelayMessage(
      topic: RelayTopic.session.rawValue, .carry, body: value(digest(of: player)))
    message.actor = player.character.player.character
    return message
  }

  mutating func receive(carry message: RelayMessage) { carried[message.actor] = message.body.last }

  /// Whether an entering player continues a session. A new login ends what was waiting.
  mutating func claim(by player: MapPlayer, isChangingServers: Bool) -> Bool {
    let waiting: [UInt8?] = [carried.removeValue(forKey: player.character.player.character), open[player.account]]
    let continues: Bool = isChangingServers && waiting.contains(FakeSessions.digest(of: player))
    if continues { begin(player) } else { end(player.account) }
    return continues
  }

  mutating func begin(_ player: MapPlayer) { open[player.account] = FakeSessions.digest(of: player) }

  mutating func end(_ account: UInt32) { open[account] = nil }

  /// The records that differ from those of `earlier`.
  func changes(since earlier: FakeSessions) -> [MapRecordChange] {
    guard open != earlier.open else { return [] }
    return Set(open.keys).union(earlier.open.keys).filter { open[$0] != earlier.open[$0] }.sorted().map { account in
      MapRecordChange(
        MapRecordKey(.player, map: FakeSessions.group, name: Array(String(account).utf8)),
        open[account].map(FakeSessions.value))
    }
  }

  /// False for another kind of record.
  mutating func restore(_ record: MapRecordChange) -> Bool {
    guard record.key.type == .player, let account = UInt32(String(decoding: record.key.name, as: UTF8.self)) else {
      return false
    }
    open[account] = record.value?.last
    return true
  }
}
