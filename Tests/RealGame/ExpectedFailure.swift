/// A known difference from a single map-server. Its test must fail, and only in this way.
struct ExpectedFailure {
  /// With its suite, or with `*` for any suite.
  let test: String
  /// Each of the test's problems must contain one of these.
  let symptoms: [String]
  let cause: String

  /// Every start of a map-server repeats this error, so a suite collects it for a test of its own.
  static let lostDuplicate: String = "original npc not found for duplicate"
  /// So that every tree has such a pair.
  static let splitDuplicate: SceneContent = SceneContent(
    script:
      "prontera,1,1,4\tscript\tParityOriginal\t-1,{\nend;\n}\ngeffen,1,1,4\tduplicate(ParityOriginal)\tParityCopy\t-1")

  private static let menuOfGM: String =
    "a volunteer may run a GM's command elsewhere only if the GM has typed it in chat"

  static let all: [ExpectedFailure] = [
    ExpectedFailure(
      test: "*/split-duplicates", symptoms: [lostDuplicate],
      cause: "a shard file that separates a duplicate NPC from its original loses the duplicate, as `setup` reports"),
    ExpectedFailure(
      test: "shards/calls.monster-id", symptoms: ["the mesh `no id`"],
      cause: "a script learns a new monster's id only on the shard of the monster's map"),
    ExpectedFailure(test: "volunteers/play.staff-recall", symptoms: ["waiting for a map"], cause: menuOfGM),
    ExpectedFailure(test: "volunteers/play.staff-kick-all", symptoms: ["to be disconnected"], cause: menuOfGM),
    ExpectedFailure(
      test: "volunteers/play.failed-captcha", symptoms: ["SELECT state FROM login", "refused 2b0e"],
      cause: "a volunteer may ban an account only if a GM has typed the command"),
  ]

  func explains(_ problem: String) -> Bool { symptoms.contains { problem.contains($0) } }
}
