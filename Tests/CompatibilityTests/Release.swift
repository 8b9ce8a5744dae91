import Foundation
import Testing

/// A release, by its commit. The first two call themselves 0.1.0, and the others are 0.2.0 to 0.5.0.
///
/// The stored data of each must open. Only `previous` is promised to programs and peers.
enum Release: String, CaseIterable, Comparable {
  case first = "7882977"
  case second = "96750f4d"
  case third = "12a24ce8"
  case fourth = "d03167f9"
  case fifth = "8f9959b1"
  /// Commit 441637d4 wrote its stored data, in the same formats.
  case sixth = "23c3139a"

  static let previous: Release = .sixth

  /// Those with backups and failover of home.
  static let withHomeFailover: [Release] = allCases.filter { $0 >= .third }

  static let currentPrograms: String =
    URL(filePath: "/proc/self/exe").resolvingSymlinksInPath().deletingLastPathComponent().path

  private static let programsVariable: String = "MESH_RELEASED_PROGRAMS"

  static var hasPreviousPrograms: Bool { ProcessInfo.processInfo.environment[programsVariable] != nil }

  static func previousPrograms() throws -> String {
    try #require(
      ProcessInfo.processInfo.environment[programsVariable],
      "\(programsVariable) must name the folder with the programs of \(previous.rawValue)")
  }

  /// What that release's programs wrote.
  var fixtures: String { URL(filePath: #filePath).deletingLastPathComponent().path + "/Released/" + rawValue }

  static func < (left: Release, right: Release) -> Bool { allCases.prefix { $0 != right }.contains(left) }

  /// The programs that are to write this release's fixtures in this run, if any.
  func recordingPrograms() throws -> String? {
    guard ProcessInfo.processInfo.environment["MESH_RECORD_RELEASE"] == rawValue else { return nil }
    try #require(self >= .previous, "the fixtures of \(rawValue) can no longer be recorded")
    return try Release.previousPrograms()
  }

  func record(_ facts: Set<String>, as name: String) throws {
    try Data(facts.sorted().map { $0 + "\n" }.joined().utf8).write(to: URL(filePath: "\(fixtures)/\(name)"))
  }

  /// The lines of a recording that are not among the facts. New facts are allowed.
  func lines(of name: String, missingFrom facts: Set<String>) throws -> [String] {
    let recorded = try String(contentsOfFile: "\(fixtures)/\(name)", encoding: .utf8).split(separator: "\n")
    try #require(!recorded.isEmpty)
    return recorded.map(String.init).filter { !facts.contains($0) }
  }
}
