/// The ways in which clients and scripts set the fields of a save.
enum SavedFields {
  /// Beyond each width of an SQL number, with and without a sign.
  static let extremes: [Int] = [-0x8000_0000, -1, 0, 200, 300, 0x7fff, 0xffff, 0x7fff_ffff]
  static let (apple, knife, achievement): (Int, Int, Int) = (512, 1_201, 390_001)

  // MARK: Scripts

  private static let parameters: [String] = [
    "StatusPoint", "SkillPoint", "TraitPoint", "BaseExp", "JobExp", "Karma", "Manner", "Hp", "MaxHp", "Sp", "MaxSp",
    "Ap", "MaxAp", "CharMoves", "CharRename", "Font", "RouletteBronze", "RouletteSilver", "RouletteGold",
    "COOK_MASTERY",
  ]
  /// rAthena refuses less, or uses the value as an index.
  private static let positiveParameters: [String] = [
    "BaseLevel", "JobLevel", "Zeny", "BankVault", "#CASHPOINTS", "#KAFRAPOINTS", "PC_DIE_COUNTER",
  ]
  /// Scripts cannot set these, or no save writes them.
  private static let otherParameters: [String] = [
    "Class", "Upper", "Sex", "Weight", "MaxWeight", "NextBaseExp", "NextJobExp", "BaseJob", "BaseClass", "killerrid",
    "killedrid", "killedgid", "Sitting",
  ]

