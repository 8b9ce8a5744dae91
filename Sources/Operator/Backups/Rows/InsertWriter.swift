import CZlib
import Control
import Glibc

/// Turns the rows that a server sends into statements that insert them elsewhere. Their values have no line ends.
final class InsertWriter {
  typealias Output = ([UInt8]) throws(Fault) -> Void

  /// For a batch, and for a piece of a value. Even with every byte escaped, it is far below any `max_allowed_packet`.
  private static let pieceBytes: Int = 512 << 10
  private static let backslash: UInt8 = UInt8(ascii: "\\")
  private static let quote: UInt8 = UInt8(ascii: "'")
  private static let comma: UInt8 = UInt8(ascii: ",")

  /// Of all rows so far.
  private(set) var checksum: RowChecksum = RowChecksum()
  private let cells: [RowFormat.Cell]
  private let head: [UInt8]
  private let output: Output
  private var batch: [UInt8]
  private var position: Int = 0
  private var rowCRC: UInt = 0
  /// The present row names variables, which the next one may change.
  private var usesVariables: Bool = false

  /// - Parameter start: such as ``INSERT INTO `t` ``.
  init(_ format: RowFormat, start: String, output: @escaping Output) {
    (cells, self.output) = (format.cells, output)
    head = Array("\(start) \(format.columnList) VALUES ".utf8)
    batch = head
  }

  /// Takes the next cell of the format's query.
  func add(_ cell: UnsafeRawBufferPointer?) throws(Fault) {
    let kind: RowFormat.Cell = cells[position]
    if kind != .digest { batch.append(position == 0 ? UInt8(ascii: "(") : InsertWriter.comma) }
    switch kind {
    case .literals, .digest:
      guard let cell else { throw .blocked("a row is too large to copy", "Raise the server's max_allowed_packet.") }
      if !cell.isEmpty { rowCRC = crc32_z(rowCRC, cell.baseAddress?.assumingMemoryBound(to: UInt8.self), cell.count) }
      if kind == .literals { addLiterals(cell) }
    case .bytes, .json:
      if let cell { try addValue(cell, isJSON: kind == .json) } else { batch += "NULL".utf8 }
    }
    position += 1
    guard position == cells.count else { return }
    batch.append(UInt8(ascii: ")"))
    batch.append(InsertWriter.comma)
    checksum.rows += 1
    checksum.sum &+= UInt64(rowCRC)
    (position, rowCRC) = (0, 0)
    if usesVariables || batch.count >= InsertWriter.pieceBytes { try flush() }
  }

  func flush() throws(Fault) {
    guard batch.count > head.count else { return }
    batch.removeLast()
    try output(batch)
    batch.removeLast(batch.count - head.count)
    usesVariables = false
  }

  private func addLiterals(_ cell: UnsafeRawBufferPointer) {
    guard let start = cell.baseAddress else { return }
    if memchr(start, 0, cell.count) == nil, memchr(start, 10, cell.count) == nil, memchr(start, 13, cell.count) == nil {
      batch.append(contentsOf: cell.assumingMemoryBound(to: UInt8.self))
    } else {
      batch += InsertWriter.escaped(cell, withQuotes: false)
    }
  }

  /// A large value goes into a variable, piece by piece, because a statement must fit into a packet.
  private func addValue(_ cell: UnsafeRawBufferPointer, isJSON: Bool) throws(Fault) {
    var value: [UInt8] = []
    if cell.count <= InsertWriter.pieceBytes {
      value = InsertWriter.literal(cell)
    } else {
      let variable: String = "@mesh_value_\(position)"
      for start in stride(from: 0, to: cell.count, by: InsertWriter.pieceBytes) {
        var statement: [UInt8] = Array("SELECT CONCAT(\(start == 0 ? "" : variable + ", ")".utf8)
        statement += InsertWriter.literal(.init(rebasing: cell[start...].prefix(InsertWriter.pieceBytes)))
        statement += ") INTO \(variable)".utf8
        try output(statement)
      }
      (value, usesVariables) = (Array(variable.utf8), true)
    }
    if isJSON { batch += "CONVERT(".utf8 }
    batch += value
    if isJSON { batch += " USING utf8mb4)".utf8 }
  }

  private static func literal(_ bytes: UnsafeRawBufferPointer) -> [UInt8] {
    Array("_binary'".utf8) + escaped(bytes, withQuotes: true) + [quote]
  }

  /// The `mariadb` client changes zero bytes and carriage returns, unless it is told not to.
  private static func escaped(_ bytes: UnsafeRawBufferPointer, withQuotes: Bool) -> [UInt8] {
    guard let input = bytes.baseAddress?.assumingMemoryBound(to: UInt8.self) else { return [] }
    let size: Int = bytes.count
    return [UInt8](unsafeUninitializedCapacity: 2 * size) { buffer, count in
      guard let output = buffer.baseAddress else { return }
      var index: Int = 0
      while index < size {
        var byte: UInt8 = input[index]
        if byte == 0 || byte == 10 || byte == 13 || withQuotes && (byte == quote || byte == backslash) {
          if byte <= 13 { byte = UInt8(ascii: byte == 0 ? "0" : byte == 10 ? "n" : "r") }
          output[count] = backslash
          count += 1
        }
        output[count] = byte
        count += 1
        index += 1
      }
    }
  }
}
