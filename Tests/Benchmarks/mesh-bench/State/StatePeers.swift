import Glibc
import MeshLab

/// Debian's Redis and etcd, unpacked into a folder, and the processes of them that run. `stop` (or the end of its life)
/// leaves nothing running and removes the data.
final class StatePeers {
  /// Where `usr/bin/redis-server`, `usr/bin/etcd` and the libraries that they need stand.
  private let root: String
  private let folder: String
  private(set) var processes: [LabProcess] = []
  private(set) var ports: [UInt16] = []
  /// What each process was started with.
  private var commands: [(name: String, program: String, arguments: [String])] = []

  private static let patience = 30.0

  init(root: String) throws(LabError) {
    self.root = root
    folder = try Lab.scratchFolder()
  }

  deinit { stop() }

  func stop() {
    for process in processes where process.isRunning { Glibc.kill(process.identifier, SIGTERM) }
    for process in processes where process.waitForEnding(within: 5) == nil { process.kill() }
    processes = []
    Lab.removeScratch(folder)
  }

  func has(_ program: String) -> Bool { access(path(program), X_OK) == 0 }

  func path(_ program: String) -> String { root + "/usr/bin/" + program }

  /// The env(1) setting for the libraries of unpacked packages. Debian keeps them in a folder named after the machine.
  static func libraries(in root: String) -> String {
    "LD_LIBRARY_PATH="
      + ["x86_64-linux-gnu", "aarch64-linux-gnu"].map { root + "/usr/lib/" + $0 }.joined(separator: ":")
  }

  func words(_ program: String, _ arguments: [String]) -> [String] {
    [StatePeers.libraries(in: root), path(program)] + arguments
  }

  private func start(_ name: String, _ program: String, _ arguments: [String]) throws(LabError) {
    commands.append((name, program, arguments))
    processes.append(try launch(commands.count - 1))
  }

  private func launch(_ member: Int) throws(LabError) -> LabProcess {
    let (name, program, arguments) = commands[member]
    return try LabProcess(
      name: name, executable: "/usr/bin/env", arguments: words(program, arguments), logPath: "\(folder)/\(name).log")
  }

  func kill(_ member: Int) { processes[member].kill() }

  func restart(_ member: Int) throws(LabError) { processes[member] = try launch(member) }

  private func place(_ name: String) throws(LabError) -> String {
    let path = "\(folder)/\(name)"
    guard mkdir(path, 0o700) == 0 else { throw LabError("cannot make \(path)") }
    return path
  }

  private func wait(_ what: String, _ condition: () -> Bool) throws(LabError) {
    let isThere = LabClock.wait(upTo: StatePeers.patience, every: 0.1) {
      BenchInterrupt.came || processes.contains { !$0.isRunning } || condition()
    }
    if BenchInterrupt.came { throw LabError("interrupted") }
    if let gone = processes.first(where: { !$0.isRunning }) {
      throw LabError("\(gone.name) ended: \(gone.logTail(lines: 3))")
    }
    guard isThere else { throw LabError("\(what) within \(Int(StatePeers.patience)) s") }
  }

  // MARK: Redis

  /// `further`: arguments of each by its number.
  private func startRedis(
    _ count: Int, synchronizing policy: String, _ further: (Int) -> [String]
  ) throws(LabError) {
    ports = try Lab.freePorts(count)
    for (index, port) in ports.enumerated() {
      let arguments = [
        "--bind", "127.0.0.1", "--port", "\(port)", "--appendonly", "yes", "--appendfsync", policy, "--save", "",
        "--repl-diskless-sync-delay", "0", "--dir", try place("redis-\(index)"),
      ]
      try start("redis-server-\(index)", "redis-server", arguments + further(index))
    }
  }

  /// One that takes writes and two that follow it.
  func startRedis(synchronizing policy: String) throws(LabError) {
    try startRedis(3, synchronizing: policy) { $0 > 0 ? ["--replicaof", "127.0.0.1 \(ports[0])"] : [] }
    // With less WAIT answers 0 in the beginning.
    let first = ports[0]
    try wait("Redis' replicas were not in sync") {
      let text = BenchExchange.text(first, "INFO replication\r\n") { $0.contains("repl_backlog_histlen") }
      return text?.split(whereSeparator: \.isNewline).count { $0.hasPrefix("slave") && $0.contains("state=online") }
        == 2
    }
  }

  /// Three masters, each with a replica that takes over when it is silent for a second.
  func startRedisCluster() throws(LabError) {
    try startRedis(6, synchronizing: "everysec") { _ in ["--cluster-enabled", "yes", "--cluster-node-timeout", "1000"] }
    let ports = ports
    try wait("Redis did not answer") { ports.allSatisfy { redisInfo($0, "server").contains("redis_version") } }
    let addresses = ports.map { "127.0.0.1:\($0)" }
    let creation = try LabProcess(
      name: "redis-cli", executable: "/usr/bin/env",
      arguments: words(
        "redis-cli", ["--cluster", "create"] + addresses + ["--cluster-replicas", "1", "--cluster-yes"]),
      logPath: folder + "/cluster.log")
    defer { creation.kill() }
    guard case .exited(0) = creation.waitForEnding(within: StatePeers.patience) else {
      throw LabError("no cluster of Redis: \(creation.logTail(lines: 5))")
    }
    try waitForRedisCluster()
  }

