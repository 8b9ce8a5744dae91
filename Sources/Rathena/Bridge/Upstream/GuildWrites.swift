import DequeModule
import RathenaProtocol
import Wire

/// Makes the char-server write a guild's change before it answers, instead of at its next autosave.
///
/// Setting the notice writes the whole guild. So each change is followed by the guild's present notice, whose echo no
/// map-server gets. If this link has not seen the notice yet, it first asks for the guild.
struct GuildWrites {
  private static let (setNotice, noticeSet): (UInt16, UInt16) = (0x303e, 0x383e)
  private static let (noticeOffset, noticeSize): (Int, Int) = (6, 180)
  /// In a 3831.
  private static let guildOffset: Int = 4

  private var notices: NewestEntries<UInt32, [UInt8]> = NewestEntries(atLeast: LinkLimits.guilds)
  /// By guild, for each notice without an echo: whether this type has sent it.
  private var unanswered: [UInt32: Deque<Bool>] = [:]
  /// The changed guilds that have been asked for.
  private var unwritten: Set<UInt32> = []

  /// Where a frame names the guilds that it changes. Of a member, only the position and the experience matter.
  private static func guildOffsets(in frame: Frame) -> [Int] {
    switch frame.command {
    case 0x3032, 0x3033, 0x3039, 0x303b, 0x303f: [4]
    case 0x303a: [0, 1].contains(try? frame.u16(at: 16)) ? [4] : []
    case 0x3034, 0x303c, 0x3042: [2]
    case 0x303d: [2, 6]
    default: []
    }
  }

  /// For each frame that has just been sent.
  mutating func follow(_ frame: Frame, _ step: inout Step) {
    if frame.command == GuildWrites.setNotice, let guild = try? frame.u32(at: 2) {
      learnNotice(of: guild, in: frame, at: GuildWrites.noticeOffset)
      expectEcho(of: guild, isOwn: false)
    }
    for offset in GuildWrites.guildOffsets(in: frame) {
      guard let guild = try? frame.u32(at: offset) else { continue }
      if let notice = notices[guild] {
        send(notice, of: guild, &step)
      } else if unwritten.count < LinkLimits.guilds, unwritten.insert(guild).inserted {
        step.sendUp(.frame(Command.askGuild, guild))
      }
    }
  }

  /// For each frame of the char-server. True for an answer that no map-server must get.
  mutating func takes(_ frame: Frame, _ step: inout Step) -> Bool {
    switch frame.command {
    case Command.guildInfo:
      guard let guild = try? frame.u32(at: GuildWrites.guildOffset) else { return false }
      // While a notice is under way, this frame may have an older one.
      if unanswered[guild] == nil {
        learnNotice(of: guild, in: frame, at: GuildWrites.guildOffset + step.dialect.guild.notice)
      }
      guard unwritten.remove(guild) != nil else { return false }
      // A map-server would complain of the answer for a disbanded guild.
      guard let notice = notices[guild] else { return true }
      send(notice, of: guild, &step)
      return false
    case GuildWrites.noticeSet:
      guard let guild = try? frame.u32(at: 2), let isOwn = unanswered[guild]?.popFirst() else { return false }
      if unanswered[guild]?.isEmpty == true { unanswered[guild] = nil }
      return isOwn
    default: return false
    }
  }

  private mutating func send(_ notice: [UInt8], of guild: UInt32, _ step: inout Step) {
    expectEcho(of: guild, isOwn: true)
    step.sendUp(.frame(GuildWrites.setNotice, guild) + notice)
  }

  private mutating func learnNotice(of guild: UInt32, in frame: Frame, at offset: Int) {
    if let text = try? frame.bytes(at: offset, count: GuildWrites.noticeSize) { notices.set([UInt8](text), for: guild) }
  }

  /// A disbanded guild sends no echo, so the number of entries needs a limit.
  private mutating func expectEcho(of guild: UInt32, isOwn: Bool) {
    if unanswered.count < LinkLimits.guilds, unanswered[guild]?.count ?? 0 < LinkLimits.players {
      unanswered[guild, default: []].append(isOwn)
    }
  }
}
