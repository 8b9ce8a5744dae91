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

/// The extension's answer to a `ReloadRequest`: one byte with the state, and the request's number as text.
package struct ReloadAnswer: Hashable, Sendable {
  package enum State: UInt8, Sendable {
    case declined, done
    /// From the extension of 0.4.0. Another answer follows.
    case begun
  }

  package let number: UInt64
  package let state: State

  package var isDone: Bool { state == .done }

  package init(number: UInt64, state: State) { (self.number, self.state) = (number, state) }

  package init?(_ message: RelayMessage) {
    guard message.topic == RelayTopic.reload.rawValue, let flag = message.body.first, let state = State(rawValue: flag),
      let number = UInt64(String(decoding: message.body.dropFirst(), as: UTF8.self))
    else { return nil }
    self.init(number: number, state: state)
  }
}
