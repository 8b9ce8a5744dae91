package import Wire

/// One element of a permanent script variable, such as `$prize$[3]`.
package struct VariableKey: Hashable, Comparable, Sendable {
  package let name: String
  package let index: UInt32

  /// `nil` unless `setd` would treat the name as one permanent global variable.
  package init?(name: String, index: UInt32) {
    let bytes = name.utf8
    guard (2...32).contains(bytes.count), bytes.first == UInt8(ascii: "$"), !bytes.starts(with: "$@".utf8),
      !bytes.contains(where: { $0 < 0x20 || $0 == UInt8(ascii: "[") }), index < Int32.max
    else { return nil }
    (self.name, self.index) = (name, index)
  }

  /// Part of the stored format.
  package var bucket: Int {
    let hash = name.utf8.reduce(UInt64(index)) { ($0 ^ UInt64($1)) &* 0x100_0000_01b3 }
    return Int(mix64(hash) % UInt64(VariableBucket.count))
  }

  package static func < (left: VariableKey, right: VariableKey) -> Bool {
    (left.name, left.index) < (right.name, right.index)
  }
}

/// A value with the time of its change. The greater version wins, so all hosts converge in any order.
package struct VariableVersion: Hashable, Comparable, Sendable {
  /// Unix seconds; a small number for a value that is older than the table.
  package let changed: UInt64
  /// Empty for a deleted variable.
  package let value: String

  /// `nil` for a value that does not fit rAthena's table.
  package init?(changed: UInt64, value: String) {
    guard value.unicodeScalars.count <= 255, !value.utf8.contains(0) else { return nil }
    (self.changed, self.value) = (changed, value)
  }

  package static func < (left: VariableVersion, right: VariableVersion) -> Bool {
    (left.changed, left.value) < (right.changed, right.value)
  }
}

/// A fixed share of all variables, stored under one key of a shard's state.
///
/// Layout: format 1, then for each variable its name, index, time and value. Texts have a varint length.
package struct VariableBucket: Hashable, Sendable {
  package static let count: Int = 64
  package static let sizeLimit: Int = 60 << 10
  private static let format: UInt8 = 1

  package var variables: [VariableKey: VariableVersion]

  package init(_ variables: [VariableKey: VariableVersion] = [:]) { self.variables = variables }

  package init(_ bytes: [UInt8]) throws(WireError) {
    guard bytes.count <= VariableBucket.sizeLimit else { throw .tooLarge }
    variables = try readAll(bytes) { reader throws(WireError) in
      guard try reader.u8() == VariableBucket.format else { throw .invalid }
      var variables: [VariableKey: VariableVersion] = [:]
      while !reader.isAtEnd {
        guard let key = try VariableKey(name: reader.text(atMost: 32), index: UInt32(clamping: reader.varint())),
          let version = try VariableVersion(changed: reader.varint(), value: reader.text(atMost: 1_020))
        else { throw .invalid }
        variables[key] = version
      }
      return variables
    }
  }

  /// Equal buckets have equal bytes. If not all variables fit, the most recently changed ones are kept.
  package var encoded: (bytes: [UInt8], omitted: Int) {
    var bytes = [VariableBucket.format]
    var omitted = 0
    for (key, version) in variables.sorted(by: { ($1.value.changed, $0.key) < ($0.value.changed, $1.key) }) {
      let row = written(64 + version.value.utf8.count) {
        $0.text(key.name)
        $0.varint(UInt64(key.index))
        $0.varint(version.changed)
        $0.text(version.value)
      }
      if bytes.count + row.count <= VariableBucket.sizeLimit { bytes += row } else { omitted += 1 }
    }
    return (bytes, omitted)
  }
}

/// What `mesh-logs --variables` answers to a bucket from a shard's state, or to an empty message.
package struct VariableAnswer: Hashable, Sendable {
  package enum State: UInt8, Sendable {
    case current
    /// More buckets have changed than fit into one answer.
    case more
    /// The tree names no database.
    case off
    case failed
  }

  package var state: State
  /// Why the state is `failed`, or which variables are not copied. Otherwise empty.
  package var problem: String
  /// The encoded buckets of the local database that have changed since the last answer.
  package var buckets: [Int: [UInt8]] = [:]

  package init(_ state: State, problem: String = "") { (self.state, self.problem) = (state, problem) }

  package init(_ bytes: [UInt8]) throws(WireError) {
    self = try readAll(bytes) { reader throws(WireError) in
      guard let state = State(rawValue: try reader.u8()) else { throw .invalid }
      var answer = VariableAnswer(state, problem: try reader.text(atMost: 1_200))
      while !reader.isAtEnd {
        let index = try reader.count(atMost: VariableBucket.count - 1)
        answer.buckets[index] = Array(try reader.take(reader.count(atMost: VariableBucket.sizeLimit)))
      }
      return answer
    }
  }

  package var bytes: [UInt8] {
    written(buckets.values.reduce(1_210) { $0 + 8 + $1.count }) { writer in
      writer.u8(state.rawValue)
      writer.reason(problem)
      for (index, bucket) in buckets.sorted(by: { $0.key < $1.key }) {
        writer.varint(UInt64(index))
        writer.varint(UInt64(bucket.count))
        writer.append(bucket)
      }
    }
  }
}
