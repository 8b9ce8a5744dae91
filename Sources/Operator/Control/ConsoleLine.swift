/// A line that one of rAthena's servers has printed.
package enum ConsoleLine {
  private static let tags: [[UInt8]] = ["Status", "Info", "Error", "Warning", "Debug", "Notice", "SQL", "Fatal Error"]
    .map { Array("[\($0)]:".utf8) }
  /// rAthena has no room for a longer one.
  private static let timestampLimit: Int = 80

  /// The line from its tag on. `timestamp_format` puts text of any shape before the tag, with or without brackets.
  ///
  /// A tag after a double quote is part of a script that an error shows.
  package static func withoutTimestamp(_ line: ArraySlice<UInt8>) -> ArraySlice<UInt8> {
    for index in line.indices.prefix(timestampLimit) {
      if line[index] == UInt8(ascii: "\"") { break }
      guard line[index] == UInt8(ascii: "[") else { continue }
      if tags.contains(where: { line[index...].starts(with: $0) }) { return line[index...] }
    }
    return line
  }
}
