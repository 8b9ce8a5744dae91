/// What a scene needs in the rAthena tree.
struct SceneContent {
  /// Besides those of `common` and of the suite's shard file.
  var maps: [String] = []
  /// Parts of the paths of the tree's own scripts, such as `mobs/fields/`.
  var stockScripts: [String] = []
  /// NPCs and spawn lines.
  var script: String = ""
  /// Script functions that `Stage.ask` calls. They get up to three strings, and return a number or a string.
  var verbs: KeyValuePairs<String, String> = [:]
  var moreVerbs: [(key: String, value: String)] = []
  var items: [String] = []
  var monsters: [String] = []
  /// Entries in YAML flow style for other databases, by path.
  var entries: [String: [String]] = [:]
  /// Text to append to other files of the tree, by path.
  var files: [String: String] = [:]

  /// Every player wears it, so that stock monsters kill nobody and attacks hit.
  static let charm: Int = 39_900

  /// Milliseconds, longer than any suite.
  static let hours: Int = 7_200_000
  static let skillDatabase: String = "db/import/skill_db.yml"

  static func lastingSkill(_ id: Int) -> String { "{Id: \(id), Duration1: \(hours), Duration2: \(hours)}" }

  static func item(_ id: Int) -> String { "{Id: \(id), AegisName: Parity_\(id), Name: Parity \(id), Type: Etc}" }

  /// A monster that neither moves nor attacks. `extra` holds more fields.
  static func monster(_ id: Int, _ extra: String = "") -> String {
    "{Id: \(id), AegisName: PARITY_\(id), Name: Parity \(id), Level: 99, Hp: 5000, Ai: '06'\(extra)}"
  }

  /// Such a monster as an MVP that always drops these items. `reward` goes straight to the killer.
  static func boss(_ id: Int, drops: [Int], reward: Int? = nil) -> String {
    func list(_ items: [Int]) -> String { items.map { "{Item: Parity_\($0), Rate: 10000}" }.joined(separator: ", ") }
    let rewards = reward.map { ", MvpDrops: [\(list([$0]))]" } ?? ""
    return monster(id, ", Class: Boss, MvpExp: 1, Modes: {Mvp: true}, Drops: [\(list(drops))]\(rewards)")
  }

  /// With rAthena's own ids and names, which its recipes and pets refer to. A copy of a tree may lack `item_db_equip.yml`.
  private static let stockEquipment: [String] =
    [(1_201, "Knife", 3), (1_202, "Knife_", 4), (1_203, "Knife__", 0), (1_204, "Cutter", 3)].map {
      id, name, slots in
      "{Id: \(id), AegisName: \(name), Name: \(name), Type: Weapon, SubType: Dagger, Slots: \(slots), WeaponLevel: 1, "
        + "Locations: {Right_Hand: true}, Refineable: true}"
    } + [
      "{Id: 2634, AegisName: Bridegroom_Ring, Name: Ring, Type: Armor, ArmorLevel: 1, Locations: {Both_Accessory: true}}",
      "{Id: 9001, AegisName: Poring_Egg, Name: Poring Egg, Type: Petegg}",
      "{Id: 9002, AegisName: Drops_Egg, Name: Drops Egg, Type: Petegg}",
      "{Id: 10013, AegisName: Backpack, Name: Backpack, Type: Petarmor}",
    ]

  static let common: SceneContent = SceneContent(
    maps: ShardLayout.townNames + ["izlude"], stockScripts: ["Global_Functions", "mapflag/"],
    script: """
      -\tscript\tParity\t-1,{
      Mesh_AnyHost:
      OnInit:
        bindatcmd "parity", "Parity::OnCommand";
        end;
      OnCommand:
        freeloop 1;
        copyarray .@word$[0], .@atcmd_parameters$[0], .@atcmd_numparameters;
        dispbottom .@word$[0] + "=" + callfunc("Parity_" + .@word$[1], .@word$[2], .@word$[3], .@word$[4]);
        end;
      }
      """,
    verbs: [
      "warp": "warp getarg(0), atoi(getarg(1)), atoi(getarg(2));",
      "place": #"getmapxy .@map$, .@x, .@y; return .@map$ + " " + .@x + "," + .@y;"#,
      "zeny": "return Zeny;",
      "earn": "Zeny += 7;",
      // The clock may have started a war, in which guilds cannot change their master or their alliances.
      "peace": "if (agitcheck()) agitend; if (agitcheck2()) agitend2; if (agitcheck3()) agitend3;",
      "count": "return countitem(atoi(getarg(0)));",
      // MAP KIND: the id of a living monster, or 0.
      "find": """
      for (.@i = getmapunits(BL_MOB, getarg(0), .@id) - 1; .@i >= 0; .@i--) {
        getunitdata .@id[.@i], .@unit;
        if (.@unit[UMOB_CLASS] == atoi(getarg(1)) && .@unit[UMOB_HP] > 0) return .@id[.@i];
      }
      """,
      // MAP KIND: how many are alive, their total HP, and a checksum of each one's place and HP.
      "census": """
      for (.@i = getmapunits(BL_MOB, getarg(0), .@id) - 1; .@i >= 0; .@i--) {
        getunitdata .@id[.@i], .@unit;
        if (.@unit[UMOB_CLASS] != atoi(getarg(1)) || .@unit[UMOB_HP] <= 0) continue;
        .@alive++;
        .@hp += .@unit[UMOB_HP];
        .@sum += axtoi(substr(md5(.@unit[UMOB_X] + "," + .@unit[UMOB_Y] + "," + .@unit[UMOB_HP]), 0, 3));
      }
      return .@alive + " alive, " + .@hp + " HP, places " + .@sum;
      """,
      "hp": "getunitdata atoi(getarg(0)), .@unit; return .@unit[UMOB_HP];",
      "sethp": "setunitdata atoi(getarg(0)), UMOB_HP, atoi(getarg(1));",
      // ID: leaves the monster with 1 HP beside the player.
      "weaken": """
      .@id = atoi(getarg(0));
      if (!unitexists(.@id)) return 0;
      getunitdata .@id, .@unit;
      if (.@unit[UMOB_HP] <= 0) return 0;
      getmapxy .@map$, .@x, .@y;
      if (distance(.@x, .@y, .@unit[UMOB_X], .@unit[UMOB_Y]) > 1) unitwarp .@id, .@map$, .@x, .@y;
      setunitdata .@id, UMOB_HP, 1;
      return 1;
      """,
    ],
    items: stockEquipment + [
      """
      {Id: \(charm), AegisName: Parity_Charm, Name: Parity Charm, Type: Armor, ArmorLevel: 1, \
      Locations: {Head_Low: true}, \
      Script: "bonus bNoWeaponDamage,100; bonus bNoMagicDamage,100; bonus bNoMiscDamage,100; bonus bNoKnockback; \
      bonus bPerfectHitAddRate,100; bonus bMdef,100;"}
      """
    ])

  static func script(of contents: [SceneContent]) -> String {
    contents.flatMap { content in
      [content.script]
        + (Array(content.verbs) + content.moreVerbs).map { "function\tscript\tParity_\($0)\t{\n\($1)\nreturn 0;\n}" }
    }.joined(separator: "\n")
  }
}
