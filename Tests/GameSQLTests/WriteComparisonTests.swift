import GameSQL
import Testing

@Suite("Shards' writes against a single map-server's")
struct WriteComparisonTests {
  private static let reference = [
    "DELETE FROM bots WHERE id = 1", "DELETE FROM log WHERE at < 1800000000 OR day < '2027-01-15 08:00:00'",
    "UPDATE draw SET prize = 501, name = 'a'",
  ].map { TrialStatement(.codeWrite, $0.utf8) }

  private static let examples: [(String, WriteComparison.Difference?)] = [
    ("DELETE FROM bots WHERE id = 1", nil),
    ("DELETE FROM log WHERE at < 1800000009 OR day < '2027-01-15 08:00:09'", nil),
    ("DELETE FROM bots WHERE id = 2", .destructive), ("/* old */ truncate bots", .destructive),
    ("DROP TABLE bots", .destructive), ("UPDATE bots SET map = 'prontera'", .destructive),
    ("REPLACE INTO bots VALUES (2)", .destructive), ("CALL forget(2)", .destructive),
    ("INSERT INTO bots VALUES (2) ON DUPLICATE KEY UPDATE map = ''", .destructive),
    ("CREATE OR REPLACE TABLE bots (id INT)", .destructive),
    ("INSERT INTO log VALUES ('delete')", .otherValues), ("UPDATE draw SET prize = -7, name = 'b'", .otherValues),
  ]

  @Test func oneShard() {
    for (text, difference) in Self.examples {
      var comparison = WriteComparison(reference: Self.reference)
      comparison.add([TrialStatement(.codeWrite, text.utf8)], of: "a")
      #expect(comparison.findings.first?.difference == difference, "\(text)")
    }
  }

  @Test(arguments: [TrialStatement.Kind.codeWrite, .scriptWrite])
  func severalShards(kind: TrialStatement.Kind) {
    var comparison = WriteComparison(reference: Self.reference)
    for shard in ["a", "b", "c"] {
      comparison.add([TrialStatement(kind, Self.examples[0].0.utf8)], of: shard)
    }
    let last = [
      TrialStatement(.emptyMapQuery, "SELECT map FROM b".utf8), TrialStatement(kind, Self.examples[2].0.utf8),
    ]
    comparison.add(last, of: "d")
    let repeated: [WriteComparison.Difference] = kind == .scriptWrite ? [] : [.repeated]
    #expect(comparison.findings.map(\.difference) == [.destructive, .untested] + repeated)
    #expect(comparison.findings[0].shard == "d" && comparison.findings[0].statement == Self.examples[2].0)
  }
}
