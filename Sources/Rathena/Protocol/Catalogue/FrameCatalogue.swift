/// All frames of upstream rAthena's char-link, one row each. `docs/reference/frames.md` is generated from these rows.
///
/// The lengths are those that are really sent; rAthena's own table is wrong for 2afe, 2b05, 2b13, 2b26, 2b28 and 2b2a.
package enum FrameCatalogue {
  /// From map-servers, by rising command.
  package static let requests: [RequestRule] = [
    session, accounts, chat, parties, guilds, mail, auctions, progress, companions, clans,
  ].joined().sorted { $0.command < $1.command }

  package static func request(_ command: UInt16) -> RequestRule? {
    let index = Int(command) - Int(Command.login)
    return requestsByCommand.indices.contains(index) ? requestsByCommand[index] : nil
  }

  package static func route(of command: UInt16) -> AnswerRoute? { answersByCommand[command]?.route }

  /// Nil for an answer that carries no value.
  package static func beneficiary(of command: UInt16) -> Beneficiary? { answersByCommand[command]?.beneficiary }

  private static let requestsByCommand: [RequestRule?] = {
    var rows = [RequestRule?](repeating: nil, count: Int(Command.clanJoined - Command.login) + 1)
    for rule in requests {
      precondition(rows[Int(rule.command - Command.login)] == nil, "two rows for one command")
      rows[Int(rule.command - Command.login)] = rule
    }
    return rows
  }()

  private static let answersByCommand: [UInt16: AnswerRule] = answers.reduce(into: [:]) { $0[$1.command] = $1 }

  private typealias Row = RequestRule

  private static let session: [Row] = [
    Row(0x2af8, "Map-server login", .fixed(60), from: .anyHost),
    Row(0x2afa, "Map list", .variable(), from: .anyHost),
    Row(0x2afe, "User count", .fixed(4), from: .anyHost),
    Row(0x2aff, "User list", .variable(), from: .anyHost),
    Row(0x2b13, "Map-server address", .fixed(6), from: .anyHost),
    Row(0x2b18, "All players offline", .fixed(2), from: .anyHost),
    Row(0x2b23, "Keepalive", .fixed(2), from: .anyHost),
    Row(0x2b26, "Player entry", .fixed(20), .anywhere(account: 2, character: 6), .wait, from: .check(.entry)),
    Row(
      0x2b02, "Return to character select", .fixed(18), .here(account: 2), .wait,
      from: .all([.check(.knownLogin), .clientAsked(.characterSelect)])),
    Row(0x2b05, "Change map-server", .fixed(53), .here(account: 2, character: 14), .wait, from: .check(.knownLogin)),
    Row(0x2b17, "Player offline", .fixed(10), .here(account: 6, character: 2), .wait, from: .visitor),
    Row(0x2b19, "Player online", .fixed(10), .here(account: 6, character: 2), .wait, from: .visitor),
    Row(
      0x2b01, "Save character", .variable(), .here(account: 4, character: 8), .save(),
      from: .all([.subjectsCharacter(at: 13), .subjectsAccount(at: 17)])),
    Row(0x2afc, "Load status changes", .fixed(10), .here(account: 2, character: 6), .wait, from: .visitor),
    Row(
      0x2b1c, "Save status changes", .records(start: 14, countSize: 2, size: 32), .here(account: 4, character: 8),
      .save(), from: .visitor),
    Row(0x2b0a, "Load cooldowns", .fixed(10), .here(account: 2, character: 6), .wait, from: .visitor),
    Row(
      0x2b15, "Save cooldowns", .records(start: 14, countSize: 2, size: 16), .here(account: 4, character: 8), .save(),
      from: .visitor),
    Row(0x2b2d, "Load bonus scripts", .fixed(6), .here(character: 2), .wait, from: .visitor),
    Row(
      0x2b2e, "Save bonus scripts", .records(start: 9, countSize: 1, size: 256), .here(character: 4), .save(),
      from: .visitor),
    Row(0x3005, "Load variables", .fixed(13), .here(account: 2, character: 6), .wait, from: .visitor),
    Row(0x3004, "Save variables", .variables, .here(account: 4, character: 8), .save(), from: .visitor),
    Row(0x308a, "Load items", .fixed(13), .here(account: 3, character: 7), .wait, from: .visitor),
    Row(0x308b, "Save items", .variable(), .here(account: 5, character: 9), .save(part: 4), from: .visitor),
    // Upstream has lengths for these and no handler: its char-server would close the link of all shards.
    Row(0x3010, "Unused", .fixed(6), from: .operatorOnly),
    Row(0x3011, "Unused", .variable(), from: .operatorOnly),
    Row(0x3028, "Unused", .fixed(14), from: .operatorOnly),
    Row(0x3038, "Unused", .fixed(14), from: .operatorOnly),
  ]

  private static let accounts: [Row] = [
    Row(0x2b07, "Remove friend", .fixed(10), .notElsewhere(character: 6), .wait, from: .visitor),
    Row(0x2b08, "Look up a name", .fixed(6), reply: .name, from: .anyHost),
    Row(0x2b0c, "Change e-mail", .fixed(86), .notElsewhere(account: 2), .wait, from: .clientAsked(.changeEmail)),
    Row(
      0x2b0e, "Change account", .fixed(44), .notElsewhere(account: 2), .wait,
      from: .any([
        .all([accountOperation(1...1), .gmTyped(.block, target: 6)]),
        .all([accountOperation(2...2), .gmTyped(.ban, target: 6)]),
        .all([accountOperation(3...3), .gmTyped(.unblock, target: 6)]),
        .all([accountOperation(4...4), .gmTyped(.unban, target: 6)]),
        // Scripts and items change the sex and the VIP time of their own player.
        .all([.any([accountOperation(5...6), accountOperation(9...9)]), .signed(at: 6)]),
      ])),
    Row(0x2b10, "Update fame", .fixed(11), .notElsewhere(character: 2), .wait, from: .visitor),
    Row(0x2b11, "Divorce", .fixed(10), .anywhere(character: 2), from: .check(.spouse)),
    Row(0x2b1a, "Rebuild fame lists", .fixed(2), from: .rateLimited),
    Row(0x2b28, "Ban character", .fixed(34), .anywhere(account: 2), from: .gmTyped(.banCharacter, target: 10)),
    Row(0x2b2a, "Unban character", .fixed(30), .anywhere(account: 2), from: .gmTyped(.unbanCharacter, target: 6)),
    Row(0x3006, "Check a new name", .fixed(36), .notElsewhere(account: 2, character: 6), .wait, from: .visitor),
    Row(0x3007, "Account details", .fixed(38), .anywhere(account: 6), from: .gmTyped(.accountInfo, target: 14)),
  ]

  private static func accountOperation(_ numbers: ClosedRange<UInt32>) -> Authority { .field(at: 30, size: 2, numbers) }

  private static let chat: [Row] = [
    Row(0x3000, "Announcement", .variable(min: 17), from: .rateLimited),
    Row(0x3001, "Whisper", .variable(min: 57), from: .namesVisitor(at: 8)),
    // Forwarded only when the bridge has asked this map-server.
    Row(0x3002, "Whisper result", .fixed(7), from: .anyHost),
    Row(0x3003, "Message to GMs", .variable(min: 33, max: 2_048), from: .rateLimited),
    Row(0x3009, "Item announcement", .variable(min: 35, max: 59), from: .all([.namesVisitor(at: 11), .rateLimited])),
  ]

  // Scripts can manage a party through any member, so no row asks for the leader.
  private static let parties: [Row] = [
    Row(0x3020, "Create party", .variable(min: 30), .anywhere(account: 30, character: 34), from: .signed(at: 38)),
    Row(0x3021, "Load party", .fixed(10), from: .anyHost),
    Row(
      0x3022, "Join party", .variable(min: 8), .anywhere(account: 8, character: 12),
      from: .all([.signed(at: 16), .member(.party, at: 4, .mayInvite)])),
    Row(0x3023, "Party options", .fixed(14), from: .member(.party, at: 2)),
    Row(
      0x3024, "Leave party", .fixed(39), .anywhere(account: 6, character: 10),
      from: .any([.visitor, .member(.party, at: 2)])),
    Row(0x3025, "Party member's map", .fixed(33), .notElsewhere(account: 6, character: 10), .wait, from: .visitor),
    Row(0x3026, "Disband party", .fixed(6), from: .operatorOnly),
    Row(
      0x3027, "Party chat", .variable(min: 12, max: 512), .notElsewhere(account: 8), .wait,
      from: .all([.spoken(at: 12), .member(.party, at: 4, isSubject: true)])),
    Row(0x3029, "Party leader", .fixed(14), from: .member(.party, at: 2)),
    Row(0x302a, "Party share level", .fixed(6), from: .gmTyped(.partyShareLevel, target: nil)),
  ]

  private static let guilds: [Row] = [
    // With account 0 the host says that it has closed the storage.
    Row(
      0x3018, "Open guild storage", .fixed(10), .notElsewhere(account: 2),
      from: .any([.zero(at: 2), .member(.guild, at: 6, .mayUseStorage, isSubject: true)])),
    Row(0x3019, "Save guild storage", .variable(), .nobody, .save(thing: 8), from: .check(.storageHolder)),
    Row(
      0x3030, "Create guild", .variable(min: 32), .notElsewhere(account: 4), .wait,
      from: .all([
        .signed(at: 68), .subjectsAccount(at: 32), .subjectsCharacter(at: 36), .field(at: 66, size: 2, 0...0),
      ])),
    Row(0x3031, "Load guild", .fixed(6), from: .anyHost),
    Row(
      0x3032, "Join guild", .variable(min: 8), .anywhere(account: 8, character: 12),
      from: .all([.signed(at: 44), .guildPosition(at: 42), .member(.guild, at: 4, .mayInvite)])),
    // An empty name would make an empty slot the master.
    Row(
      0x3033, "Guild master", .variable(min: 9, max: 32),
      from: .all([.member(.guild, at: 4, .master), .field(at: 8, size: 1, 1...255)])),
    Row(
      0x3034, "Leave guild", .fixed(55), .anywhere(account: 6, character: 10),
      from: .any([.visitor, .all([.member(.guild, at: 2, .mayExpel), .check(.notGuildMaster)])])),
    Row(0x3035, "Guild member's status", .fixed(19), .notElsewhere(account: 6, character: 10), .wait, from: .visitor),
    Row(0x3036, "Disband guild", .fixed(6), from: .member(.guild, at: 2, .master)),
    Row(
      0x3037, "Guild chat", .variable(min: 12, max: 512), .notElsewhere(account: 8), .wait,
      from: .all([.spoken(at: 12), .member(.guild, at: 4, isSubject: true)])),
    Row(
      0x3039, "Guild level", .variable(min: 12, max: 2_048),
      from: .all([.member(.guild, at: 4), .any([.field(at: 10, size: 2, 0...0x7fff), .check(.gmVisits)])])),
    // The field at 16 selects the value: 0 is the position; the others are experience and appearance.
    Row(
      0x303a, "Guild member's data", .variable(min: 20, max: 2_048), .anywhere(account: 8, character: 12),
      from: .any([
        .all([.field(at: 16, size: 2, 1...5), .visitor, .check(.wholeExperience)]),
        .all([.field(at: 16, size: 2, 0...0), .guildPosition(at: 18), .member(.guild, at: 4, .master)]),
      ])),
    Row(0x303b, "Guild position", .variable(min: 12), from: .member(.guild, at: 4, .master)),
    Row(0x303c, "Guild skill", .fixed(18), from: .all([.member(.guild, at: 2), .check(.storageFits)])),
    // The flag at 18 is 0 for an alliance, 1 for an enmity, and 8 or 9 to end one.
    Row(
      0x303d, "Guild alliance", .fixed(19),
      from: .any([
        .all([.field(at: 18, size: 1, 8...9), .check(.disbandedGuild)]),
        .all([
          .member(.guild, at: 2, .master),
          .any([.field(at: 18, size: 1, 1...1), .field(at: 18, size: 1, 8...9), .member(.guild, at: 6, .master)]),
        ]),
      ])),
    Row(0x303e, "Guild notice", .fixed(186), from: .member(.guild, at: 2, .master)),
    Row(0x303f, "Guild emblem", .variable(min: 12, max: 2_060), from: .member(.guild, at: 4, .master)),
    // The answer for more than 256 castles would overflow its length field.
    Row(0x3040, "Load castles", .variable(max: 1_028), .nobody, .wait, reply: .castles, from: .anyHost),
    // Every map-server frees the castles of a disbanded guild.
    Row(
      0x3041, "Save castle", .fixed(9), .nobody, .wait,
      from: .any([.check(.castleOnShard), .all([.zero(at: 5), .droppedUnless(.operatorOnly)])])),
    Row(0x3042, "Guild emblem version", .fixed(10), from: .member(.guild, at: 2, .master)),
    Row(
      0x3056, "Return guild-bound items", .fixed(12), .notElsewhere(account: 6, character: 2), .wait,
      reply: .boundItems, from: .check(.removedMember)),
  ]

  private static let mail: [Row] = [
    Row(0x3048, "Load inbox", .fixed(8), .here(character: 2), .wait, from: .visitor),
    Row(0x3049, "Mark mail as read", .fixed(6), from: .owns(.mail, at: 2)),
    // Does not wait: the char-server deletes the attachment even when its receiver has left by then.
    Row(0x304a, "Take attachment", .fixed(11), .notElsewhere(character: 2), from: .visitor),
    Row(0x304b, "Delete mail", .fixed(10), .notElsewhere(character: 2), .wait, from: .owns(.mail, at: 6)),
    Row(0x304c, "Return mail", .fixed(10), .notElsewhere(character: 2), .wait, from: .visitor),
    // Scripts send mail without account and sender. The firewall judges what is attached.
    Row(
      0x304d, "Send mail", .variable(), .notElsewhere(account: 4), .wait,
      from: .any([.all([.signed(at: 16), .subjectsCharacter(at: 12)]), .all([.zero(at: 4), .zero(at: 12)])])),
    Row(0x304e, "Check mail receiver", .fixed(30), .notElsewhere(character: 2), .wait, from: .visitor),
  ]

  private static let auctions: [Row] = [
    Row(0x3050, "List auctions", .variable(min: 40), .notElsewhere(character: 4), .wait, from: .visitor),
    // The char-server would mail the price of a bidder who has paid nothing.
    Row(
      0x3051, "Open auction", .variable(), .anywhere(character: 8), reply: .auction,
      from: .all([.signed(at: 12), .zero(at: 4), .zero(at: 36)])),
    Row(0x3052, "Cancel auction", .fixed(10), .notElsewhere(character: 2), .wait, from: .visitor),
    Row(0x3053, "Close auction", .fixed(10), .notElsewhere(character: 2), .wait, from: .visitor),
    Row(0x3055, "Bid", .variable(), .notElsewhere(character: 4), .wait, from: .signed(at: 16)),
  ]

  private static let progress: [Row] = [
    Row(0x3060, "Load quests", .fixed(6), .here(character: 2), .wait, from: .visitor),
    Row(0x3061, "Save quests", .variable(min: 8), .notElsewhere(character: 4), .save(), from: .visitor),
    Row(0x3062, "Load achievements", .fixed(6), .here(character: 2), .wait, from: .visitor),
    Row(0x3063, "Save achievements", .variable(min: 8), .notElsewhere(character: 4), .save(), from: .visitor),
    Row(0x3064, "Claim achievement reward", .fixed(90), .notElsewhere(character: 2), .wait, from: .signed(at: 16)),
  ]

  // The char-server treats a creation that has an id as an update of that row.
  private static let companions: [Row] = [
    Row(
      0x3070, "Create mercenary", .variable(), .here(character: 8), .waitOnce, reply: .mercenary, from: .zero(at: 4)),
    Row(0x3071, "Load mercenary", .fixed(10), .here(character: 6), .waitOnce, reply: .mercenary, from: .visitor),
    Row(0x3072, "Delete mercenary", .fixed(6), reply: .mercenaryDeleted, from: .owns(.mercenary, at: 2)),
    Row(
      0x3073, "Save mercenary", .variable(), .notElsewhere(character: 8), .save(thing: 4), reply: .mercenarySaved,
      from: .owns(.mercenary, at: 4)),
    Row(
      0x307c, "Create elemental", .variable(), .here(character: 8), .waitOnce, reply: .elemental, from: .zero(at: 4)),
    Row(0x307d, "Load elemental", .fixed(10), .here(character: 6), .waitOnce, reply: .elemental, from: .visitor),
    Row(0x307e, "Delete elemental", .fixed(6), reply: .elementalDeleted, from: .owns(.elemental, at: 2)),
    Row(
      0x307f, "Save elemental", .variable(), .notElsewhere(character: 8), .save(thing: 4), reply: .elementalSaved,
      from: .owns(.elemental, at: 4)),
    Row(0x3080, "Create pet", .fixed(52), .notElsewhere(account: 2, character: 6), .wait, from: .visitor),
    Row(0x3081, "Load pet", .fixed(14), .here(account: 2, character: 6), .waitOnce, from: .visitor),
    Row(0x3082, "Save pet", .variable(min: 8), .notElsewhere(account: 4), .save(thing: 16), from: .owns(.pet, at: 16)),
    // Also sent for an egg that is sold or dropped, whose owner the char-server does not know. Its row then stays unused.
    Row(0x3083, "Delete pet", .fixed(6), reply: .petDeleted, from: .droppedUnless(.owns(.pet, at: 2))),
    Row(
      0x3090, "Create homunculus", .variable(min: 8), .notElsewhere(account: 4), .wait,
      from: .all([.subjectsCharacter(at: 36), .zero(at: 32), .check(.homunculusClass)])),
    Row(0x3091, "Load homunculus", .fixed(10), .here(account: 2), .waitOnce, from: .visitor),
    Row(
      0x3092, "Save homunculus", .variable(min: 8), .notElsewhere(account: 4), .save(thing: 32),
      from: .all([.subjectsCharacter(at: 36), .owns(.homunculus, at: 32), .check(.homunculusClass)])),
    Row(0x3093, "Delete homunculus", .fixed(6), reply: .homunculusDeleted, from: .owns(.homunculus, at: 2)),
  ]

  // Scripts decide who is in a clan, so a host's word on membership is all there is.
  private static let clans: [Row] = [
    Row(0x30a0, "Load clans", .fixed(2), reply: .clans, from: .anyHost),
    Row(0x30a1, "Clan chat", .variable(min: 12, max: 500), .notElsewhere(account: 8), .wait, from: .spoken(at: 12)),
    Row(0x30a2, "Clan member offline", .fixed(6), from: .anyHost),
    Row(0x30a3, "Clan member online", .fixed(6), from: .anyHost),
  ]
}
