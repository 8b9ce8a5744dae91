package import Wire

/// The part of a game that is in no database: each shard's map records, and the variables that all shards share.
///
/// Layout: `MESHGAME`, format 1, a count and the shards, a count and the variables. Counts and lengths are varints.
/// If any answers wait for their players, they follow to the end, each after its length.
package struct SavedGame: Hashable, Sendable {
  package struct Shard: Hashable, Sendable {
    package let id: ShardID
    /// Of the host whose map-server has written the records.
    package let authorClass: UInt8
    /// That host was in quarantine.
    package let isDistrusted: Bool
    package let records: [MapRecordChange]

    package init(id: ShardID, authorClass: UInt8, isDistrusted: Bool, records: [MapRecordChange]) {
      (self.id, self.authorClass, self.isDistrusted, self.records) = (id, authorClass, isDistrusted, records)
    }
  }

  /// As the shard `@bridge` stores it.
  package struct Variable: Hashable, Sendable {
    package let key: [UInt8]
    package let value: [UInt8]

    package init(key: [UInt8], value: [UInt8]) { (self.key, self.value) = (key, value) }
  }

  package static let sizeLimit: Int = 1 << 30
  private static let header: [UInt8] = Array("MESHGAME".utf8) + [1]
  private static let (shardLimit, variableLimit, valueLimit): (Int, Int, Int) = (4_096, 65_536, 64 << 10)

  package var shards: [Shard] = []
  package var variables: [Variable] = []
  package var answers: [KeptAnswer] = []

  package init() {}

  package init(_ bytes: UnsafeRawBufferPointer) throws(WireError) {
    var reader = Reader(bytes)
    guard try reader.take(SavedGame.header.count).elementsEqual(SavedGame.header) else { throw .invalid }
    for _ in 0..<(try reader.count(atMost: SavedGame.shardLimit)) {
      let (id, authorClass, isDistrusted) = try (reader.shardID(), reader.u8(), reader.u8() != 0)
      let size = try reader.count(atMost: RecordList.sizeLimit)
      let records = try RecordList.records(in: reader.take(size))
      shards.append(Shard(id: id, authorClass: authorClass, isDistrusted: isDistrusted, records: records))
    }
    for _ in 0..<(try reader.count(atMost: SavedGame.variableLimit)) {
      let (key, size) = try (reader.shortBytes(), reader.count(atMost: SavedGame.valueLimit))
      variables.append(Variable(key: key, value: [UInt8](try reader.take(size))))
    }
    while !reader.isAtEnd {
      let size = try reader.count(atMost: KeptAnswer.sizeLimit)
      answers.append(try KeptAnswer(reader.take(size)))
    }
  }

  package var bytes: [UInt8] {
    var bytes = SavedGame.header + written(10) { $0.varint(UInt64(shards.count)) }
    for shard in shards {
      let records = RecordList.bytes(of: shard.records)
      bytes += written(20) {
        $0.shardID(shard.id)
        $0.u8(shard.authorClass)
        $0.u8(shard.isDistrusted ? 1 : 0)
        $0.varint(UInt64(records.count))
      }
      bytes += records
    }
    bytes += written(10) { $0.varint(UInt64(variables.count)) }
    for variable in variables {
      bytes += written(11 + variable.key.count + variable.value.count) {
        $0.shortBytes(variable.key)
        $0.varint(UInt64(variable.value.count))
        $0.append(variable.value)
      }
    }
    for answer in answers.map(\.bytes) { bytes += written(10) { $0.varint(UInt64(answer.count)) } + answer }
    return bytes
  }
}

/// A shard's records as bytes: for each its key, the length of its value as a varint, and the value.
package enum RecordList {
  /// What a shard's journal holds at most.
  package static let (sizeLimit, countLimit): (Int, Int) = (16 << 20, 200_000)

  package static func bytes(of records: [MapRecordChange]) -> [UInt8] {
    written(records.reduce(0) { $0 + $1.size }) { writer in
      for record in records {
        record.key.write(into: &writer)
        writer.varint(UInt64(record.value?.count ?? 0))
        writer.append(record.value ?? [])
      }
    }
  }

  package static func records(in bytes: UnsafeRawBufferPointer) throws(WireError) -> [MapRecordChange] {
    var (reader, records) = (Reader(bytes), [MapRecordChange]())
    while !reader.isAtEnd {
      guard records.count < countLimit else { throw .tooLarge }
      let (key, size) = try (MapRecordKey(from: &reader), reader.count(atMost: MapRecordChange.valueLimit))
      records.append(MapRecordChange(key, [UInt8](try reader.take(size))))
    }
    return records
  }
}
