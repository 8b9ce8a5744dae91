package import Wire

/// From a host to the bridge: the next step of each shard that it owns. Also the answer of `mesh-logs` to its node.
package struct ShopReport: Equatable, Sendable {
  /// The tree names no database.
  package var isOff: Bool
  /// Empty if there is none.
  package var problem: String
  package var shards: [ShardID: ShopChanges] = [:]

  package init(isOff: Bool = false, problem: String = "") { (self.isOff, self.problem) = (isOff, problem) }

  package init(_ bytes: [UInt8]) throws(WireError) {
    guard bytes.count <= LogUpload.sizeLimit else { throw .tooLarge }
    self = try readAll(bytes) { reader throws(WireError) in
      var report = try ShopReport(isOff: reader.count(atMost: 1) == 1, problem: reader.text(atMost: 1_200))
      while !reader.isAtEnd {
        let shard = try reader.shardID()
        report.shards[shard] = try ShopChanges(reader.sizedBytes(atMost: LogUpload.sizeLimit))
      }
      return report
    }
  }

  package var bytes: [UInt8] {
    let encoded = shards.mapValues(\.bytes)
    return written(encoded.values.reduce(1_210) { $0 + 12 + $1.count }) { writer in
      writer.varint(isOff ? 1 : 0)
      writer.reason(problem)
      for (shard, changes) in encoded {
        writer.shardID(shard)
        writer.sizedBytes(changes)
      }
    }
  }
}

/// The bridge's answer to a report, and a node's request for the next one.
package struct ShopReceipt: Equatable, Sendable {
  /// For each shard, whether its series goes on. Otherwise it starts again.
  package var continues: [ShardID: Bool]

  package init(continues: [ShardID: Bool] = [:]) { self.continues = continues }

  package init(_ bytes: [UInt8]) throws(WireError) {
    continues = try readAll(bytes) { reader throws(WireError) in
      var continues: [ShardID: Bool] = [:]
      while !reader.isAtEnd {
        let shard = try reader.shardID()
        continues[shard] = try reader.count(atMost: 1) == 1
      }
      return continues
    }
  }

  package var bytes: [UInt8] {
    written(9 * continues.count) { writer in
      for (shard, continues) in continues {
        writer.shardID(shard)
        writer.varint(continues ? 1 : 0)
      }
    }
  }
}
