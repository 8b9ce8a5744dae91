/// A known difference from a single map-server. Its test must fail, and only in this way.
struct ExpectedFailure {
  /// With its suite.
  let test: String
  /// Each of the test's problems must contain one of these.
  let symptoms: [String]
  let cause: String

  private static let menuOfGM: String =
    "a volunteer may run a GM's command elsewhere only if the GM has typed it in chat"

  static let all: [ExpectedFailure] = [
    ExpectedFailure(test: "volunteers/play.staff-recall", symptoms: ["waiting for a map"], cause: menuOfGM),
    ExpectedFailure(test: "volunteers/play.staff-kick-all", symptoms: ["to be disconnected"], cause: menuOfGM),
    ExpectedFailure(
      test: "volunteers/play.failed-captcha", symptoms: ["SELECT state FROM login", "refused 2b0e"],
      cause: "a volunteer may ban an account only if a GM has typed the command"),
  ]

  func explains(_ problem: String) -> Bool { symptoms.contains { problem.contains($0) } }
}
