import RathenaTree

/// Decides whether reloading one script file gives the same game as a start with that file.
package enum ScriptReload {
  /// A reload keeps a file's map flags, respawns its monsters, frees functions that other scripts are running, and
  /// runs none of these labels.
  private static let lastingDefinitions: [String] = [
    "\tmapflag\t", "\tmonster\t", "\tboss_monster\t", "function\tscript", "oninterifinit", "onagitinit",
    "oninstanceinit",
  ]
  /// What `OnInit` may have left outside the file's NPCs.
  private static let lastingCommands: [String] = [
    "monster", "guardian", "mapflag", "setcell", "setwall", "duplicate ", "bindatcmd", "setbattleflag", "setiteminfo",
  ]

  /// Errs towards `false`: words in comments and dialogues count too.
  package static func isSafe(_ script: [UInt8]) -> Bool {
    let text = script.map { (0x41...0x5a).contains($0) ? $0 + 0x20 : $0 }
    func contains(_ word: String) -> Bool { RuleText.offset(of: word, in: text) != nil }
    return !lastingDefinitions.contains(where: contains)
      && !(contains("oninit") && lastingCommands.contains(where: contains))
  }
}
