import RathenaProtocol
import Wire

/// The seeded part of the world `mail`: its settings, what players say, and its faults.
///
/// Random timing rarely hits the instant between a request and its answer, so most faults are tied to an answer.
enum MailPlan {
  /// Long enough for the first mails to be sent, collected and deleted.
  private static let faulty: UInt64 = Nanoseconds.seconds(10)
  /// No character has this name, so the mail is refunded.
  static let nobody: String = "Nobody"

  static func choose(_ settings: inout GameSettings, voters: Int, _ chance: inout Chance) {
    settings.bridges = voters > 1 && chance.below(2) == 0 ? 2 : 1
    settings.hasVolunteers = chance.below(3) == 0
    guard chance.below(3) == 0 else { return }
    // Each limit still holds the largest message, or one entry with all its answers.
    settings.limits = QueueLimits(
      backlog: 4 << (10 + chance.below(4)), backlogSlice: 1 << (10 + chance.below(8)),
      commit: 256 << (10 + chance.below(3)), waitingForLog: 1 << (10 + chance.below(8)),
      resentAtOnce: 1 << (10 + chance.below(8)))
  }

  static func words(_ maps: [LinkMapName], players: Int, _ chance: inout Chance) -> String {
    switch chance.below(12) {
    case 0, 1: Economy.warp(maps, &chance)
    case 2: Economy.words(maps, &chance)
    case 3, 4: "@mail Player\(chance.below(players))"
    case 5: "@mail \(MailPlan.nobody)"
    default: "@collect"
    }
  }

  static func faults(hosts: Int, shards: Int, _ settings: GameSettings, _ chance: inout Chance) -> [TimedFault] {
    var plan: [TimedFault] = []
    func add(_ fault: GameFault, at after: UInt64) { plan.append(TimedFault(after: after, fault: fault)) }
    for _ in 0...1 + chance.below(2) {
      var late: LateAnswer = lateAnswer(&chance)
      late.faults = (0...chance.below(2)).map { _ in
        TimedFault(after: span(upTo: 512, &chance), fault: outage(hosts, shards, &chance))
      }
      switch chance.below(8) {
      case 0, 1: late = busyMoment(hosts, bridges: settings.bridges, &chance)
      case 2: late = slowCommit(hosts, shards, &chance)
      case 3: late = lostCrossing(&chance)
      default: break
      }
      let start: UInt64 = chance.below(faulty)
      add(.late(late), at: start)
      // The bridge's state and the shards' logs then lag behind the char-server.
      if chance.below(2) == 0 { add(.slowDisks(span(upTo: 512, &chance), for: Nanoseconds.seconds(3)), at: start) }
    }
    for _ in 0..<chance.below(4) { add(.late(lateAnswer(&chance)), at: chance.below(faulty)) }
    if chance.below(2) == 0 { add(outage(hosts, shards, &chance), at: chance.below(faulty)) }
    for player in 0..<settings.players where chance.below(2) == 0 {
      let start: UInt64 = chance.below(faulty)
      add(.logOut(player: player), at: start)
      // A volunteer may ask for bound items only with the guild's roster, which the fake char-server lacks.
      if !settings.hasVolunteers { add(.expel(player: player), at: start + span(upTo: 512, &chance)) }
    }
    return plan
  }

  /// Late answers and stalled hosts, for a world that has faults of its own.
  static func delays(hosts: Int, _ chance: inout Chance) -> [TimedFault] {
    let answers: [GameFault] = (0...1 + chance.below(4)).map { _ in .late(lateAnswer(&chance)) }
    let stalls: [GameFault] = (0...chance.below(2)).map { _ in
      .stallHost(chance.below(hosts), for: Nanoseconds.milliseconds(300 + chance.below(3_700)))
    }
    return (answers + stalls).map { TimedFault(after: chance.below(faulty), fault: $0) }
  }

  private static func lateAnswer(_ chance: inout Chance) -> LateAnswer {
    LateAnswer(
      command: LateAnswer.commands[chance.below(LateAnswer.commands.count)],
      delay: chance.below(3) == 0 ? 0 : span(upTo: 4_096, &chance))
  }

