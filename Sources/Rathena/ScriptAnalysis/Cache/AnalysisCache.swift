package import Hashing
import Wire
import WorldData

/// The analyses of single files from an earlier run. Only one thread may use a cache.
///
/// The key of an entry is the hash of everything that its analysis reads, so an entry cannot become stale.
package final class AnalysisCache {
  /// The address is the hash of the content, in hexadecimal.
  package typealias KnownFile = (size: Int, address: String)

  /// Describes the file at a path, if the caller has hashed the file already.
  package var knownFile: (String) -> KnownFile? = { _ in nil }
  /// What this run has used. Other entries are not saved again.
  package private(set) var entries: [Digest: [UInt8]] = [:]
  /// The number of files that this run had to analyse.
  package private(set) var misses: Int = 0
  private let earlier: [Digest: [UInt8]]

  package init(entries: [Digest: [UInt8]]) { earlier = entries }

  package convenience init() { self.init(entries: [:]) }

  /// The cache is empty if the bytes are damaged, or if another program has written them.
  package convenience init(decoding bytes: [UInt8], program: String) {
    let found: [Digest: [UInt8]]? = try? bytes.withUnsafeBytes { try AnalysisCache.decode($0, program: program) }
    self.init(entries: found ?? [:])
  }

  /// {checksum 32, entries: {key 32, size (varint), value}}. The checksum covers `program` and the entries.
  package func encoded(program: String) -> [UInt8] {
    var writer = CacheWriter()
    for (key, value) in entries {
      writer.addDigest(key)
      writer.addBytes(value)
    }
    let checksum: Digest = writer.bytes.withUnsafeBytes { AnalysisCache.checksum(of: $0, program: program) }
    let head: [UInt8] = checksum.withBytes { [UInt8]($0) }
    return head + writer.bytes
  }

  /// A table that another module keeps in a cache of its own. It is empty if the earlier run has stored none.
  package func storedTable() -> [String: [String]] {
    stored([String: [String]].self, at: AnalysisCache.key("table", [])) ?? [:]
  }

  package func storeTable(_ table: [String: [String]]) { store(table, at: AnalysisCache.key("table", [])) }

  /// - Parameter key: the hash of everything that `analyse` depends on.
  func value<Value: Cacheable>(at key: Digest, analyse: () -> Value) -> Value {
    if let known = stored(Value.self, at: key) { return known }
    let result: Value = analyse()
    store(result, at: key)
    return result
  }

  func stored<Value: Cacheable>(_: Value.Type, at key: Digest) -> Value? {
    guard let bytes = earlier[key], let known = try? CacheReader.decode(Value.self, from: bytes) else { return nil }
    entries[key] = bytes
    return known
  }

  func store<Value: Cacheable>(_ value: Value, at key: Digest) {
    var writer = CacheWriter()
    writer.add(value)
    entries[key] = writer.bytes
    misses += 1
  }

  static func key(_ kind: StaticString, _ inputs: [[UInt8]]) -> Digest {
    var hash = Blake2b()
    hash.update(kind)
    for input in inputs {
      hash.update(UInt64(input.count))
      hash.update(input)
    }
    return Digest(of: hash)
  }

  private static func checksum(of body: UnsafeRawBufferPointer, program: String) -> Digest {
    var hash = Blake2b()
    hash.update([UInt8](program.utf8))
    hash.update(body)
    return Digest(of: hash)
  }

  private static func decode(_ bytes: UnsafeRawBufferPointer, program: String) throws -> [Digest: [UInt8]] {
    var reader = Reader(bytes)
    let expected: Digest = try reader.digest()
    let body = UnsafeRawBufferPointer(rebasing: bytes[Digest.size...])
    guard checksum(of: body, program: program) == expected else { throw WireError.invalid }
    var found: [Digest: [UInt8]] = [:]
    while !reader.isAtEnd {
      let name: Digest = try reader.digest()
      let size: Int = try reader.count(atMost: bytes.count)
      found[name] = [UInt8](try reader.take(size))
    }
    return found
  }
}
