import Hashing
import Wire

/// A script's statement as literal SQL with typed holes. All text is bytes in the script's own encoding.
package struct SQLTemplate: Hashable, Sendable {
  package enum Hole: UInt8, Sendable {
    case integer, text
    /// Of the player to whom the script is attached.
    case characterID, accountID, name

    package var isNumber: Bool { self != .text && self != .name }

    var shown: String {
      switch self {
      case .integer: "{integer}"
      case .text: "{text}"
      case .characterID: "{char_id}"
      case .accountID: "{account_id}"
      case .name: "{char_name}"
      }
    }
  }

  package enum Piece: Hashable, Sendable {
    case sql([UInt8])
    /// Outside quotes.
    case number(Hole)
    /// One whole string literal. The fixed parts are unescaped.
    case literal(prefix: [UInt8], Hole, suffix: [UInt8])
  }

  /// Of a statement, in bytes.
  package static let sizeLimit: Int = 64 << 10

  package let pieces: [Piece]
  /// It belongs to `query_logsql`.
  package let isLog: Bool

  package init(_ pieces: [Piece], isLog: Bool) { (self.pieces, self.isLog) = (pieces, isLog) }

  /// Twelve hexadecimal digits that depend only on the content.
  package var id: String {
    String(written(encodedSizeBound) { write(to: &$0) }.withUnsafeBytes { Digest(of: $0) }.hex.prefix(12))
  }

  /// For people. Bytes that are not UTF-8 appear as `\xNN`.
  package var shown: String {
    func text(_ bytes: [UInt8]) -> String {
      String(validating: bytes, as: UTF8.self)
        ?? bytes.map { $0 < 0x80 ? String(Unicode.Scalar($0)) : "\\x" + [$0].hex }.joined()
    }
    func quoted(_ bytes: [UInt8]) -> String { text(bytes.flatMap { $0 == 0x27 || $0 == 0x5c ? [$0, $0] : [$0] }) }
    return pieces.map { piece in
      switch piece {
      case .sql(let bytes): text(bytes)
      case .number(let hole): hole.shown
      case .literal(let prefix, let hole, let suffix): "'\(quoted(prefix))\(hole.shown)\(quoted(suffix))'"
      }
    }.joined()
  }

  // MARK: Encoding: log 1, count (varint), each {0, bytes} or {1, hole 1} or {2, bytes, hole 1, bytes}

  var encodedSizeBound: Int {
    pieces.reduce(11) { size, piece in
      switch piece {
      case .sql(let bytes): size + 5 + bytes.count
      case .number: size + 2
      case .literal(let prefix, _, let suffix): size + 10 + prefix.count + suffix.count
      }
    }
  }

  func write(to writer: inout Writer) {
    func write(_ bytes: [UInt8]) {
      writer.varint(UInt64(bytes.count))
      writer.append(bytes)
    }
    writer.u8(isLog ? 1 : 0)
    writer.varint(UInt64(pieces.count))
    for piece in pieces {
      switch piece {
      case .sql(let bytes):
        writer.u8(0)
        write(bytes)
      case .number(let hole):
        writer.u8(1)
        writer.u8(hole.rawValue)
      case .literal(let prefix, let hole, let suffix):
        writer.u8(2)
        write(prefix)
        writer.u8(hole.rawValue)
        write(suffix)
      }
    }
  }

  init(_ reader: inout Reader) throws(WireError) {
    func bytes() throws(WireError) -> [UInt8] { Array(try reader.take(try reader.count(atMost: Self.sizeLimit))) }
    func hole() throws(WireError) -> Hole {
      guard let hole = Hole(rawValue: try reader.u8()) else { throw .invalid }
      return hole
    }
    isLog = try reader.u8() != 0
    pieces = try (0..<reader.count(atMost: Self.sizeLimit)).map { _ throws(WireError) in
      switch try reader.u8() {
      case 0: return .sql(try bytes())
      case 1: return .number(try hole())
      case 2: return try .literal(prefix: bytes(), hole(), suffix: bytes())
      default: throw .invalid
      }
    }
  }
}
