import Glibc
import MeshLab

/// A control group that limits the memory of a machine's commands, and of all that they start.
final class MemoryGroup {
  private static let isVersion1: Bool = Files.exists("/sys/fs/cgroup/memory/memory.limit_in_bytes")

  private let folder: String

  init(named name: String, bytes: Int) throws {
    folder = "/sys/fs/cgroup\(MemoryGroup.isVersion1 ? "/memory" : "")/mesh-memory-\(getpid())-\(name)"
    try Files.makeFolder(folder)
    try Files.append("\(bytes)", to: folder + (MemoryGroup.isVersion1 ? "/memory.limit_in_bytes" : "/memory.max"))
  }

  /// To put before a command.
  var entry: [String] { ["sh", "-c", #"echo $$ >"$0" && exec "$@""#, folder + "/cgroup.procs"] }

  /// How many processes the kernel has killed for lack of memory.
  var killCount: Int? {
    let events: String = Files.text(folder + (MemoryGroup.isVersion1 ? "/memory.oom_control" : "/memory.events"))
    return events.firstMatch(of: #/oom_kill (\d+)/#).flatMap { Int($0.1) }
  }

  /// Call when its processes have ended.
  func remove() { rmdir(folder) }
}
