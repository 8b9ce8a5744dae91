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
  package static let fileSizeLimit: Int = 16 << 20
  static let totalSizeLimit: Int = 512 << 20
  static let fileLimit: Int = 20_000
  static let importDepthLimit: Int = 16

  private var files: Int = 0
  private var size: Int = 0

  /// Returns `nil` for a missing file.
  mutating func bytes(of path: String, depth: Int = 0, _ read: TreeReader) throws(ScriptFailure) -> [UInt8]? {
    func require(_ holds: Bool, _ reason: String) throws(ScriptFailure) {
      if !holds { throw ScriptFailure(file: path, reason: reason) }
    }
    files += 1
    try require(depth <= Self.importDepthLimit, "imports are nested more than \(Self.importDepthLimit) deep")
    try require(files <= Self.fileLimit, "more than \(Self.fileLimit) files are loaded")
    switch read(path) {
    case .missing: return nil
    case .failed(let reason): throw ScriptFailure(file: path, reason: reason)
    case .found(let bytes):
      size += bytes.count
      try require(bytes.count <= Self.fileSizeLimit, "the file is larger than \(Self.fileSizeLimit >> 20) MiB")
      try require(size <= Self.totalSizeLimit, "the scripts are larger than \(Self.totalSizeLimit >> 20) MiB in all")
      return bytes
    }
  }
}

extension String {
  /// Decodes UTF-8, or else Latin-1, so that distinct names in a legacy encoding stay distinct.
  init(scriptBytes bytes: ArraySlice<UInt8>) {
    // Validation is slow, and nearly all words are ASCII.
    self =
      bytes.withUnsafeBufferPointer { bytes in
        bytes.allSatisfy { $0 < 0x80 }
          ? String(decoding: bytes, as: UTF8.self) : String(validating: bytes, as: UTF8.self)
      }
      ?? String(decoding: bytes.map { UInt16($0) }, as: UTF16.self)
  }

  /// The text before and after the first `separator`.
  func cut(at separator: String) -> (before: String, after: String)? {
    guard let first = separator.utf8.first, utf8.contains(first) else { return nil }
    let bytes = Array(utf8)
    let mark = Array(separator.utf8)
    var index = 0
    while index + mark.count <= bytes.count {
      if bytes[index] == mark[0], bytes[index...].starts(with: mark) {
        return (String(scriptBytes: bytes[..<index]), String(scriptBytes: bytes[(index + mark.count)...]))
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
  var hasByteOrderMark: Bool { starts(with: [0xef, 0xbb, 0xbf]) }

  var textLines: [String] { split(separator: 0x0a, omittingEmptySubsequences: false).map(String.init(scriptBytes:)) }
}
