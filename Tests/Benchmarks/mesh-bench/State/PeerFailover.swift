import Glibc
import MeshLab

/// A system whose leader is killed, as its writers see it. Members are numbered like their ports.
protocol FailoverPeer {
  var ports: [UInt16] { get }
  /// Who takes the writers' writes.
  var leader: Int? { get }
  func kill(_ member: Int)
  /// Starts it again and waits until everything is as before.
  func restart(_ member: Int) throws(LabError)

  func write(_ key: String, _ value: String) -> String
  /// Reads one answer from the beginning; `nil` when it has not come whole.
  func answer(_ bytes: ArraySlice<UInt8>) -> (length: Int, outcome: FailoverOutcome)?
  /// Whether some member has this value.
  func holds(_ key: String, _ value: String) -> Bool
  /// Of one writer; all of them write where `leader` is.
  func key(_ writer: Int, _ sequence: Int) -> String
}

enum FailoverOutcome {
  case acknowledged
  /// To be tried at this port; `nil`: at the next member.
  case elsewhere(UInt16?)
}

/// Writers that go on at another member when theirs is gone, on one thread.
struct PeerFailover<Peer: FailoverPeer> {
  private struct Writer {
    var member: Int
    var descriptor: Int32 = -1
    var sequence = 0
    var isWaiting = false
    /// Of the write under way: when it is tried elsewhere. Otherwise: when the next one begins.
    var deadline = 0.0
    var received: [UInt8] = []
    var acknowledged: [Double] = []
  }

  // As the writers of the mesh have it (`LabLoad`).
  private static var writers: Int { 12 }
  private static var pause: Double { 0.02 }
  private static var answerTime: Double { 0.9 }
  private static var retryPause: Double { 0.01 }
  private static var takeoverLimit: Double { 30 }

  private let peer: Peer
  private let name: String
  private var writers: [Writer]

  /// `name`: of the system, for people.
  static func run(_ peer: Peer, _ name: String, kills: Int) throws(LabError) -> StateFailover.Result {
    var run = PeerFailover(peer, name)
    defer { for index in run.writers.indices { run.disconnect(index) } }
    var gaps: [Double] = []
    for number in 1...kills {
      let found = try run.killLeader()
      gaps += found
      BenchNote.say("kill \(number) of \(kills) of \(name): longest gap \((found.max() ?? 0).shown) s")
    }
    let missing = run.missing()
    return StateFailover.Result(
      gaps: gaps.sorted(), acknowledged: run.writers.reduce(0) { $0 + $1.acknowledged.count }, missing: missing)
  }

  private init(_ peer: Peer, _ name: String) {
    self.peer = peer
    self.name = name
    writers = (0..<PeerFailover.writers).map { _ in Writer(member: 0) }
  }

  private mutating func killLeader() throws(LabError) -> [Double] {
    guard let leader = peer.leader else { throw LabError("\(name) has no leader") }
    for index in writers.indices {
      disconnect(index)
      writers[index].member = leader
    }
    try write(untilEachHas: 10, since: LabClock.now)
    let moment = LabClock.now
    peer.kill(leader)
    try write(untilEachHas: 10, since: moment)
    let gaps = writers.map { writer in
      zip(writer.acknowledged, writer.acknowledged.dropFirst()).filter { $1 > moment }.map { $1 - $0 }.max()
        ?? .infinity
    }
    try peer.restart(leader)
    return gaps
  }

  private mutating func write(untilEachHas count: Int, since start: Double) throws(LabError) {
    let limit = LabClock.now + PeerFailover.takeoverLimit
    while !writers.allSatisfy({ $0.acknowledged.suffix(count).count { $0 > start } == count }) {
      if BenchInterrupt.came { throw LabError("interrupted") }
      guard LabClock.now < limit else { throw LabError("\(name) acknowledges nothing") }
      for index in writers.indices where LabClock.now >= writers[index].deadline {
        if writers[index].isWaiting { turn(index) } else { send(index) }
      }
      var entries = writers.map { pollfd(fd: $0.descriptor, events: Int16(POLLIN), revents: 0) }
      guard poll(&entries, nfds_t(entries.count), 2) > 0 else { continue }
      for index in entries.indices where entries[index].revents != 0 { receive(index) }
    }
  }

