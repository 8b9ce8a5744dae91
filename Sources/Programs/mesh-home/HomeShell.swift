import Control
import Database
import DequeModule
import EventLoop
import Glibc
import HomeFailover
import HomeHost
import Wire

/// Runs `HomeReplica` on an event loop, and carries out its effects.
final class HomeShell {
  /// Milliseconds for a clean stop after the node has gone.
  private static let stopLimit: UInt64 = 60_000

  private let around: Surroundings
  private let (gate, tunnels): (HeldReplies, Tunnels)
  private let (database, cloning): (DatabaseRunner, Cloning)
  private let (servers, doors): (ServerRunner, Doors)
  private let (mirror, fitness): (FileMirror, TreeFitness)
  private var core: HomeReplica
  private var statusMaker: StatusMaker = StatusMaker()
  private var inputs: Deque<ReplicaInput> = []
  private var node: EventLoop.Stream?
  private var orders: SizedFrames = SizedFrames(limit: HomeOrder.sizeLimit)
  private var failure: Fault?

  init(_ site: HomeSite) throws(Fault) {
    // Each of the parts' lanes may block.
    setenv("UV_THREADPOOL_SIZE", "8", 1)
    unsetenv("NOTIFY_SOCKET")
    guard let loop = try? Loop() else { throw Fault(.failoverBlocked, ["reason": "no event loop can be made"]) }
    try site.server.writeClientOptions()
    if !site.isDatabaseOnly { try FileMirror.prepare(site) }
    core = HomeReplica(own: site.own, others: site.others, promise: try site.folder.promise())
    around = Surroundings(site, loop)
    (gate, tunnels, database) = (HeldReplies(), Tunnels(around), DatabaseRunner(around))
    (cloning, servers) = (Cloning(around, database), ServerRunner(around, control: database.control))
    (doors, mirror, fitness) = (
      Doors(around, tunnels, servers, gate: gate), FileMirror(around, tunnels), TreeFitness(around)
    )
  }

  /// Returns when the node has gone.
  func run() throws(Fault) {
    node = try? around.loop.inherit(socket: STDIN_FILENO, client: self)
    guard let node else { throw Fault(.failoverBlocked, ["reason": "the node's socket cannot be used"]) }
    node.writeLimit = 256 << 20
    around.tell = { if node.write(SizedFrames.framed($0.bytes)) == .refused { node.close() } }
    connectParts()
    if !around.site.isDatabaseOnly { fitness.check { [unowned self] in doors.listen(for: fitness.game) } }
    database.start()
    tick(0)
    around.loop.run(self)
    if let failure { throw failure }
  }

  private func connectParts() {
    database.report = { [unowned self] in feed($0) }
    cloning.report = { [unowned self] in feed($0) }
    gate.announce = { [unowned self] in feed(.reply(ticket: $0)) }
    servers.readinessChanged = { [unowned self] in
      if servers.readyGame == nil { doors.serversStopped() }
      around.tell(.serving(servers.readyGame != nil))
    }
    servers.suspectLogins = { [unowned self] in doors.dismissLogins() }
    servers.web.suspectClients = { [unowned self] in doors.dismissWebClients() }
    doors.route = { [unowned self] in
      guard let primary = core.primary(at: around.now), let term = core.promise?.term else { return .nowhere }
      return core.isPrimary ? .here : .there(primary, term: term)
    }
    tunnels.accept = { [unowned self] tunnel, service, term, address in
      if term == core.promise?.term { doors.serve(tunnel, service, from: address) } else { tunnel.reset() }
    }
  }

  private func tick(_ count: UInt64) {
    guard node != nil else { return }
    if around.site.isDatabaseOnly {
      doors.listenForReplication()
    } else {
      // A broken deploy must not cost a running home its role.
      feed(.canServe((fitness.isFit || servers.readyGame != nil) && !servers.isFailing))
      mirror.readStamp()
      if case .there(let primary, let term) = doors.route() { mirror.tick(primary: primary, term: term) }
    }
    feed(.tick)
    servers.web.tick()
    statusMaker.sample(core, around.site, now: around.now)
    if count % 2 == 0 {
      around.tell(.status(JSONLine.encode(statusMaker.status(core, around, clonedBytes: cloning.receivedBytes))))
    }
    if count % 240 == 0, let game = servers.readyGame {
      // The table exists only after the bridge's first link.
      servers.useTables(
        of: game,
        { tables in
          try? tables.expireEscrow()
          try? tables.followAttachments()
        }
      ) { _ in }
    }
    around.after(HomeReplica.tickPeriod) { [unowned self] in tick(count + 1) }
  }

