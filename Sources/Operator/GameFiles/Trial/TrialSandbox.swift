import Control
import Glibc
import KeyStore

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

  /// The launcher's exit codes without a fork, and without a sandbox.
  static let noFork: Int32 = 124
  static let noSandbox: Int32 = 125
  private static let launcher: String = ProgramFolder.path + "/mesh-sandbox"

  /// Why this machine cannot isolate a program. Its processes are ended all the same.
  package let obstacle: String?
  private let options: [String]

  /// All paths are absolute.
  ///
  /// - Parameters:
  ///   - writable: where the program expects to write, besides the tree and the usual folders.
  ///   - log: a temporary file.
  init(root: String, writable: [String], secrets: [String], log: String) throws(Fault) {
    let usual: [String] =
      ["/tmp", "/var/tmp", "/dev/shm"]
      + ["HOME", "TMPDIR"].compactMap { (name: String) in Environment.variables[name] }
    let scratch: Set<String> = Set(
      ([root, root + "/log"] + usual + writable).compactMap { try? PrivateFile.whole($0) })
    options = scratch.sorted().flatMap { ["--scratch", $0] } + secrets.flatMap { ["--hide", $0] }
    defer { unlink(log) }
    let probe = try Run([TrialSandbox.launcher, "--trial"] + options + ["--", "/bin/true"], in: root, log: log)
    defer { probe.stop() }
    do throws(Fault) {
      try probe.process.finish(within: .seconds(60))
      obstacle = nil
    } catch {
      guard probe.process.status == TrialSandbox.noSandbox else { throw error }
      obstacle = error.evidence.last ?? error.sentence
    }
  }

  /// - Parameters:
  ///   - words: the arguments of `env`.
  ///   - ports: of 127.0.0.1, which the program may reach.
  ///   - readable: files among the secrets.
  ///   - ownFolder: takes real writes.
  ///   - socket: makes the program a template that listens there. Its forks share its isolation.
  func start(
    _ words: [String], in folder: String, ports: [UInt16], readable: [String], ownFolder: String?, socket: String?,
    log: String
  ) throws(Fault) -> Run {
    var all: [String] = options + ports.flatMap { ["--port", "\($0)"] }
    all += readable.flatMap { ["--read", $0] }
    if let ownFolder { all += ["--write", ownFolder] }
    let head: [String] = [TrialSandbox.launcher, "--trial"] + (socket.map { ["--listen", $0] } ?? [])
    return try Run(
      head + (obstacle == nil ? all : ["--no-isolation"]) + ["--", "/usr/bin/env"] + words, in: folder, log: log)
  }

  /// - Parameter readable: all that the fork may read, as far as its template may. It can write nothing, and opens no
  ///   sockets. `nil` for a template of `start`.
  func fork(
    _ program: [String], from socket: String, variables: [String], in folder: String, readable: [String]?, log: String
  ) throws(Fault) -> Run {
    let options: [String] =
      readable.map { $0.flatMap { ["--read", $0] } + ["--write", "/dev/null"] } ?? ["--unconfined"]
    let launch: [String] = [TrialSandbox.launcher] + options + ["--from", socket, "--"]
    return try Run(["/usr/bin/env"] + variables + launch + program, in: folder, log: log)
  }
}
