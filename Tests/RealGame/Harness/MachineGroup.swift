import Glibc
import MeshLab

/// A control group with all processes of one machine, which limits their CPU time and freezes them.
///
/// Signals would not do: SIGCONT also continues the map-servers that a node has stopped.
struct MachineGroup: Sendable {
  private static let root: String = "/sys/fs/cgroup"
  private static let isVersion1: Bool = Files.exists(root + "/cpu/cpu.cfs_quota_us")
  /// In microseconds.
  private static let period: Double = 100_000

  private let name: String

  init(_ machine: Machine) throws {
    name = "/mesh-\(getpid())-\(machine.name)"
    for parent in MachineGroup.parents {
      try Files.makeFolder(parent + name)
      // A process may have ended meanwhile.
      for process in machine.processes() { try? Files.append("\(process)", to: parent + name + "/cgroup.procs") }
    }
  }

  private static var parents: [String] { isVersion1 ? [root + "/cpu", root + "/freezer"] : [root] }

  /// Nil lifts the limit.
  func limit(toCores cores: Double?) throws {
    let quota: String? = cores.map { "\(Int($0 * MachineGroup.period))" }
    try set(version1: ("cpu", "cpu.cfs_quota_us", quota ?? "-1"), version2: ("cpu.max", quota ?? "max"))
  }

  func freeze(_ isFrozen: Bool) throws {
    try set(
      version1: ("freezer", "freezer.state", isFrozen ? "FROZEN" : "THAWED"),
      version2: ("cgroup.freeze", isFrozen ? "1" : "0"))
  }

  func dissolve() {
    try? freeze(false)
    for parent in MachineGroup.parents {
      for process in Files.text(parent + name + "/cgroup.procs").split(separator: "\n") {
        try? Files.append(String(process), to: parent + "/cgroup.procs")
      }
      rmdir(parent + name)
    }
  }

  private func set(version1: (tree: String, file: String, value: String), version2: (file: String, value: String))
    throws
  {
    guard MachineGroup.isVersion1 else {
      return try Files.append(version2.value, to: "\(MachineGroup.root)\(name)/\(version2.file)")
    }
    try Files.append(version1.value, to: "\(MachineGroup.root)/\(version1.tree)\(name)/\(version1.file)")
  }
}
