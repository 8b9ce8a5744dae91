import Wire

/// A map-server takes items and zeny from a player before it asks for a mail, an auction or a bid. Such a request does not wait
/// for a char-server that is away: it could be lost while his saves are kept, and must not be said twice. It is answered as
/// failed, and the map-server gives everything back. So is the claim of an achievement's reward, which he
/// could repeat meanwhile; and making or joining a party or joining a guild, which he could not try again without an answer.
///
/// Source: `intif.cpp`, `party.cpp`, `guild.cpp`, `int_mail.cpp` and `int_auction.cpp` of rAthena.
package enum Refund {
  /// The char-server's "failed". Nil for other frames, and for the mail of a script.
  package static func answer(to request: Frame) -> [UInt8]? {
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
    case Command.claimReward: return echo(request, 2..<10, result: 0, size: 14)
    case Command.createParty: return echo(request, 30..<38, result: 1, size: 39)
    case Command.joinParty, Command.joinGuild: return echo(request, 4..<16, result: 1, size: 15)
    default: return nil
    }
  }

  /// The bytes that say whom and what it is about, the result, and zeros up to `size`.
  private static func echo(_ request: Frame, _ subject: Range<Int>, result: UInt8, size: Int) -> [UInt8]? {
    guard let subject = try? request.bytes(at: subject.lowerBound, count: subject.count) else { return nil }
    return written(size) {
      $0.command(Command.mirrored(request.command))
      $0.append(subject)
      $0.u8(result)
      $0.zeros(size - $0.count)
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
