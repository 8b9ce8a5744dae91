import Hashing
import Wire

/// The file of one character's versions: a header, then records that are only appended.
///
/// | part | layout |
/// |---|---|
/// | header | format 4, name 24 |
/// | record | length 4, version 4, kind 1, time 8, host 8 (0: none), state's size 4, state in LZ4, checksum 8 |
///
/// If the variables are known, the byte 1 and their log follow the state.
package struct HistoryFile: Sendable {
  package struct Record: Sendable {
    package let number: UInt32
    package let entry: Retention.Entry
    private let size: Int
    private let compressed: [UInt8]

    package init(_ version: CharacterVersion, number: UInt32) {
      self.number = number
      entry = Retention.Entry(kind: version.kind, at: version.at, host: version.host)
      let plain = version.state.encoded + (version.state.variables.map { [1] + $0.log } ?? [])
      size = plain.count
      compressed = LZ4Block.compress(plain)
    }

    fileprivate init(_ reader: inout Reader) throws(WireError) {
      let body = try reader.take(Int(try reader.u32()))
      guard try reader.u64() == HistoryFile.checksum(body) else { throw .invalid }
      var fields = Reader(body)
      number = try fields.u32()
      guard let kind = CharacterVersion.Kind(rawValue: try fields.u8()) else { throw .invalid }
      let (at, host) = (try fields.u64(), try fields.hostID())
      entry = Retention.Entry(kind: kind, at: at, host: host.rawValue == 0 ? nil : host)
      size = Int(try fields.u32())
      guard size <= HistoryFile.stateLimit, fields.remaining <= 2 * HistoryFile.stateLimit else { throw .tooLarge }
      compressed = [UInt8](try fields.take(fields.remaining))
    }

    package var encoded: [UInt8] {
      written(37 + compressed.count) {
        $0.u32(UInt32(25 + compressed.count))
        $0.u32(number)
        $0.u8(entry.kind.rawValue)
        $0.u64(entry.at)
        $0.u64(entry.host?.rawValue ?? 0)
        $0.u32(UInt32(size))
        $0.append(compressed)
        $0.u64(HistoryFile.checksum($0.written(from: 4)))
      }
    }

    /// Nil if the record does not hold a state.
    package var state: CharacterState? {
      guard let plain = compressed.withUnsafeBytes({ LZ4Block.decompress($0, size: size) }) else { return nil }
      return plain.withUnsafeBytes {
        var reader = Reader($0)
        var state = try? CharacterState(&reader)
        if (try? reader.u8()) == 1 { state?.variables = SavedVariables(log: Array($0[reader.offset...])) }
        return state
      }
    }
  }

  package static let headerSize: Int = 28
  /// Above the largest state: 20 structs of 64 KiB, and the variables.
  package static let stateLimit: Int = 2 << 20
  private static let format: UInt32 = 0x3148_434d

  package let name: [UInt8]
  /// Oldest first.
  package let records: [Record]
  /// Where the intact records end. A crash may have cut the last one.
  package let length: Int

  /// Nil if the header is not this format's.
  package init?(_ bytes: UnsafeRawBufferPointer) {
    var reader = Reader(bytes)
    guard (try? reader.u32()) == HistoryFile.format, let name = try? reader.take(24) else { return nil }
    var records: [Record] = []
    var length = reader.offset
    while let record = try? Record(&reader) {
      records.append(record)
      length = reader.offset
    }
    (self.name, self.records, self.length) = (Array(name.prefix { $0 != 0 }), records, length)
  }

  package static func header(name: [UInt8]) -> [UInt8] {
    written(headerSize) {
      $0.u32(format)
      $0.append(Array(name.prefix(24)))
      $0.zeros(max(0, 24 - name.count))
    }
  }

  package static func checksum(_ bytes: UnsafeRawBufferPointer) -> UInt64 { Digest(of: bytes).low }

  /// A version, with the parts that the char-server handed out only later, such as an extra storage.
  package func state(ofVersion number: UInt32) -> CharacterState? {
    guard let index = records.firstIndex(where: { $0.number == number }), var state = records[index].state else {
      return nil
    }
    guard records[index].entry.kind != .held else { return state }
    for record in records[(index + 1)...] where record.entry.kind == .entry {
      if let later = record.state { state.fill(from: later) }
    }
    return state
  }
}