  private func value(_ writer: Int, _ sequence: Int) -> String {
    let text = "\(sequence) of \(writer) "
    return text + String(repeating: "x", count: max(0, StateWorkload.valueSize - text.utf8.count))
  }

  /// Sends the open write of a writer: the same again until it is acknowledged.
  private mutating func send(_ index: Int) {
    if writers[index].descriptor < 0 {
      let port = peer.ports[writers[index].member]
      guard let descriptor = try? StatePlace.loopback(port: port).open() else { return turn(index) }
      writers[index].descriptor = descriptor
    }
    let sequence = writers[index].sequence
    let request = peer.write(peer.key(index, sequence), value(index, sequence))
    guard Glibc.send(writers[index].descriptor, request, request.utf8.count, Int32(MSG_NOSIGNAL)) == request.utf8.count
    else { return turn(index) }
    writers[index].isWaiting = true
    writers[index].deadline = LabClock.now + PeerFailover.answerTime
  }

  private mutating func receive(_ index: Int) {
    var chunk = [UInt8](repeating: 0, count: 4_096)
    let count = recv(writers[index].descriptor, &chunk, chunk.count, 0)
    if count < 0, errno == EAGAIN || errno == EINTR { return }
    guard count > 0, writers[index].isWaiting else { return turn(index) }
    writers[index].received += chunk[..<count]
    guard let (length, outcome) = peer.answer(writers[index].received[...]) else { return }
    writers[index].received.removeFirst(length)
    if case .elsewhere(let port) = outcome { return turn(index, to: port) }
    writers[index].acknowledged.append(LabClock.now)
    writers[index].sequence += 1
    writers[index].isWaiting = false
    writers[index].deadline = LabClock.now + PeerFailover.pause
  }

  /// To another member; an answer that comes late is read by nobody.
  private mutating func turn(_ index: Int, to port: UInt16? = nil) {
    disconnect(index)
    let next = port.flatMap { peer.ports.firstIndex(of: $0) }
    writers[index].member = next ?? (writers[index].member + 1) % peer.ports.count
    writers[index].deadline = LabClock.now + PeerFailover.retryPause
  }

  private mutating func disconnect(_ index: Int) {
    if writers[index].descriptor >= 0 { close(writers[index].descriptor) }
    writers[index].descriptor = -1
    writers[index].isWaiting = false
    writers[index].received = []
  }

  /// Acknowledged writes that are not there when they are read back.
  private func missing() -> Int {
    writers.indices.reduce(0) { sum, index in
      sum + (0..<writers[index].sequence).count { !peer.holds(peer.key(index, $0), value(index, $0)) }
    }
  }
}

/// Three members; whoever leads takes all writes.
struct EtcdFailover: FailoverPeer {
  let peers: StatePeers

  var ports: [UInt16] { peers.ports }
  var leader: Int? { peers.etcdLeader }
  func kill(_ member: Int) { peers.kill(member) }

  func restart(_ member: Int) throws(LabError) {
    try peers.restart(member)
    try peers.waitForEtcd()
  }

  func key(_ writer: Int, _ sequence: Int) -> String { "once/\(writer)/\(sequence)" }

  func write(_ key: String, _ value: String) -> String {
    request("put", "{\"key\":\"\(base64(key))\",\"value\":\"\(base64(value))\"}")
  }

  func answer(_ bytes: ArraySlice<UInt8>) -> (length: Int, outcome: FailoverOutcome)? {
    HTTPAnswer(bytes).map { ($0.length, $0.status == 200 ? .acknowledged : .elsewhere(nil)) }
  }

  func holds(_ key: String, _ value: String) -> Bool {
    let question = request("range", "{\"key\":\"\(base64(key))\"}")
    let answer = ports.lazy.compactMap { port in
      BenchExchange.text(port, question) { HTTPAnswer(Array($0.utf8)[...]) != nil }
    }.first
    return answer?.contains("\"value\":\"\(base64(value))\"") == true
  }

  private func request(_ verb: String, _ body: String) -> String {
    "POST /v3/kv/\(verb) HTTP/1.1\r\nHost: etcd\r\nContent-Length: \(body.utf8.count)\r\n\r\n\(body)"
  }

  private func base64(_ text: String) -> String { String(decoding: Base64.encode(Array(text.utf8)), as: UTF8.self) }
}
