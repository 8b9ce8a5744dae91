import EventLoop
import Glibc
import HomeHost
import KeyStore
import Wire

/// One of rAthena's servers. Its output is appended to `log/NAME.log` in the tree.
final class ServerProcess: StreamClient {
  /// The larger file becomes `NAME.log.1` at a start.
  private static let logLimit: Int = 64 << 20

  private let log: Int32
  private var child: Child?

  /// - Parameter port: moves the server's listener there.
  init(
    _ name: String, _ arguments: [String] = [], port: UInt16?, _ around: Surroundings,
    exited: @escaping (ChildExit) -> Void
  ) throws(UVError) {
    let (folder, path) = (around.site.tree + "/log", "\(around.site.tree)/log/\(name).log")
    mkdir(folder, 0o755)
    var file = stat()
    if stat(path, &file) == 0, file.st_size > ServerProcess.logLimit { rename(path, path + ".1") }
    log = open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC | O_NOFOLLOW, 0o600)
    // The loader would cut a path at a space, so it gets a descriptor's. A missing library ends the shell.
    func preload(_ path: String, as descriptor: Int, _ setting: String) -> String {
      #"exec \#(descriptor)<"\#(path)"; export \#(setting) LD_PRELOAD="/proc/self/fd/\#(descriptor):$LD_PRELOAD"; "#
    }
    var script = "exec 2>&1; "
    if let port { script += preload("$1", as: 9, "MESH_LISTEN_PORT=\(port)") }
    if name != "web-server" { script += preload("$2", as: 8, LostWrite.setting) }
    let libraries = [ReplicaServer.socketLibrary, ReplicaServer.errorLibrary]
    var plan = ChildPlan("sh", ["-c", script + #"shift 2; exec "$0" "$@""#, "./" + name] + libraries + arguments)
    (plan.directory, plan.output) = (around.site.tree, .piped)
    child = try around.loop.spawn(plan, pipes: self) { _, exit in exited(exit) }
  }

  deinit { if log >= 0 { close(log) } }

  var isRunning: Bool { child?.exit == nil }

  func signal(_ number: Int32) { try? child?.kill(signal: number) }

  func received(_ bytes: UnsafeRawBufferPointer, on stream: EventLoop.Stream) {
    _ = write(log, bytes.baseAddress, bytes.count)
  }

  func ended(_ stream: EventLoop.Stream) { stream.close() }
  func closed(_ stream: EventLoop.Stream, _ error: UVError?) {}
}

/// Reads the kernel's table of TCP sockets, because a probe would count against rAthena's limit on connections. It blocks.
enum LocalSockets {
  enum State: String {
    case established = "01"
    case listening = "0A"
  }

  static func has(_ state: State, port: UInt16) -> Bool {
    guard let file = fopen("/proc/net/tcp", "re") else { return false }
    defer { fclose(file) }
    let hex = String(Int(port) + 0x10000, radix: 16, uppercase: true).dropFirst()
    var row = [CChar](repeating: 0, count: 256)
    while let text = fgets(&row, Int32(row.count), file) {
      guard strstr(text, ":\(hex) ") != nil else { continue }
      let fields = String(decoding: row.prefix { $0 != 0 }.map(UInt8.init(bitPattern:)), as: UTF8.self).split(
        separator: " ")
      if fields.count > 3, fields[1].hasSuffix(hex), fields[3] == state.rawValue { return true }
    }
    return false
  }
}