  /// Until every slot has a master and every replica follows its own.
  func waitForRedisCluster() throws(LabError) {
    let ports = ports
    try wait("Redis' cluster was not whole") {
      let roles = ports.map { redisInfo($0, "replication") }
      return roles.count { $0.contains("role:master") && $0.contains("connected_slaves:1") } == 3
        && roles.count { $0.contains("master_link_status:up") } == 3
        && ports.allSatisfy { port in
          BenchExchange.text(port, "CLUSTER INFO\r\n") { $0.contains("cluster_stats") }?.contains("cluster_state:ok")
            == true
        }
    }
  }

  /// A section of INFO; empty without an answer.
  private func redisInfo(_ port: UInt16, _ section: String) -> String {
    let text = BenchExchange.text(port, "INFO \(section)\r\n") { text in
      // `$LENGTH`, then so many bytes.
      let head = text.prefix { $0 != "\r\n" }
      guard let length = Int(head.dropFirst()) else { return text.hasPrefix("-") }
      return text.utf8.count >= head.utf8.count + 2 + length
    }
    return text ?? ""
  }

  // MARK: etcd

  func startEtcd() throws(LabError) {
    let all = try Lab.freePorts(6)
    ports = Array(all[..<3])
    let peers = all[3...].map { "http://127.0.0.1:\($0)" }
    let cluster = peers.enumerated().map { "n\($0.offset)=\($0.element)" }.joined(separator: ",")
    for index in 0..<3 {
      let client = "http://127.0.0.1:\(ports[index])"
      try start(
        "etcd-\(index)", "etcd",
        [
          "--name", "n\(index)", "--data-dir", try place("etcd-\(index)"), "--listen-client-urls", client,
          "--advertise-client-urls", client, "--listen-peer-urls", peers[index], "--initial-advertise-peer-urls",
          peers[index], "--initial-cluster", cluster, "--initial-cluster-state", "new", "--log-level", "error",
        ])
    }
    try waitForEtcd()
  }

  /// Until all three name the same leader.
  func waitForEtcd() throws(LabError) {
    let ports = ports
    try wait("etcd had no leader") {
      let leaders = ports.map { StatePeers.etcdStatus($0)?.leader }
      return leaders[0] != nil && Set(leaders).count == 1
    }
  }

  /// The member that leads; `nil` without one.
  var etcdLeader: Int? {
    ports.firstIndex { port in StatePeers.etcdStatus(port).map { $0.leader == $0.member } ?? false }
  }

  private static func etcdStatus(_ port: UInt16) -> (leader: String, member: String)? {
    let request = "POST /v3/maintenance/status HTTP/1.1\r\nHost: etcd\r\nContent-Length: 2\r\n\r\n{}"
    guard let text = BenchExchange.text(port, request, until: { HTTPAnswer(Array($0.utf8)[...]) != nil }),
      let leader = field("leader", of: text), let member = field("member_id", of: text), leader != "0"
    else { return nil }
    return (leader, member)
  }

  private static func field(_ name: String, of text: String) -> String? {
    let mark = "\"\(name)\":\""
    guard let start = text.firstRange(of: mark)?.upperBound else { return nil }
    return String(text[start...].prefix { $0 != "\"" })
  }

  /// What etcd's own load generator finds (gRPC, 500 clients, keys of 256 and values of 1,024 bytes, a minute), in writes
  /// per second; `nil` when it says something else.
  func etcdOwnCheck() throws(LabError) -> Double? {
    let output = folder + "/check"
    let process = try LabProcess(
      name: "etcdctl", executable: "/usr/bin/env",
      arguments: ["ETCDCTL_API=3"]
        + words(
          "etcdctl",
          ["--endpoints", ports.map { "127.0.0.1:\($0)" }.joined(separator: ","), "check", "perf", "--load=l"]),
      logPath: output)
    defer { process.kill() }
    let limit = LabClock.now + 90
    while process.isRunning, !BenchInterrupt.came, LabClock.now < limit { LabClock.pause(0.1) }
    let text = process.logTail(lines: 20)
    guard let line = text.split(separator: "\n").first(where: { $0.contains("hroughput") }) else { return nil }
    return line.split(separator: " ").compactMap { Double($0) }.first
  }
}

/// One question and its answer on a connection of its own.
enum BenchExchange {
  /// `nil` when nobody answers within a second.
  static func text(_ port: UInt16, _ request: String, until isWhole: (String) -> Bool) -> String? {
    guard let handle = try? StatePlace.loopback(port: port).open() else { return nil }
    defer { close(handle) }
    guard send(handle, request, request.utf8.count, Int32(MSG_NOSIGNAL)) == request.utf8.count else { return nil }
    var answer: [UInt8] = []
    var chunk = [UInt8](repeating: 0, count: 64 << 10)
    let limit = LabClock.now + 1
    while LabClock.now < limit {
      var entry = pollfd(fd: handle, events: Int16(POLLIN), revents: 0)
      guard poll(&entry, 1, 100) > 0 else { continue }
      let count = recv(handle, &chunk, chunk.count, 0)
      guard count > 0 else { return nil }
      answer += chunk[..<count]
      let text = String(decoding: answer, as: UTF8.self)
      if isWhole(text) { return text }
    }
    return nil
  }
}
