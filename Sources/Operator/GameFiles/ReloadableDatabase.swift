import RathenaTree

/// What a template can read again with the same result as a start. The extension adds those that a start reads later.
///
/// Among players, a reload differs from a start: carried weights, shops' prices, spawn lines, monsters and running
/// effects keep values from the old entries.
package enum ReloadableDatabase: String, CaseIterable, Sendable {
  case battle, messages, items, cash, skills, monsters, jobs, attendance, motd, refine, pets, quests, achievements

  private static let folders: [String] = ["db/", "db/re/", "db/pre-re/", "db/import/"]
  private static let itemTables: [String] = [
    "item_db.yml", "item_db_equip.yml", "item_db_etc.yml", "item_db_usable.yml",
  ]

  /// It is read in a moment, and nothing keeps a copy of it. Only these are reloaded in a map-server with players.
  package var isText: Bool { self == .messages || self == .motd }

  /// Its files in the folders of `db`.
  private var files: [String] {
    switch self {
    case .battle, .messages, .motd: return []
    case .items:
      return ReloadableDatabase.itemTables + [
        "item_noequip.txt", "item_randomopt_group.yml", "item_group_db.yml", "item_combos.yml", "laphine_synthesis.yml",
        "laphine_upgrade.yml", "item_reform.yml", "item_enchant.yml", "item_packages.yml",
      ]
    case .cash: return ["item_cash.yml"]
    case .skills:
      return [
        "skill_db.yml", "skill_nocast_db.txt", "produce_db.txt", "skill_changematerial_db.txt", "skill_damage_db.txt",
        "abra_db.yml", "magicmushroom_db.yml", "spellbook_db.yml", "create_arrow_db.yml",
      ]
    case .monsters:
      return [
        "mob_db.yml", "mob_chat_db.yml", "mob_skill_db.txt", "mob_item_ratio.yml", "mob_summon.yml", "map_drops.yml",
      ]
    case .jobs:
      return [
        "job_stats.yml", "job_aspd.yml", "job_basepoints.yml", "job_exp.yml", "job_noenter_map.txt", "skill_tree.yml",
        "statpoint.yml",
      ]
    case .attendance: return ["attendance.yml"]
    case .refine: return ["refine.yml", "enchantgrade.yml", "size_fix.yml"]
    case .pets: return ["pet_db.yml"]
    case .quests: return ["quest_db.yml"]
    case .achievements: return ["achievement_db.yml", "achievement_level_db.yml"]
    }
  }

  /// The one that reads this file.
  package init?(path: String) {
    let (folder, name): (String, String) = ReloadableDatabase.parts(of: path)
    if path == "conf/battle_athena.conf" || path == "conf/import/battle_conf.txt"
      || folder == "conf/battle/" && name.hasSuffix(".conf")
    {
      self = .battle
    } else if path == "conf/motd.txt" {
      self = .motd
    } else if name.hasPrefix("map_msg"), folder == "conf/msg_conf/" || folder == "conf/msg_conf/import/" {
      self = .messages
    } else if ReloadableDatabase.folders.contains(folder),
      let reader = ReloadableDatabase.allCases.first(where: { $0.files.contains(name) })
    {
      self = reader
    } else {
      return nil
    }
  }

  /// The names of those that read these files, each once.
  package static func names(reading paths: [String]) -> [String] {
    let readers: Set<ReloadableDatabase> = Set(paths.compactMap { ReloadableDatabase(path: $0) })
    return allCases.filter { readers.contains($0) }.map { $0.rawValue }
  }

  /// Why an edit of one of their files cannot be reloaded, as the rest of a sentence about the file.
  ///
  /// - Parameter read: gives another file as it is after the deploy.
  package static func obstacle(in path: String, from old: [UInt8], to new: [UInt8], read: (String) -> [UInt8]?)
    -> String?
  {
    if ReloadableDatabase(path: path) == .battle { return BattleSettings.obstacle(from: old, to: new) }
    let (folder, name): (String, String) = parts(of: path)
    let otherMode: String? = folder == "db/re/" ? "db/pre-re/" : folder == "db/pre-re/" ? "db/re/" : nil
    let tables: [String] = itemTables.contains(name) ? itemTables : [name]
    for key in identifyingKeys(of: name) {
      var lost: Set<String> = values(of: key, in: old).subtracting(values(of: key, in: new))
      // The entry may only have overridden that of another file.
      for place in folders where place != otherMode {
        for table in tables where !lost.isEmpty && place + table != path {
          lost.subtract(values(of: key, in: read(place + table) ?? []))
        }
      }
      if let value = lost.min() { return "removes the entry with \(key) \(value)" }
    }
    return nil
  }

  /// Players, scripts and other databases refer to entries by these. `Path` imports another file.
  private static func identifyingKeys(of name: String) -> [String] {
    if itemTables.contains(name) || name == "mob_db.yml" { return ["Id", "AegisName", "Path"] }
    if ["skill_db.yml", "quest_db.yml", "achievement_db.yml"].contains(name) { return ["Id", "Path"] }
    return name == "pet_db.yml" ? ["Mob", "Path"] : []
  }

  /// The first word of each value of a YAML key, outside comments.
  private static func values(of key: String, in content: [UInt8]) -> Set<String> {
    var values: Set<String> = []
    var start: Int = 0
    while let found = RuleText.offset(of: key + ":", in: content, from: start) {
      start = found + key.utf8.count + 1
      guard found == 0 || " \t\n{,".utf8.contains(content[found - 1]) else { continue }
      var head: Int = found
      // The limit keeps a file without line ends from taking quadratic time.
      while head > 0, found - head < 200, content[head - 1] != 0x0a { head -= 1 }
      guard !content[head..<found].contains(UInt8(ascii: "#")) else { continue }
      let rest: ArraySlice<UInt8> = content[start...].prefix(300).drop(while: { " \t\"'".utf8.contains($0) })
      let word: ArraySlice<UInt8> = rest.prefix(while: { $0 > 0x20 && !",}\"".utf8.contains($0) })
      values.insert(String(decoding: word, as: UTF8.self))
    }
    return values
  }

  /// The folder keeps its last slash.
  private static func parts(of path: String) -> (folder: String, name: String) {
    guard let slash = path.lastIndex(of: "/") else { return ("", path) }
    return (String(path[...slash]), String(path[path.index(after: slash)...]))
  }
}
