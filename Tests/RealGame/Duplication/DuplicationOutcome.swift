/// The result of one disturbance of the duplication run.
struct DuplicationOutcome: CustomStringConvertible {
  let disturbance: Disturbance
  let verdict: DuplicationLedger.Verdict
  let struckAt: Double
  let disconnected: Int

  /// Seconds from the oldest lost change to the crash. Every other lost change is younger.
  private var lostSpan: Double { verdict.lost.min().map { max(0, struckAt - $0) } ?? 0 }

  var isClean: Bool {
    verdict.duplicated.isEmpty && verdict.torn.isEmpty && disconnected == 0
      && (disturbance != .move || verdict.lost.isEmpty)
  }

  var description: String {
    ([
      "\(disturbance.rawValue), \(verdict.lost.count) of \(verdict.confirmed) changes lost (\(Int(lostSpan * 1_000)) ms), "
        + "\(disconnected) disconnected"
    ] + verdict.duplicated.map { "DUPLICATED: \($0)" } + verdict.torn.map { "TORN: \($0)" }).joined(separator: "; ")
  }

  static func table(_ outcomes: [DuplicationOutcome], target: Double) -> String {
    let head = [
      "after", "times", "changes", "duplicated", "half kept", "disconnected", "changes lost",
      "oldest lost change (target \(Int(target * 1_000)) ms)",
    ]
    let rows = Disturbance.allCases.compactMap { disturbance -> [String]? in
      let own = outcomes.filter { $0.disturbance == disturbance }
      guard let span = own.map(\.lostSpan).max() else { return nil }
      func total(_ figure: (DuplicationOutcome) -> Int) -> String { "\(own.map(figure).reduce(0, +))" }
      return [
        disturbance.rawValue, "\(own.count)", total(\.verdict.confirmed), total(\.verdict.duplicated.count),
        total(\.verdict.torn.count), total(\.disconnected), total(\.verdict.lost.count), "\(Int(span * 1_000)) ms",
      ]
    }
    return ([head, head.map { _ in "---" }] + rows).map { "| " + $0.joined(separator: " | ") + " |" }.joined(
      separator: "\n")
  }
}
