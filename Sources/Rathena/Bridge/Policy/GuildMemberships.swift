import RathenaProtocol
import Wire

/// Keeps each visitor of a volunteer on one guild's roster at most, and that guild in the visitor's saves.
///
/// A map-server expels a listed player whose save names another guild. It crashes if that player has a guild-bound
/// item and no guild. Source: `guild_sd_check` and `guild_retrieveitembound` in rAthena's `guild.cpp`.
struct GuildMemberships {
  private struct Request {
    let player: PlayerKey
    /// Nil for a new guild, until the char-server tells its id.
    var guild: UInt32?
    let time: UInt64
  }

  /// A request is lost when the link to the char-server breaks.
  private static let patience: UInt64 = Nanoseconds.seconds(60)

  /// By character: the guild that it had at its entry, or whose roster has listed it since.
  private var guilds: NewestEntries<UInt32, UInt32> = NewestEntries(atLeast: Presence.limit)
  /// By character. Only a player on the sender's shard gets an entry, so the presence table bounds these.
  private var requests: [UInt32: Request] = [:]

  mutating func note(_ identity: Identity, of character: UInt32, isEntry: Bool) {
    guard isEntry || guilds[character] == nil else { return }
    guilds.set(identity.groups.first { $0.kind == .guild }?.id ?? 0, for: character)
  }

  /// The guild that lists the character, or is about to. A guild whose roster is unknown counts.
  func guild(of character: UInt32, _ rosters: Rosters, at time: UInt64) -> UInt32? {
    if let request = request(of: character, at: time) { return request.guild }
    guard let id = guilds[character], id != 0 else { return nil }
    return rosters[Group(kind: .guild, id: id)]?.has(character: character) == false ? nil : id
  }

  /// False for a 3030 or 3032 whose player has a guild, is about to have one, or is not on the sender's shard.
  /// Also for a 3034 that names a guild other than its player's.
  mutating func admit(_ frame: Frame, from sender: Sender, _ presence: Presence, _ rosters: Rosters, at time: UInt64)
    -> Bool
  {
    if frame.command == Command.leaveGuild { return namesOwnGuild(frame, rosters, at: time) }
    let isJoin = frame.command == Command.joinGuild
    guard isJoin || frame.command == Command.createGuild else { return true }
    requests = requests.filter { time &- $0.value.time < GuildMemberships.patience }
    let wanted: UInt32? = isJoin ? try? frame.u32(at: 4) : nil
    guard let character = try? frame.u32(at: isJoin ? 12 : 36), let row = presence.row(character: character),
      row.reign.shard == sender.reign.shard, requests[character] == nil, guild(of: character, rosters, at: time) == nil
    else { return false }
    if let wanted, rosters[Group(kind: .guild, id: wanted)]?.has(character: character) == true { return false }
    requests[character] = Request(player: row.player, guild: wanted, time: time)
    return true
  }

  /// If the named guild does not exist, the char-server takes the character out of any guild without changing a roster.
  /// A guild that exists now may be disbanded by a frame that is already under way.
  private func namesOwnGuild(_ frame: Frame, _ rosters: Rosters, at time: UInt64) -> Bool {
    guard let id = try? frame.u32(at: 2), let character = try? frame.u32(at: 10) else { return false }
    if let request = request(of: character, at: time) { return request.guild == id }
    if let roster = rosters[Group(kind: .guild, id: id)] { return roster.has(character: character) }
    return guild(of: character, rosters, at: time) ?? id == id
  }

  private func request(of character: UInt32, at time: UInt64) -> Request? {
    requests[character].flatMap { time &- $0.time < GuildMemberships.patience ? $0 : nil }
  }

  mutating func learn(_ roster: Roster, ofGuild id: UInt32) {
    for character in roster.members.map(\.player.character) {
      if requests.removeValue(forKey: character) != nil || guilds[character] != nil { guilds.set(id, for: character) }
    }
  }

  /// Only a failure ends the wait, because the new roster follows the answer.
  mutating func learn(answer frame: Frame) {
    if frame.command == Command.mirrored(Command.joinGuild), (try? frame.u8(at: 14)) != 0,
      let character = try? frame.u32(at: 10)
    {
      requests[character] = nil
    } else if frame.command == Command.mirrored(Command.createGuild), let account = try? frame.u32(at: 2),
      let id = try? frame.u32(at: 6)
    {
      for (character, request) in requests where request.player.account == account && request.guild == nil {
        if id == 0 { requests[character] = nil } else { requests[character]?.guild = id }
      }
    }
  }
}
