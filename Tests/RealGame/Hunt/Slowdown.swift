import Glibc
import MeshLab
import Synchronization

/// Makes one resource of a game slow, without taking anything from the suites that run beside it.
enum Slowdown: String, CaseIterable {
  /// Every sync of every node takes 0.6 s.
  case disk
  /// Every write of a character takes 0.1 s.
  case database
  /// One host receives 64 kbit/s, which is less than the other hosts send to it.
  case link
  /// Every process of every host runs for only a quarter of the time, as on overbooked virtual machines.
  case processor

  typealias End = () throws -> Void

  private final class Switch: Sendable {
    let isOn: Atomic<Bool> = Atomic(true)
  }

  /// Returns the action that ends the slowdown.
  func begin(in game: Game, linkOf host: Host) throws -> End {
    switch self {
    case .disk: try Slowdown.delaySyncs(of: game.mesh.hosts, in: game.loop)
    case .database: try Slowdown.delayWrites(of: game.mesh.rathena)
    case .link: try Slowdown.narrowLine(to: host.machine)
    case .processor: try Slowdown.throttle(game.mesh.hosts.map { $0.machine.processes() })
    }
  }

  /// Only the threads that do the disk work are traced, so the node's loop keeps its speed.
  private static func delaySyncs(of hosts: [Host], in loop: GameLoop) throws -> End {
    for host in hosts {
      guard let node = host.node else { throw LabError("\(host.name) has no node") }
      let threads = Files.names(in: "/proc/\(node)/task").filter { $0 != "\(node)" }
      let words = ["strace", "-o", "/dev/null", "-e", "trace=fdatasync", "-e", "inject=fdatasync:delay_enter=600000"]
      try host.machine.launch(
        words + threads.flatMap { ["-p", $0] }, in: host.machine.folder, log: host.machine.folder + "/strace.log")
    }
    return {
      func tracers() -> [pid_t] { hosts.flatMap { $0.machine.processes(named: "strace") } }
      for tracer in tracers() { kill(tracer, SIGTERM) }
      try loop.wait(for: "the end of strace", every: 0.2) { tracers().isEmpty }
    }
  }

  private static func delayWrites(of rathena: Rathena) throws -> End {
    try rathena.query("CREATE TRIGGER slow_write BEFORE UPDATE ON `char` FOR EACH ROW DO SLEEP(0.1)")
    return { try rathena.query("DROP TRIGGER slow_write") }
  }

  private static func narrowLine(to machine: Machine) throws -> End {
    func control(_ verb: String, _ words: [String] = []) throws {
      try Command.demand(
        ["tc", "qdisc", verb, "dev", GameNetwork.port(of: machine.name), "root"] + words, folder: machine.folder)
    }
    try control("add", ["tbf", "rate", "64kbit", "burst", "4k", "latency", "1s"])
    return { try control("delete") }
  }

  /// The machines take turns of 0.1 s.
  private static func throttle(_ machines: [[pid_t]]) throws -> End {
    let state = Switch()
    let job = try LabJob {
      for turn in (0...).lazy.prefix(while: { _ in state.isOn.load(ordering: .relaxed) }) {
        for (number, processes) in machines.enumerated() {
          for process in processes { kill(process, turn % 4 == number ? SIGCONT : SIGSTOP) }
        }
        LabClock.pause(0.1)
      }
      for process in machines.joined() { kill(process, SIGCONT) }
    }
    return {
      state.isOn.store(false, ordering: .relaxed)
      try job.finish()
    }
  }
}
