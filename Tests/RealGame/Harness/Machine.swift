import Glibc
import MeshLab
import SimulatedInternet

/// One computer of a game: a network namespace and a folder.
final class Machine {
  let name: String
  let folder: String
  let namespace: LabNamespace
  /// The machine's line to a simulated internet; `nil` on a switch.
  let site: LabSite?
  private let ownAddress: String
  /// Holds the commands that start from then on.
  private(set) var memoryGroup: MemoryGroup?

  init(name: String, folder: String, namespace: LabNamespace, address: String, site: LabSite?) throws {
    (self.name, self.folder, self.namespace, ownAddress, self.site) = (name, folder, namespace, address, site)
    try Files.makeFolder(folder)
  }

  /// At which others reach the machine.
  var address: String { site?.address ?? ownAddress }

  func limitMemory(to bytes: Int?) throws {
    if let bytes { memoryGroup = try MemoryGroup(named: name, bytes: bytes) }
  }

  /// The words that run a command on this machine, in `directory`.
  func command(_ words: [String], in directory: String) -> [String] {
    (memoryGroup?.entry ?? []) + ["nsenter", "--net=/run/netns/\(namespace.name)", "env", "-C", directory] + words
  }

  /// Starts a server that nobody waits for, as an init system does.
  func launch(_ words: [String], in directory: String, log: String) throws {
    let script = #"log=$1; shift; exec setsid --fork "$@" >>"$log" 2>&1"#
    try Command.demand(command(["sh", "-c", script, "sh", log] + words, in: directory), folder: folder)
  }

  /// Runs `body` with the calling thread in this machine's namespace.
  func visit<Value>(_ body: () throws -> Value) throws -> Value {
    let visit = try LabVisit(namespace)
    defer { visit.end() }
    return try body()
  }

  /// - Parameter words: a part of the command line.
  func processes(named program: String? = nil, with words: String = "") -> [pid_t] {
    let own = Files.status("/run/netns/\(namespace.name)")?.st_ino
    return Files.names(in: "/proc").compactMap { pid_t($0) }.filter { process in
      process != getpid() && Files.status("/proc/\(process)/ns/net")?.st_ino == own
        && (program.map { Files.text("/proc/\(process)/comm") == $0 + "\n" } ?? true)
        && (words.isEmpty || Files.text("/proc/\(process)/cmdline").contains(words))
    }
  }

  /// The resident memory of a process; 0 once it has ended.
  static func megabytes(of process: pid_t) -> Double {
    let pages = Files.text("/proc/\(process)/statm").split(separator: " ").dropFirst().first.flatMap { Int($0) }
    return Double((pages ?? 0) * Int(getpagesize())) / 0x1p20
  }

  /// The same, with each page divided among the processes that share it.
  static func sharedMegabytes(of process: pid_t) -> Double {
    let size = Files.text("/proc/\(process)/smaps_rollup").firstMatch(of: #/\nPss: +(\d+) kB/#)
    return (size.flatMap { Double($0.1) } ?? 0) / 1_024
  }

  /// Packets vanish without an answer.
  func cut() throws { if let site { site.cut() } else { try setPort(["nomaster"]) } }
  func reconnect() throws { if let site { site.reconnect() } else { try setPort(["master", GameNetwork.switchName]) } }

  /// Stops every process until the result is called.
  func freeze() -> () -> Void {
    let stopped = processes()
    for process in stopped { kill(process, SIGSTOP) }
    return { for process in stopped { kill(process, SIGCONT) } }
  }

  /// No peer sees a connection close. Data that the kernel has not written yet is kept.
  func powerOff() throws {
    try cut()
    let isOff = LabClock.wait(upTo: 30) {
      let running = processes()
      // No process may live to see another one end.
      for signal in [SIGSTOP, SIGKILL] { for process in running { kill(process, signal) } }
      return running.isEmpty
    }
    guard isOff else { throw LabError("processes of \(name) do not end") }
    // Otherwise the kernel would finish the closed connections once the line is back.
    _ = try Command.run(command(["ss", "--kill", "--tcp", "state", "all"], in: folder), folder: folder)
  }

  /// Detaches the cable at the switch, so that the machine keeps its address and routes.
  private func setPort(_ words: [String]) throws {
    try Command.demand(["ip", "link", "set", GameNetwork.port(of: name)] + words, folder: folder)
  }
}
