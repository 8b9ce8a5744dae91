package struct CrashesReply: Reply, Hashable {
  package static let schemaName: String = "mesh.crashes/1"

  package var schema: String = CrashesReply.schemaName
  package var at: Timestamp
  /// Only the serving bridge hears from other hosts, unless they run 0.5.0, and knows the measures.
  package var coversAllHosts: Bool
  /// Newest first.
  package var crashes: [CrashReport]
  package var measures: [CrashMeasure]

  package init(at: Timestamp, coversAllHosts: Bool, crashes: [CrashReport], measures: [CrashMeasure]) {
    (self.at, self.coversAllHosts, self.crashes, self.measures) = (at, coversAllHosts, crashes, measures)
  }
}

/// An end of a map-server that its node has not asked for.
package struct CrashReport: Codable, Hashable, Sendable {
  package struct Player: Codable, Hashable, Sendable {
    package var account: UInt32
    package var character: UInt32
    package var name: String

    package init(account: UInt32, character: UInt32, name: String) {
      (self.account, self.character, self.name) = (account, character, name)
    }

    package var shown: String { name.isEmpty ? "character \(character)" : "\(name) (character \(character))" }
  }

  /// The node that keeps the report sets this, `host` and `trusted`.
  package var id: Int = 0
  package var host: HostName = HostName(id: "", name: nil)
  /// The host has class 0.
  package var trusted: Bool = false
  package var at: Timestamp
  package var shard: String
  /// False for a standby and during a start.
  package var wasServing: Bool = false
  package var hung: Bool = false
  package var signal: Int?
  package var exitCode: Int?
  /// The packet, frame or timer.
  package var input: String?
  package var player: Player?
  package var place: String?
  /// The NPC's unique name, with `%XX` for bytes outside ASCII.
  package var script: String?
  package var label: String?
  /// The label's file and line.
  package var source: String?
  package var function: String?
  /// The script command that began last.
  package var command: String?
  package var backtrace: [String] = []
  package var lastLines: [String] = []
  /// A path on the host.
  package var core: String?
  /// Why there is no such path.
  package var coreNote: String?

  package init(at: Timestamp, shard: String) { (self.at, self.shard) = (at, shard) }

  package var cause: String {
    let names: [Int: String] = [4: "SIGILL", 6: "SIGABRT", 7: "SIGBUS", 8: "SIGFPE", 9: "SIGKILL", 11: "SIGSEGV"]
    return hung ? "hang" : signal.map { names[$0] ?? "signal \($0)" } ?? "exit code \(exitCode ?? 0)"
  }

  package var event: String? { script.map { $0 + (label.map { "::" + $0 } ?? "") } }

  /// Nil if the map-server has named nobody.
  package var suspects: String? {
    player == nil && script == nil ? nil : [player?.shown, event].compactMap(\.self).joined(separator: " in ")
  }
}

/// A character is kept out of a shard, or a script is suspended there.
package struct CrashMeasure: Codable, Hashable, Sendable {
  /// That of the second crash.
  package var id: Int
  package var shard: String
  package var player: CrashReport.Player?
  package var script: String?
  package var since: Timestamp
  /// Set if the measure rests on a volunteer's report.
  package var until: Timestamp?
  package var volunteer: HostName?

  package init(id: Int, shard: String, since: Timestamp) { (self.id, self.shard, self.since) = (id, shard, since) }

  package var sentence: String {
    player.map { "\($0.shown) is kept out of \(shard)" } ?? "the script \(script ?? "") is suspended on \(shard)"
  }
}

package struct ConsoleReply: Reply, Hashable {
  package static let schemaName: String = "mesh.console/1"

  package var schema: String = ConsoleReply.schemaName
  package var at: Timestamp
  package var coversAllHosts: Bool
  /// By sequence.
  package var lines: [ConsoleEntry]

  package init(at: Timestamp, coversAllHosts: Bool, lines: [ConsoleEntry]) {
    (self.at, self.coversAllHosts, self.lines) = (at, coversAllHosts, lines)
  }
}

/// A line of a map-server's output, with its repetitions.
package struct ConsoleEntry: Codable, Hashable, Sendable {
  /// The node that keeps the line sets this and `host`. A repetition gives the line a new number.
  package var sequence: UInt64 = 0
  package var host: HostName = HostName(id: "", name: nil)
  package var shard: String
  package var firstAt: Timestamp
  package var at: Timestamp
  package var count: UInt32 = 1
  /// An error or a warning, or a line that belongs to one.
  package var isError: Bool
  /// False for a standby and during a start.
  package var wasServing: Bool
  package var text: String

  package init(_ text: String, shard: String, at: Timestamp, isError: Bool, wasServing: Bool) {
    (self.text, self.shard, firstAt, self.at) = (text, shard, at, at)
    (self.isError, self.wasServing) = (isError, wasServing)
  }
}
