import Foundation
import GameSQL
import Testing

/// `MESH_WRITE_PAGES=1` rewrites the generated file.
@Suite struct StatementKindTests {
  private let root = URL(filePath: #filePath).appending(path: "../../..").standardized

  /// The first argument of each macro call, and its string literals.
  private func rows(of path: String) throws -> [(kind: Substring, texts: [String])] {
    let lines = try String(contentsOf: root.appending(path: path), encoding: .utf8).split(separator: "\n")
    return try lines.filter { $0.hasPrefix("MESH_SQL_") }.map { line in
      let fields = line.drop { $0 != "(" }.dropFirst().dropLast().split(separator: ",", maxSplits: 1)
      return (fields[0], try JSONDecoder().decode([String].self, from: Data("[\(fields[1])]".utf8)))
    }
  }

  @Test func swiftFormIsCurrent() throws {
    let lines = try rows(of: "extension/mesh/sql_kinds.inc").map { kind, texts in
      "    (.\(kind), \(texts[0].split(separator: " ")), \"\(texts[1])\"),\n"
    }
    let text = """
      // Generated from extension/mesh/sql_kinds.inc by `MESH_WRITE_PAGES=1 bootstrap/test StatementKindTests`.

      extension StatementKind {
        static let table: [(kind: StatementKind, first: [String], word: String)] = [
      \(lines.joined())  ]
      }

      """
    let file = root.appending(path: "Sources/Operator/GameSQL/Statements/GeneratedStatementKinds.swift")
    if ProcessInfo.processInfo.environment["MESH_WRITE_PAGES"] == "1" { try Data(text.utf8).write(to: file) }
    #expect(try String(contentsOf: file, encoding: .utf8) == text)
  }

  @Test func statementsHaveTheSameKindAsInTheExtension() throws {
    let examples = try rows(of: "extension/tests/sql_examples.inc")
    #expect(!examples.isEmpty)
    for (kind, texts) in examples { #expect(StatementKind(Array(texts[0].utf8)).rawValue == kind, "\(texts[0])") }
  }
}
