import MeshLab

/// The output of a suite's process.
struct SuiteLog {
  private static let failure: String = "failed: "
  private static let results: [String] = [
    "passed: ", failure, "skipped: ", "expected: ", "figure: ", "time: ", "result: ",
  ]
  private static let success: String = "The suite has passed."
  /// The last note of a process that has not crashed.
  static let lastNote: String = "all suites have ended"

  let path: String
  private let suite: String
  private var shownBytes: Int = 0

  init(of suite: String, in folder: String) { (self.suite, path) = (suite, "\(folder)/\(suite).log") }

  /// Nil if the suite has neither failed nor ended.
  var hasPassed: Bool? {
    let lines = Files.text(path).split(separator: "\n")
    if lines.contains(where: { $0.hasPrefix(SuiteLog.failure) }) { return false }
    return lines.last == SuiteLog.success[...] ? true : nil
  }

  var isComplete: Bool { Files.text(path).contains(" s: \(SuiteLog.lastNote)\n") }

  func hasEnded(_ suite: Suite) -> Bool { Files.text(path).contains("\ntime: \(suite.id) ") }

  func close(ending: LabProcess.Ending?) throws {
    guard hasPassed == nil else { return }
    let line =
      ending == .exited(0) ? SuiteLog.success : "\(SuiteLog.failure)\(suite): the suite has crashed; see \(path)"
    try Files.append("\n\(line)\n", to: path)
  }

  /// Notes stay in the file.
  mutating func showNewResults() {
    let bytes = Files.bytes(path, from: shownBytes)
    guard let end = bytes.lastIndex(of: UInt8(ascii: "\n")) else { return }
    shownBytes += end + 1
    for line in String(decoding: bytes[..<end], as: UTF8.self).split(separator: "\n")
    where SuiteLog.results.contains(where: line.hasPrefix) {
      Report.write(String(line))
    }
  }
}
