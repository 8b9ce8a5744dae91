import Hashing
import WorldData

/// What a `RuleSet` needs to know of a script or database. A `FileMemo` keeps it as a list of texts.
package struct FileSummary: Equatable, Sendable {
  private static let headCount: Int = 5

  package let size: Int
  /// The hash of the content, in hexadecimal.
  package let address: String
  let exactCheck: UInt64
  /// Independent of line ends.
  let check: UInt64
  let includes: [String]
  /// What the file loads with `@loadnpc` and `@reloadnpcfile`, if it is a script.
  let loadedScripts: [String]

  init(_ facts: [String]) {
    guard facts.count >= FileSummary.headCount, let size = Int(facts[0]), let exactCheck = UInt64(facts[2]),
      let check = UInt64(facts[3]), let count = Int(facts[4])
    else { preconditionFailure("a memo has only the facts that this program has derived") }
    (self.size, self.exactCheck, self.check) = (size, exactCheck, check)
    address = facts[1]
    let paths: ArraySlice<String> = facts[FileSummary.headCount...]
    includes = Array(paths.prefix(count))
    loadedScripts = Array(paths.dropFirst(count))
  }

  /// - Parameter referencesOnly: leaves out the address and the checks.
  static func facts(of path: String, _ content: [UInt8], referencesOnly: Bool, findsLoadedScripts: Bool) -> [String] {
    let included: [String] = findIncludes(of: path, content)
    var list: [String] = [String(content.count), "", "0", "0", String(included.count)]
    list += included
    if findsLoadedScripts { list += findLoadedScripts(in: content) }
    if referencesOnly { return list }
    let digest: Digest = content.withUnsafeBytes { Digest(of: $0) }
    let converted: UInt64? = RuleText.withUnixLineEnds(content)?.withUnsafeBytes { TreeListing.check($0) }
    list[1] = digest.hex
    list[2] = String(digest.low)
    list[3] = String(converted ?? digest.low)
    return list
  }

  static func isYAML(_ path: String) -> Bool { path.hasSuffix(".yml") || path.hasSuffix(".yaml") }

  static func findIncludes(of path: String, _ content: [UInt8]) -> [String] {
    if isYAML(path) { return RuleText.paths(after: "Path:", in: content) }
    return path.hasSuffix(".conf") ? RuleText.paths(after: "@include", in: content) : []
  }

  static func findLoadedScripts(in content: [UInt8]) -> [String] {
    var paths: Set<String> = []
    var start: Int = 0
    while let found = RuleText.offset(of: "loadnpc", in: content, from: start) {
      start = RuleText.offset(of: "\n", in: content, from: found) ?? content.count
      paths.formUnion(PathMentions.text.paths(in: Array(content[found..<start])))
    }
    return paths.sorted()
  }
}
