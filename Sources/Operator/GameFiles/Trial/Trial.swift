package import Control
import Glibc
import KeyStore
import RathenaProtocol
package import RathenaTree

/// Loads a tree in one map-server with all maps, to find its errors and the files that it opens.
package final class Trial {
  /// A million variables take some seconds.
  private static let measuringTime: Duration = .seconds(60)

  let site: TrialSite
  private(set) var server: TrialServer
  /// It has only loaded the scripts and the changed databases.
  package private(set) var isForked: Bool
  private let observer: OpenedFiles?
  private var errors: Set<[UInt8]> = []
  private var errorCount: Int = 0
  private var hasAllErrors: Bool = false

  /// - Parameter template: the node's, if the tree differs from it only in scripts and in these databases.
  package init(
    at site: TrialSite, observer: OpenedFiles? = nil, template: (place: TemplatePlace, reloads: [String])? = nil
  ) throws(Fault) {
    (self.site, self.observer) = (site, observer)
    if let (place, reloads) = template, PrivateFile.exists(place.socket) {
      try PrivateFile.makeFolder(place.trialFolder)
      (server, isForked) = (try TrialServer("trial", at: site, folder: place.trialFolder), true)
      try server.fork(from: place.socket, reloads: reloads)
    } else {
      (server, isForked) = (try TrialServer("trial", at: site), false)
      try server.start(observer: observer)
    }
  }

  package var log: String { server.log }
  /// The errors of the deployed files, one identity per line.
  private var knownErrorsPath: String { site.folder + "/trial-errors" }

  /// Waits until the map-server has loaded, and throws at an error that the deployed files do not have.
  ///
  /// - Parameters:
  ///   - changed: the changed paths. Without an earlier trial, errors in other files count as known.
  ///   - repeats: called if a fork has failed, and a whole start follows. A fork's isolation is stricter.
  package func check(changed: Set<String>, repeats: () -> Void = {}) throws(Fault) {
    func isInChangedFile(_ error: LoadError) -> Bool { error.location.map { changed.contains($0.file) } ?? false }
    let failure = try load()
    let found: [LoadError] = try server.errors()
    let known = try TreePath.content(knownErrorsPath, in: ".", limit: TrialServer.outputLimit).map {
      Set($0.split(separator: 0x0a).map(Array.init))
    }
    let new = found.filter { error in known.map { !$0.contains(error.identity) } ?? isInChangedFile(error) }
    if isForked, failure != nil || !new.isEmpty, !new.contains(where: isInChangedFile) {
      repeats()
      server.stop()
      (server, isForked) = (try TrialServer("trial", at: site), false)
      try server.start(observer: observer)
      return try check(changed: changed)
    }
    // A fork does not see the errors of its template's databases.
    (errors, errorCount) = (Set(found.map(\.identity)).union(isForked ? known ?? [] : []), found.count)
    hasAllErrors = !isForked || known != nil
    if let first = new.first(where: { $0.location?.line != nil }) ?? new.first {
      let reason = "the map-server reports \(Plural.of(new.count, "new error"))"
      throw Fault(.trialFailed, ["reason": reason], at: first.place, evidence: first.lines, notes: notes(for: first))
    }
    if let failure { throw failure }
  }

  /// Waits until the map-server has loaded. Returns why it has not loaded, and throws if it lacks the extension.
  package func load() throws(Fault) -> Fault? {
    do throws(Fault) {
      while !server.hasLoaded {
        usleep(20_000)
        try server.serve()
      }
      return nil
    } catch {
      guard error.code != ErrorCode.extensionLost.rawValue else { throw error }
      return Fault(
        .trialFailed, ["reason": "the map-server does not start"], evidence: [error.sentence] + error.evidence,
        notes: notes(for: nil))
    }
  }

  /// Lets a map-server that has loaded begin its game, and compares that with the extension's limits. Throws beyond a
  /// limit, and returns warnings.
  package func measure() throws(Fault) -> [String] {
    guard server.hasLoaded else { return [] }
    let (deadline, skipped) = (ContinuousClock.now + Trial.measuringTime, "the game was not compared with the limits")
    while server.timeOnline == nil {
      guard .now < deadline else { return ["\(skipped): it has not begun within \(Trial.measuringTime.shown)"] }
      server.admit()
      usleep(5_000)
      do throws(Fault) { try server.serve() } catch { return ["\(skipped): \(error.sentence)"] }
    }
    if let limit = server.limits.first(where: \.isBeyond) {
      throw Fault(.beyondLimit, ["host": "this machine", "subject": limit.subject], notes: ["The game is unchanged."])
    }
    return server.limits.map { "the game is near a limit: \($0.subject)" }
  }

  /// Ends the map-server. Returns the observed files that it has read.
  package func end() -> Set<String> {
    server.stop()
    return observer?.collect() ?? []
  }

  private func notes(for error: LoadError?) -> [String] {
    let mayBeCause = site.sandbox.obstacle == nil && error?.location == nil
    let isolation =
      "A trial has no network, and cannot change files or tables. If only that causes the error, add --no-trial."
    return ["The game is unchanged. The map-server's output: \(log)"] + (mayBeCause ? [isolation] : [])
  }

  /// Once the files are deployed, their errors no longer stop a deploy. Returns how many there are.
  package func acceptErrors() throws(Fault) -> Int {
    if hasAllErrors { try PrivateFile.replace(knownErrorsPath, with: errors.flatMap { $0 + [0x0a] }) }
    return errorCount
  }

  /// For files that were deployed without a trial.
  package static func forgetErrors(in store: ReleaseStore) { unlink(store.folder + "/trial-errors") }
}