  /// Home stalls for long enough to pause the bridge. The char-server and the other hosts recover a little later.
  private static func busyMoment(_ hosts: Int, bridges: Int, _ chance: inout Chance) -> LateAnswer {
    let stall: UInt64 = Nanoseconds.milliseconds(2_000 + chance.below(2_000))
    var others: [TimedFault] = (1..<hosts).filter { _ in chance.below(2) == 0 }.map {
      TimedFault(
        after: stall + span(upTo: 16, &chance),
        fault: .stallHost($0, for: Nanoseconds.milliseconds(300 + chance.below(700))))
    }
    // A bridge stops serving only if it loses its shard, which it keeps while its links are open.
    if bridges == 1 || chance.below(2) == 0 { others.append(TimedFault(after: 0, fault: .breakLinks(0))) }
    return LateAnswer(
      command: chance.below(2) == 0 ? Command.saveAnswer : Command.changeServerAnswer,
      delay: stall + Nanoseconds.milliseconds(chance.below(600)),
      faults: [TimedFault(after: 0, fault: .stallHost(0, for: stall))] + others)
  }

  /// Many answers come at once, and wait at the bridge behind the first one's commit. An outage hits them there.
  private static func slowCommit(_ hosts: Int, _ shards: Int, _ chance: inout Chance) -> LateAnswer {
    let (delay, latency): (UInt64, UInt64) = (Nanoseconds.seconds(1), Nanoseconds.milliseconds(300))
    return LateAnswer(
      command: chance.below(2) == 0 ? Command.attachment : Command.mirrored(Command.sendMail), delay: delay,
      faults: [
        TimedFault(after: delay - latency / 2, fault: .slowDisks(latency, for: 2 * latency)),
        TimedFault(after: delay + chance.below(latency), fault: outage(hosts, shards, &chance)),
      ])
  }

  /// The announcement of a crossing loses its answer at the char-server, or its verdict on the way from the bridge.
  private static func lostCrossing(_ chance: inout Chance) -> LateAnswer {
    let delay: UInt64 = Nanoseconds.milliseconds(50)
    let loss: TimedFault =
      chance.below(4) == 0
      ? TimedFault(after: 0, fault: .killCharServer(for: Nanoseconds.seconds(1)))
      : TimedFault(after: delay + span(upTo: 4, &chance), fault: .breakLinks(0))
    return LateAnswer(command: Command.changeServerAnswer, delay: delay, faults: [loss])
  }

  private static func outage(_ hosts: Int, _ shards: Int, _ chance: inout Chance) -> GameFault {
    let (host, absence): (Int, UInt64) = (chance.below(hosts), Nanoseconds.milliseconds(100 + chance.below(4_000)))
    let stall: UInt64 = Nanoseconds.milliseconds(300 + chance.below(7_700))
    return switch chance.below(14) {
    case 0, 1, 2: .endBridge(for: absence, isKilled: true)
    case 3: .endBridge(for: absence, isKilled: false)
    case 4, 5: .killCharServer(for: absence)
    case 6, 7: .stallHost(0, for: stall)
    case 8: .stallHost(host, for: stall)
    case 9: .killHost(host, for: absence, losesPower: chance.below(2) == 0)
    case 10: .killMapServer(shard: chance.below(shards))
    case 11: .breakLinks(host)
    case 12: .pin(shard: chance.below(shards), on: host, for: absence)
    default: .pauseBridgeShard(for: absence / 2)
    }
  }

  /// Within a millisecond as often as within the limit, which is a power of two.
  private static func span(upTo milliseconds: Int, _ chance: inout Chance) -> UInt64 {
    chance.below(Nanoseconds.milliseconds(1) << chance.below(milliseconds.trailingZeroBitCount + 1))
  }
}

/// Small limits, in bytes, for the queues whose overflow only makes a host wait or resend.
struct QueueLimits: Sendable {
  let backlog: Int
  let backlogSlice: Int
  let commit: Int
  let waitingForLog: Int
  let resentAtOnce: Int
}
