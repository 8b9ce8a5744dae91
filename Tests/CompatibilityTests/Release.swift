import Foundation
import Testing

/// An earlier release, by its commit. The first two call themselves 0.1.0, the third is 0.2.0 and the fourth 0.3.0.
enum Release: String, CaseIterable, Comparable {
  case first = "7882977"
  case second = "96750f4d"
  case third = "12a24ce8"
  case fourth = "d03167f9"

  /// Those with backups and failover of home.
  static let withHomeFailover: [Release] = allCases.filter { $0 >= .third }

  static let currentPrograms = URL(filePath: "/proc/self/exe").resolvingSymlinksInPath().deletingLastPathComponent()
    .path

  /// What that release's programs wrote.
  var fixtures: String { URL(filePath: #filePath).deletingLastPathComponent().path + "/Released/" + rawValue }
  var isRecording: Bool { ProcessInfo.processInfo.environment["MESH_RECORD_RELEASE"] == rawValue }

  static func < (left: Release, right: Release) -> Bool { allCases.prefix { $0 != right }.contains(left) }

  func programs() throws -> String {
    let variable =
      switch self {
      case .first: "MESH_RELEASED_PROGRAMS"
      case .second: "MESH_SECOND_RELEASE_PROGRAMS"
      case .third: "MESH_THIRD_RELEASE_PROGRAMS"
      case .fourth: "MESH_FOURTH_RELEASE_PROGRAMS"
      }
    return try #require(
      ProcessInfo.processInfo.environment[variable],
      "\(variable) is not set; bootstrap/test --stage upgrade builds the released programs")
  }

  func record(_ facts: Set<String>, as name: String) throws {
    try Data(facts.sorted().map { $0 + "\n" }.joined().utf8).write(to: URL(filePath: "\(fixtures)/\(name)"))
  }

  /// Every recorded fact must still hold. New facts are allowed.
  func expect(_ facts: Set<String>, include name: String) throws {
    let recorded = try String(contentsOfFile: "\(fixtures)/\(name)", encoding: .utf8).split(separator: "\n")
    let missing = recorded.filter { !facts.contains(String($0)) }
    #expect(!recorded.isEmpty)
    #expect(missing == [], "lines of Released/\(rawValue)/\(name) that no longer hold")
  }
}
