import Control
import Glibc
import KeyStore
import RathenaTree

/// What `mesh-sandbox --trial` keeps from a program: the network, the node's secrets and lasting writes.
package struct TrialSandbox {
  /// A program with all the processes that it starts. They end with this object, or with this process.
  final class Run {
    let process: Subprocess
    /// The launcher kills the processes when this closes.
    private var lifeline: PolledSocket?

    fileprivate init(_ words: [String], in folder: String, log: String) throws(Fault) {
      let (own, other) = try PolledSocket.pair()
      defer { withExtendedLifetime(other) {} }
      lifeline = own
      process = try Subprocess(words, in: folder, input: other.descriptor, output: .log(log), isDetached: true)
    }

    deinit { stop() }

    func stop() {
      lifeline = nil
      _ = Polling.wait(upTo: .seconds(30), every: .milliseconds(5)) { process.status != nil }
    }
  }

  private enum Isolation {
    /// With these options of `--trial`. Writes succeed, and are discarded.
    case namespaces([String])
    /// That of a real map-server, which `words` enter, but without its network. It writes only to its view of the tree.
    case landlock(words: [String], view: String, folder: TemporaryFolder)
    case unavailable(obstacle: String)
  }

  /// The launcher's exit codes without a fork, and without a sandbox.
  static let noFork: Int32 = 124
  static let noSandbox: Int32 = 125
  private static let launcher: String = ProgramFolder.path + "/mesh-sandbox"

  private let root: String
  private var isolation: Isolation

  /// Why this machine cannot isolate a program. Its processes are ended all the same.
  package var obstacle: String? { if case .unavailable(let obstacle) = isolation { obstacle } else { nil } }

  /// All paths are absolute.
  ///
  /// - Parameters:
  ///   - readable, writable: what the program expects to use, besides the tree and the usual folders.
  ///   - log: a temporary file.
  init(root: String, interFile: String, readable: [String], writable: [String], secrets: [String], log: String)
    throws(Fault)
  {
    self.root = root
    let usual: [String] =
      ["/tmp", "/var/tmp", "/dev/shm"]
      + ["HOME", "TMPDIR"].compactMap { (name: String) in Environment.variables[name] }
    let scratch: Set<String> = Set(
      ([root, root + "/log"] + usual + writable).compactMap { try? PrivateFile.whole($0) })
    isolation = .namespaces(scratch.sorted().flatMap { ["--scratch", $0] } + secrets.flatMap { ["--hide", $0] })
    guard let first = try probe(log: log) else { return }

    let (folder, grants) = (try TemporaryFolder(), SandboxGrants(secrets: secrets) { Environment.variables[$0] })
    let inputs: MapServerInputs = try MapServerInputs(of: root, interConfiguration: interFile)
    let options: [String] = grants.options(forRunning: root + "/map-server", inputs, alsoReading: readable + writable)
    isolation = .landlock(
      words: ["/usr/bin/env", "-i"] + grants.environment + [TrialSandbox.launcher] + options,
      view: try TreeView.make(of: root, in: folder.path, without: [], interConfiguration: interFile), folder: folder)
    if let second = try probe(log: log) { isolation = .unavailable(obstacle: "\(first); \(second)") }
  }

  /// Returns why the isolation does not work.
  private func probe(log: String) throws(Fault) -> String? {
    defer { unlink(log) }
    let run: Run = try start(["/bin/true"], ports: [], readable: [], observer: nil, socket: nil, log: log)
    defer { run.stop() }
    do throws(Fault) {
      try run.process.finish(within: .seconds(60))
      return nil
    } catch {
      guard run.process.status == TrialSandbox.noSandbox else { throw error }
      return String((error.evidence.last ?? error.sentence).trimmingPrefix("mesh-sandbox: "))
    }
  }

  private var workingFolder: String { if case .landlock(_, let view, _) = isolation { view } else { root } }

  /// - Parameters:
  ///   - words: the arguments of `env`.
  ///   - ports: of 127.0.0.1, which the program may reach.
  ///   - readable: files among the secrets.
  ///   - observer: supplies the working folder, which takes real writes.
  ///   - socket: makes the program a template that listens there. Its forks share its isolation.
  func start(
    _ words: [String], ports: [UInt16], readable: [String], observer: OpenedFiles?, socket: String?, log: String
  ) throws(Fault) -> Run {
    let folder: String = observer?.view ?? workingFolder
    let network: [String] = ports.flatMap { ["--port", "\($0)"] }
    let files: [String] = readable.flatMap { ["--read", $0] } + (observer.map { ["--write", $0.folder.path] } ?? [])
    var all: [String] = [TrialSandbox.launcher, "--trial"] + (socket.map { ["--listen", $0] } ?? [])
    switch isolation {
    case .namespaces(let options): all += options + network + files
    case .landlock(let entry, _, let own):
      // In place of the link to the game's logs.
      unlink(folder + "/log")
      try PrivateFile.makeFolder(folder + "/log")
      all += ["--no-namespaces"] + network + ["--"] + entry
      all += files + ["--write", own.path]
    case .unavailable: all.append("--no-isolation")
    }
    return try Run(all + ["--", "/usr/bin/env"] + words, in: folder, log: log)
  }

  /// - Parameter readable: all that the fork may read, as far as its template may. It can write nothing, and opens no
  ///   sockets. `nil` for a template of `start`.
  func fork(_ program: [String], from socket: String, variables: [String], readable: [String]?, log: String)
    throws(Fault) -> Run
  {
    let options: [String] =
      readable.map { $0.flatMap { ["--read", $0] } + ["--write", "/dev/null"] } ?? ["--unconfined"]
    let launch: [String] = [TrialSandbox.launcher] + options + ["--from", socket, "--"]
    return try Run(
      ["/usr/bin/env"] + variables + launch + program, in: readable == nil ? workingFolder : root, log: log)
  }
}
