import Glibc
import MeshLab

/// Prints one line for each test of a suite, and applies the lists of expected failures and of skips.
final class Report {
  private static let start: Double = LabClock.now
  /// Seconds from which a test's time is noted.
  private static let slowTest: Double = 10

  let suite: String
  private let tree: TreeKind?
  private(set) var hasFailed: Bool = false
  private var lastResultAt: Double = LabClock.now

  init(suite: String, tree: TreeKind? = nil) {
    (self.suite, self.tree) = (suite, tree)
    _ = Report.start
  }

  /// Progress and figures, with the suite's time.
  static func note(_ text: String) { write("\(Int(LabClock.now - start)) s: \(text)") }

  /// Unbuffered, because the runner follows the output.
  static func write(_ line: String) {
    let bytes = Array((line + "\n").utf8)
    _ = bytes.withUnsafeBytes { Glibc.write(STDOUT_FILENO, $0.baseAddress, $0.count) }
  }

  func record(_ name: String, problems: [String]) {
    let expected = ExpectedFailure.all.first { $0.test == "\(suite)/\(name)" }
    switch (expected, problems.isEmpty) {
    case (nil, true) where listedSkip(of: name) != nil: fail(name, "it passes now; remove it from ListedSkip.all")
    case (nil, true): write("passed", name, nil)
    case (.some, true): fail(name, "it passes now; remove it from ExpectedFailure.all")
    case (let expected?, false) where problems.allSatisfy(expected.explains):
      write("expected", name, expected.cause)
    default: fail(name, problems.joined(separator: "; "))
    }
  }

  /// The test could not be played.
  func skip(_ name: String, because cause: String, rejectedScripts: Set<String>) {
    if let script = ListedSkip.neededScripts[name], rejectedScripts.contains(script) {
      return write("skipped", name, "the single map-server cannot compile this tree's \(script)")
    }
    guard let listed = listedSkip(of: name) else {
      return fail(name, "\(cause); ListedSkip.all does not name the test for this kind of tree")
    }
    write("skipped", name, "\(listed.reason) (\(cause))")
  }

  private func listedSkip(of name: String) -> ListedSkip? {
    ListedSkip.all.first { $0.tree == tree && name.hasPrefix($0.tests) }
  }

  private func fail(_ name: String, _ cause: String) {
    hasFailed = true
    write("failed", name, cause)
  }

  private func write(_ result: String, _ name: String, _ detail: String?) {
    let text = detail.map { ": " + String($0.map { $0.isNewline || $0 == "\u{1b}" ? " " : $0 }) } ?? ""
    Report.write("\(result): \(suite)/\(name)\(text)")
    let seconds = LabClock.now - lastResultAt
    lastResultAt += seconds
    if seconds >= Report.slowTest { Report.note("\(name) took \(Int(seconds)) s") }
  }
}
