/// A known difference from a single map-server. Its test must fail, and only in this way.
struct ExpectedFailure {
  /// With its suite.
  let test: String
  /// Each of the test's problems must contain one of these.
  let symptoms: [String]
  let cause: String

  static let all: [ExpectedFailure] = [
    ExpectedFailure(
      test: "quickstart/sql.failover", symptoms: ["the script read", "real_game_votes"],
      cause: "after a failover, scripts query the host's private database"),
    ExpectedFailure(
      test: "quickstart/status.char-server", symptoms: ["`status` says OK"],
      cause: "`status` ignores the char-server"),
  ]

  func explains(_ problem: String) -> Bool { symptoms.contains { problem.contains($0) } }
}
