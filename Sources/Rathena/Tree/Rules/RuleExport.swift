package import Control
package import WorldData

/// The game rules of a tree as files without passwords and addresses, from one reading. `RuleCopy` accepts a folder
/// with these files as its source.
package struct RuleExport {
  package let rules: TreeListing
  /// Settings and lists by normalized path, which may lead outside the tree.
  package let contents: [String: [UInt8]]
  /// The other files, which leave the host as they are.
  package let summaries: [String: FileSummary]
  /// The scripts of a tree with a `FileManifest`, which may be anywhere and have any suffix.
  package let ownScripts: Set<String>
  private let source: RuleSet

  package init(of root: String, interConfiguration: String, memo: FileMemo = .unused) throws(Fault) {
    try self.init(RuleSet(of: root, interConfiguration: interConfiguration, keepsContent: true, memo: memo))
  }

  init(_ set: RuleSet) throws(Fault) {
    try TreeFiles.requireTree(set.root)
    source = set
    rules = try set.listing()
    ownScripts = set.manifest.content.isEmpty ? [] : set.scripts
    var files = set.contents
    for settings in [set.map, set.inter] {
      files[settings.kind.rawValue] = RuleText.joined(
        settings.gameLines.map { ArraySlice("\($0.key): ".utf8) + $0.bytes })
    }
    contents = files
    summaries = set.summaries
  }

  /// What `TreeFiles.read` would find. `nil` if the tree may have changed since the export.
  package func currentReading() throws(Fault) -> TreeFiles.Reading? {
    guard source.isCurrent else { return nil }
    return try TreeFiles.reading(of: source)
  }
}
