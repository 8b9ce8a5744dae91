import RathenaProtocol
import Wire

struct Group: Hashable, Comparable {
  let kind: GroupKind
  let id: UInt32

  static func < (left: Group, right: Group) -> Bool { (left.kind.rawValue, left.id) < (right.kind.rawValue, right.id) }
}

/// The members of a party or guild, as the char-server has stated them.
struct Roster {
  /// Offsets in 3821 and 3831. `LayoutProbe` checks them against each build.
  private static let partyMembers: (start: Int, size: Int) = (40, 56)
  private static let guildMembers: (start: Int, size: Int) = (92, 80)
  private static let guildHeader: Int = 4
  private static let noticeSize: Int = 180

  private(set) var members: [(player: PlayerKey, position: Int)] = []
  private(set) var master: PlayerKey?
  /// By position.
  private var permissions: [UInt32] = []

  /// A group that does not exist.
  init() {}

  init(_ frame: Frame, of kind: GroupKind, layout: GuildLayout) {
    let (start, size) = kind == .party ? Roster.partyMembers : Roster.guildMembers
    let end = kind == .party ? frame.count : min(frame.count, Roster.guildHeader + layout.positions)
    for offset in stride(from: start, through: end - size, by: size) {
      guard let account = try? frame.u32(at: offset), account != 0, let character = try? frame.u32(at: offset + 4)
      else { continue }
      let player = PlayerKey(account: account, character: character)
      members.append((player, kind == .party ? 0 : Int((try? frame.u16(at: offset + 34)) ?? .max)))
      if offset == start { master = player }
    }
    guard kind == .guild else { return }
    permissions = (0..<layout.positionCount).map {
      (try? frame.u32(at: Roster.guildHeader + layout.positions + $0 * GuildLayout.positionSize + 24)) ?? 0
    }
  }

  /// 3831 without the notice and without any member but the master.
  static func publicPart(ofGuild frame: Frame, layout: GuildLayout) -> [UInt8] {
    var bytes = [UInt8](frame.bytes)
    let members = guildMembers.start + guildMembers.size
    let notice = guildHeader + layout.notice
    for range in [members..<max(members, guildHeader + layout.positions), notice..<notice + noticeSize] {
      for offset in range.clamped(to: bytes.indices) { bytes[offset] = 0 }
    }
    return bytes
  }

  func has(character: UInt32) -> Bool { members.contains { $0.player.character == character } }

  func players(with role: GroupRole, in kind: GroupKind) -> [PlayerKey] {
    let permission: UInt32
    switch role {
    case _ where kind == .party, .member: return members.map(\.player)
    case .master: return master.map { [$0] } ?? []
    case .mayInvite: permission = 0x001
    case .mayExpel: permission = 0x010
    case .mayUseStorage: permission = 0x100
    }
    return members.filter { permissions.indices.contains($0.position) && permissions[$0.position] & permission != 0 }
      .map(\.player)
  }

  /// Applies a frame of the char-server that changes members or their rights. New members come with a whole roster.
  mutating func apply(_ frame: Frame) throws(WireError) {
    switch frame.command {
    case Command.partyLeft, Command.guildLeft:
      let character = try frame.u32(at: 10)
      members.removeAll { $0.player.character == character }
    case Command.guildMemberChanged where try frame.u16(at: 16) == 0:
      let (character, position) = (try frame.u32(at: 12), Int(try frame.u16(at: 18)))
      if let place = members.firstIndex(where: { $0.player.character == character }) {
        members[place].position = position
      }
    case Command.guildPositionChanged:
      let position = Int(try frame.u32(at: 8))
      if permissions.indices.contains(position) { permissions[position] = try frame.u32(at: 36) }
    case Command.guildMasterChanged:
      let next = PlayerKey(account: try frame.u32(at: 6), character: try frame.u32(at: 10))
      if let new = members.firstIndex(where: { $0.player == next }) {
        if let old = members.firstIndex(where: { $0.player == master }) {
          members[old].position = members[new].position
        }
        members[new].position = 0
      }
      master = next
    default: break
    }
  }
}

