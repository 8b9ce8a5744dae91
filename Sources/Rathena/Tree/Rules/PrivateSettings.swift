/// Recognizes passwords and addresses in configuration files, including the settings that forks add.
package enum PrivateSettings {
  private static let secretWords: Set<String> = ["pw", "pwd", "passwd", "password", "secret", "apikey", "webhook"]
  /// Private as the last word of a key, unless the value is a switch or a small number (`max_clients_per_ip: 2`).
  private static let lastWords: Set<String> = [
    "ip", "host", "hostname", "address", "addr", "url", "uri", "dsn", "user", "userid", "username", "pass", "token",
    "key",
  ]
  private static let switches: Set<String> = ["on", "off", "yes", "no", "true", "false"]

  /// - Parameter key: in lower case.
  static func isPrivate(key: String, value: String) -> Bool {
    let words = key.split { !$0.isLetter }.map(String.init)
    let first = value.prefix { !$0.isWhitespace }.filter { !"\"',;".contains($0) }.lowercased()
    guard let last = words.last, !first.isEmpty else { return false }
    if secretWords.contains(last) || last == "port" { return true }
    if ["_server_id", "_db_id", "_server_db", "_db_db"].contains(where: key.hasSuffix) { return true }
    if switches.contains(first) || UInt8(first) != nil { return false }
    return lastWords.contains(last) || words.contains(where: secretWords.contains) || first.contains("://")
      || IPv4Range.number(first.prefix { $0 != ":" && $0 != "/" }) != nil
  }

  /// The key of a line that holds a password or an address, even if the line is commented out.
  static func key(of line: ArraySlice<UInt8>) -> String? {
    guard let separator = line.firstIndex(where: { $0 == 0x3a || $0 == 0x3d }) else { return nil }
    // Most lines of a tree's settings are numbered messages, which need no decoding.
    guard line[..<separator].contains(where: { $0 >= UInt8(ascii: "A") }) else { return nil }
    let words = line[..<separator].split { $0 <= 0x23 || $0 == 0x2f || $0 >= 0x80 }
    // Prose has several words before the colon.
    guard words.count == 1 else { return nil }
    let key = String(decoding: words[0], as: UTF8.self).lowercased()
    let value = String(decoding: line[(separator + 1)...].drop(while: ConfigurationDialect.isSpace), as: UTF8.self)
    return isPrivate(key: key, value: value) ? key : nil
  }

  package static func removed(from content: [UInt8]) -> [UInt8] {
    RuleText.isBinary(content) ? content : RuleText.joined(RuleText.lines(content).filter { key(of: $0) == nil })
  }

  /// `shared` with the private lines of `own`, each after the setting that preceded it, or else at the top.
  package static func restored(in shared: [UInt8], from own: [UInt8]) -> [UInt8] {
    guard !RuleText.isBinary(shared), !RuleText.isBinary(own) else { return shared }
    func name(_ line: ArraySlice<UInt8>) -> ArraySlice<UInt8> { line.prefix { $0 != 0x3a && $0 != 0x0d } }
    let lines = RuleText.lines(shared)
    var places: [ArraySlice<UInt8>: ArraySlice<Int>] = [:]
    for (index, line) in lines.enumerated() { places[name(line), default: []].append(index) }
    var (result, position): ([ArraySlice<UInt8>], Int) = ([], 0)
    var anchor: ArraySlice<UInt8>?
    for line in RuleText.lines(own) {
      guard key(of: line) != nil else {
        if !name(line).isEmpty { anchor = name(line) }
        continue
      }
      while let anchor, let index = places[anchor]?.popFirst() {
        guard index >= position else { continue }
        result += lines[position...index]
        position = index + 1
        break
      }
      result.append(line)
      anchor = nil
    }
    return RuleText.joined(result + lines[position...])
  }
}
