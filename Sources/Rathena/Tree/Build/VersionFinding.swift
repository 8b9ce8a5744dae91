import Configuration
import Control
import KeyStore
import WorldData

extension TreeCheck {
  /// The `version` finding: the most severe problem of the build, with the others as evidence.
  func buildFinding() throws(Fault) -> Finding {
    if let missing = missingPrograms() { return missing }
    let report = try BuildProbe(root: root).measure()
    guard let profile = report.profile else {
      let problem = BuildProblem.noSources
      return Finding(.version, .skip, problem.sentence, evidence: problem.explanation, check: self)
    }
    var problems = report.problems
    if let date = settings.bridge.clientDate, date != profile.clientDate {
      let problem = BuildProblem(
        .failure, "bridge.client_date overrides this with \(date)",
        consequence: "Doors would split packets by the wrong table: players cannot enter, or lose failover.",
        remedy: "On the bridge and every door, remove the setting or use bridge.client_date: \(profile.clientDate)")
      problems.insert(problem, at: 0)
    }
    let evidence = problems.flatMap { [$0.sentence + ":"] + $0.explanation.map { "  " + $0 } }
    let notes: [String] = capacityNotes(report)
    guard let worst = problems.first, worst.severity > .note else {
      // The screen shows no evidence for a check that has passed.
      let parts: [String] = ["built, for \(profile.summary)"] + notes
      return Finding(.version, .ok, parts.joined(separator: "; "), evidence: evidence, check: self)
    }
    // Map hosts are at a revision, not at a branch.
    let update =
      "cd \(Quoting.shell(root)) && git \(machine == .home ? "pull" : "fetch && git checkout REVISION") && make clean server"
    let others: [String] = Array(evidence.dropFirst(1 + worst.explanation.count))
    return Finding(
      .version, worst.severity == .failure ? .fail : .warn, "clients of \(profile.clientDate); \(worst.sentence)",
      evidence: worst.explanation + others + notes,
      fix: worst == .tooOld ? update : nil, check: self)
  }

  /// Not a `BuildProblem`, because every stock build has this limit and each deploy would repeat it.
  private func capacityNotes(_ report: BuildReport) -> [String] {
    guard let limit = report.connectionLimit, limit <= MapServerLimits.selectLimit else { return [] }
    let players = limit >= 1_000 ? "1,000" : "\(limit)"
    let usesCMake = CompileCommand(SourceTree(root: root)).origin?.hasSuffix("Makefile") == false
    let options =
      usesCMake
      ? "-DENABLE_EXTRA_SOCKET_POLL=ON -DCMAKE_CXX_FLAGS=-DMAXCONN=16384 to cmake"
      : "--enable-epoll --with-maxconn=16384 to ./configure"
    return ["one map-server takes about \(players) players (for more, add \(options) and rebuild from clean)"]
  }

  private func missingPrograms() -> Finding? {
    let programs = machine == .home ? ["login-server", "char-server"] : ["map-server"]
    let missing = programs.filter { !PrivateFile.exists("\(root)/\($0)") }
    let needsCMake = !PrivateFile.exists(root + "/configure") && PrivateFile.exists(root + "/CMakeLists.txt")
    let build =
      "cd \(Quoting.shell(root)) && "
      + (needsCMake ? "cmake -B build && cmake --build build" : "./configure && make server")
    let unbuilt = missing.filter { !PrivateFile.exists("\(root)/\($0).exe") }
    // The login-server exchanges no structs with map-servers, so a Windows build of it works.
    if let program = missing.first(where: { $0 != "login-server" && !unbuilt.contains($0) }) {
      return Finding(
        .version, .fail, "\(program).exe is a Windows build",
        evidence: [
          "A character has a different size on Windows and Linux, so no player reaches a map.",
          "Build and run the \(program) on Linux or in WSL2.",
        ], fix: build, check: self)
    }
    guard !unbuilt.isEmpty else { return nil }
    return Finding(
      .version, .fail, "not built: no \(unbuilt.joined(separator: ", ")) in \(root)", fix: build, check: self)
  }
}