/// The rosters of parties and guilds, and which volunteers' map-servers have an up-to-date copy of each.
///
/// A volunteer hears of a group only while a member visits. Its map-server caches groups for good and would remove an
/// arriving player who is missing in an old copy, so the bridge sends the roster ahead of the player.
struct Rosters {
  private struct Entry {
    var roster: Roster
    /// The whole roster as it came, while a member is in the game.
    var frame: [UInt8]?
    /// Smaller changes have followed the frame.
    var isFrameStale: Bool = false
    var upToDate: Set<StreamID> = []
  }

  private var entries: NewestEntries<Group, Entry> = NewestEntries(atLeast: LinkLimits.guilds)
  /// Rosters that the bridge needs and has no answer for.
  private var wanted: Set<Group> = []
  private var unasked: [Group] = []
  private var disbandedGuilds: NewestEntries<UInt32, Bool> = NewestEntries(atLeast: 1_024)
  private var removedFromGuild: NewestEntries<PlayerKey, UInt32> = NewestEntries(atLeast: 1_024)

  subscript(group: Group) -> Roster? { entries[group]?.roster }

  func wasDisbanded(guild: UInt32) -> Bool { disbandedGuilds[guild] != nil }

  func guild(thatRemoved player: PlayerKey) -> UInt32? { removedFromGuild[player] }

  mutating func want(_ group: Group) {
    if wanted.count < LinkLimits.guilds, wanted.insert(group).inserted { unasked.append(group) }
  }

  /// The link to the char-server has broken, and the requests with it.
  mutating func askAgain() { unasked = wanted.sorted() }

  /// The requests for the char-server.
  mutating func takeRequests() -> [[UInt8]] {
    guard !unasked.isEmpty else { return [] }
    defer { unasked = [] }
    return unasked.map { $0.kind == .party ? .frame(Command.askParty, $0.id, 0) : .frame(Command.askGuild, $0.id) }
  }

  mutating func learn(_ roster: Roster, of group: Group, frame: [UInt8]?, sentTo readers: [StreamID]) {
    wanted.remove(group)
    entries.set(Entry(roster: roster, frame: frame, upToDate: Set(readers)), for: group)
  }

  mutating func learn(change frame: Frame, of group: Group, sentTo readers: [StreamID]) {
    if frame.command == Command.guildLeft, let account = try? frame.u32(at: 6), let character = try? frame.u32(at: 10) {
      removedFromGuild.set(group.id, for: PlayerKey(account: account, character: character))
    }
    guard var entry = entries[group] else { return want(group) }
    guard frame.command != Command.mirrored(Command.partyMessage),
      frame.command != Command.mirrored(Command.guildMessage)
    else { return }
    try? entry.roster.apply(frame)
    entry.isFrameStale = true
    entry.upToDate.formIntersection(readers)
    entries.set(entry, for: group)
  }

  mutating func disband(_ group: Group) {
    if group.kind == .guild { disbandedGuilds.set(true, for: group.id) }
    entries.set(Entry(roster: Roster()), for: group)
  }

  /// A member enters a map-server. Returns the roster to send first, and asks for a newer one if there may be one.
  ///
  /// - Parameter stream: nil for the operator's own map-servers, which hear everything. The roster is still fetched, in
  ///   case the member moves on while the char-server is away.
  mutating func prepareEntry(into group: Group, at stream: StreamID?) -> [UInt8]? {
    guard var entry = entries[group], let frame = entry.frame else {
      want(group)
      return nil
    }
    guard let stream, !entry.upToDate.contains(stream) else { return nil }
    if entry.isFrameStale { want(group) } else { entry.upToDate.insert(stream) }
    entries.set(entry, for: group)
    return frame
  }
}
