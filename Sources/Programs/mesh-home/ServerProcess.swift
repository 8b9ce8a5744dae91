import Control
import EventLoop
import Glibc
import HomeHost
import KeyStore
import SystemPackage
import Wire

/// One of rAthena's servers. Its output is appended to `log/NAME.log` in the operator's tree.
final class ServerProcess: StreamClient {
  /// The larger file becomes `NAME.log.1`, so that the lines that clients cause cannot fill the disk.
  private static let logLimit: Int = 64 << 20

  private let logPath: String
  private var log: Int32 = -1
  private var child: Child?
  private var heartbeats: EventLoop.Stream?
  /// Nil until the main loop has begun.
  private var watch: HangWatch?

  /// - Parameter port: moves the server's listener there.
  init(
    _ name: String, _ arguments: [String] = [], port: UInt16?, _ around: Surroundings,
    exited: @escaping (ServerProcess, ChildExit) -> Void
  ) throws(UVError) {
    logPath = around.site.log(of: name)
    mkdir(around.site.workspace + "/log", 0o755)
    openLog()
    // The loader would cut a path at a space, so it gets a descriptor's. A missing library ends the shell.
    func preload(_ path: String, as descriptor: Int, _ setting: String) -> String {
      #"exec \#(descriptor)<"\#(path)"; export \#(setting) LD_PRELOAD="/proc/self/fd/\#(descriptor):$LD_PRELOAD"; "#
    }
    var script = "exec 7>&2 2>&1; " + preload("$1", as: 9, "MESH_HEARTBEAT=7 MESH_LISTEN_PORT=\(port ?? 0)")
    if name != "web-server" { script += preload("$2", as: 8, LostWrite.setting) }
    if name == "char-server" { script += "export MESH_SKIP_SECOND=1; " }
    let libraries = [ReplicaServer.socketLibrary, ReplicaServer.errorLibrary]
    var plan = ChildPlan("sh", ["-c", script + #"shift 2; exec "$0" "$@""#, "./" + name] + libraries + arguments)
    (plan.directory, plan.output, plan.errors) = (around.site.tree, .piped, .piped)
    child = try around.loop.spawn(plan, pipes: self) { _, exit in exited(self, exit) }
    heartbeats = child?.errors
  }

  deinit { if log >= 0 { close(log) } }

  /// Once a second.
  func checkForHang() -> Bool { watch?.sample() ?? 0 >= HangWatch.limit }

  func signal(_ number: Int32) { try? child?.kill(signal: number) }

  func received(_ bytes: UnsafeRawBufferPointer, on stream: EventLoop.Stream) {
    guard stream !== heartbeats else { return watch = child.map { HangWatch(process: $0.processID) } }
    _ = write(log, bytes.baseAddress, bytes.count)
    guard lseek(log, 0, SEEK_CUR) > ServerProcess.logLimit else { return }
    rename(logPath, logPath + ".1")
    close(log)
    openLog()
  }

  private func openLog() {
    log = (try? FileDescriptor.creating(logPath, .writeOnly, [.append, .noFollow]))?.rawValue ?? -1
  }

  func ended(_ stream: EventLoop.Stream) { stream.close() }
  func closed(_ stream: EventLoop.Stream, _ error: UVError?) {}
}
