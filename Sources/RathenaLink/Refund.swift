import Wire

/// A map-server takes items and zeny from a player before it asks for a mail, an auction or a bid. Such a request does not wait
/// for a char-server that is away: it could be lost while his saves are kept, and must not be said twice. It is answered as
/// failed, and the map-server gives everything back. So is the claim of an achievement's reward, which he
/// could repeat meanwhile; and making or joining a party or joining a guild, which he could not try again without an answer.
///
/// Source: `intif.cpp`, `party.cpp`, `guild.cpp`, `int_mail.cpp` and `int_auction.cpp` of rAthena.
enum Refund {
  /// The char-server's "failed". Nil for other frames, and for the mail of a script.
  static func answer(to request: Frame) -> [UInt8]? {
    switch request.command {
    case Command.sendMail where (try? request.u32(at: 4)) != 0: return withoutNumber(request, from: 8)
    case Command.openAuction: return withoutNumber(request, from: 4)
    case Command.bid:
      guard let character = try? request.u32(at: 4), let zeny = try? request.u32(at: 12) else { return nil }
      return written(11) {
        $0.command(Command.mirrored(Command.bid))
        $0.u32(character)
        $0.u32(zeny)
        $0.u8(0)
      }
    case Command.claimReward:
      guard let characterAndAchievement = try? request.bytes(at: 2, count: 8) else { return nil }
      return written(14) {
        $0.command(Command.mirrored(Command.claimReward))
        $0.append(characterAndAchievement)
        $0.u32(0)
      }
    case Command.createParty:
      guard let player = try? request.bytes(at: 30, count: 8) else { return nil }
      return written(39) {
        $0.command(Command.mirrored(request.command))
        $0.append(player)
        $0.u8(1)
        $0.zeros(28)
      }
    case Command.joinParty, Command.joinGuild:
      guard let groupAndPlayer = try? request.bytes(at: 4, count: 12) else { return nil }
      return written(15) {
        $0.command(Command.mirrored(request.command))
        $0.append(groupAndPlayer)
        $0.u8(1)
      }
    default: return nil
    }
  }

  /// The struct at `start` comes back, with 0 where the char-server would have put its number.
  private static func withoutNumber(_ request: Frame, from start: Int) -> [UInt8]? {
    guard request.count >= start + 4, let rest = try? request.bytes(at: start + 4, count: request.count - start - 4)
    else { return nil }
    return written(8 + rest.count) {
      $0.command(Command.mirrored(request.command))
      $0.u16(UInt16(truncatingIfNeeded: 8 + rest.count))
      $0.u32(0)
      $0.append(rest)
    }
  }
}
