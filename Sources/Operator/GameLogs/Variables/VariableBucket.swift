package import Wire

/// Stored data of releases up to 0.4.0: `$` variables of a map-server without the extension, under one key of its
/// shard's state.
///
/// Layout: format 1, then for each variable its name, index, time and value. Texts have a varint length.
package struct VariableBucket: Sendable {
  struct Variable: Sendable {
    let name: String
    let index: UInt32
    /// Unix seconds. The latest change counts.
    let changed: UInt64
    /// Empty for a deleted variable.
    let value: String
  }

  /// In a shard's state.
  package static let keys: [[UInt8]] = (0..<64).map { Array("@variables/\($0)".utf8) }
  package static let sizeLimit: Int = 60 << 10

  let variables: [Variable]

  package init(_ bytes: [UInt8]) throws(WireError) {
    guard bytes.count <= VariableBucket.sizeLimit else { throw .tooLarge }
    variables = try readAll(bytes) { reader throws(WireError) in
      guard try reader.u8() == 1 else { throw .invalid }
      var variables: [Variable] = []
      while !reader.isAtEnd {
        let variable = try Variable(
          name: reader.text(atMost: 32), index: UInt32(clamping: reader.varint()), changed: reader.varint(),
          value: reader.text(atMost: 1_020))
        guard MapregChanges.Row.isVariable(Array(variable.name.utf8), index: variable.index) else { throw .invalid }
        variables.append(variable)
      }
      return variables
    }
  }
}
