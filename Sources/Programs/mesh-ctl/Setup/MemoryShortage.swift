import NodeRuntime
import SystemPackage

/// Keeps a command's memory from costing the game a map-server, which is the process that the kernel would kill first.
enum MemoryShortage {
  private static let scorePath: String = "/proc/self/oom_score_adj"
  private static let score: FileDescriptor? = try? .open(scorePath, .writeOnly, options: .closeOnExec)

  /// Call before the command changes its user, as it does under `sudo`. Afterwards only root could open the file.
  static func prepare() { _ = score }

  /// Whether fewer bytes are free, on the machine or in its container.
  static func leavesLess(than bytes: UInt64) -> Bool {
    let host = HostMeasurements()
    host.sample(at: 0)
    guard let limit = host.memoryLimit, let ratio = host.memoryRatio else { return false }
    return Double(limit) * (1 - ratio) < Double(bytes)
  }

  /// If memory runs out, the kernel is to kill this process. Its children inherit that, so it must start no server
  /// until it has called the result.
  @discardableResult
  static func volunteer() -> () -> Void {
    guard let earlier = ProcFile.text(scorePath) else { return {} }
    setScore("1000")
    return { setScore(earlier) }
  }

  private static func setScore(_ text: String) {
    _ = try? score?.writeAll(text.utf8)
  }
}
