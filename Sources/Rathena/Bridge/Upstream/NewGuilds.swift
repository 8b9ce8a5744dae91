import RathenaProtocol
import Wire

/// The guilds that the char-server has been asked to create, and whose ids it has not told yet.
///
/// A founder's save must wait for the id. It would otherwise take the founder out of a guild whose roster lists the
/// founder, which crashes a stock map-server at the next entry. See `GuildMemberships`.
struct NewGuilds {
  private struct Request {
    let character: UInt32
    /// A later request. Its answer ends the wait even if the creation itself gets no answer.
    let proof: UInt64
  }

  /// By account.
  private var requests: [UInt32: Request] = [:]

  var isEmpty: Bool { requests.isEmpty }

  /// Any frame that has just been sent. `proof` numbers the next request.
  mutating func note(sent frame: Frame, proof: UInt64) {
    guard frame.command == Command.createGuild, let account = try? frame.u32(at: 4),
      let character = try? frame.u32(at: 36)
    else { return }
    requests[account] = Request(character: character, proof: proof)
  }

  /// The request whose answer this frame must wait for. Nil if the frame may be sent.
  func proof(awaitedBy frame: Frame) -> UInt64? {
    guard !isEmpty, frame.command == Command.saveCharacter, let player = try? SaveFrame(frame).player else {
      return nil
    }
    return requests[player.account]?.proof
  }

  /// A 3830. The guild is 0 if the creation has failed.
  mutating func take(answer frame: Frame) -> (founder: PlayerKey, guild: UInt32)? {
    guard frame.command == Command.mirrored(Command.createGuild), let account = try? frame.u32(at: 2),
      let guild = try? frame.u32(at: 6), let request = requests.removeValue(forKey: account)
    else { return nil }
    return (PlayerKey(account: account, character: request.character), guild)
  }

  /// True if a wait has ended.
  mutating func end(provenBy settled: UInt64) -> Bool {
    guard requests.values.contains(where: { $0.proof <= settled }) else { return false }
    requests = requests.filter { $0.value.proof > settled }
    return true
  }

  /// Nil unless `frame` saves a character's status in a known layout.
  static func save(_ frame: Frame, withGuild guild: UInt32, layout: CharacterLayout) -> PackedFrame? {
    guard frame.command == Command.saveCharacter, (try? SaveFrame(frame))?.status.verified(layout) != nil else {
      return nil
    }
    var bytes = [UInt8](frame.bytes)
    bytes.overwrite(at: SaveFrame.statusOffset + layout.guild) { $0.u32(guild) }
    return bytes.asFrame(.toCharServer) { PackedFrame($0) }
  }
}
