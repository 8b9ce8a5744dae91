/// A guild that is written to the database with its members, before their first login.
struct GuildRows {
  /// Official Guild Approval, Guardian Research and Strengthen Guardians.
  private static let skills: [Int] = [10_000, 10_002, 10_003]
  /// At its tenth level, a guild has room for 76 members.
  private static let extensionSkill: Int = 10_004

  let id: Int

  /// For `Stage.Character.statements`. The first member founds the guild and is its master.
  func join(_ character: Int) -> String {
    let skills = GuildRows.skills.map { "(\(id), \($0), 1)" } + ["(\(id), \(GuildRows.extensionSkill), 10)"]
    return """
      INSERT INTO guild (guild_id, name, char_id, master, guild_lv, max_member)
      SELECT \(id), 'Guild \(id)', char_id, name, 10, 76 FROM `char` WHERE char_id = \(character)
      AND NOT EXISTS (SELECT * FROM guild WHERE guild_id = \(id));
      INSERT INTO guild_member (guild_id, char_id, position)
      SELECT guild_id, \(character), char_id != \(character) FROM guild WHERE guild_id = \(id);
      INSERT IGNORE INTO guild_skill (guild_id, id, lv) VALUES \(skills.joined(separator: ", "));
      UPDATE `char` SET guild_id = \(id) WHERE char_id = \(character);
      """
  }
}
