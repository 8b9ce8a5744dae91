/// Judges the errors that the mesh's servers print, by those of the single map-server and by a test's known lines.
final class Complaints {
  struct Findings {
    let allowed: [KnownLine]
    let printed: [KnownLine]
    let problems: [String]
  }

  private static let mostShown: Int = 8

  private var meshes: [Mesh]
  private let single: Rathena?
  /// These are neither expected nor tolerated.
  private let absent: [KnownLine]
  private var consoles: Consoles = Consoles()
  /// The patterns of the single map-server's errors.
  private var ordinary: Set<String> = []
  /// The mesh's lines since the last test, by pattern.
  private var recent: [String: Consoles.Line] = [:]

  init(of mesh: Mesh, beside single: Rathena?, absent: [KnownLine]) {
    (meshes, self.single, self.absent) = ([mesh], single, absent)
  }

  func watch(_ mesh: Mesh) { meshes.append(mesh) }

  /// The mesh may also print the errors that these plain servers have printed so far.
  func learn(from plain: Rathena) { ordinary.formUnion(newLines(of: plain).map(\.pattern)) }

  /// Skips what these servers have printed so far, and learns nothing from it.
  func skipOutput(of plain: Rathena) { _ = newLines(of: plain) }

  var unknownErrors: [String] {
    read()
    return errors(besides: KnownLine.lateAnswers).map(\.text)
  }

  func contain(_ lines: [KnownLine]) -> Bool {
    guard !lines.isEmpty else { return true }
    read()
    return lines.allSatisfy { absent.contains($0) || wasPrinted($0) }
  }

  /// Ends a test.
  func take(expecting expected: [KnownLine], tolerating tolerated: [KnownLine]) -> Findings {
    read()
    defer { recent = [:] }
    let allowed = (expected + tolerated + KnownLine.lateAnswers).filter { !absent.contains($0) }
    let (printed, errors) = (allowed.filter(wasPrinted), errors(besides: allowed))
    for line in printed { Report.note("known line `\(line.pattern)`: \(line.reason)") }
    let shown = errors.prefix(Complaints.mostShown).map {
      "\($0.file.split(separator: "/").suffix(7).joined(separator: "/")): \($0.text)"
    }
    let more = errors.count > shown.count ? ["\(errors.count - shown.count) more errors"] : []
    let missing = expected.filter { allowed.contains($0) && !printed.contains($0) }
      .map { "no server has printed the expected `\($0.pattern)`" }
    return Findings(allowed: allowed, printed: printed, problems: shown + more + missing)
  }

  private func wasPrinted(_ line: KnownLine) -> Bool { recent.values.contains { line.matches($0.text) } }

  private func errors(besides allowed: [KnownLine]) -> [Consoles.Line] {
    recent.values.filter { line in
      // A standby that is stopped while it loads leaves an incomplete line.
      !ordinary.contains(line.pattern) && !allowed.contains { $0.matches(line.text) }
        && !ordinary.contains { $0.utf8.starts(with: line.pattern.utf8) }
    }.sorted { ($0.file, $0.text) < ($1.file, $1.text) }
  }

  private func newLines(of rathena: Rathena) -> [Consoles.Line] {
    consoles.read(Rathena.Server.allCases.map(rathena.log))
  }

  private func read() {
    if let single { learn(from: single) }
    for mesh in meshes {
      let files = Rathena.Server.allCases.map(mesh.rathena.log) + mesh.hosts.flatMap { $0.consoles + $0.homeConsoles }
      for line in consoles.read(files) { recent[line.pattern] = line }
    }
  }
}
