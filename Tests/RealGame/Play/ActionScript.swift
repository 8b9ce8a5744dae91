/// The NPCs, items and settings of the scenes that go through rAthena's client actions.
///
/// Where renewal and pre-renewal data differ, the scenes bring their own.
enum ActionScript {
  enum Item {
    /// Removes cast times, delays and SP costs, and gives enough SP for an elemental's stats.
    static let circlet: Int = 39_950
    static let katar: Int = 39_951
    /// The material of every recipe below.
    static let gem: Int = 39_952
    static let synthesisBox: Int = 39_953
    static let upgradeBox: Int = 39_954
    static let reformBox: Int = 39_955
    static let package: Int = 39_956
    static let prize: Int = 39_957
    static let expansionVoucher: Int = 25_793
    static let jellopy: Int = 909
    static let knife: Int = 1_201
  }

  static let dummy: Int = 31_950
  static let achievement: Int = 290_001
  static let title: Int = 1_000
  static let enchantment: Int = 3_990
  static let battleground: String = "Play Field"
  static let worldName: String = "rAthena"

  static let content: SceneContent = SceneContent(
    maps: ["1@tower", "guild_vs5"],
    script: script, verbs: verbs, items: items, monsters: [SceneContent.monster(dummy)],
    entries: entries,
    files: [
      "conf/import/battle_conf.txt": "\nprevent_logout: 0\n",
      "conf/import/char_conf.txt": "\nserver_name: \(worldName)\n",
    ])

  private static let script: String = """
    // rAthena ignores this setting in its files, because recent clients have no auction window.
    -\tscript\tPlayAuctions\t-1,{
    OnInit:
      setbattleflag "feature.auction", 1;
      end;
    }
    -\tshop\tPlayShop\t-1,501:50
    -\tmarketshop\tPlayMarket\t-1,501:50:1000
    -\tcashshop\tPlayPoints\t-1,501:10
    1@tower,46,355,0\twarp\tPlayExit\t1,1,geffen,119,40
    geffen\tmapflag\tprivateairship_source
    prontera\tmapflag\tprivateairship_destination
    prontera,156,158,4\tscript\tInterviewer\t4_M_01,{
      mes "Hello";
      next;
      .@choice = select("One:Two");
      input .@number;
      input .@text$;
      close2;
      progressbar "ffff00", 1;
      dispbottom "interview=" + .@choice + " " + .@number + " " + .@text$;
      end;
    }
    """

  private static var verbs: KeyValuePairs<String, String> {
    [
      "play_count": "return countitem(atoi(getarg(0)));",
      "play_version": "return PACKETVER;",
      "play_child": "return getchildid();",
      "play_points": "#CASHPOINTS += atoi(getarg(0)); return #CASHPOINTS;",
      "play_shop": "callshop getarg(0);",
      "play_auction": "openauction;",
      "play_search": "searchstores 5, 0;",
      "play_buyingstore": "buyingstore 1;",
      "play_forge": "produce 1;",
      "play_cook": "cooking 11;",
      "play_merge": "mergeitem;",
      "play_refine": "refineui();",
      "play_grade": "enchantgradeui();",
      "play_enchant": "item_enchant \(enchantment);",
      "play_stylist": "openstylist;",
      "play_coin": "RouletteGold += 10;",
      "play_prize": "getgroupitem IG_PRIVATE_AIRSHIP;",
      "play_fame": "addfame atoi(getarg(0));",
      "play_retire": "jobchange Job_Merchant;",
      "play_die": "percentheal -100, 0;",
      "play_halfway": "BaseExp = (NextBaseExp + 1) / 2;",
      "play_dress": "sc_start SC_XMAS, 600000, 0; return getstatus(SC_XMAS);",
      "play_dressed": "return getstatus(SC_XMAS);",
      "play_hindsight": ".@isOn = getstatus(SC_AUTOSPELL); sc_end SC_AUTOSPELL; return .@isOn;",
      "play_loyal": #"atcommand "@petfriendly 1000";"#,
      "play_spawn": #"getmapxy .@map$, .@x, .@y; monster .@map$, .@x + 1, .@y, "Dummy", atoi(getarg(0)), 1;"#,
      "play_clear": #"killmonster strcharinfo(3), "All";"#,
      "play_instance": #"instance_create "Play Room", IM_CHAR;"#,
      "play_enter": #"instance_enter "Play Hall", -1, -1, getcharid(0), instance_create("Play Hall", IM_CHAR);"#,
      "play_hasinstance": "return instance_id(IM_CHAR) > 0;",
      "play_team": """
      getmapxy .@map$, .@x, .@y;
      setmapflag .@map$, MF_BATTLEGROUND;
      bg_join bg_create(.@map$, .@x, .@y);
      removemapflag .@map$, MF_BATTLEGROUND;
      """,
    ]
  }

