/// A node's request that its map-server reloads scripts (`docs/internals/distribution.md`).
///
/// It travels as a relay message, because an earlier extension ignores an unknown topic but ends the link at an unknown
/// kind of message.
package struct ReloadRequest: Hashable, Sendable {
  package let number: UInt64
  /// Relative to the tree.
  package let scripts: [String]

  package init(number: UInt64, scripts: [String]) { (self.number, self.scripts) = (number, scripts) }

  /// The number, then one path per line. `nil` if that is too much for a message.
  package var relayed: RelayMessage? {
    let body = (["\(number)"] + scripts).flatMap { $0.utf8 + [UInt8(ascii: "\n")] }
    return body.count <= RelayMessage.bodyLimit ? RelayMessage(.reload, body: body) : nil
  }
}

/// The extension's answer to a `ReloadRequest`: one byte, which is 1 if it has reloaded, and the request's number as text.
package struct ReloadAnswer: Hashable, Sendable {
  package let number: UInt64
  package let isDone: Bool

  package init(number: UInt64, isDone: Bool) { (self.number, self.isDone) = (number, isDone) }

  package init?(_ message: RelayMessage) {
    guard message.topic == RelayTopic.reload.rawValue, let flag = message.body.first, flag <= 1,
      let number = UInt64(String(decoding: message.body.dropFirst(), as: UTF8.self))
    else { return nil }
    self.init(number: number, isDone: flag == 1)
  }
}
