import RathenaProtocol
import Wire

/// What map-servers have published about their players and shards, for map-servers that are admitted later.
struct KeptMessages {
  private static let playerLimit: Int = 1_024
  private static let shardLimit: Int = 1 << 20

  private struct Published {
    var messages: [[UInt8]: RelayMessage] = [:]
    var bytes: Int = 0
  }

  /// By account.
  private var players: [UInt32: RelayMessage] = [:]
  private var carried: [UInt32: (message: RelayMessage, isDelivered: Bool)] = [:]
  private var shards: [StreamID: Published] = [:]

  var all: [RelayMessage] {
    shards.keys.sorted().flatMap(messages) + players.sorted { $0.key < $1.key }.map(\.value)
  }

  func published(about account: UInt32) -> RelayMessage? { players[account] }

  /// False when the message is too large.
  mutating func keep(player message: RelayMessage, of account: UInt32) -> Bool {
    guard message.size <= KeptMessages.playerLimit else { return false }
    players[account] = message.body.isEmpty ? nil : message
    return true
  }

  mutating func keep(shard message: RelayMessage, of stream: StreamID) -> Bool {
    let total =
      (shards[stream]?.bytes ?? 0) - (shards[stream]?.messages[message.target]?.size ?? 0)
      + (message.body.isEmpty ? 0 : message.size)
    guard total <= KeptMessages.shardLimit else { return false }
    shards[stream, default: Published()].messages[message.target] = message.body.isEmpty ? nil : message
    shards[stream]?.bytes = total
    return true
  }

  func hasCarried(by account: UInt32) -> Bool { carried[account] != nil }

  mutating func keep(carried message: RelayMessage, _ step: inout Step) {
    carried[message.account] = (message, false)
    step.effects.entries.append(.carried(account: message.account, message))
  }

  /// The earlier bridge may have delivered it.
  mutating func restore(carried message: RelayMessage) { carried[message.account] = (message, true) }

  /// The message stays, because its map-server may end before the player is in the game there.
  mutating func deliverCarried(by account: UInt32) -> RelayMessage? {
    guard let (message, isRepeated) = carried[account] else { return nil }
    carried[account]?.isDelivered = true
    guard isRepeated else { return message }
    var repeated = RelayMessage(.carriedAgain, body: message.body)
    (repeated.actor, repeated.source, repeated.trustClass) = (message.actor, message.source, message.trustClass)
    return repeated
  }

  mutating func forgetCarried(by account: UInt32, ifDelivered: Bool = false, _ step: inout Step) {
    guard let isDelivered = carried[account]?.isDelivered, isDelivered || !ifDelivered else { return }
    carried[account] = nil
    step.effects.entries.append(.carried(account: account, nil))
  }

  /// The player has left the game. Returns the withdrawal for the map-servers.
  mutating func remove(account: UInt32, _ step: inout Step) -> RelayMessage? {
    forgetCarried(by: account, &step)
    return players.removeValue(forKey: account)?.withdrawal
  }

  /// The map-server has stopped serving. Returns the withdrawals for the others.
  ///
  /// They are in reverse order, so that a shard knows of the end before a lock becomes free.
  mutating func remove(stream: StreamID) -> [RelayMessage] {
    defer { shards[stream] = nil }
    return messages(of: stream).reversed().map(\.withdrawal)
  }

  private func messages(of stream: StreamID) -> [RelayMessage] {
    shards[stream]?.messages.values.sorted { $0.target.lexicographicallyPrecedes($1.target) } ?? []
  }
}

extension RelayMessage {
  fileprivate var withdrawal: RelayMessage {
    var message = self
    (message.body, message.request) = ([], 0)
    return message
  }
}
