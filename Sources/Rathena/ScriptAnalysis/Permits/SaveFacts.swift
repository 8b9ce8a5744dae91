package import ScriptPermits

/// What a tree's map-server can load without harm.
package struct SaveFacts {
  package static let databases: [String] = ["db/quest_db.yml", "db/achievement_db.yml", "db/skill_db.yml"]

  private static let headers: [String] = [
    "map/status.hpp", "map/map.hpp", "map/pc.hpp", "map/skill.hpp", "custom/defines_pre.hpp", "custom/defines_post.hpp",
  ]
  /// Their level indexes a table that ends at `MaxLevel`. Scripts may grant other skills beyond it.
  private static let indexingSkills: Set<String> = [
    "ABC_DAGGER_AND_BOW_M", "ABC_MAGIC_SWORD_M", "AM_CANNIBALIZE", "CD_FIDUS_ANIMUS", "CD_MACE_BOOK_M",
    "CR_SLIMPITCHER", "DK_TWOHANDDEF", "EM_ACTIVITY_BURN", "GN_S_PHARMACY", "HVAN_CHAOTIC", "HVAN_INSTRUCT",
    "IQ_WILL_OF_FAITH", "MH_SUMMON_LEGION", "MT_TWOAXEDEF", "RA_RESEARCHTRAP", "SG_FEEL",
  ]
  private static let elementalModes: String = """
    AQUAPLAY BLAST CHILLY_AIR CIRCLE_OF_FIRE COLD_FORCE COOLER CRYSTAL_ARMOR CURSED_SOIL DEEP_POISONING EARTH_CARE \
    EYES_OF_STORM FIRE_CLOAK FLAMEARMOR FLAMETECHNIC GRACE_BREEZE GUST HEATER PETROLOGY POISON_SHIELD PYROTECHNIC \
    SOLID_SKIN STONE_SHIELD STRONG_PROTECTION TROPIC UPHEAVAL WATER_DROP WATER_SCREEN WILD_STORM WIND_CURTAIN WIND_STEP
    """

  /// In the form that the bridge's `SaveLimits` reads. A list is empty if the tree does not tell.
  package let lists: [[Int]]

  package init(isRenewal: Bool, cache: AnalysisCache = AnalysisCache(), read: TreeReader) throws(ScriptFailure) {
    var source = ScriptSource()
    var constants = HeaderConstants()
    for header in SaveFacts.headers {
      guard let bytes = try source.bytes(of: "src/" + header, read) else { continue }
      constants.read(bytes, enums: ["sc_type", "e_element"])
    }
    let quests = try YAMLDatabase(SaveFacts.databases[0], fields: [], isRenewal: isRenewal, cache: cache, read: read)
    let achievements = try YAMLDatabase(
      SaveFacts.databases[1], fields: [], isRenewal: isRenewal, cache: cache, read: read)
    let skills = try YAMLDatabase(
      SaveFacts.databases[2], fields: ["Name", "MaxLevel"], isRenewal: isRenewal, cache: cache, read: read)
    lists = [
      SaveFacts.ids(in: quests), SaveFacts.ids(in: achievements), SaveFacts.levels(in: skills, constants),
      SaveFacts.statusBounds(constants),
    ]
  }

  package func added(to table: PermitTable) -> PermitTable { table.adding(lists, named: "save limits") }

  /// All or none, because an incomplete list would cost players their progress.
  private static func ids(in database: YAMLDatabase) -> [Int] {
    let found: [Int] = database.items.compactMap { Int($0.id) }
    return found.count == database.items.count ? Set(found).sorted() : []
  }

  private static func levels(in database: YAMLDatabase, _ constants: HeaderConstants) -> [Int] {
    var highest: [Int: Int] = [:]
    var indexing: Set<Int> = []
    for item in database.items {
      guard let id = Int(item.id) else { continue }
      for entry in item.entries where entry.path.count == 3 {
        if entry.path[2] == "Name", indexingSkills.contains(entry.value) { indexing.insert(id) }
        // An import that lowers the level does not shorten the table, and players keep what they have learnt.
        if entry.path[2] == "MaxLevel", let level = Int(entry.value) { highest[id] = max(level, highest[id] ?? 0) }
      }
    }
    let general: Int = constants["MAX_SKILL_LEVEL"] ?? 255
    var list: [Int] = general < 255 ? [0, general] : []
    for id in highest.keys.sorted() {
      if let level = highest[id], indexing.contains(id) || level > general { list += [id, level] }
    }
    return list
  }

  /// The flag `NoSave` is no guide: it applies at a logout, but not at a change of map-server.
  private static func statusBounds(_ constants: HeaderConstants) -> [Int] {
    var list: [Int] = []
    func bound(_ names: String, value: Int, from least: Int = 0, to most: Int? = Int(Int32.max)) {
      for name in names.split(separator: " ") {
        if let type = constants["SC_\(name)"], let most { list += [type, value, least, most] }
      }
    }
    func last(_ count: String) -> Int? { constants[count].map { $0 &- 1 } }
    // Its start reads the caster, and a loaded status has none. No value fits.
    bound("C_MARKER", value: 1, from: 1, to: 0)
    // A slot in another player.
    bound("DEVOTION", value: 2, to: last("MAX_DEVOTION"))
    bound("FLASHKICK", value: 2, to: last("MAX_STELLAR_MARKS"))
    bound("SERVANT_SIGN", value: 2, to: last("MAX_SERVANT_SIGN"))
    bound("SOULUNITY", value: 3, to: last("MAX_UNITED_SOULS"))
    // A direction or an element.
    bound("RUN WUGDASH", value: 2, to: 7)
    bound("ELEMENTALCHANGE SHAPESHIFT", value: 2, to: constants["ELE_ALL"])
    bound("ENCHANTARMS", value: 1, to: last("ELE_ALL"))
    // A divisor.
    bound("ARMOR", value: 2, from: 1)
    bound("HIDING", value: 4, from: 1)
    // A count.
    bound("SOULENERGY", value: 1, to: constants["MAX_SOUL_BALL"])
    bound("SOULCOLLECT", value: 2)
    bound("FORCEOFVANGUARD", value: 3, to: 1_000)
    // A timer without an interval never yields.
    bound("CHASEWALK CLOAKING MAXIMIZEPOWER", value: 2, from: 1)
    bound("SOULCOLLECT STEALTHFIELD_MASTER " + elementalModes, value: 3, from: 1)
    bound("BERSERK SATURDAYNIGHTFEVER", value: 4, from: 1)
    bound("FRESHSHRIMP", value: 1, to: 10)
    return list
  }
}
