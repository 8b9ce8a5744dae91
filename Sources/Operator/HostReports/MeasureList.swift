package import Control

/// The measures as the bridge sends them to every host.
package struct MeasureList: Codable, Hashable, Sendable {
  struct Entry: Codable, Hashable {
    let shard: String
    /// For the extension.
    let line: String

    init(_ measure: CrashMeasure) {
      shard = measure.shard
      line = measure.player.map { "character \($0.character)" } ?? "script \(measure.script ?? "")"
    }
  }

  private let entries: [Entry]

  package init(_ measures: [CrashMeasure]) { entries = measures.map(Entry.init) }

  package func file(of shard: String) -> String {
    entries.filter { $0.shard == shard }.map { $0.line.printable() + "\n" }.joined()
  }
}
