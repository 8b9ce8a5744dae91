import Hashing
package import WorldData

/// A file, relative to rAthena's root, and a line in it.
package typealias Place = MapList.Place

/// Reads a file by the path that rAthena's configuration gives for it.
package typealias TreeReader = (String) -> MapList.Reading

/// A reason why a tree cannot be analysed.
package struct ScriptFailure: Error, Hashable, Sendable {
  package let file: String
  package let reason: String
}

/// Input that the map-server skips, and the analysis with it.
package struct ScriptNote: Hashable, Sendable {
  package let place: Place
  package let text: String
}

/// Reads the files of a tree within fixed limits.
package struct ScriptSource {
  package static let fileSizeLimit: Int = 64 << 20
  static let totalSizeLimit: Int = 1 << 30
  static let fileLimit: Int = 20_000
  static let importDepthLimit: Int = 16

  private var files: Int = 0
  private var size: Int = 0

  /// Returns `nil` for a missing file.
  mutating func bytes(of path: String, depth: Int = 0, _ read: TreeReader) throws(ScriptFailure) -> [UInt8]? {
    try countFile(path, depth: depth)
    switch read(path) {
    case .missing: return nil
    case .failed(let reason): throw ScriptFailure(file: path, reason: reason)
    case .found(let bytes):
      try countBytes(bytes.count, of: path)
      return bytes
    }
  }

  /// The analysis of a file, with its key in the cache. A file that the cache knows is not read.
  ///
  /// - Parameter context: everything besides the file's path and content that `analyse` depends on.
  mutating func analysis<Value: Cacheable>(
    _ kind: StaticString, of path: String, context: [UInt8] = [], depth: Int = 0, cache: AnalysisCache,
    read: TreeReader, analyse: ([UInt8]) -> Value
  ) throws(ScriptFailure) -> (value: Value, key: Digest)? {
    func makeKey(_ address: String) -> Digest {
      AnalysisCache.key(kind, [[UInt8](path.utf8), context, [UInt8](address.utf8)])
    }
    let known: AnalysisCache.KnownFile? = cache.knownFile(path)
    if let known {
      let expected: Digest = makeKey(known.address)
      if let stored = cache.stored(Value.self, at: expected) {
        try countFile(path, depth: depth)
        try countBytes(known.size, of: path)
        return (stored, expected)
      }
    }
    guard let content = try bytes(of: path, depth: depth, read) else { return nil }
    let digest: Digest = content.withUnsafeBytes { Digest(of: $0) }
    if let known, known.address != digest.hex {
      throw ScriptFailure(file: path, reason: "it was edited while it was read; repeat the command")
    }
    let key: Digest = makeKey(digest.hex)
    let value: Value = cache.value(at: key) { analyse(content) }
    return (value, key)
  }

  private mutating func countFile(_ path: String, depth: Int) throws(ScriptFailure) {
    files += 1
    try require(depth <= Self.importDepthLimit, path, "imports are nested more than \(Self.importDepthLimit) deep")
    try require(files <= Self.fileLimit, path, "more than \(Self.fileLimit) files are loaded")
  }

  private mutating func countBytes(_ count: Int, of path: String) throws(ScriptFailure) {
    size += count
    try require(count <= Self.fileSizeLimit, path, "the file is larger than \(Self.fileSizeLimit >> 20) MiB")
    try require(
      size <= Self.totalSizeLimit, path, "the scripts are larger than \(Self.totalSizeLimit >> 20) MiB in all")
  }

  private func require(_ holds: Bool, _ path: String, _ reason: String) throws(ScriptFailure) {
    if !holds { throw ScriptFailure(file: path, reason: reason) }
  }
}

extension String {
  /// A name in a legacy encoding becomes Latin-1, which loses no byte. The permits of signed worlds have it so.
  init(scriptBytes bytes: ArraySlice<UInt8>) {
    do {
      self.init(copying: try UTF8Span(validating: bytes.span))
    } catch {
      self.init(decoding: bytes.map { UInt16($0) }, as: UTF16.self)
    }
  }

  /// The text before and after the first `separator`.
  func cut(at separator: String) -> (before: String, after: String)? {
    guard let first = separator.utf8.first, utf8.contains(first) else { return nil }
    let bytes = Array(utf8)
    let mark = Array(separator.utf8)
    var index = 0
    while index + mark.count <= bytes.count {
      if bytes[index] == mark[0], bytes[index...].starts(with: mark) {
        return (
          String(decoding: bytes[..<index], as: UTF8.self),
          String(decoding: bytes[(index + mark.count)...], as: UTF8.self)
        )
      }
      index += 1
    }
    return nil
  }

  func before(_ separator: String) -> String { cut(at: separator)?.before ?? self }

  var trimmed: String {
    var text = drop(while: \.isWhitespace)
    while text.last?.isWhitespace == true { text.removeLast() }
    return String(text)
  }
}

extension [UInt8] {
  var textLines: [String] { split(separator: 0x0a, omittingEmptySubsequences: false).map(String.init(scriptBytes:)) }
}
