/// The structs that travel in frames. A range is what the char-server can write and read back, unless a map-server needs a
/// narrower one. The database fits a save to its columns, but not a request that creates a companion.
extension RecordType {
  static let character: Self = Self(
    "mmo_charstatus",
    [
      .id("char_id account_id partner_id father mother child"), .number("base_exp job_exp", 8), .value("zeny", 4),
      .clamped("class_", 2), .clamped("status_point skill_point trait_point", 4),
      .number("hp max_hp sp max_sp ap max_ap", 4), .clamped("option", 4), .number("manner", 2), .number("karma", 1),
      .clamped("hair hair_color clothes_color body", 2),
      .id("party_id guild_id pet_id hom_id mer_id ele_id clan_id"), .clamped("fame", 4),
      .number("arch_faith arch_calls spear_faith spear_calls sword_faith sword_calls", 4),
      .clamped("weapon shield head_top head_mid head_bottom robe", 2), .clamped("body_direction", 1, upTo: 7),
      .name("name"), .level("base_level job_level", 4), .clamped("str agi vit int_ dex luk pow sta wis spl con crt", 2),
      .number("slot", 1), .flag("sex"), .number("mapip", 4), .number("mapport", 2), .record("last_point", point),
      .id("last_point_instanceid"), .record("save_point", point), .array("memo_point", point, 3),
      .array("skill", skill, 1_641), .array("friends", friend, 40), .array("hotkeys", hotkey, 76),
      .number("show_equip disable_call disable_partyinvite disable_showcostumes", 1), .clamped("rename", 2),
      .clamped("delete_date", 8, upTo: 0xffff_ffff), .number("unban_time", 8), .clamped("character_moves", 4),
      .number("font cashshop_sent", 1), .number("uniqueitem_counter", 4),
      .number("hotkey_rowshift hotkey_rowshift2", 1), .clamped("title_id", 8, upTo: 0xffff_ffff),
      .number("inventory_slots", 2, 0...0x7fff, limit: "MAX_INVENTORY"),
    ])
  private static let point: Self = Self("s_point_str", [.map("map"), .clamped("x y", 2)])
  private static let skill: Self = Self(
    "s_skill", key: "id", isUnique: true, [.number("id", 2), .number("lv flag", 1)])
  private static let friend: Self = Self(
    "s_friend", key: "char_id", isUnique: true, [.id("account_id char_id"), .name("name")])
  private static let hotkey: Self = Self(
    "hotkey", [.number("id", 4), .number("lv", 2), .number("type", 1)])

  static let statusChange: Self = Self(
    "status_change_data", key: "type", isUnique: true,
    [.number("type", 2), .number("val1 val2 val3 val4", 8, -0x8000_0000...0x7fff_ffff), .number("tick", 8)])
  static let cooldown: Self = Self(
    "s_skill_cooldown_data", key: "skill_id", isUnique: true, [.number("skill_id", 2), .number("tick", 8)])
  static let bonusScript: Self = Self(
    "bonus_script_data", [.text("script_str", 512), .number("tick", 8), .number("flag icon", 2), .number("type", 1)])
  static let quest: Self = Self(
    "quest", key: "quest_id", isUnique: true,
    [.id("quest_id"), .number("time", 4), .clamped("count", 4).times(3), .number("state", 1, 0...2)])
  static let achievement: Self = Self(
    "achievement", key: "achievement_id", isUnique: true,
    [
      .id("achievement_id"), .clamped("count", 4).times(10), .clamped("completed rewarded", 8, upTo: 0x7fff_ffff),
      .number("score", 4),
    ])

