/// Something about a build that limits the mesh, with its consequence and remedy.
package struct BuildProblem: Hashable, Sendable {
  package enum Severity: Comparable, Sendable {
    case note
    /// The game works with a restriction.
    case warning
    case failure
  }

  package let severity: Severity
  package let sentence: String
  package let details: [String]
  package let consequence: String
  package let remedy: String

  init(_ severity: Severity, _ sentence: String, details: [String] = [], consequence: String, remedy: String) {
    self.severity = severity
    self.sentence = sentence
    self.details = details.prefix(12) + (details.count > 12 ? ["and \(details.count - 12) more"] : [])
    self.consequence = consequence
    self.remedy = remedy
  }

  package var explanation: [String] { details + [consequence, remedy] }

  static let noFailover: String =
    "Players get no failover: they are disconnected when their map-server stops or their shard moves."
  private static let rebuild: String = "Then run `make clean server`."
  private static let addLengths: String = "Add a line `DIRECTION ID LENGTH` for each to \(LengthOverrides.path)."

  static let noSources: BuildProblem = BuildProblem(
    .note, "the build was not measured: no sources that define PACKETVER",
    consequence: "Doors use bridge.client_date, and this build is not compared with other hosts' builds.",
    remedy: "Keep the src folder from which the servers were built.")

  static let tooOld: BuildProblem = BuildProblem(
    .failure, "older than January 2023: its servers identify maps by number", details: ["src/common/mmo.hpp"],
    consequence: "The bridge cannot read the char-link, so no player reaches a map.",
    remedy: "Update to an rAthena of 16 June 2023 or later. \(rebuild)")

  static func notMeasured(_ failures: [String], hasAllSources: Bool) -> BuildProblem {
    BuildProblem(
      hasAllSources ? .warning : .note, "the build was not fully measured", details: failures,
      consequence: "Stock values are assumed for those parts, so source changes there go unnoticed.",
      remedy: "Use the complete, configured tree on a machine with its compiler.")
  }

  static let measuredEarlier: BuildProblem = BuildProblem(
    .note, "the build cannot be measured here, so the unchanged map-server keeps its measurements",
    consequence: "Changes to \(LengthOverrides.path) have no effect.",
    remedy: "To measure again, install the packages with which you build rAthena, and configure the tree here.")

  static let otherSources: BuildProblem = BuildProblem(
    .note, "the map-server was built from other sources than the tree has now, so it keeps its measurements",
    consequence: "Changes to the sources and to \(LengthOverrides.path) have no effect yet.",
    remedy: "To deploy them, run `make clean server` first.")

  static let unconfigured: BuildProblem = BuildProblem(
    .note, "the tree is not configured, so it was measured with default options",
    consequence: "Options such as --enable-packetver and --enable-prere are not seen.",
    remedy: "Run ./configure, or CMake in a folder of the tree, with the options of the servers.")

  static func stale(_ source: String, program: String) -> BuildProblem {
    BuildProblem(
      .warning, "\(source) is newer than \(program)",
      consequence: "The profile describes the sources, and the program may differ.",
      remedy: "Run `make clean server`.")
  }

  static func shield(_ name: String, file: String) -> BuildProblem {
    BuildProblem(
      .warning, "a client shield (\(name)) encrypts the connection", details: [file], consequence: noFailover,
      remedy: "For failover, build rAthena without the shield.")
  }

  static func oldClient(isObfuscated: Bool) -> BuildProblem {
    BuildProblem(
      .warning, isObfuscated ? "packet ids are obfuscated" : "the clients are older than 20180620",
      consequence: noFailover,
      remedy: "For failover, use a client of 20180620 or later without PACKET_OBFUSCATION keys. \(rebuild)")
  }

  static func noTable(known: [Int]) -> BuildProblem {
    BuildProblem(
      .warning, "no packet table for this date",
      details: ["shipped tables: " + known.map(String.init).joined(separator: ", ")],
      consequence: noFailover,
      remedy: "Build the world from the complete, configured tree on a machine with its compiler.")
  }

  static func unknownLayout(_ details: [String]) -> BuildProblem {
    BuildProblem(
      .failure, "unknown layout on the char-link", details: details,
      consequence: "The bridge would misread these frames: logins can fail and saves can be lost.",
      remedy:
        "Restore the stock layout in a 64-bit build; put added fields at the end of a struct or in new frames. \(rebuild)"
    )
  }

  static func unknownGroupLayout(_ details: [String]) -> BuildProblem {
    BuildProblem(
      .warning, "unknown layout of parties, guilds, mail or companions", details: details,
      consequence: "The bridge refuses these features on hosts of class 1 and 2.",
      remedy: "Restore upstream's layout of these structs, or set map_settings.owners_trust_class to 0.")
  }

  static func unknownClanLayout(_ details: [String]) -> BuildProblem {
    BuildProblem(
      .warning, "unknown layout of clans", details: details,
      consequence: "Counts of online clan members can be wrong after the bridge reconnects.",
      remedy: "Restore the stock `struct clan` and MAX_CLAN. \(rebuild)")
  }

  static func unknownClientLayout(_ details: [String]) -> BuildProblem {
    BuildProblem(
      .warning, "unknown layout of packets that doors read", details: details, consequence: noFailover,
      remedy: "Restore the stock ids and lengths of these packets. \(rebuild)")
  }

  static let unknownFirstPacket: BuildProblem = BuildProblem(
    .failure, "unknown layout of the client's first packet",
    details: ["clif_parse_WantToConnection must read account, character and login id at offsets 2, 6 and 10"],
    consequence: "Doors cannot identify players, so no player reaches a map.",
    remedy: "Restore the stock packet. \(rebuild)")

  static func clientGaps(_ details: [String]) -> BuildProblem {
    BuildProblem(
      .warning, "client packets without a known length", details: details,
      consequence: "A player who receives one has no failover until the next login.", remedy: addLengths)
  }

  /// A note, because the override file cannot clear it.
  static func unresolvedIDs(_ details: [String]) -> BuildProblem {
    BuildProblem(
      .note, "some ids could not be determined", details: details,
      consequence: "An unknown client packet ends that player's failover; an unknown frame closes the char-link.",
      remedy: "Stock ids are covered. Add custom ids to \(LengthOverrides.path).")
  }

  static func linkGaps(_ details: [String]) -> BuildProblem {
    BuildProblem(
      .failure, "char-link frames without a known length", details: details,
      consequence: "Such a frame closes the char-link on which it is sent.", remedy: addLengths)
  }
}
