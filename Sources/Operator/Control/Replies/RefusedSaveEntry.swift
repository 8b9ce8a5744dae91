import FoundationEssentials

/// A line of `refused-saves.log` in a bridge's data folder: a save of rAthena that did not reach the char-server, whole, so
/// that a person can see what a player would have had.
package struct RefusedSaveEntry: Codable, Hashable, Sendable {
  package var at: Timestamp
  package var reason: RefusalReason
  package var shard: String
  /// Whose map-server has sent it, and in which epoch of the shard.
  package var host: HostName
  package var epoch: UInt64
  package var account: UInt32?
  package var character: UInt32?
  /// Names a mail or an attachment. The line is removed if that request succeeds later.
  package var request: String?
  /// Of the char-link, in hexadecimal digits.
  package var command: String
  /// The frame as the map-server sent it, in base 64.
  package private(set) var frame: String

  package init(
    at: Timestamp, reason: RefusalReason, shard: String, host: HostName, epoch: UInt64, account: UInt32?,
    character: UInt32?, request: String?, frame: [UInt8]
  ) {
    self.at = at
    self.reason = reason
    self.shard = shard
    self.host = host
    self.epoch = epoch
    self.account = account
    self.character = character
    self.request = request
    command = String(frame.prefix(2).reversed().reduce(0) { $0 << 8 | UInt16($1) }, radix: 16)
    self.frame = Data(frame).base64EncodedString()
  }
}
