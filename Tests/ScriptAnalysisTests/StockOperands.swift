import ScriptAnalysis

/// The operands that the analysis follows. A change here regroups operators' worlds.
enum StockOperands {
  static let table: [(role: ScriptCommands.Role, index: Int, commands: String)] = [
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
      setnpcdisplay startnpctimer stopnpctimer unloadnpc waitingroomkick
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
    (.query, 0, "query_logsql query_logsql_async query_sql query_sql_async"),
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
