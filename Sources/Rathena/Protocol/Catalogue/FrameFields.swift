/// The fields of a catalogue row after its command and length. They follow each other without padding.
///
/// The types do not cover padding, emblems, a fork's members and frames, whether an item exists, or the strength and
/// duration of a status change. Nor do they limit the number of variables, mails, pets, parties and guilds.
package struct FrameFields: Sendable {
  package let head: [FieldGroup]
  package let tail: FrameTail<RecordType>

  private init(_ head: FieldGroup..., then tail: FrameTail<RecordType> = .nothing) {
    (self.head, self.tail) = (head, tail)
  }

  /// Nil for a frame that upstream does not have.
  package static func of(_ command: UInt16) -> FrameFields? {
    switch command {
    case 0x2af8: Self(.opaque("user password", 24), .opaque("unused", 4), .number("ip", 4), .number("port", 2))
    case 0x2afa: Self(then: .list(RecordType("", [.map("map")]), isCounted: false))
    case 0x2afe: Self(.number("users", 2))
    case 0x2aff: Self(.number("users", 2), then: .list(RecordType("", [.id("account_id char_id")]), isCounted: false))
    case 0x2b13: Self(.number("ip", 4))
    case 0x2b18, 0x2b1a, 0x2b23, 0x30a0: Self()
    // The ids and the sex are what the client has sent.
    case 0x2b26:
      Self(.number("account_id char_id login_id1", 4), .number("sex", 1), .number("ip", 4), .flag("autotrade"))
    case 0x2b02: Self(.id("account_id"), .number("login_id1 login_id2 ip", 4))
    case 0x2b05:
      Self(
        .id("account_id"), .number("login_id1 login_id2", 4), .id("char_id"), .map("map"), .number("x y", 2),
        .number("server_ip", 4), .number("port", 2), .flag("sex"), .number("ip group", 4))
    case 0x2b17, 0x2b19: Self(.number("char_id account_id", 4))
    case 0x2b01: Self(.id("account_id char_id"), .flag("final"), then: .record(.character))
    case 0x2afc, 0x2b0a: Self(.id("account_id char_id"))
    case 0x2b1c: Self(.id("account_id char_id"), .number("count", 2), then: .list(.statusChange, isCounted: true))
    case 0x2b15: Self(.id("account_id char_id"), .number("count", 2), then: .list(.cooldown, isCounted: true))
    case 0x2b2d, 0x3060, 0x3062: Self(.id("char_id"))
    case 0x2b2e: Self(.id("char_id"), .number("count", 1), then: .list(.bonusScript, isCounted: true))
    case 0x3005: Self(.id("account_id char_id"), .flag("of_login of_account of_character"))
    case 0x3004: Self(.id("account_id char_id"), .number("count", 2), then: .variables)
    case 0x308a: Self(.number("table", 1), .id("account_id char_id"), .number("stor_id mode", 1))
    case 0x308b: Self(.number("table", 1), .id("account_id char_id"), then: .record(.storage))
    case 0x3010: Self(.opaque("unused", 4))
    case 0x3011: Self(then: .opaque)
    case 0x3028, 0x3038: Self(.opaque("unused", 12))
    case 0x2b07: Self(.id("friend_id char_id"))
    case 0x2b08: Self(.number("char_id", 4))
    case 0x2b0c: Self(.id("account_id"), .text("old new", 40))
    case 0x2b0e:
      Self(.number("account_id", 4), .name("name"), .number("operation", 2, 1...9), .number("time value1 value2", 4))
    case 0x2b10: Self(.id("char_id"), .clamped("fame", 4), .number("ranking", 1))
    case 0x2b11: Self(.id("char_id partner_id"))
    case 0x2b28: Self(.id("account_id"), .number("time", 4), .name("name"))
    case 0x2b2a: Self(.id("account_id"), .name("name"))
    case 0x3006: Self(.id("account_id char_id"), .number("type", 1), .name("name"), .opaque("unused", 1))
    case 0x3007: Self(.number("socket", 4, 0...0xffff), .id("account_id"), .number("group", 4), .opaque("query", 24))
    // A client packet's length has 15 bits.
    case 0x3000: Self(.number("colour", 4), .number("font size align y", 2), then: .line(upTo: 32_000))
    case 0x3001: Self(.number("group", 4), .name("name receiver"), then: .line(upTo: 511))
    case 0x3002: Self(.number("whisper", 4), .number("result", 1))
    // A map-server ends at a permission that it does not have.
    case 0x3003: Self(.name("name"), .number("permission", 4, 0...24), then: .line(upTo: 2_016))
    case 0x3009: Self(.number("nameid", 4), .number("source", 2), .number("type", 1), .name("name"), then: .opaque)
    case 0x3020: Self(.name("title"), .number("pickup share", 1), then: .record(.partyMember))
    case 0x3021: Self(.number("party_id char_id", 4))
    case 0x3022: Self(.id("party_id"), then: .record(.partyMember))
    case 0x3023: Self(.id("party_id account_id"), .number("experience items", 2))
    case 0x3024: Self(.id("party_id account_id char_id"), .name("name"), .number("reason", 1))
    case 0x3025: Self(.id("party_id account_id char_id"), .flag("online"), .level("level", 2), .map("map"))
    case 0x3026: Self(.id("party_id"))
    case 0x3027: Self(.id("party_id account_id"), then: .line(upTo: 500))
    case 0x3029: Self(.id("party_id account_id char_id"))
    case 0x302a: Self(.number("levels", 4))
    case 0x3018: Self(.id("account_id guild_id"))
    case 0x3019: Self(.number("account_id", 4), .id("guild_id"), then: .record(.storage))
    case 0x3030: Self(.id("account_id"), .name("title"), then: .record(.guildMember))
    case 0x3031, 0x3036: Self(.number("guild_id", 4))
    case 0x3032: Self(.id("guild_id"), then: .record(.guildMember))
    case 0x3033: Self(.id("guild_id"), then: .line(upTo: 24))
    case 0x3034: Self(.id("guild_id account_id char_id"), .flag("expelled"), .text("reason", 40))
    case 0x3035: Self(.id("guild_id account_id char_id"), .flag("online"), .level("level", 2), .number("class_", 2))
    case 0x3037: Self(.id("guild_id account_id"), then: .line(upTo: 500))
    // The char-server would pass any other type on to all map-servers as its own word.
    case 0x3039: Self(.id("guild_id"), .number("type", 2, 2...2), .number("levels", 2), then: .opaque)
    case 0x303a: Self(.id("guild_id account_id char_id"), .number("type", 2, 0...5), .number("value", 2), then: .opaque)
    case 0x303b: Self(.id("guild_id"), .number("position", 4), then: .record(.guildPosition))
    case 0x303c:
      Self(.id("guild_id"), .number("guild_skill", 4, 0...0xffff), .id("account_id"), .number("maximum", 4, 0...255))
    case 0x303d: Self(.id("guild_id other_guild"), .number("account_id other_account", 4), .number("flag", 1, 0...9))
    case 0x303e: Self(.id("guild_id"), .text("title", 60), .text("body", 120))
    case 0x303f: Self(.id("guild_id"), .opaque("unused", 4), then: .opaque)
    // The char-server keeps a record for each id that it is asked for.
    case 0x3040: Self(then: .list(RecordType("", [.number("castle", 4, 0...0xffff)]), isCounted: false))
    case 0x3041: Self(.number("castle", 2), .number("index", 1), .clamped("value", 4))
    // The char-server counts on from this version with each new emblem.
    case 0x3042: Self(.id("guild_id"), .clamped("version", 4, upTo: 0x3fff_ffff))
    case 0x3056: Self(.id("char_id account_id"), .number("guild_id", 2))
    case 0x3048: Self(.id("char_id"), .number("flag type", 1))
    case 0x3049: Self(.id("mail_id"))
    case 0x304a: Self(.id("char_id mail_id"), .number("parts", 1))
    case 0x304b, 0x304c: Self(.id("char_id mail_id"))
    case 0x304d: Self(.id("account_id"), then: .record(.mail))
    case 0x304e: Self(.id("char_id"), .name("receiver"))
    case 0x3050: Self(.id("char_id"), .number("type", 2), .number("price", 4), .number("page", 2), .name("search"))
    case 0x3051: Self(then: .record(.auction))
    case 0x3052, 0x3053: Self(.id("char_id"), .number("auction", 4))
    case 0x3055: Self(.id("char_id"), .number("auction", 4), .value("zeny", 4), .name("name"))
    case 0x3061: Self(.id("char_id"), then: .list(.quest, isCounted: false))
    case 0x3063: Self(.id("char_id"), then: .list(.achievement, isCounted: false))
    case 0x3064:
      Self(.id("char_id achievement_id"), .number("nameid", 4), .value("amount", 2), .name("name"), .text("title", 50))
    case 0x3070, 0x3073: Self(then: .record(.mercenary))
    case 0x3071: Self(.id("mercenary_id char_id"))
    case 0x3072: Self(.id("mercenary_id"))
    case 0x307c, 0x307f: Self(then: .record(.elemental))
    case 0x307d: Self(.id("elemental_id char_id"))
    case 0x307e: Self(.id("elemental_id"))
    case 0x3080:
      Self(
        .id("account_id char_id"), .clamped("class_ level", 2), .number("egg_id equip", 4),
        .number("intimate hungry", 2), .flag("rename_flag incubate"), .name("name"))
    case 0x3081: Self(.id("account_id char_id"), .number("pet_id", 4))
    case 0x3082: Self(.id("account_id"), then: .record(.pet))
    case 0x3083: Self(.id("pet_id"))
    case 0x3090, 0x3092: Self(.id("account_id"), then: .record(.homunculus))
    case 0x3091: Self(.id("account_id hom_id"))
    case 0x3093: Self(.id("hom_id"))
    case 0x30a1: Self(.id("clan_id account_id"), then: .line(upTo: 488))
    case 0x30a2, 0x30a3: Self(.id("clan_id"))
    default: nil
    }
  }
}
