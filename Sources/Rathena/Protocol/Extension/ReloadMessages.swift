/// A node's request that its map-server reloads files.
package struct ReloadRequest: Hashable, Sendable {
  package let number: UInt64
  /// Relative to the tree.
  package let scripts: [String]
  package let databases: [String]

  package init(number: UInt64, scripts: [String], databases: [String] = []) {
    (self.number, self.scripts, self.databases) = (number, scripts, databases)
  }

  /// The number and the databases, then one path per line. `nil` if that is too much for a message.
  package var relayed: RelayMessage? {
    let firstLine: String = (["\(number)"] + databases).joined(separator: " ")
    let body: [UInt8] = ([firstLine] + scripts).flatMap { $0.utf8 + [UInt8(ascii: "\n")] }
    return body.count <= RelayMessage.bodyLimit ? RelayMessage(.reload, body: body) : nil
  }
}

/// The extension's answer to a `ReloadRequest`: one byte (0 declined, 1 done), and the request's number as text.
package struct ReloadAnswer: Hashable, Sendable {
  package let number: UInt64
  /// False if the extension has declined.
  package let isDone: Bool

  package init(number: UInt64, isDone: Bool) { (self.number, self.isDone) = (number, isDone) }

  package init?(_ message: RelayMessage) {
    guard message.topic == RelayTopic.reload.rawValue, let flag = message.body.first, flag <= 1,
      let number = UInt64(String(decoding: message.body.dropFirst(), as: UTF8.self))
    else { return nil }
    self.init(number: number, isDone: flag == 1)
  }
}
