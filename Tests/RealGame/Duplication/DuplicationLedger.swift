/// What players did between two counts of all valuables, and the verdict on the second count.
///
/// Each token is an item of which exactly one exists, and it takes part in one exchange between two counts. Its place
/// therefore shows which steps of that exchange were kept, and so how much zeny everyone should have.
struct DuplicationLedger {
  enum Place: Hashable, CustomStringConvertible {
    case player(Int)
    case ground
    case mail

    var description: String {
      switch self {
      case .player(let index): "player \(index)"
      case .ground: "the ground"
      case .mail: "a mail"
      }
    }
  }

  struct Count: Equatable {
    /// One place for each copy of a token.
    var tokens: [Int: [Place]] = [:]
    /// By player, including zeny that waits in that player's mail.
    var zeny: [Int] = []
    var livingBosses: Int = 0
    /// Each boss drops one trophy and gives its killer one medal.
    var trophies: Int = 0
    var medals: Int = 0
  }

  struct Verdict {
    var duplicated: [String] = []
    /// Exchanges of which only a part was kept.
    var torn: [String] = []
    /// Changes that a client saw completed.
    var confirmed: Int = 0
    /// When clients saw those of them that are undone.
    var lost: [Double] = []
  }

  private struct Step {
    let place: Place
    let zeny: [Int: Int]
    var confirmedAt: Double?
  }

  let start: Count
  private var steps: [Int: [Step]] = [:]
  /// `nil` for a kill that no client saw completed.
  private var kills: [Double?] = []

  init(start: Count) { self.start = start }

  var killCount: Int { kills.count }

  /// The player's tokens that have taken part in no exchange.
  func unusedTokens(of player: Int) -> [Int] {
    start.tokens.filter { $0.value == [.player(player)] && steps[$0.key] == nil }.keys.sorted()
  }

  /// Records a step before `action` starts it, because a crash may interrupt the action. The action returns the time at
  /// which a client saw it completed.
  mutating func move(_ token: Int, to place: Place, zeny: [Int: Int] = [:], by action: () throws -> Double) rethrows {
    let index = steps[token, default: []].count
    steps[token, default: []].append(Step(place: place, zeny: zeny))
    let time = try action()
    steps[token]?[index].confirmedAt = time
  }

  mutating func killBoss(by action: () throws -> Double) rethrows {
    kills.append(nil)
    let time = try action()
    kills[kills.count - 1] = time
  }

  func verdict(on end: Count) -> Verdict {
    var verdict = Verdict()
    var zeny = start.zeny
    for (token, origin) in start.tokens.sorted(by: { $0.key < $1.key }) {
      let (history, places) = (steps[token] ?? [], end.tokens[token] ?? [])
      verdict.confirmed += history.count { $0.confirmedAt != nil }
      if places.count > origin.count { verdict.duplicated.append("item \(token) is at \(places)") }
      let kept = history.lastIndex { places.contains($0.place) }.map { $0 + 1 } ?? 0
      if kept == 0, places != origin {
        verdict.torn.append("item \(token) went from \(origin) to \(history.map(\.place)), and is at \(places)")
      }
      for (player, change) in history.prefix(kept).flatMap(\.zeny) { zeny[player] += change }
      verdict.lost += history.dropFirst(kept).compactMap(\.confirmedAt)
    }
    if end.zeny != zeny {
      let finding = "zeny differ by \(zip(end.zeny, zeny).map(-)) from the exchanges that were kept"
      if end.zeny.reduce(0, +) > zeny.reduce(0, +) {
        verdict.duplicated.append(finding)
      } else {
        verdict.torn.append(finding)
      }
    }
    judgeBosses(end, into: &verdict)
    return verdict
  }

  private func judgeBosses(_ end: Count, into verdict: inout Verdict) {
    let dead = start.livingBosses - end.livingBosses
    let (trophies, medals) = (end.trophies - start.trophies, end.medals - start.medals)
    let finding =
      "\(dead) more bosses are dead after \(kills.count) kills, with \(trophies) trophies and \(medals) medals"
    if trophies > dead || medals > dead {
      verdict.duplicated.append(finding)
    } else if medals < dead || dead > kills.count {
      verdict.torn.append(finding)
    }
    verdict.confirmed += kills.count { $0 != nil }
    verdict.lost += kills.dropFirst(max(0, dead)).compactMap { $0 }
  }
}
