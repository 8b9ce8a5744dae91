/// The NPC side of the play scenes. Each verb does what a stock NPC would do after its dialogue. Only `mint` is dishonest.
enum PlayScript {
  /// Its bonus script calls a function, which a volunteer may save only because an item has that text.
  static let biscuit: Int = 39_940
  static let achievement: Int = 290_002

  static let content: SceneContent = SceneContent(
    maps: ["prtg_cas01", "prt_gld"], stockScripts: ["guild/agit_main", "guild/prtg_cas01"],
    verbs: [
      "play_party": "return strcharinfo(1);",
      "play_guild": "return strcharinfo(2);",
      "play_master": "return is_guild_leader();",
      "play_guildskill": "return getgdskilllv(getcharid(2), atoi(getarg(0)));",
      "play_zeny": "return Zeny;",
      "play_maxhp": "return MaxHp;",
      "play_partner": "return getpartnerid();",
      "play_pet": "return getpetinfo(PETINFO_NAME);",
      "play_homunculus": "return gethominfo(2);",
      "play_mercenary": "return getmercinfo(1);",
      "play_storage": "openstorage;",
      "play_guildstorage": "return guildopenstorage();",
      "play_guildexp": "guildgetexp atoi(getarg(0));",
      "play_cart": "setcart 1;",
      "play_egg": "makepet 1002;",
      "play_farewell": #"makepet 1002; mercenary_create 6017, 1800000; warp "geffen", 119, 40;"#,
      "play_incubator": "bpet;",
      "play_takeegg": "delitem 9001, 1;",
      "play_hire": "mercenary_create 6017, 1800000;",
      "play_joinclan": "clan_join 1;",
      "play_leaveclan": "clan_leave;",
      "play_marry": "marriage rid2name(atoi(getarg(0)));",
      "play_divorce": "divorce;",
      "play_quest": "setquest atoi(getarg(0));",
      "play_finish": "completequest atoi(getarg(0)); getexp 300, 100; getitem 501, 3; Zeny += 500;",
      "play_achieve": "achievementcomplete atoi(getarg(0));",
      "play_bless": #"bonus_script "{ bonus bMaxHP,1000; }", 600;"#,
      "play_conquer": #"doevent "Agit#prtg_cas01::OnAgitBreak";"#,
      "play_invest": #"Zeny -= 5000; setcastledata "prtg_cas01", CD_INVESTED_ECONOMY, 1;"#,
      "play_mint": "Zeny += atoi(getarg(0));",
      "play_gift":
        #"setarray .@items[0], 501; setarray .@amounts[0], 2; mail atoi(getarg(0)), "Event", "Gift", "A gift", 700, .@items, .@amounts;"#,
    ],
    items: [
      """
      {Id: \(biscuit), AegisName: Play_Biscuit, Name: Biscuit, Type: Usable, \
      Script: 'bonus_script "{ bonus bAgi,getskilllv(1); }", 600;'}
      """
    ],
    entries: [
      "db/import/achievement_db.yml": [
        "{Id: \(achievement), Group: Adventure, Name: Reward, Rewards: {Item: Red_Potion}}"
      ]
    ],
    // Guilds and a single map-server's characters then reach the database soon. The mesh has its own interval.
    files: ["conf/import/char_conf.txt": "\nautosave_time: 1\n", "conf/import/map_conf.txt": "\nautosave_time: 2\n"])
}
