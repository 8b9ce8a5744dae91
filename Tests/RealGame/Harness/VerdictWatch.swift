import Control
import Glibc
import MeshLab

/// Checks during every test that no host says OK while a server that players need is missing or stopped.
final class VerdictWatch {
  /// In seconds.
  private static let period: Double = 1.5
  /// OK this many times in a row during one fault is a failure.
  private static let patience: Int = 6

  private unowned let mesh: Mesh
  private var lookedAt: Double = 0
  private var looks: Int = 0
  /// A search for processes takes milliseconds, so it is repeated only for those that have ended.
  private var processes: [String: pid_t] = [:]
  private var mapServers: [pid_t] = []
  private var streaks: [String: Int] = [:]
  private var problems: Set<String> = []

  init(_ mesh: Mesh) { self.mesh = mesh }

  func takeProblems() -> [String] {
    defer { problems = [] }
    return problems.sorted()
  }

  /// - Parameter seen: what the caller sees players suffer.
  func look(seen: [String] = []) {
    guard LabClock.now >= lookedAt + VerdictWatch.period else { return }
    let before = streaks
    (lookedAt, streaks) = (LabClock.now, [:])
    let running = mesh.hosts.filter { host in runs(host.name) { host.node } }
    let faults = seen + missingServers() + stoppedMapServers(canAskHome: running.first === mesh.home)
    guard !faults.isEmpty || running.count < mesh.hosts.count else { return }
    for host in running {
      // Without a game, as during `setup`, there is nothing to judge.
      guard let status: StatusReply = ask(host, StatusRequest()), status.verdict.health == .ok, status.play != nil
      else {
        continue
      }
      for fault in faults + (status.hosts.alive > running.count ? ["a node has failed"] : []) {
        let problem = "`status` at \(host.name) says OK while \(fault)"
        streaks[problem] = before[problem, default: 0] + 1
        if streaks[problem] == VerdictWatch.patience { problems.insert(problem) }
      }
    }
  }

  private func missingServers() -> [String] {
    guard !mesh.hasFailover else {
      return ["login-server", "char-server"].filter { name in
        !runs(name) { mesh.hosts.flatMap { $0.machine.processes(named: name) }.first { state(of: $0) != "T" } }
      }.map { "no \($0) runs" }
    }
    let servers = [Rathena.Server.login, .char].filter { server in
      !runs(server.rawValue) { mesh.rathena.process(of: server) }
    }
    let database = runs("database") { mesh.rathena.databaseProcess } ? [] : ["database"]
    return (servers.map(\.rawValue) + database).map { "the \($0) does not run" }
  }

  private func stoppedMapServers(canAskHome: Bool) -> [String] {
    looks += 1
    if looks % VerdictWatch.patience == 1 {
      mapServers = mesh.hosts.flatMap { $0.machine.processes(named: "map-server") }
    }
    guard canAskHome, mapServers.contains(where: { state(of: $0) == "T" }),
      let bridge: BridgeReply = ask(mesh.home, BridgeStatusRequest())
    else { return [] }
    return bridge.servers.filter { server in
      let host = mesh.hosts.first { $0.name == server.host.name }
      return server.state == .serving && host?.mapServer(of: server.shard).flatMap(state) == "T"
    }.map { "the map-server of \($0.shard) is stopped" }
  }

  private func runs(_ name: String, find: () -> pid_t?) -> Bool {
    if processes[name].flatMap(state) ?? "T" == "T" { processes[name] = find() }
    return processes[name].flatMap(state).map { $0 != "T" } ?? false
  }

  /// Nil once the process has ended.
  private func state(of process: pid_t) -> Character? {
    let letter = Files.text("/proc/\(process)/stat").split(separator: ")").last?.dropFirst().first
    return letter == "Z" ? nil : letter
  }

  /// The clients are not served meanwhile, so the wait is short.
  private func ask<Answer: Reply>(_ host: Host, _ request: any ServiceRequest) -> Answer? {
    try? ControlClient(socket: host.nodeFolder + "/data/control.sock", timeout: .milliseconds(300)).ask(
      request, for: Answer.self)
  }
}
