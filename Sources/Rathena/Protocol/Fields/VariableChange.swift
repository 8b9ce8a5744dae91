package import Wire

/// One entry of a 3004: a view of its bytes.
package struct VariableChange {
  package static let headerSize: Int = 14
  /// A map-server ends a frame with the entry that passes 60,000 bytes. The char-server's buffer for the login-server
  /// relies on that.
  package static let frameLimit: Int = 60_300

  package let entry: UnsafeRawBufferPointer
  /// With its zero, as is `text`.
  package let name: UnsafeRawBufferPointer
  package let index: UInt32
  /// Nil for a text. 0 deletes the variable.
  package let number: Int64?
  /// Nil for a number, and for the deletion of a text.
  package let text: UnsafeRawBufferPointer?

  package init(_ reader: inout Reader) throws(WireError) {
    let start = reader.offset
    name = try reader.take(Int(try reader.u8()))
    index = try reader.u32()
    let operation = try reader.u8()
    guard operation < 4 else { throw .invalid }
    number = operation == 0 ? try reader.integer(as: Int64.self) : operation == 1 ? 0 : nil
    text = operation == 2 ? try reader.take(Int(try reader.u8())) : nil
    entry = reader.slice(from: start)
  }

  package static func forEach(in frame: UnsafeRawBufferPointer, _ body: (VariableChange) -> Void) throws(WireError) {
    var reader = Reader(frame)
    _ = try reader.take(headerSize - 2)
    for _ in 0..<(try reader.u16()) { body(try VariableChange(&reader)) }
  }

  package static func deletion(of name: [UInt8], index: UInt32 = 0, isText: Bool = false) -> [UInt8] {
    written(6 + name.count) {
      $0.shortBytes(name)
      $0.u32(index)
      $0.u8(isText ? 3 : 1)
    }
  }

  package static func assignment(of number: UInt64, to name: [UInt8], index: UInt32 = 0) -> [UInt8] {
    written(14 + name.count) {
      $0.shortBytes(name)
      $0.u32(index)
      $0.u8(0)
      $0.u64(number)
    }
  }

  /// The entries must fit into one frame.
  package static func frame(_ entries: [[UInt8]], for player: PlayerKey) -> [UInt8] {
    let size = entries.reduce(headerSize) { $0 + $1.count }
    return written(size) {
      $0.command(Command.saveRegistry)
      $0.u16(UInt16(size))
      $0.u32(player.account)
      $0.u32(player.character)
      $0.u16(UInt16(entries.count))
      for entry in entries { $0.append(entry) }
    }
  }
}
