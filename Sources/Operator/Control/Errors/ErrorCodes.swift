/// Everything that a program of the mesh can tell a person to worry about, by number. Numbers are never given again.
/// (`C0xx`, about the configuration's text, belong to `Configuration`.)
package struct ErrorCode: Hashable, CaseIterable, Sendable {
  package let rawValue: String
  package let text: Text

  /// In the order of their numbers. Each file that declares codes also lists them.
  package static let allCases: [ErrorCode] =
    ([
      nodeErrors, warningErrors, joiningErrors, keyErrors, worldErrors, shardErrors, operatorErrors, rathenaErrors,
      extensionErrors, playerErrors, playWarningErrors, dashboardErrors, setupErrors, catalogueErrors, doctorErrors,
      gameWarningErrors,
    ] + ServiceContract.all.map(\.errors)).joined().sorted { $0.rawValue < $1.rawValue }

  init(
    _ number: String, _ title: String, _ sentence: String, help: String, exit: ExitCode = .failed,
    severity: Severity = .degraded, _ explanation: String
  ) {
    rawValue = number
    text = Text(title, sentence, help: help, exit: exit, severity: severity, explanation)
  }

  /// `nil` for a number that this program does not know.
  package init?(rawValue: String) {
    guard let code = ErrorCode.allCases.first(where: { $0.rawValue == rawValue }) else { return nil }
    self = code
  }

  package static func == (left: ErrorCode, right: ErrorCode) -> Bool { left.rawValue == right.rawValue }
  package func hash(into hasher: inout Hasher) { hasher.combine(rawValue) }

  /// How bad a warning with this code makes the verdict.
  package enum Severity: Int, Comparable, Sendable {
    case notice, degraded, unhealthy
    package static func < (left: Severity, right: Severity) -> Bool { left.rawValue < right.rawValue }
  }

  package struct Text: Sendable {
    /// Short name for lists.
    package var title: String
    /// One sentence; `{name}` is filled by whoever reports it.
    package var sentence: String
    /// The command to run next; starts with a program's name.
    package var help: String
    /// A paragraph for `mesh-ctl explain`.
    package var explanation: String
    package var exit: ExitCode
    package var severity: Severity

    init(
      _ title: String, _ sentence: String, help: String, exit: ExitCode = .failed, severity: Severity = .degraded,
      _ explanation: String
    ) {
      self.title = title
      self.sentence = sentence
      self.help = help
      self.explanation = explanation
      self.exit = exit
      self.severity = severity
    }
  }
}
