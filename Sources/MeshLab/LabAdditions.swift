import Glibc

/// What a benchmark adds to a real rAthena, through the files that an operator would use.
package struct LabAdditions: Sendable {
  private static let scriptPath: String = "npc/added.txt"

  private let script: String
  private let items: [String]
  private let monsters: [String]
  private let battleSettings: [String]

  /// - Parameters:
  ///   - items: entries of `item_db.yml` in YAML flow style.
  ///   - monsters: entries of `mob_db.yml` in YAML flow style.
  ///   - battleSettings: `key: value` lines.
  package init(script: String, items: [String], monsters: [String], battleSettings: [String]) {
    self.script = script
    self.items = items
    self.monsters = monsters
    self.battleSettings = battleSettings
  }

  /// Changes the lab's copy of the tree.
  func apply(to root: String) throws(LabError) {
    try LabAdditions.install(script: script, in: root)
    try append(["npc: \(LabAdditions.scriptPath)"], to: root + "/conf/import/map_conf.txt")
    try append(battleSettings, to: root + "/conf/import/battle_conf.txt")
    for (name, entries) in [("item_db", items), ("mob_db", monsters)] {
      let path = "\(root)/db/import/\(name).yml"
      let hasBody = LabFiles.text(path).split(whereSeparator: \.isNewline).contains { $0.hasPrefix("Body:") }
      try append((hasBody ? [] : ["Body:"]) + entries.map { "  - \($0)" }, to: path)
    }
  }

  static func install(script: String, in root: String) throws(LabError) {
    unlink("\(root)/\(scriptPath)")
    try LabFiles.write(script + "\n", to: "\(root)/\(scriptPath)")
  }

  private func append(_ lines: [String], to path: String) throws(LabError) {
    try LabFiles.write("\n" + lines.map { $0 + "\n" }.joined(), to: path)
  }
}
