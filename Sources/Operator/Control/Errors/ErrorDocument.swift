/// docs/reference/errors.md, made from the table so that it cannot fall behind.
package enum ErrorDocument {
  package static var text: String {
    var text = """
      # Errors and exit codes

      Generated from `Sources/Operator/Control/Errors`; `mesh-ctl explain CODE` shows the same text.
      Codes `C0xx` are listed under [configuration](configuration.md#error-codes).

      ## Exit codes

      | code | meaning |
      |---|---|

      """
    for code in ExitCode.allCases { text += "| \(code.rawValue) | \(code.meaning) |\n" }
    text += "\n## Codes\n"
    for code in ErrorCode.allCases {
      let entry = code.text
      text += """

        ### \(code.rawValue) \(entry.title)

        > \(entry.sentence)

        \(entry.explanation)

        Next: `\(entry.help)` · exit \(entry.exit.rawValue)

        """
    }
    return text
  }
}

extension ExitCode {
  package var meaning: String {
    switch self {
    case .ok: "done, or healthy"
    case .failed: "failed for a reason that the message states"
    case .changes: "a plan has changes (only with `--detailed-exitcode`)"
    case .degraded: "degraded: working, but needs attention"
    case .unhealthy: "unhealthy, or a check failed"
    case .refused: "refused: a precondition is not met"
    case .timedOut: "timed out; the action continues in the background"
    case .usage: "usage"
    case .badInput: "invalid input file or line"
    case .noNode: "no node answers"
    case .cannotWrite: "cannot write"
    case .notPermitted: "not permitted"
    case .configuration: "bad configuration"
    case .interrupted: "interrupted"
    case .terminated: "terminated"
    }
  }
}
