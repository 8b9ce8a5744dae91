/// The script commands whose result depends on which map-server runs them.
enum ScriptCommands {
  enum Role: Hashable {
    /// A map that the same map-server must have loaded.
    case map
    /// An NPC, or an event `NPC::Label`, that the same map-server must have loaded.
    case npc
    /// A castle. Other map-servers keep the data that they read at their start.
    case castle
    /// A map to which players are sent, which works across map-servers.
    case destination
    /// A destination whose distance ends the script. The parser gives this role to a `warp` with code after it.
    case destinationBeforeCode
    /// The name of an instance, which exists only on the map-server that created it.
    case instance
    /// The computed name of a variable.
    case variable
    case query
    /// An event that players trigger from any map.
    case binding
    /// The text of an `@` command.
    case atCommand
    /// The command changes one whole map-server; its arguments do not matter.
    case server
  }

  struct Operand {
    let role: Role
    /// The index of the argument, from 0.
    let index: Int
  }

  static let operands: [String: [Operand]] = table.reduce(into: [:]) { result, row in
    for name in row.commands.split(whereSeparator: \.isWhitespace) {
      result[String(name), default: []].append(Operand(role: row.role, index: row.index))
    }
  }

  /// The arguments to which a command assigns.
  static let outputs: [String: ClosedRange<Int>] = [
    "set": 0...0, "setarray": 0...0, "cleararray": 0...0, "copyarray": 0...0, "deletearray": 0...0, "input": 0...0,
    "explode": 0...0, "swap": 0...1, "getmapxy": 0...2, "getfreecell": 1...2, "sscanf": 2...127, "query_sql": 1...127,
    "query_logsql": 1...127, "getunitdata": 1...1, "getunits": 1...1, "getmapunits": 2...2, "getareaunits": 6...6,
    "getpartymember": 2...2, "getguildmember": 2...2,
  ]

  /// Global variables in which commands return their results. They carry nothing from one script to another.
  static let resultVariables: Set<String> = [
    "$@partymembername$", "$@partymembercid", "$@partymemberaid", "$@partymembercount", "$@guildmembername$",
    "$@guildmembercid", "$@guildmemberaid", "$@guildmembercount", "$@mobid", "$@warpwaitingpc", "$@warpwaitingpcnum",
    "$@arenamembers", "$@arenamembersnum", "$@arenamemberscount", "$@mobdrop_item", "$@mobdrop_rate", "$@mobdrop_count",
  ]

  private static let table: [(role: Role, index: Int, commands: String)] = [
    (
      .map, 0,
      """
      areaannounce areamobuseskill areamonster areapercentheal areawarp bg_create bg_reserve bg_unbook bg_updatescore
      checkcell cleanarea cleanmap clone getareadropitem getareausers getfreecell getmapflag getmapguildusers
      getmapusers guardian guardianinfo gvgoff gvgoff3 gvgon gvgon3 jobcanentermap killmonster killmonsterall
      mapannounce mapname2id maprespawnguildid mapwarp mobcount monster pvpoff pvpon removemapflag setcastledata setcell
      setmapflag setmapflagnosave setwall viewpointmap waitingroom2bg instance_warpall
      """
    ),
    (
      .map, 1,
      """
      bg_getareausers bg_join bg_monster bg_warp duplicate getareaunits getmapunits playbgmall unitwarp
      waitingroom2bg_single
      """
    ),
    (.map, 2, "addrid makeitem makeitem2 makeitem3 makeitem4 searchstores soundeffectall"),
    (.map, 3, "recovery"),
    (.map, 4, "warpparty"),
    (
      .npc, 0,
      """
      awake callshop cloakoffnpc cloakoffnpcself cloakonnpc cloakonnpcself cmdothernpc deltimer delwaitingroom
      detachnpctimer disablearena disablenpc disablewaitingroomevent doevent donpcevent duplicate duplicate_dynamic
      enablearena enablenpc enablewaitingroomevent getwaitingroomusers hideoffnpc hideonnpc initnpctimer isnpccloaked
      kickwaitingroomall movenpc npcshopadditem npcshopattach npcshopdelitem npcshopitem npcshopupdate npcstop
      setnpcdisplay startnpctimer stopnpctimer unloadnpc waitingroomkick waitingroomkickall
      """
    ),
    (
      .npc, 1,
      """
      addtimer addtimercount chatmes classchange getnpcid getnpctimer getvariableofnpc getwaitingroomstate globalmes
      mob_setidleevent npcspeed npctalk requestguildinfo setnpctimer
      """
    ),
    (.npc, 2, "npcwalkto progressbar_npc removespecialeffect specialeffect unitwalkto waitingroom"),
    (.npc, 3, "bg_create clone summon unitwalk waitingroom2bg"),
    (.npc, 4, "bg_create getmapxy waitingroom2bg waitingroom2bg_single"),
    (.npc, 5, "guardian waitingroom2bg"),
    (.npc, 6, "bg_monster monster"),
    (.npc, 8, "areamonster"),
    (.castle, 0, "getcastledata"),
    (.destination, 0, "warp warpguild warppartner warpparty warpwaitingpc"),
    (.destination, 1, "mapwarp"),
    (.destination, 2, "warpportal"),
    (.destination, 5, "areawarp"),
    (.instance, 0, "instance_create instance_enter"),
    (.variable, 0, "getd setd"),
    (.query, 0, "query_logsql query_sql"),
    (.binding, 1, "bindatcmd"),
    (.atCommand, 0, "atcommand charcommand useatcmd"),
    (
      .server, 0,
      """
      addmonsterdrop agitend agitend2 agitend3 agitstart agitstart2 agitstart3 day delmonsterdrop night setbattleflag
      setiteminfo setitemscript
      """
    ),
  ]
}