  private static let items: [String] = [
    """
    {Id: \(Item.circlet), AegisName: Play_Circlet, Name: Circlet, Type: Armor, ArmorLevel: 1, Locations: {Head_Mid: true}, \
    Script: "bonus bCastrate,-100; bonus bFixedCastrate,-100; bonus bDelayrate,-100; bonus bUseSPrate,-100; \
    bonus bMaxSP,3000;"}
    """,
    """
    {Id: \(Item.katar), AegisName: Play_Katar, Name: Katar, Type: Weapon, SubType: Katar, WeaponLevel: 1, \
    Locations: {Both_Hand: true}, Refineable: true, Gradable: true}
    """,
    "{Id: \(Item.gem), AegisName: Play_Gem, Name: Gem, Type: Etc, Flags: {BuyingStore: true}}",
    "{Id: \(Item.prize), AegisName: Play_Prize, Name: Prize, Type: Etc}",
    box(Item.synthesisBox, "Synthesis", "laphine_synthesis();"), box(Item.upgradeBox, "Upgrade", "laphine_upgrade();"),
    box(Item.reformBox, "Reform", "item_reform(\(Item.reformBox));"), box(Item.package, "Package", "end;"),
    "{Id: \(Item.expansionVoucher), AegisName: Inventory_Ex, Name: Voucher, Type: Etc}",
  ]

  private static func box(_ id: Int, _ name: String, _ script: String) -> String {
    "{Id: \(id), AegisName: Play_\(name), Name: \(name) Box, Type: DelayConsume, Script: \"\(script)\"}"
  }

  private static let entries: [String: [String]] = [
    // An operator may have taken these rights from group 0. For the mesh, this group has no GM powers either.
    "conf/import/groups.yml": [
      "{Id: \(ShardCast.superPlayer), Commands: {changedress: true}, Permissions: {attendance: true}}"
    ],
    "db/import/achievement_db.yml": [
      "{Id: \(achievement), Group: Adventure, Name: Play, Rewards: {TitleId: \(title)}}"
    ],
    "db/import/attendance.yml": ["{Start: 20250101, End: 20991231, Rewards: [{Day: 1, ItemId: \(Item.gem)}]}"],
    "db/import/battleground_db.yml": [
      """
      {Id: 99, Name: \(battleground), MinPlayers: 1, Locations: [{Map: guild_vs5, \
      TeamA: {RespawnX: 20, RespawnY: 50, Variable: $@play_a}, TeamB: {RespawnX: 80, RespawnY: 50, Variable: $@play_b}}]}
      """
    ],
    "db/import/castle_db.yml": ["{Id: 15, WarpEnabled: true, WarpX: 107, WarpY: 180}"],
    "db/import/elemental_db.yml": [CompanionScene.agni],
    "db/import/enchantgrade.yml": [
      """
      {Type: Weapon, Levels: [{Level: 1, Grades: [{Grade: None, Chances: [{Refine: 0, Chance: 10000}], \
      Catalyst: {Item: Play_Gem, AmountPerStep: 1, MaximumSteps: 1, ChanceIncrease: 1}, \
      Options: [{Option: 0, Item: Play_Gem}]}]}]}
      """
    ],
    "db/import/instance_db.yml": [
      "{Id: 398, Name: Play Hall, Enter: {Map: 1@tower, X: 50, Y: 355}}",
      "{Id: 399, Name: Play Room, NoNpc: true, Enter: {Map: 1@tower, X: 50, Y: 355}}",
    ],
    "db/import/item_cash.yml": [
      "{Tab: New, Items: [{Item: Red_Potion, Price: 10}]}", "{Tab: Sale, Items: [{Item: Play_Gem, Price: 10}]}",
    ],
    "db/import/item_enchant.yml": [
      """
      {Id: \(enchantment), TargetItems: {Play_Katar: true}, Reset: {Chance: 100000, Price: 100}, Order: [{Slot: 3}, {Slot: 2}], \
      Slots: [{Slot: 3, Enchants: [{Enchantgrade: 0, Items: [{Item: Fabre_Card, Chance: 1}]}], \
      Upgrades: [{Enchant: Fabre_Card, Upgrade: Drops_Card}]}, {Slot: 2, PerfectEnchants: [{Item: Fabre_Card}]}]}
      """
    ],
    "db/import/item_group_db.yml": [
      // Older trees cannot define groups, so the prize is in the airship's too.
      """
      {Group: PRIVATE_AIRSHIP, SubGroups: [{SubGroup: 1, List: [{Index: 99, Item: Play_Gem, Rate: 1}]}, \
      {SubGroup: 9, List: [{Index: 0, Item: Play_Prize, Rate: 1, Announced: true}]}]}
      """
    ],
    "db/import/item_packages.yml": ["{Item: Play_Package, Groups: [{Group: 0, Items: [{Item: Play_Prize}]}]}"],
    "db/import/item_reform.yml": ["{Item: Play_Reform, BaseItems: [{BaseItem: Play_Katar, ResultItem: Knife}]}"],
    "db/import/laphine_synthesis.yml": [
      "{Item: Play_Synthesis, RewardGroup: PRIVATE_AIRSHIP, Requirements: [{Item: Play_Gem}]}"
    ],
    "db/import/laphine_upgrade.yml": ["{Item: Play_Upgrade, ResultRefine: 7, TargetItems: [{Item: Play_Katar}]}"],
    "db/import/pet_db.yml": [
      "{Mob: PORING, Evolution: [{Target: DROPS, ItemRequirements: [{Item: Play_Gem, Amount: 1}]}]}"
    ],
    "db/import/stylist.yml": [
      "{Look: Hair_Color, Options: [{Index: 1, Value: 1, CostsHuman: {Price: 100}, CostsDoram: {Price: 100}}]}"
    ],
    "npc/custom/barters.yml": [
      "{Name: PlayBarter, Items: [{Index: 0, Item: Play_Prize, RequiredItems: [{Index: 0, Item: Play_Gem, Amount: 1}]}]}",
      """
      {Name: PlayExchange, Items: [{Index: 0, Item: Play_Prize, Zeny: 100, \
      RequiredItems: [{Index: 0, Item: Play_Gem, Amount: 1}]}]}
      """,
    ],
  ]
}

