import RathenaProtocol
import Wire

/// The fields of a shared value that the node needs to write a `$` variable to the `mapreg` table.
package struct PermanentVariable: Hashable, Sendable {
  /// Untrusted bytes, as the script spells the name.
  package let name: [UInt8]
  package let index: UInt32
  /// As the table stores it. Empty for a deleted variable.
  package let value: [UInt8]

  static func isPermanent(_ key: [UInt8]) -> Bool { key.first == UInt8(ascii: "$") && !key.starts(with: "$@".utf8) }

  /// Nil for another kind of value.
  init?(key: [UInt8], body: [UInt8]) throws(WireError) {
    guard Self.isPermanent(key), !body.isEmpty else { return nil }
    let shared = try RecordFields(bytes: body)
    let parts = key.split(separator: UInt8(ascii: "["), maxSplits: 1)
    guard let index = parts.count == 1 ? 0 : UInt32(String(decoding: parts[1].dropLast(), as: UTF8.self)) else {
      throw .invalid
    }
    let fields = try RecordFields(bytes: shared.texts[1] ?? [])
    // Integers have their sign in the lowest bit.
    let number = fields.numbers[1].map { Int64($0 >> 1) ^ -Int64($0 & 1) }
    (name, self.index) = (shared.texts[4] ?? Array(parts[0]), index)
    guard name.map({ (65...90).contains($0) ? $0 + 32 : $0 }).elementsEqual(parts[0]) else { throw .invalid }
    value = number.map { Array(String($0).utf8) } ?? fields.texts[2] ?? []
  }
}
