import FoundationEssentials

/// Prints a benchmark's results as a table or as JSON.
enum BenchOutput {
  static func print(_ rows: [BenchRow], json: Bool) throws {
    guard json else { return Swift.print(BenchTable.text(rows)) }
    let encoder = JSONEncoder()
    encoder.outputFormatting = [.sortedKeys]
    encoder.keyEncodingStrategy = .convertToSnakeCase
    Swift.print(String(decoding: try encoder.encode(rows), as: UTF8.self))
  }
}