  /// Each sets a field to `.@n`, or to the text `@text$`.
  static let statements: [String] = [
    parameters.map { "\($0) = .@n;" }, positiveParameters.map { "\($0) = max(1, .@n);" },
    each("Str Agi Vit Int Dex Luk") { "statusup2 b\($0), .@n;" },
    each("Pow Sta Wis Spl Con Crt") { "traitstatusup2 b\($0), .@n;" },
    each("HAIR HAIR_COLOR CLOTHES_COLOR HEAD_BOTTOM HEAD_MID HEAD_TOP SHIELD ROBE BODY2") {
      "setlook LOOK_\($0), .@n;"
    },
    each("0 1 2") { "mercenary_set_calls \($0), .@n; mercenary_set_faith \($0), .@n;" },
    each("COUNT1 COUNT10 COMPLETEDATE GOTREWARD") {
      "if (!achievementupdate(\(achievement), ACHIEVEINFO_\($0), .@n)) end;"
    },
    each("odd #odd ##odd") { "\($0)[max(0, .@n - 1)] = .@n << 32; \($0)$ = @text$;" },
    each("odd #odd ##odd") { #"setd "\#($0)" + substr(@text$, 0, 8), .@n; setd "\#($0)_" + substr(@text$, 0, 8), 1;"# },
    each("HUNGER INTIMACY") { "setunitdata gethominfo(7), UHOM_\($0), .@n;" },
    each("LEVEL HUNGER") { "setunitdata getpetinfo(PETINFO_BLOCKID), UPET_\($0), .@n;" },
    each("KILLCOUNT LIFETIME") { "setunitdata getmercinfo(8), UMER_\($0), .@n;" },
    each("MODE LIFETIME ATKMIN ATKMAX MATKMIN DEF MDEF HIT FLEE") { "setunitdata geteleminfo(1), UELE_\($0), .@n;" },
    [
      "setunitdata gethominfo(7), UHOM_LEVEL, .@n;",
      "setunitdata getpetinfo(PETINFO_BLOCKID), UPET_INTIMACY, max(1, .@n);",
      "addfame .@n;", "setfont .@n;", "setoption .@n & 0x80000000, 1;", #"savepoint "payon", .@n, .@n;"#,
      #"savepoint "geffen", .@n, .@n;"#,
      "skill 28, .@n, SKILL_PERM_GRANT;", "skill 29, .@n, SKILL_TEMPLEVEL;", "setquest 2069;",
      "sc_start4 SC_INCHIT, max(600000, .@n), .@n, .@n, .@n, .@n;",
      #"bonus_script "{ bonus bStr,1; }", max(600, .@n / 1000), .@n & 0x8000, .@n, .@n;"#,
      "getitem2 \(knife), 1, .@n, .@n, .@n, 0, 0, 0, 0;", "getitem2 \(knife), 1, 1, 0, 0, .@n, .@n, .@n, .@n;",
      ".@id[0] = 1; .@value[0] = .@n; getitem3 \(knife), 1, 1, 0, 0, 0, 0, 0, 0, .@id, .@value, .@value;",
      "rentitem \(knife + 1), max(3600, .@n);",
    ],
  ].flatMap(\.self)

  private static func each(_ words: String, _ statement: (Substring) -> String) -> [String] {
    words.split(separator: " ").map(statement)
  }

  // MARK: Clients

  /// Bytes that are invalid in some character sets, or that need an escape.
  static func text(_ number: Int, size: Int) -> [UInt8] {
    let parts: [[UInt8]] = [[0xff], [0xb3, 0x5c], Array("😀".utf8), [0x27], [0x81], Array("é".utf8), [0x41]]
    return Array(repeatElement(parts[Int(number.magnitude % 7)], count: size).joined().prefix(size))
  }

  /// By handler, without `clif_parse_`. `slot` holds a knife.
  static func packets(_ value: Int, slot: Int) -> [(handler: String, packets: [GamePacket])] {
    let name: GamePacket.Field = .raw(text(value, size: 24), size: 24)
    let (byte, word, long): (GamePacket.Field, GamePacket.Field, GamePacket.Field) = (
      .u8(value), .u16(value), .u32(value)
    )
    return [
      ("Hotkey", [0, 1].map { GamePacket(0x0b21, .u16($0), .u16(1), byte, long, word) }),
      ("HotkeyRowShift", [0, 1].map { GamePacket(0x0b22, .u16($0), byte) }),
      ("configuration", [0, 1, 2, 3, 5].map { GamePacket(0x02d8, .u32($0), long) }),
      ("PartyTick", [GamePacket(0x02c8, byte)]),
      ("MoveItem", [GamePacket(0x0907, .u16(slot), byte)]),
      ("EquipItem", [GamePacket(0x0998, .u16(slot), long)]),
      ("equipswitch_add", [GamePacket(0x0a97, .u16(slot), long)]),
      ("merge_item_req", [GamePacket(variable: 0x096e, .u16(slot), word)]),
      ("enchantgrade_start", [GamePacket(0x0b5b, .u16(slot), long, byte, long, byte)]),
      ("change_title", [GamePacket(0x0a2e, long)]),
      ("inventory_expansion_confirm", [GamePacket(0x0b14), GamePacket(0x0b16)]),
      ("FriendsListReply", [GamePacket(0x0208, long, long, .u32(1))]),
      ("cashshop_list_request", [GamePacket(0x08c9)]),
      ("ChangeDir", [GamePacket(0x0361, word, byte)]),
      ("StatusUp", [GamePacket(0x00bb, .u16(13), byte)]),
      ("traitstatus_up", [GamePacket(0x0b24, .u16(219), word)]),
      ("SkillUp", [GamePacket(0x0112, word)]),
      ("RequestMemo", [GamePacket(0x011d)]),
      ("ChangeCart", [GamePacket(0x01af, word)]),
      ("stylist_buy", [GamePacket(0x0afc, word, word, word, word, word, word, word)]),
      ("ChangePetName", [GamePacket(0x01a5, name)]),
      ("ChangeHomunculusName", [GamePacket(0x0231, name)]),
    ]
  }

  // MARK: The tree

  /// The tree's script parameters, and its packet handlers that assign to a saved struct, which these lists lack.
  static func missing(in tree: String, folder: String) throws -> [String] {
    func names(in file: String, by program: String) throws -> Set<String> {
      let output = try Command.run(["awk", program, "\(tree)/src/map/\(file)"], folder: folder).demand(
        "reading \(file)")
      return output.isEmpty ? ["anything in \(file)"] : Set(output.split(separator: "\n").map(String.init))
    }
    let handlers = try names(
      in: "clif.cpp",
      by: """
        /^[a-z].*\\(/ { name = match($0, /clif_parse_[A-Za-z_0-9]+/) ? substr($0, RSTART + 11, RLENGTH - 11) : "" }
        name != "" && /->(status|pet|homunculus|inventory)\\.[][a-zA-Z_0-9.]+ *[-+|]?=[^=]/ { print name }
        """)
    let exported = try names(
      in: "script_constants.hpp", by: #"/export_parameter\("/ { split($0, parts, "\""); print parts[2] }"#)
    return handlers.subtracting(packets(0, slot: 0).map(\.handler)).sorted()
      + exported.subtracting(parameters + positiveParameters + otherParameters).sorted()
  }
}
