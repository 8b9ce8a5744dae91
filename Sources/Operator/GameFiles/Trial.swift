package import Control
import Glibc
import KeyStore
import RathenaProtocol
package import RathenaTree

/// A standby map-server that loads a tree with all maps and is never admitted to the game.
package final class Trial {
  /// As long as `setup` waits for map-servers.
  private static let loadingTime: Duration = .seconds(600)
  private static let outputLimit: Int = 64 << 20

  package let log: String
  /// The errors of the deployed files, one identity per line.
  private let knownErrorsPath: String
  private let process: Subprocess
  /// Stands for the char-server, which a map-server calls once it has loaded.
  private let listener: Int32
  private let observer: OpenedFiles?
  private var errors: [LoadError] = []
  /// The observed files that the map-server has read, once it has ended.
  package private(set) var opened: Set<String> = []

  /// `timeZone` is a value of `TZ`, or empty for this process's.
  package init(
    root: String, interConfiguration: String, timeZone: String, store: ReleaseStore, observer: OpenedFiles? = nil
  )
    throws(Fault)
  {
    self.observer = observer
    try store.create()
    let folder = try PrivateFile.whole(store.folder)
    (log, knownErrorsPath) = (folder + "/trial.log", folder + "/known-errors")
    let (char, map) = (try Trial.listen(), try Trial.listen())
    close(map.descriptor)
    listener = char.descriptor
    let inter = interConfiguration.isEmpty ? "conf/inter_athena.conf" : try PrivateFile.whole(interConfiguration)
    let settings = [
      "import: conf/map_athena.conf", "bind_ip: 127.0.0.1", "map_ip: 127.0.0.1", "map_port: \(map.port)",
      "char_ip: 127.0.0.1", "char_port: \(char.port)", "userid: trial", "passwd: trial", "use_grf: no", "console: off",
      "console_silent: 0", "console_msg_log: 0", "stdout_with_ansisequence: no",
    ]
    try PrivateFile.replace(folder + "/trial.conf", with: Array(settings.map { $0 + "\n" }.joined().utf8))
    unlink(log)
    // The extension of a standby keeps the SQL writes of scripts back.
    let announcement = "\(ExtensionState.variable)=\(ExtensionState.version)"
    let program = ["./map-server", "--map-config", folder + "/trial.conf", "--inter-config", inter]
    let variables: [String] = [announcement] + (timeZone.isEmpty ? [] : ["TZ=\(timeZone)"])
    process = try Subprocess(
      ["setpriv", "--pdeathsig", "KILL", "env"] + variables + program, in: observer?.view ?? root,
      output: .log(log), isDetached: true)
  }

  deinit {
    stop()
    close(listener)
  }

  /// Waits until the map-server has loaded, and throws at an error that the deployed files do not have.
  ///
  /// - Parameter changed: the changed paths. Without an earlier trial, errors in other files count as known.
  package func finish(changed: Set<String>) throws(Fault) {
    let failure = load()
    errors = LoadError.all(in: try TreePath.content(log, in: ".", limit: Trial.outputLimit) ?? [])
    let known = try TreePath.content(knownErrorsPath, in: ".", limit: Trial.outputLimit).map {
      Set($0.split(separator: 0x0a).map(Array.init))
    }
    let new = errors.filter { error in
      known.map { !$0.contains(error.identity) } ?? error.location.map { changed.contains($0.file) } ?? false
    }
    if let first = new.first(where: { $0.location?.line != nil }) ?? new.first {
      let reason = "the map-server reports \(Plural.of(new.count, "new error"))"
      throw Fault(.trialFailed, ["reason": reason], at: first.place, evidence: first.lines, notes: notes)
    }
    if let failure { throw failure }
  }

  /// Waits until the map-server has loaded, and ends it. Returns why it has not loaded.
  package func load() -> Fault? {
    var hasLoaded = false
    _ = Polling.wait(upTo: Trial.loadingTime) {
      var call = pollfd(fd: listener, events: Int16(POLLIN), revents: 0)
      hasLoaded = poll(&call, 1, 0) > 0
      return hasLoaded || process.status != nil
    }
    let failure = process.failure(process.status == nil ? "has not loaded within \(Trial.loadingTime.shown)" : nil)
    stop()
    opened = observer?.collect() ?? []
    guard !hasLoaded else { return nil }
    return Fault(
      .trialFailed, ["reason": "the map-server does not start"], evidence: [failure.sentence] + failure.evidence,
      notes: notes)
  }

  private var notes: [String] { ["The game is unchanged. The map-server's output: \(log)"] }

  /// Once the files are deployed, their errors no longer stop a deploy. Returns how many there are.
  package func acceptErrors() throws(Fault) -> Int {
    try PrivateFile.replace(knownErrorsPath, with: Set(errors.map(\.identity)).flatMap { $0 + [0x0a] })
    return errors.count
  }

  /// For files that were deployed without a trial.
  package static func forgetErrors(in store: ReleaseStore) { unlink(store.folder + "/known-errors") }

  /// SIGTERM would make a stock map-server save its variables over the game's.
  private func stop() {
    guard process.status == nil else { return }
    kill(process.identifier, SIGKILL)
    _ = Polling.wait(upTo: .seconds(5), every: .milliseconds(5)) { process.status != nil }
  }

  private static func listen() throws(Fault) -> (descriptor: Int32, port: UInt16) {
    let descriptor = socket(AF_INET, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
    var address = sockaddr_in()
    address.sin_family = sa_family_t(AF_INET)
    address.sin_addr.s_addr = UInt32(0x7f00_0001).bigEndian
    var size = socklen_t(MemoryLayout<sockaddr_in>.size)
    let isListening = withUnsafeMutablePointer(to: &address) { pointer in
      pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
        bind(descriptor, $0, size) == 0 && Glibc.listen(descriptor, 1) == 0 && getsockname(descriptor, $0, &size) == 0
      }
    }
    guard isListening else {
      let reason = String(cString: strerror(errno))
      close(descriptor)
      throw Fault(.portInUse, ["address": "127.0.0.1", "reason": reason])
    }
    return (descriptor, UInt16(bigEndian: address.sin_port))
  }
}
