import Glibc

/// A small part of a real rAthena's world, which loads in a fraction of the time.
package struct LabExcerpt: Sendable {
  /// The maps of each shard. The first map gives the shard its name.
  private let shards: [[String]]
  private let stockScripts: [String]
  private let script: String
  private let items: [String]
  private let charServerSettings: [String]

  /// - Parameters:
  ///   - stockScripts: paths from rAthena's root, with `MODE` for `re` or `pre-re`. All other stock scripts are left out.
  ///   - script: the text of one more script.
  ///   - items: entries in YAML flow style that replace `db/import/item_db.yml`.
  ///   - charServerSettings: `key: value` lines.
  package init(
    shards: [[String]], stockScripts: [String], script: String, items: [String], charServerSettings: [String]
  ) {
    self.shards = shards
    self.stockScripts = stockScripts
    self.script = script
    self.items = items
    self.charServerSettings = charServerSettings
  }

  var shardRules: String { shards.map { "shard \($0[0]): \($0.joined(separator: " "))\n" }.joined() }

  /// Changes the lab's copy of the tree.
  func apply(to root: String) throws(LabError) {
    try replace(root + "/conf/maps_athena.conf", with: shards.joined().map { "map: \($0)" })
    try replace(root + "/npc/excerpt.txt", with: [script])
    let header = ["Header: {Type: ITEM_DB, Version: 3}", "Body:"]
    try replace(root + "/db/import/item_db.yml", with: header + items.map { "  - \($0)" })
    for mode in ["re", "pre-re"] where access("\(root)/npc/\(mode)", F_OK) == 0 {
      let scripts = stockScripts.map { $0.replacing("MODE", with: mode) } + ["npc/excerpt.txt"]
      try replace("\(root)/npc/\(mode)/scripts_main.conf", with: scripts.map { "npc: \($0)" })
    }
    try LabFiles.write(charServerSettings.map { $0 + "\n" }.joined(), to: root + "/conf/import/char_conf.txt")
  }

  private func replace(_ path: String, with lines: [String]) throws(LabError) {
    unlink(path)
    try LabFiles.write(lines.map { $0 + "\n" }.joined(), to: path)
  }
}
