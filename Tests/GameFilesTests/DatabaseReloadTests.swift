import Foundation
import GameFiles
import Hashing
import RathenaTree
import Testing
import Wire
import WorldData

struct DatabaseReloadTests {
  private static let readers: [String: String] = [
    "conf/battle/drops.conf": "battle", "conf/import/battle_conf.txt": "battle", "conf/battle_athena.conf": "battle",
    "conf/motd.txt": "motd", "conf/msg_conf/import/map_msg_eng_conf.txt": "messages",
    "db/import/mob_db.yml": "monsters", "db/re/mob_skill_db.txt": "monsters", "db/map_drops.yml": "monsters",
    "db/pre-re/item_db_equip.yml": "items", "db/import/item_combos.yml": "items", "db/item_cash.yml": "cash",
    "db/re/produce_db.txt": "skills", "db/re/skill_tree.yml": "jobs", "db/re/job_exp.yml": "jobs",
    "db/re/attendance.yml": "attendance", "db/re/enchantgrade.yml": "refine", "db/import/pet_db.yml": "pets",
    "db/import/quest_db.yml": "quests", "db/re/achievement_level_db.yml": "achievements",
  ]

  private func obstacle(_ path: String, _ old: String, _ new: String, others: [String: String] = [:]) -> String? {
    ReloadableDatabase.obstacle(in: path, from: Array(old.utf8), to: Array(new.utf8)) { (other: String) -> [UInt8]? in
      others[other].map { Array($0.utf8) }
    }
  }

  @Test func eachFileHasItsDatabase() {
    for (path, name) in DatabaseReloadTests.readers {
      #expect(ReloadableDatabase(path: path)?.rawValue == name, "\(path)")
    }
    let others: [String] = [
      "db/import/mob_avail.yml", "db/re/item_randomopt_db.yml", "db/re/instance_db.yml", "db/re/level_penalty.yml",
      "db/re/status.yml", "db/const.yml", "db/custom/mob_db.yml", "db/import/mob_db2.yml", "npc/mob_db.yml",
      "conf/groups.yml", "conf/msg_conf/char_msg.conf", "conf/battle/readme.md", "mob_db.yml",
    ]
    for path in others { #expect(ReloadableDatabase(path: path) == nil, "\(path)") }
  }

  @Test func settingsThatActAtTheStartAreNamed() {
    let path: String = "conf/import/battle_conf.txt"
    #expect(obstacle(path, "pk_mode: 1\n", "pk_mode: 1\n// day_duration: 1\nItem_Rate_Card: 500\n") == nil)
    #expect(obstacle(path, "base_exp_rate: 200\nmax_lv: 99\n", "") == nil)
    for key in ["pk_mode", "mob_count_rate", "dynamic_mobs", "party_update_interval", "feature.roulette"] {
      #expect(obstacle(path, "", "\(key): 1\n") == "changes \(key), which needs a start")
      #expect(obstacle(path, "\(key): 1\n", "") == "changes \(key), which needs a start")
    }
    #expect(obstacle(path, "", "import: conf/a.conf\n") == "changes its imports")
    #expect(obstacle(path, "aura: 1\n", "aura: 2\n") == "changes aura, which is not one of rAthena's own settings")
  }

  @Test func onlyAnEntryThatNoOtherFileHasCountsAsRemoved() {
    let (path, entry): (String, String) = ("db/import/item_db.yml", "Body:\n  - Id: 501\n    AegisName: Red\n")
    #expect(obstacle(path, entry, entry + "  - Id: 502\n") == nil)
    #expect(obstacle(path, entry, "Body:\n  - {Id: 501, AegisName: \"Red\"}\n") == nil)
    #expect(obstacle(path, entry, "", others: ["db/re/item_db_usable.yml": entry]) == nil)
    #expect(obstacle(path, entry, "Body:\n#  - Id: 501\n") == "removes the entry with Id 501")
    #expect(obstacle(path, entry, "  - Id: 501\n    AegisName: Blue\n") == "removes the entry with AegisName Red")
    #expect(obstacle("db/re/mob_db.yml", entry, "", others: ["db/pre-re/mob_db.yml": entry]) != nil)
    #expect(obstacle("db/import/item_group_db.yml", entry, "") == nil)
  }

  @Test func aReleaseWithDatabasesStoresAMaskedBase() throws {
    let (home, host): (Site, Site) = (try Site.home(), try Site.host())
    try home.write("db/import/mob_db.yml", "  - Id: 1002\n")
    let first: Release = try home.deploy()
    try host.fetch(first, from: home)
    try host.installer().install(first)
    let tree = DeployedTree(home.store, workspace: home.root, interConfiguration: "")
    _ = tree.follow(world: first.version, rules: first.rules, build: "a", rereadsSettings: false)

    try home.write("db/import/mob_db.yml", "  - Id: 1002\n    Hp: 5\n")
    try home.write("conf/battle_athena.conf", "base_exp_rate: 200\ndiscord_webhook: hook-secret\n")
    try home.write("npc/a.txt", "mes \"two\";\n")
    let second: Release = try home.deploy()
    #expect(second.reloadedDatabases == ["battle", "monsters"] && second.reloadedScripts == ["npc/a.txt"])
    #expect(second.base == first.rules)
    let body: [UInt8] = second.body
    let decoded: Release? = body.withUnsafeBytes { try? Release(body: $0) }
    #expect(decoded == second)
    // The base follows three numbers and the digest of the rules.
    let stored: Digest? = Array(body[56..<88]).withUnsafeBytes { Digest(bytes: $0) }
    #expect(stored != nil && stored != first.rules)

    try host.fetch(second, from: home)
    try host.installer().install(second)
    #expect(try host.rules() == second.rules)
    let outcome = tree.follow(world: second.version, rules: second.rules, build: "a", rereadsSettings: false)
    let root: String = try #require(outcome.root)
    #expect(try TreeFiles.rules(of: root).digest == second.rules)
    #expect(try String(contentsOfFile: root + "/conf/battle_athena.conf", encoding: .utf8).contains("hook-secret"))

    try home.write("npc/a.txt", "mes \"three\";\n")
    let third: Release = try home.deploy()
    let plain: Digest? = Array(third.body[56..<88]).withUnsafeBytes { Digest(bytes: $0) }
    #expect(plain == second.rules)
  }
}
