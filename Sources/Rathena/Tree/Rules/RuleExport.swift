package import Control
package import WorldData

/// The game rules of a tree as files without passwords and addresses, from one reading. `RuleCopy` accepts a folder
/// with these files as its source.
package struct RuleExport {
  package let rules: TreeListing
  /// By normalized path, which may lead outside the tree.
  package let files: [String: [UInt8]]
  /// The scripts of a tree with a `FileManifest`, which may be anywhere and have any suffix.
  package let ownScripts: Set<String>

  package init(of root: String, interConfiguration: String) throws(Fault) {
    try TreeFiles.requireTree(root)
    let set = try RuleSet(of: root, interConfiguration: interConfiguration, keepsContent: true)
    rules = try set.listing()
    ownScripts = set.manifest.content.isEmpty ? [] : set.scripts
    var files = set.contents
    for settings in [set.map, set.inter] {
      files[settings.kind.rawValue] = RuleText.joined(
        settings.gameLines.map { ArraySlice("\($0.key): ".utf8) + $0.bytes })
    }
    self.files = files
  }
}
