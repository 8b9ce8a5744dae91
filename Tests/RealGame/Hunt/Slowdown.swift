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
    case .disk: try Slowdown.delaySyncs(on: game.mesh.hosts.map(\.machine), of: ["mesh-node"], in: game.loop)
    case .database: try Slowdown.delayWrites(of: game.mesh.rathena)
    case .link: try Slowdown.narrowLine(to: host.machine)
    case .processor: try Slowdown.throttle(game.mesh.hosts.map { $0.machine.processes() })
    }
  }

  /// Of a node, only the threads that do the disk work are traced, so that its loop keeps its speed.
  static func delaySyncs(on machines: [Machine], of programs: [String], in loop: GameLoop) throws -> End {
    let calls = "fsync,fdatasync"
    for machine in machines {
      for (program, process) in programs.flatMap({ name in machine.processes(named: name).map { (name, $0) } }) {
        let workers = Files.names(in: "/proc/\(process)/task").filter { $0 != "\(process)" }.flatMap { ["-p", $0] }
        let words = ["strace", "-o", "/dev/null", "-e", "trace=" + calls, "-e", "inject=\(calls):delay_enter=600000"]
        try machine.launch(
          words + (program == "mesh-node" ? workers : ["-f", "-p", "\(process)"]), in: machine.folder,
          log: machine.folder + "/strace.log")
      }
    }
    return {
      func tracers() -> [pid_t] { machines.flatMap { $0.processes(named: "strace") } }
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
