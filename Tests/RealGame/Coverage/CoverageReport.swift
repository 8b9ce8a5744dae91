import ArgumentParser
import MeshLab
import RathenaProtocol

/// Merges what the suites have seen, and lists each frame and client action that a class of hosts never saw, and
/// each tolerated console line that no server printed.
struct CoverageReport {
  private struct Entry {
    /// As in `CoverageReasons`.
    let key: String
    let title: String
    /// One of these must be seen.
    let occurrences: [Occurrence]
  }

  private static let classes: [Int] = [0, 1]

  let logs: String
  let suites: [String]
  let tree: String

  static func file(of suite: String, in logs: String) -> String { "\(logs)/\(suite).coverage" }

  /// Returns whether every entry was seen or has a reason.
  func judge() throws -> Bool {
    let lines = Set(
      suites.flatMap { Files.text(CoverageReport.file(of: $0, in: logs)).split(separator: "\n").map(String.init) })
    let prefix = CoverageRecorder.clientDatePrefix
    guard let clientDate = lines.first(where: { $0.hasPrefix(prefix) }).flatMap({ Int($0.dropFirst(prefix.count)) })
    else { throw LabError("no suite has recorded its coverage in \(logs)") }
    let report = Report(suite: "coverage")
    let own = CoverageReasons.ofTree { lines.contains(CoverageRecorder.line(forUnplayable: $0)) }
    for (kind, entries, reasons) in [
      ("frames", frames, CoverageReasons.frames), ("actions", try actions(clientDate), CoverageReasons.actions),
    ] {
      report.record(kind, problems: gaps(in: entries, kind, seen: lines, reasons: reasons.merging(own) { $1 }))
    }
    report.record("console-lines", problems: needlessTolerances(in: lines))
    return !report.hasFailed
  }

  private func needlessTolerances(in lines: Set<String>) -> [String] {
    lines.filter { $0.hasPrefix(CoverageRecorder.allowedPrefix) }.sorted()
      .map { $0.dropFirst(CoverageRecorder.allowedPrefix.count) }
      .filter { !lines.contains(CoverageRecorder.printedPrefix + $0) }
      .map { "no test has caused the tolerated line `\($0)`" }
  }

  private var frames: [Entry] {
    func entry(_ command: UInt16, _ name: String, _ occurrence: (Int) -> Occurrence) -> Entry {
      let key = String(command, radix: 16)
      return Entry(key: key, title: "\(key) (\(name))", occurrences: [occurrence(Int(command))])
    }
    return FrameCatalogue.requests.map { entry($0.command, $0.name, Occurrence.frame(fromMapServer:)) }
      + FrameCatalogue.answers.map { entry($0.command, $0.name, Occurrence.frame(toMapServer:)) }
  }

  private func actions(_ clientDate: Int) throws -> [Entry] {
    try PacketHandlers.read(from: tree, clientDate: clientDate).sorted { $0.key < $1.key }.map {
      Entry(key: $0.key, title: $0.key, occurrences: $0.value.map(Occurrence.packet))
    } + Occurrence.requests.map { Entry(key: $0.text, title: $0.text, occurrences: [$0]) }
  }

  /// Prints the entries that have a reason, and returns the others.
  private func gaps(in entries: [Entry], _ kind: String, seen: Set<String>, reasons: [String: String]) -> [String] {
    var (problems, complete) = ([String](), 0)
    for entry in entries {
      let missing = CoverageReport.classes.filter { trustClass in
        !entry.occurrences.contains { seen.contains($0.line(onClass: trustClass)) }
      }
      let place = missing.count == 1 ? " on class \(missing[0])" : ""
      switch (missing.isEmpty, reasons[entry.key]) {
      case (true, nil): complete += 1
      // Not a failure, because a fork may use what upstream does not.
      case (true, .some):
        complete += 1
        Report.write("seen in spite of its reason: \(entry.title)")
      case (false, let reason?): Report.write("never seen\(place): \(entry.title): \(reason)")
      case (false, nil): problems.append(entry.title + place)
      }
    }
    Report.write("figure: coverage/\(kind): \(complete) of \(entries.count) seen on both classes")
    return problems.isEmpty ? [] : ["never seen, and without a reason: " + problems.joined(separator: ", ")]
  }
}

struct CoverageCommand: ParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "coverage", abstract: "List what the latest run of each suite never saw.")

  @Option(help: "The rAthena tree of those runs.") var tree: String
  @Option(help: "The folder with their output.") var logs: String

  func run() throws {
    let suites = Files.names(in: logs).filter { $0.hasSuffix(".coverage") }.map { String($0.prefix { $0 != "." }) }
    guard try CoverageReport(logs: logs, suites: suites, tree: tree).judge() else {
      throw ExitCode.failure
    }
  }
}
