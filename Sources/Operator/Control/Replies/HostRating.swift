/// How good a host is, by what another one has measured. No host rates itself.
package struct HostRating: Codable, Hashable, Sendable {
  package enum Topic: String, Codable, Sendable, CaseIterable { case uptime, latency, failures, violations }

  package struct Reason: Codable, Hashable, Sendable {
    package var topic: Topic
    /// Taken off the score.
    package var points: Int
    /// The measurement, in words.
    package var text: String

    package init(_ topic: Topic, points: Int, text: String) {
      self.topic = topic
      self.points = points
      self.text = text
    }
  }

  /// 0 to 100.
  package var score: Int
  /// One for each topic, including those that cost no points.
  package var reasons: [Reason]

  package init(reasons: [Reason]) {
    self.reasons = reasons
    score = max(0, reasons.reduce(100) { $0 - $1.points })
  }

  /// The reasons that cost points, the dearest first.
  package var summary: String {
    reasons.filter { $0.points > 0 }.sorted { $0.points > $1.points }.map { "\($0.text) (-\($0.points))" }
      .joined(separator: "; ")
  }

  var text: String { "\(score) of 100" + (score < 100 ? ": " + summary.printable(limit: 400) : "") }
}
