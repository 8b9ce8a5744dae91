package import Wire

/// What a save changes: one kind of data of one character, account or guild. Saves of one target must stay in order.
package struct SaveTarget: Hashable, Comparable, Sendable {
  package static let size: Int = 6
  /// The most in one acknowledgement: what fits into one entry of the bridge's state.
  package static let listLimit: Int = 16_384

  package let command: UInt16
  package let owner: UInt32

  package init(_ command: UInt16, of owner: UInt32) { (self.command, self.owner) = (command, owner) }

  /// Nil for a frame that is no save.
  package init?(_ frame: Frame) {
    guard SaveKind.isKept(frame.command), let ids = try? frame.subject(),
      let owner = frame.command == Command.saveGuildStorage ? try? frame.u32(at: 8) : ids.character ?? ids.account
    else { return nil }
    self.init(frame.command, of: owner)
  }

  package init(from reader: inout Reader) throws(WireError) { try self.init(reader.u16(), of: reader.u32()) }

  package func write(into writer: inout Writer) {
    writer.u16(command)
    writer.u32(owner)
  }

  package static func < (left: Self, right: Self) -> Bool { (left.owner, left.command) < (right.owner, right.command) }
}