  /// An effect may cause the next input at once, which waits for the effects before it.
  private func feed(_ input: ReplicaInput) {
    inputs.append(input)
    guard inputs.count == 1 else { return }
    while let next = inputs.first {
      for effect in core.handle(next, now: around.now) where failure == nil { carryOut(effect) }
      inputs.removeFirst()
      if node == nil { stopWhenSealed() }
    }
  }

  private func carryOut(_ effect: ReplicaEffect) {
    let (site, term) = (around.site, core.promise?.term ?? 0)
    switch effect {
    case .keep(let promise): keep(promise)
    case .send(let report):
      for host in site.others {
        tunnels.send(.facts(around.ownFacts), to: host)
        tunnels.send(.report(report), to: host)
      }
    case .seal:
      doors.resetDatabase()
      servers.whenStopped(database.prepareSeal())
    case .follow(let host, let expected):
      around.log("replicating from \(site.name(of: host)) in term \(term)")
      around.setProblem(of: "clone", nil)
      doors.source = (host, term)
      database.follow(term: expected)
    case .clone(let host): cloning.begin(from: host) { tunnels.open(.clone, at: host, term: term) }
    case .cancelClone: cloning.cancel()
    case .promote(let term, let log): database.promote(term: term, from: log)
    case .serve:
      around.log("this host's database is the primary of term \(term)")
      guard !site.isDatabaseOnly else { break }
      site.trees.trustBase()
      servers.start()
    case .stopServing:
      around.log("this host's database is no longer the primary")
      gate.discard()
      doors.resetDatabase()
      servers.stop()
    case .measure: database.measure(servers.readyGame ?? fitness.game)
    case .flush(let sequence): database.flush(upTo: sequence)
    case .pass(let ticket): gate.pass(upTo: ticket)
    case .handOver(let host): around.tell(.handOver(host))
    }
  }

  private func keep(_ promise: Promise) {
    for host in around.site.others { tunnels.reset(to: host) }
    mirror.pause()
    do throws(Fault) {
      try around.site.folder.store(promise)
    } catch {
      failure = error
      around.loop.stop()
    }
  }

  private func obey(_ order: HomeOrder) {
    switch order {
    case .owner(let epoch, let address):
      servers.address = address.isEmpty ? nil : address
      if around.site.isDatabaseOnly { feed(.canServe(epoch != nil)) }
      feed(.owner(epoch: epoch))
    case .packet(let host, let bytes):
      if let report = tunnels.receive(bytes, from: host) { feed(.report(report, from: host)) }
    case .linkDown(let host): tunnels.reset(to: host)
    case .restartServers: servers.restart()
    }
  }

  /// A primary that is sealed before it stops needs no clone later.
  private func stopWhenSealed() {
    guard !core.hasUnsealedWrites else { return }
    database.stop(signal: SIGTERM) { [unowned self] in around.loop.stop() }
  }
}

extension HomeShell: StreamClient {
  func received(_ bytes: UnsafeRawBufferPointer, on stream: EventLoop.Stream) {
    guard let list = try? orders.append(bytes).map({ try HomeOrder($0) }) else { return stream.close() }
    list.forEach(obey)
  }

  func ended(_ stream: EventLoop.Stream) { stream.close() }

  func closed(_ stream: EventLoop.Stream, _ error: UVError?) {
    node = nil
    around.after(HomeShell.stopLimit) { [unowned self] in around.loop.stop() }
    for host in around.site.others { tunnels.reset(to: host) }
    feed(.owner(epoch: nil))
  }
}

extension HomeShell: LoopClient {
  func due(_ timer: Wire.Timer, at: UInt64, now: Now) { around.fire(timer) }
  func turnEnded(now: Now) {}
  func received(_ datagram: UnsafeMutableRawBufferPointer, from: Endpoint, on: Datagrams, now: Now) {}
  func stalled(by: UInt64, now: Now) {}
}
