package import Wire

/// Changed `$` variables for the operator's `mapreg` table, in the game's own bytes.
package struct MapregChanges: Equatable, Sendable {
  package struct Row: Equatable, Sendable {
    let name: [UInt8]
    let index: UInt32
    /// Empty for a deleted variable.
    let value: [UInt8]

    /// `nil` for a name that the table cannot hold. Cuts the value as rAthena does.
    package init?(name: [UInt8], index: UInt32, value: [UInt8]) {
      guard Row.isVariable(name, index: index) else { return nil }
      (self.name, self.index, self.value) = (name, index, Array(value.prefix(255)))
    }

    /// Whether `setd` would treat the name as one permanent global variable.
    static func isVariable(_ name: [UInt8], index: UInt32) -> Bool {
      (2...32).contains(name.count) && name[0] == UInt8(ascii: "$") && name[1] != UInt8(ascii: "@")
        && !name.contains { $0 < 0x20 || $0 == UInt8(ascii: "[") } && index < Int32.max
    }
  }

  package static let rowLimit: Int = 200

  let rows: [Row]

  package init(_ rows: [Row]) { self.rows = rows }

  package init(_ bytes: [UInt8]) throws(WireError) {
    self = try readAll(bytes) { reader throws(WireError) in
      var rows: [Row] = []
      while !reader.isAtEnd {
        let row = try Row(
          name: reader.sizedBytes(atMost: 32), index: reader.u32(), value: reader.sizedBytes(atMost: 255))
        guard let row else { throw .invalid }
        rows.append(row)
      }
      return MapregChanges(rows)
    }
  }

  package var bytes: [UInt8] {
    written(300 * rows.count) { writer in
      for row in rows {
        writer.sizedBytes(row.name)
        writer.u32(row.index)
        writer.sizedBytes(row.value)
      }
    }
  }
}
