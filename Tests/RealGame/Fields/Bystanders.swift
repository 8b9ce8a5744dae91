/// Players who never visit the volunteer, and everything that the database has about them.
struct Bystanders {
  /// Of their party, guild, companions and mail. Later rows get higher ids.
  private static let thing: Int = 500
  private static let players: ClosedRange<Int> = 1...2

  /// What generated frames put into fields to reach them.
  static let ids: [Int64] = ([thing] + players.flatMap { [2_000_000 + $0, 150_000 + $0] }).map(Int64.init)

  private let rathena: Rathena

  /// Must create the stage's first accounts.
  init(on stage: Stage) throws {
    rathena = stage.rathena
    for _ in Bystanders.players {
      _ = try stage.newAccount(.init(place: PlayChecks.Town.prontera.place, items: [PlayChecks.Item.potion: 5]))
    }
    let (thing, account, character) = (Bystanders.thing, 2_000_001, 150_001)
    try rathena.query(
      """
      UPDATE `char` SET party_id = \(thing), guild_id = \(thing), pet_id = \(thing), homun_id = \(thing) WHERE char_id = \(character);
      UPDATE `char` SET partner_id = 300003 - char_id;
      INSERT INTO party SET party_id = \(thing), name = 'Bystanders', leader_id = \(account), leader_char = \(character);
      INSERT INTO guild SET guild_id = \(thing), name = 'Bystanders', char_id = \(character), master = 'Player 1',
      guild_lv = 1, max_member = 16;
      INSERT INTO guild_member SET guild_id = \(thing), char_id = \(character);
      INSERT INTO guild_storage SET guild_id = \(thing), nameid = 501, amount = 5;
      INSERT INTO guild_castle SET castle_id = 2, guild_id = \(thing);
      INSERT INTO storage SET account_id = \(account), nameid = 501, amount = 5;
      INSERT INTO pet SET pet_id = \(thing), class = 1002, account_id = \(account), char_id = \(character);
      INSERT INTO homunculus SET homun_id = \(thing), class = 6001, char_id = \(character);
      INSERT INTO mercenary SET mer_id = \(thing), class = 6017, kill_counter = 0, char_id = \(character);
      INSERT INTO elemental SET ele_id = \(thing), class = 2114, char_id = \(character);
      INSERT INTO mail SET id = \(thing), dest_id = \(character), zeny = 5, time = UNIX_TIMESTAMP();
      INSERT INTO quest SET char_id = \(character), quest_id = 1000;
      INSERT INTO acc_reg_num VALUES (\(account), '#CASHPOINTS', 0, 5)
      """)
  }

  /// Each row with its table's name. Anybody may send them mail or give them a pet, so only their own ones are listed.
  /// The char-server recomputes some columns of a guild whenever it is loaded.
  func rows() throws -> Set<Substring> {
    let owned = try rathena.query(
      """
      SELECT table_name, column_name FROM information_schema.columns WHERE table_schema = DATABASE()
      AND column_name IN ('account_id', 'char_id') AND table_name NOT IN ('pet', 'guild')
      """
    ).map { $0.split(separator: "\t").map(String.init) }
    let things = [
      ["pet", "pet_id"], ["mail", "id"], ["party", "party_id"], ["guild_storage", "guild_id"],
      ["guild_member", "guild_id"],
    ]
    let ids = Bystanders.ids.map(String.init).joined(separator: ", ")
    let statements =
      (owned + things).map { "SELECT '\($0[0])', t.* FROM `\($0[0])` t WHERE \($0[1]) IN (\(ids))" } + [
        "SELECT 'guild', name, char_id, guild_lv, exp, mes1, emblem_id FROM guild WHERE guild_id = \(Bystanders.thing)",
        "SELECT 'guild_castle', t.* FROM guild_castle t WHERE castle_id <> 1 AND guild_id <> 0",
      ]
    return Set(try rathena.query(statements.joined(separator: ";")))
  }
}
