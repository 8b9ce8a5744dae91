import Configuration

/// Finds the lines of a map list that rAthena passes over, although they look like entries in an editor.
package enum IgnoredMapLines {
  private static let keys: [String] = ["map", "delmap", "import"]

  /// One sentence for each. Values are left out, because the same files hold passwords.
  package static func warnings(for content: [UInt8], file: String) -> [String] {
    let read = Set(ConfigurationDialect.map.pairs(in: content).map { [$0.key, $0.text] })
    guard let text = SavedText.normalized(content) else { return ["\(file): \(SavedText.damage)"] }
    return TypedLine.all(in: text).compactMap { line -> String? in
      guard !line.isBlank else { return nil }
      let start = "\(file):\(line.number): this line is ignored"
      guard let entry = line.entry else { return "\(start), because it has no colon" }
      guard let key = Suggestions.nearest(to: entry.key, among: keys) else { return nil }
      guard let pair = ConfigurationDialect.map.pairs(in: line.bytes).first, pair.key == key else {
        return "\(start); write `\(key): NAME`, without a space before the colon or the key"
      }
      return read.contains([key, pair.text]) ? nil : "\(start); save the file without a BOM, with LF or CRLF line ends"
    }
  }
}
