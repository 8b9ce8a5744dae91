import Control
import EventLoop
import GameSQL
import Glibc
import RathenaTree
import SystemPackage
import Wire

/// Runs `SQLProxy` on an event loop.
final class ProxyShell {
  /// Milliseconds for delayed writes after the node has gone.
  private static let lastWritesLimit: UInt64 = 30_000

  private let loop: Loop
  private let tree: HostTree
  private let operatorTree: HostTree
  private let isHome: Bool
  private let isVolunteer: Bool
  private let holdsWrites: Bool
  private let threads: SessionThreads
  private lazy var proxy: SQLProxy = SQLProxy(self, isHome: isHome) { [unowned self] in survey($0) }
  private var ports: [ProxyPort] = []
  private var node: EventLoop.Stream?
  private var orders: SizedFrames = SizedFrames(limit: ProxyOrder.sizeLimit)
  private var tickAt: UInt64 = .max
  private var endAt: UInt64?

  init(_ tree: HostTree, operatorTree: HostTree, isHome: Bool, isVolunteer: Bool, holdsWrites: Bool) throws {
    self.holdsWrites = holdsWrites
    (self.tree, self.operatorTree, self.isHome, self.isVolunteer) = (tree, operatorTree, isHome, isVolunteer)
    loop = try Loop()
    threads = try SessionThreads(loop)
  }

  /// Returns when the node has gone.
  func run(_ wanted: ProxyPorts) throws {
    ports = try [
      ProxyPort(loop, number: wanted.mysql, serve: proxy.acceptMySQL),
      ProxyPort(loop, number: wanted.scripts, serve: proxy.acceptExtension),
    ]
    node = try loop.inherit(socket: STDIN_FILENO, client: self)
    node?.writeLimit = 256 << 20
    tell(.listening(ProxyPorts(mysql: ports[0].number, scripts: ports[1].number)))
    loop.run(self)
  }

  private func survey(_ user: ProxyUser) -> (routing: Routing, hasRemoteDatabase: Bool)? {
    do throws(Fault) {
      let databases = try tree.databases()
      var routing = try Routing(
        ownTables: databases.ownTables(shard: holdsWrites ? nil : user.shard.description),
        logTables: databases.logTables(),
        isVolunteer: isVolunteer)
      routing.holdsWrites = holdsWrites
      return (routing, !isVolunteer && databases.isOnAnotherMachine)
    } catch {
      tell(.problem(user.shard, error.sentence))
      return nil
    }
  }
}

extension ProxyShell: SQLMachine {
  var now: UInt64 { loop.now.monotonic / 1_000_000 }

  func randomNumber() -> UInt64 { .random(in: 1 ... .max) }
  func openSession(isLog: Bool) -> any SQLSession { threads.open(tree, isLog: isLog) }
  func openOperatorSession(isLog: Bool) -> any SQLSession { threads.open(operatorTree, isLog: isLog) }

  func isAsleep(_ process: Int32) -> Bool {
    // The state follows the program's name, which is in brackets and has at most 15 bytes.
    guard let text = try? FileDescriptor.reading("/proc/\(process)/stat", [], { try $0.bytes(upTo: 32) }),
      let bracket = text.lastIndex(of: UInt8(ascii: ")"))
    else { return true }
    return text.dropFirst(bracket + 2).first.map("SZ".utf8.contains) ?? false
  }

  func tell(_ report: ProxyReport) { if node?.write(SizedFrames.framed(report.bytes)) == .refused { node?.close() } }
}

extension ProxyShell: StreamClient {
  func received(_ bytes: UnsafeRawBufferPointer, on stream: EventLoop.Stream) {
    guard let list = try? orders.append(bytes).map({ try ProxyOrder($0) }) else { return stream.close() }
    list.forEach(proxy.obey)
  }

  func ended(_ stream: EventLoop.Stream) { stream.close() }

  func closed(_ stream: EventLoop.Stream, _ error: UVError?) {
    (node, endAt) = (nil, now + ProxyShell.lastWritesLimit)
    if threads.isIdle { loop.stop() }
  }
}

extension ProxyShell: LoopClient {
  func due(_ timer: Wire.Timer, at: UInt64, now: Now) {
    guard timer.subject == tickAt else { return }
    tickAt = .max
    proxy.tick()
  }

  func turnEnded(now: Now) {
    if let endAt, threads.isIdle || self.now >= endAt { return loop.stop() }
    for port in ports { port.greet() }
    let wanted = proxy.settle()
    guard wanted < tickAt else { return }
    tickAt = wanted
    loop.schedule(Deadline(at: wanted * 1_000_000, timer: Wire.Timer(kind: 0, subject: wanted)))
  }

  func received(_ datagram: UnsafeMutableRawBufferPointer, from: Endpoint, on: Datagrams, now: Now) {}
  func stalled(by: UInt64, now: Now) {}
}