extension PlayChecks {
  /// A player who wears the circlet.
  /// - Parameters:
  ///   - skills: levels by skill.
  ///   - items: amounts by item.
  ///   - columns: assignments for the character's row.
  ///   - statements: more SQL, given the character's id.
  func newActor(
    in town: Town = .prontera, group: Int = 0, skills: [Int: Int] = [:], items: [Int: Int] = [:],
    columns: String = "base_level = 50", statements: @escaping (Int) -> String = { _ in "" }
  ) throws -> GameClient {
    try stage.newPlayer(
      .init(place: town.place, group: group, items: items.merging([Item.potion: 20]) { given, _ in given }) { id in
        """
        UPDATE `char` SET zeny = \(PlayChecks.startingZeny), \(columns) WHERE char_id = \(id);
        INSERT INTO inventory SET char_id = \(id), nameid = \(ActionScript.Item.circlet), amount = 1, identify = 1, equip = 512;
        \(skills.map { "INSERT INTO skill SET char_id = \(id), id = \($0), lv = \($1), flag = 3;" }.joined())
        \(statements(id))
        """
      })
  }

  /// A single map-server saves nothing when the player changes the map.
  func crossAndSave(_ client: GameClient, to town: Town) throws {
    try cross(client, to: town)
    try logOut(client)
    try client.logIn()
  }

  /// Runs a verb that opens a window, and waits for the window's packet.
  @discardableResult
  func open(_ verb: String, for client: GameClient, window: Int) throws -> GamePacket {
    client.forget(window)
    try npc(client, verb)
    return try client.receive(window)
  }

  /// Spawns a monster beside the player, and returns its id.
  func spawn(_ kind: Int, beside client: GameClient) throws -> Int {
    try npc(client, "clear")
    try client.wait(for: "the end of earlier monsters") { client.view.unit(kind: kind) == nil }
    try npc(client, "spawn \(kind)")
    return try client.see("monster \(kind)") { $0.unit(kind: kind) }.id
  }

  func expect(_ columns: String, of item: Int, heldBy client: GameClient, is expected: some CustomStringConvertible)
    throws
  {
    try expect(
      "SELECT \(columns) FROM inventory WHERE char_id = \(client.character) AND nameid = \(item)", is: expected)
  }

  /// Runs `action`, and waits until the player has arrived on the map.
  func expect(_ client: GameClient, toReach map: String, by action: () throws -> Void) throws {
    try client.awaitMap(after: action)
    try client.wait(for: "\(map) instead of \(client.map)") { client.map == map }
  }
}
