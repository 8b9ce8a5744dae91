import ArgumentParser

/// The kinds of rAthena tree that differ in what scenes can be played.
enum TreeKind: String, ExpressibleByArgument {
  case renewal
  case preRenewal = "pre-renewal"
  /// Renewal, with AddressSanitizer in all servers.
  case sanitized

  init(of tree: String, isRenewal: Bool, folder: String) throws {
    let servers = Rathena.Server.allCases.map { "\(tree)/\($0.rawValue)" }
    let plain = try Command.run(["grep", "--files-without-match", "__asan_init"] + servers, folder: folder).output
    self = isRenewal ? (plain.isEmpty ? .sanitized : .renewal) : .preRenewal
  }
}

/// Tests that one kind of tree cannot play on a single map-server either. Any other skip fails, and so does a listed test
/// that passes.
struct ListedSkip {
  /// The start of the tests' names, after the suite.
  let tests: String
  let tree: TreeKind
  let reason: String

  private static let noGuildStorage: String = "a pre-renewal build lacks the guild skill that opens the storage"
  private static let noChargeShout: String = "a pre-renewal build lacks the guild skills of Charge Shout"
  private static let noGrades: String = "a pre-renewal build has no grades"
  private static let noSanitizer: String = "the servers are built without AddressSanitizer"

  /// By test: a script of the tree that its operator may have broken.
  static let neededScripts: [String: String] = ["custom.warper": "npc/custom/warper.txt"]

  static let all: [ListedSkip] = [
    ListedSkip(tests: "sanitizer", tree: .renewal, reason: noSanitizer),
    ListedSkip(tests: "sanitizer", tree: .preRenewal, reason: noSanitizer),
    ListedSkip(tests: "guild-storage.", tree: .preRenewal, reason: noGuildStorage),
    ListedSkip(tests: "play.guild-storage", tree: .preRenewal, reason: noGuildStorage),
    ListedSkip(tests: "requests.banner", tree: .preRenewal, reason: noChargeShout),
    ListedSkip(tests: "notices.grade", tree: .preRenewal, reason: noGrades),
    ListedSkip(tests: "play.grading", tree: .preRenewal, reason: noGrades),
  ]
}
