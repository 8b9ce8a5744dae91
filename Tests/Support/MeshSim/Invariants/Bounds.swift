import Gossip
import SimKernel
import Wire

/// Check 8 and half of check 9: tables and queues stay within their limits, rumours and comparisons of tables end, no
/// timer that something waits for is missing, and the digest that is kept up from change to change is that of the table.
/// Looked at every 64th turn of a node; its questions at every turn.
struct Bounds {
  static let number = 8
  static let name = "bounds"
  static let digestNumber = 9
  static let digestName = "digest of the table"

  private static let awaitedLimit = 256
  private static let relayLimit = 64
  private static let turnsBetween: UInt8 = 64
  /// Exchanges of tables that a node begins or serves in a second; as many may have been saved up.
  private static let syncsPerSecond: UInt64 = 4

  /// What a machine's node had when it was looked at last.
  private struct Seen {
    var turns: UInt8 = 0
    var questions: (round: QuestionView?, confirmation: QuestionView?) = (nil, nil)
    var at: UInt64 = 0
    var syncsStarted: UInt64 = 0
    var syncsServed: UInt64 = 0
  }

  private let identities: Int
  private var seen: ContiguousArray<Seen>

  init(machines: Int, identities: Int) {
    self.identities = identities
    seen = ContiguousArray(repeating: Seen(), count: machines)
  }

  mutating func begin(machine: Int) { seen[machine] = Seen() }

  /// One question of the round and one that confirms: the next of a kind is put when the time of the last one is over.
  mutating func lookAtQuestions(of membership: borrowing Membership, in step: Step) -> String? {
    let asked = membership.questions
    let before = seen[step.machine].questions
    seen[step.machine].questions = asked
    for (new, old) in [(asked.round, before.round), (asked.confirmation, before.confirmation)] {
      if let new, let old, new.sequence != old.sequence, step.now.monotonic < old.deadline {
        return "question \(new.sequence) is put while \(old.sequence) is open"
      }
    }
    return nil
  }

  mutating func isDue(_ machine: Int) -> Bool {
    seen[machine].turns = (seen[machine].turns + 1) % Bounds.turnsBetween
    return seen[machine].turns == 0
  }

  mutating func look(at membership: borrowing Membership, in step: Step) -> (number: Int, name: String, text: String)? {
    let entries = membership.entryCount
    var excess: String?
    if entries > identities { excess = "\(entries) entries of \(identities) hosts that there are" }
    if membership.liveCount > entries { excess = "\(membership.liveCount) live hosts in \(entries) entries" }
    if membership.rumourCount > entries { excess = "\(membership.rumourCount) rumours of \(entries) entries" }
    if membership.suspicionCount > entries { excess = "\(membership.suspicionCount) suspicions" }
    if membership.awaitedCount > Bounds.awaitedLimit { excess = "\(membership.awaitedCount) hosts awaited" }
    if membership.relayCount > Bounds.relayLimit { excess = "\(membership.relayCount) probes helped with" }
    if let timer = membership.missingTimer { excess = "the timer of \(timer) is not set" }
    let counters = membership.counters
    let repeats = UInt64(MembershipSettings.retransmits(live: identities))
    if counters.rumoursSent > repeats * counters.rumoursBegun {
      excess = "\(counters.rumoursBegun) rumours were passed on \(counters.rumoursSent) times"
    }
    let syncs = max(
      counters.syncsStarted - seen[step.machine].syncsStarted, counters.syncsServed - seen[step.machine].syncsServed)
    let span = step.now.monotonic - seen[step.machine].at
    if syncs > Bounds.syncsPerSecond * (span / Nanoseconds.seconds(1) + 2) {
      excess = "\(syncs) comparisons of tables in \(seconds(span)) s"
    }
    seen[step.machine].at = step.now.monotonic
    seen[step.machine].syncsStarted = counters.syncsStarted
    seen[step.machine].syncsServed = counters.syncsServed
    if let excess { return (Bounds.number, Bounds.name, excess) }
    let recomputed = membership.recomputedRoot()
    guard recomputed != membership.root else { return nil }
    return (
      Bounds.digestNumber, Bounds.digestName,
      "the root is kept as \(hexadecimal(membership.root)), the table has \(hexadecimal(recomputed))"
    )
  }
}
