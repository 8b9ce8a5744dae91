import ScriptPermits

/// The permits that the NPCs of some files cause, and the code that was read to find the permits.
struct FilePermits {
  let table: PermitTable
  let files: [String]
  /// The labels that were sought in all NPCs.
  let labels: [String]
  /// The state of `files` and `labels` at that time.
  let stamp: [UInt8]
}

extension FilePermits: Cacheable {
  static func restored(from reader: inout CacheReader) throws -> FilePermits {
    let table = try PermitTable(decoding: reader.nextBytes())
    let stamp = [UInt8](try reader.nextBytes())
    return try FilePermits(table: table, files: reader.next(), labels: reader.next(), stamp: stamp)
  }

  func save(to writer: inout CacheWriter) {
    writer.addBytes(table.encoded)
    writer.addBytes(stamp)
    writer.add(files)
    writer.add(labels)
  }
}
