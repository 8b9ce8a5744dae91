import Control
import RathenaTree

extension TreeCheck {
  /// Refuses a tree with failures that a set-up cannot repair.
  func demand(_ names: [TreeCheckName], command: String) throws(Fault) {
    guard let failure = findings(names).first(where: { $0.status == .fail }) else { return }
    throw Fault(
      .setupBlocked, ["reason": failure.sentence, "command": command], evidence: failure.evidence,
      notes: (failure.fix.map { ["To fix it:  \($0)"] } ?? []) + ["Nothing was changed."])
  }

  /// One line for each remaining problem.
  func warnings(_ names: [TreeCheckName]) -> [String] {
    findings(names).filter { $0.status == .warn || $0.status == .fail }.map {
      "warning \($0.code): \($0.sentence.printable(limit: 200))"
    }
  }
}
