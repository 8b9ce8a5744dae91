import Control
import GameSQL
import Glibc
import KeyStore
import Wire

/// The `mesh-sql` of one map-server on trial. It reads the operator's database, and reports writes instead of making them.
final class TrialDatabase {
  private static let statementLimit: Int = 100_000

  private let process: Subprocess
  private let socket: PolledSocket
  private let token: String = String(UInt64.random(in: 1 ... .max), radix: 36)
  private var reports: SizedFrames = SizedFrames(limit: ProxyOrder.sizeLimit)
  private var ports: ProxyPorts?
  private var known: Set<TrialStatement> = []
  /// Each once, in their order.
  private(set) var statements: [TrialStatement] = []
  private(set) var lastProblem: String?

  init(_ site: TrialSite, log: String) throws(Fault) {
    let (own, other) = try PolledSocket.pair()
    defer { withExtendedLifetime(other) {} }
    socket = own
    var user = ProxyUser(number: 1, shard: ShardID(rawValue: 1), token: token)
    user.hasOwnedShard = true
    own.send(SizedFrames.framed(ProxyOrder.user(user).bytes))
    var words = [ProgramFolder.path + "/mesh-sql", "--home", "--hold-writes", "--rathena=\(site.root)"]
    if !site.interFile.isEmpty { words.append("--inter-config=\(site.interFile)") }
    if site.hasFailover { words.append("--operator-tree=\(site.root)") }
    process = try Subprocess(words, input: other.descriptor, output: .log(log), isDetached: true)
  }

  deinit { process.kill() }

  /// Waits until the proxy listens.
  func access() throws(Fault) -> ProxyAccess {
    let end = ContinuousClock.now + .seconds(60)
    while ContinuousClock.now < end {
      try serve()
      if let ports { return ProxyAccess(ports: ports, token: token) }
      usleep(5_000)
    }
    throw process.failure("does not answer")
  }

  func serve() throws(Fault) {
    guard process.status == nil else { throw process.failure() }
    while case let bytes = socket.receive(), !bytes.isEmpty {
      guard let list = try? bytes.withUnsafeBytes({ try reports.append($0) }).map({ try ProxyReport($0) }) else {
        throw process.failure("has sent an unreadable report")
      }
      for report in list {
        if case .listening(let ports) = report { self.ports = ports }
        if case .problem(_, let text) = report { lastProblem = text }
        if case .trial(let statement) = report, known.insert(statement).inserted { statements.append(statement) }
      }
      guard statements.count <= TrialDatabase.statementLimit else {
        throw Fault(.trialFailed, ["reason": "the map-server's start makes more than 100,000 different writes"])
      }
    }
  }
}