  // An item with amount 0 could be worn or auctioned without being counted.
  private static let item: Self = Self(
    "item", isPacked: true, key: "nameid",
    [
      .number("id nameid", 4), .value("amount", 2, from: 1), .number("equip", 4),
      .clamped("identify refine attribute", 1), .number("card", 4).times(4), .array("option", option, 5),
      .number("expire_time", 4), .clamped("favorite bound", 1), .number("unique_id", 8), .number("equipSwitch", 4),
      .clamped("enchantgrade", 1),
    ])
  private static let option: Self = Self(
    "s_item_randomoption", isPacked: true, [.number("id value", 2), .number("param", 1)])
  static let storage: Self = Self(
    "s_storage",
    [
      .opaque("flags", 8), .number("id type", 4), .number("max_amount", 2), .number("stor_id", 1), .opaque("state", 5),
      .array("u", item, 600),
    ])
  // The sender leaves `scheduled_deletion` and `status` uninitialised.
  static let mail: Self = Self(
    "mail_message",
    [
      .number("id", 4, 0...0), .id("send_id"), .name("send_name"), .number("dest_id", 4), .name("dest_name"),
      .text("title", 40), .text("body", 500), .number("type", 4, 0...2), .number("scheduled_deletion", 8),
      .number("status", 4), .number("timestamp", 8, 0...0xffff_ffff), .value("zeny", 4), .array("item", item, 5),
    ])
  // A client chooses both prices. A negative one would be paid out to the bidder.
  static let auction: Self = Self(
    "auction_data",
    [
      .number("auction_id", 4, 0...0), .id("seller_id"), .name("seller_name"), .number("buyer_id", 4, 0...0),
      .name("buyer_name"), .record("item", item), .text("item_name", 50), .number("type", 2),
      .number("hours", 2, 1...48), .number("price buynow", 4, 0...0x7fff_ffff), .number("timestamp", 8),
      .number("auction_end_timer", 4),
    ])

  static let partyMember: Self = Self(
    "party_member",
    [.id("account_id char_id"), .name("name"), .number("class_", 2), .map("map"), .level("lv", 2), .opaque("flags", 4)])
  // Each map-server replaces the pointer `sd`.
  static let guildMember: Self = Self(
    "guild_member",
    [
      .id("account_id char_id"), .number("hair hair_color gender class_", 2), .level("lv", 2), .number("exp", 8),
      .number("online position", 2), .name("name"), .number("sd", 8), .number("modified", 1), .number("last_login", 4),
    ])
  static let guildPosition: Self = Self(
    "guild_position",
    [.name("name"), .number("mode", 4, 0...0xffff), .number("exp_mode", 4, 0...100), .number("modified", 1)])

  static let pet: Self = Self(
    "s_pet",
    [
      .id("account_id char_id pet_id"), .clamped("class_ level", 2), .number("egg_id equip", 4),
      .number("intimate hungry", 2), .name("name"), .clamped("rename_flag incubate autofeed", 1),
    ])
  static let homunculus: Self = Self(
    "s_homunculus",
    [
      .name("name"), .id("hom_id char_id"), .clamped("class_", 2), .number("prev_class", 2),
      .number("hp max_hp sp max_sp", 4), .clamped("intimacy", 4), .number("hunger", 2),
      .array("hskill", homunculusSkill, 59), .array("scd", cooldown, 20), .clamped("skillpts level", 2),
      .number("exp", 8), .clamped("rename_flag vaporize", 2, upTo: 127),
      .clamped("str agi vit int_ dex luk", 4, upTo: 0xffff),
      .number("str_value agi_value vit_value int_value dex_value luk_value", 4), .clamped("spiritball autofeed", 1),
    ])
  // The char-server stores the level and the flag as one signed number.
  private static let homunculusSkill: Self = Self(
    "s_skill", key: "id", isUnique: true, [.number("id", 2), .number("lv", 1), .clamped("flag", 1)])
  static let mercenary: Self = Self(
    "s_mercenary",
    [
      .id("mercenary_id char_id"), .clamped("class_", 2), .number("hp sp", 4), .clamped("kill_count", 4),
      .number("life_time", 8), .array("scd", cooldown, 20),
    ])
  static let elemental: Self = Self(
    "s_elemental",
    [
      .id("elemental_id char_id"), .clamped("class_", 2), .clamped("mode", 4), .number("hp sp max_hp max_sp", 4),
      .clamped("matk atk atk2", 4, upTo: 0xff_ffff), .clamped("hit flee amotion def mdef", 2),
      // An elemental that expires before its master has loaded the map keeps a pointer to that master after the logout.
      .clamped("life_time", 8, from: 30_000, upTo: 0x7fff_ffff),
    ])
}
