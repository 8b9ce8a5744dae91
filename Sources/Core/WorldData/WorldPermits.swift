package import ScriptPermits
import Wire

/// A `PermitTable` as a world holds it.
package struct WorldPermits: Hashable, Sendable {
  package static let packedSizeLimit: Int = 256 << 10
  private static let sizeLimit: Int = 16 << 20

  package let table: PermitTable
  /// The size of the encoded table (4 bytes) and its zlib stream. Kept, because another zlib may compress differently.
  package let packed: [UInt8]

  /// Nil for a table beyond the limits.
  package init?(_ table: PermitTable) {
    let bytes = table.encoded
    guard bytes.count <= Self.sizeLimit,
      let stream = bytes.isEmpty ? [] : bytes.withUnsafeBytes({ Zlib.deflate($0) })
    else { return nil }
    self.init(packed: written(4) { $0.u32(UInt32(bytes.count)) } + stream)
  }

  package init?(packed: [UInt8]) {
    let size = packed.prefix(4).reversed().reduce(0) { $0 << 8 | Int($1) }
    guard (4...Self.packedSizeLimit).contains(packed.count), size <= Self.sizeLimit else { return nil }
    var bytes = [UInt8](repeating: 0, count: size)
    let isWhole = bytes.withUnsafeMutableBytes { output in
      packed[4...].withUnsafeBytes { size == 0 ? $0.isEmpty : Zlib.inflate($0, into: output) }
    }
    guard isWhole, let table = bytes.withUnsafeBytes({ try? PermitTable(decoding: $0) }) else { return nil }
    (self.table, self.packed) = (table, packed)
  }

  package static func == (left: WorldPermits, right: WorldPermits) -> Bool { left.packed == right.packed }

  package func hash(into hasher: inout Hasher) { hasher.combine(packed) }
}
