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
      process = try Subprocess(
        [ProgramFolder.path + "/mesh-sandbox", "--trial"] + words, in: folder, input: other.descriptor,
        output: .log(log), isDetached: true)
    }

    deinit { stop() }

    func stop() {
      lifeline = nil
      _ = Polling.wait(upTo: .seconds(30), every: .milliseconds(5)) { process.status != nil }
    }
  }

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
      + ["HOME", "TMPDIR"].compactMap { (name: String) in getenv(name).map { String(cString: $0) } }
    let scratch: Set<String> = Set(
      ([root, root + "/log"] + usual + writable).compactMap { try? PrivateFile.whole($0) })
    options = scratch.sorted().flatMap { ["--scratch", $0] } + secrets.flatMap { ["--hide", $0] }
    defer { unlink(log) }
    let probe = try Run(options + ["--", "/bin/true"], in: root, log: log)
    defer { probe.stop() }
    do throws(Fault) {
      try probe.process.finish(within: .seconds(60))
      obstacle = nil
    } catch {
      // The launcher's code for a missing sandbox.
      guard probe.process.status == 125 else { throw error }
      obstacle = error.evidence.last ?? error.sentence
    }
  }

  /// - Parameters:
  ///   - words: the arguments of `env`.
  ///   - ports: of 127.0.0.1, which the program may reach.
  ///   - readable: files among the secrets.
  ///   - ownFolder: takes real writes.
  func start(
    _ words: [String], in folder: String, ports: [UInt16], readable: [String], ownFolder: String?, log: String
  ) throws(Fault) -> Run {
    var all: [String] = options + ports.flatMap { ["--port", "\($0)"] }
    all += readable.flatMap { ["--read", $0] }
    if let ownFolder { all += ["--write", ownFolder] }
    return try Run((obstacle == nil ? all : ["--no-isolation"]) + ["--", "/usr/bin/env"] + words, in: folder, log: log)
  }
}
