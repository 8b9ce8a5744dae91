import Foundation
import RathenaProtocol
import Testing

/// `MESH_WRITE_PAGES=1` rewrites the generated file.
@Suite struct RelayTopicTests {
  private let root = URL(filePath: #filePath).appending(path: "../../..").standardized

  private func rows(_ macro: String) throws -> [(name: String, number: Substring)] {
    let table = try String(contentsOf: root.appending(path: "extension/mesh/topics.inc"), encoding: .utf8)
    return table.split(separator: "\n").filter { $0.hasPrefix(macro + "(") }.map { line in
      let fields = line.split { "(, )".contains($0) }
      let words = fields[1].split(separator: "_")
      return (words[0] + words.dropFirst().map(\.capitalized).joined(), fields[2])
    }
  }

  @Test func swiftFormIsCurrent() throws {
    let ranges = try rows("MESH_TOPIC_RANGE")
    let text = """
      // Generated from extension/mesh/topics.inc, which describes the topics.

      package enum RelayTopic: UInt8, Sendable {
      \(try rows("MESH_TOPIC").map { "  case \($0.name) = \($0.number)\n" }.joined())
        /// Also for the numbers that only a later extension knows.
        static func purpose(of number: UInt8) -> RelayMessage.Purpose {
          switch number {
      \(ranges.dropFirst().reversed().map { "    case \($0.number)...: .\($0.name)" }.joined(separator: "\n"))
          default: .\(ranges[0].name)
          }
        }
      }

      """
    let file = root.appending(path: "Sources/Rathena/Protocol/Extension/GeneratedRelayTopic.swift")
    if ProcessInfo.processInfo.environment["MESH_WRITE_PAGES"] == "1" { try Data(text.utf8).write(to: file) }
    #expect(try String(contentsOf: file, encoding: .utf8) == text)
  }

  /// Hosts upgrade one at a time, so these borders cannot move.
  @Test func rangesAreThoseOfTheReleases() {
    let purposes = [0, 15, 16, 63, 64, 127, 128, 191, 192, 255].map { RelayMessage(topic: $0, .all).purpose }
    #expect(
      purposes == [.mesh, .mesh, .player, .player, .script, .script, .command, .command, .operatorOnly, .operatorOnly])
  }
}
