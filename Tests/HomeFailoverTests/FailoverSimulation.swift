import HomeFailover
import Wire

/// Three `HomeReplica`s with model databases, under crashes, power losses, lost disks, partitions and changes of owner.
final class FailoverSimulation {
  enum Violation: String {
    case lostWrite = "a primary lacks a confirmed write"
    case repeatedWrite = "a database has a write twice"
    case differentDatabases = "the databases differ in the end"
    case stuck = "no write is confirmed after the faults have ended"
  }

  private final class Host {
    let id: HostID
    var core: HomeReplica
    var promise: Promise?
    var database: ModelDatabase?
    /// Each rises when the tasks of the process, or of the database's role, become void.
    var (life, phase, clones) = (0, 0, 0)
    var (isUp, hasServed, isServing, canServe) = (true, false, false, true)
    var term: UInt32 = 0
    var tickets: [(ticket: UInt64, id: Int)] = []
    var frozenUntil: UInt64 = 0

    init(_ id: HostID, _ core: HomeReplica) { (self.id, self.core) = (id, core) }
  }

  private static let (faultTime, calmTime): (UInt64, UInt64) = (40_000, 40_000)

  private(set) var violation: Violation?
  private(set) var (confirmed, promotions) = (Set<Int>(), [(term: UInt32, ids: Set<Int>)]())
  private let bugs: FailoverBugs
  private let ids = (1...3).map { HostID(rawValue: $0) }
  private var hosts: [Host] = []
  private var chance: Chance
  private var queue = DeadlineQueue<() -> Void>()
  private var (now, epoch, lastWrite): (UInt64, UInt64, Int) = (0, 0, 0)
  private var owner = 0
  /// By pair of hosts.
  private var cutUntil: [Set<HostID>: UInt64] = [:]
  private var arrivals: [[HostID]: UInt64] = [:]

  init(seed: UInt64, bugs: FailoverBugs = []) {
    (chance, self.bugs) = (Chance(seed: seed), bugs)
    hosts = ids.map { Host($0, newCore($0, promise: nil)) }
    hosts[0].database = ModelDatabase()
  }

  func run() {
    for host in hosts { boot(host) }
    makeOwner(chance.below(3))
    after(0) { [self] in write() }
    after(2_000) { [self] in strike() }
    run(until: FailoverSimulation.faultTime + FailoverSimulation.calmTime / 2)
    let before = confirmed.count
    run(until: FailoverSimulation.faultTime + FailoverSimulation.calmTime + 3_000)
    if confirmed.count == before { fail(.stuck) }
    let lists = hosts.map { $0.database?.ids ?? [] }
    if lists.contains(where: { Set($0).count != $0.count }) { fail(.repeatedWrite) }
    if Set(lists).count != 1 { fail(.differentDatabases) }
    if !confirmed.isSubset(of: lists[owner]) { fail(.lostWrite) }
    queue.removeAll()
  }

  private func fail(_ found: Violation) { violation = violation ?? found }

  private func run(until end: UInt64) {
    while violation == nil, let at = queue.earliest, at <= end, let event = queue.popFirst(dueBy: at) {
      now = at
      event.element()
    }
  }

  private func after(_ delay: UInt64, _ action: @escaping () -> Void) { queue.insert(action, at: now + delay) }
  private func some(_ range: Range<UInt64>) -> UInt64 { range.lowerBound + chance.below(UInt64(range.count)) }

  /// Dropped if the host's process ends first, and delayed while the host is frozen.
  private func at(_ host: Host, after delay: UInt64, _ action: @escaping () -> Void) {
    after(delay) { [self, life = host.life] in
      guard life == host.life, host.isUp else { return }
      if now < host.frozenUntil { at(host, after: host.frozenUntil - now, action) } else { action() }
    }
  }

  private func task(_ host: Host, after delay: UInt64, _ action: @escaping () -> Void) {
    at(host, after: delay) { [phase = host.phase] in if phase == host.phase { action() } }
  }

  private func isLinked(_ first: Host, _ second: Host) -> Bool {
    first.isUp && second.isUp && now >= cutUntil[[first.id, second.id]] ?? 0
  }

  private func newCore(_ id: HostID, promise: Promise?) -> HomeReplica {
    HomeReplica(own: id, others: ids.filter { $0 != id }, promise: promise, bugs: bugs)
  }

  // MARK: The shell

  private func boot(_ host: Host) {
    (host.isUp, host.core) = (true, newCore(host.id, promise: host.promise))
    startDatabase(host)
    tick(host)
    if hosts[owner] === host, epoch > 0 { makeOwner(owner) }
  }

  private func tick(_ host: Host) {
    feed(host, .canServe(host.canServe || now > FailoverSimulation.faultTime))
    feed(host, .tick)
    at(host, after: HomeReplica.tickPeriod) { [self] in tick(host) }
  }

  private func startDatabase(_ host: Host) {
    (host.phase, host.hasServed) = (host.phase + 1, false)
    task(host, after: some(10..<600)) { [self] in feed(host, host.database == nil ? .databaseMissing : .databaseUp) }
  }

  private func feed(_ host: Host, _ input: ReplicaInput) {
    for effect in host.core.handle(input, now: now) { carryOut(effect, host) }
  }

  private func carryOut(_ effect: ReplicaEffect, _ host: Host) {
    switch effect {
    case .keep(let promise): host.promise = promise
    case .send(let report): for peer in hosts where peer !== host && isLinked(host, peer) { send(report, host, peer) }
    case .seal:
      host.phase += 1
      task(host, after: some(1..<100)) { [self] in
        guard let log = host.database?.seal(hasServed: host.hasServed) else { preconditionFailure("nothing to seal") }
        host.hasServed = false
        feed(host, .sealed(log))
      }
    case .follow(let source, _):
      host.phase += 1
      replicate(host, from: self.host(source), promise: host.promise, known: nil)
    case .clone(let source): clone(host, from: self.host(source))
    case .cancelClone: host.clones += 1
    case .promote(let term, let log): promote(host, term: term, log)
    case .serve: host.isServing = true
    case .stopServing: (host.isServing, host.tickets) = (false, [])
    case .measure:
      task(host, after: some(1..<4)) { [self] in
        feed(host, .measured(host.database?.position.sequence(in: host.term) ?? 0))
      }
    case .flush(let sequence):
      task(host, after: chance.happens(0.2) ? some(100..<900) : some(1..<20)) { [self] in
        host.database?.record(sequence)
        feed(host, .flushed(sequence))
      }
    case .pass(let ticket):
      for entry in host.tickets where entry.ticket <= ticket { confirm(entry.id, in: host.term) }
      host.tickets.removeAll { $0.ticket <= ticket }
    case .handOver(let next):
      after(some(20..<200)) { [self, epoch] in
        if epoch == self.epoch, hosts[owner] === host, let index = ids.firstIndex(of: next) { makeOwner(index) }
      }
    }
  }

  private func host(_ id: HostID) -> Host { hosts[Int(id.rawValue) - 1] }

  /// In order, as on a link.
  private func send(_ report: ReplicaReport, _ sender: Host, _ receiver: Host) {
    let arrival = max(arrivals[[sender.id, receiver.id]] ?? 0, now + some(1..<40))
    arrivals[[sender.id, receiver.id]] = arrival
    at(receiver, after: arrival - now) { [self] in feed(receiver, .report(report, from: sender.id)) }
  }

  /// A tunnel works only between hosts with the same term.
  private func reaches(_ host: Host, _ source: Host, _ promise: Promise?) -> Bool {
    isLinked(host, source) && now >= source.frozenUntil && source.promise?.term == promise?.term
  }

  private func replicate(_ host: Host, from source: Host, promise: Promise?, known: LogPosition?) {
    task(host, after: chance.happens(0.05) ? some(300..<2_000) : some(20..<150)) { [self] in
      guard let start = known ?? host.database?.replicationPosition else { return }
      var position = start
      if reaches(host, source, promise), let theirs = source.database {
        guard let missing = theirs.writes(after: start) else {
          return feed(host, .replicationStopped(isDiverged: true))
        }
        for write in missing {
          host.database?.append(write)
          position = position.advanced(to: write.sequence, in: write.term, server: 1)
        }
      }
      host.database?.flush()
      replicate(host, from: source, promise: promise, known: position)
      if position != known { feed(host, .applied(position)) }
    }
  }

  private func clone(_ host: Host, from source: Host) {
    at(host, after: some(200..<2_000)) { [self, clones = host.clones, promise = host.promise] in
      guard clones == host.clones, reaches(host, source, promise), source.core.isPrimary else {
        return feed(host, .cloneEnded(hasSucceeded: false))
      }
      host.database = source.database?.clone
      feed(host, .databaseDown)
      feed(host, .cloneEnded(hasSucceeded: true))
      startDatabase(host)
    }
  }

  private func promote(_ host: Host, term: UInt32, _ log: SealedLog) {
    host.phase += 1
    task(host, after: some(1..<50)) { [self] in
      guard let base = host.database?.promote(term: term, from: log) else { preconditionFailure("nothing to promote") }
      (host.term, host.hasServed) = (term, true)
      let ids = Set(host.database?.ids ?? [])
      promotions.append((term, ids))
      if confirmedTerms.contains(where: { $1 < term && !ids.contains($0) }) { fail(.lostWrite) }
      feed(host, .promoted(base: base))
    }
  }

  // MARK: The game

  private var confirmedTerms: [Int: UInt32] = [:]

  private func confirm(_ id: Int, in term: UInt32) {
    confirmed.insert(id)
    confirmedTerms[id] = term
    if promotions.contains(where: { $0.term > term && !$0.ids.contains(id) }) { fail(.lostWrite) }
  }

  /// Every host that takes itself for home gets writes.
  private func write() {
    for host in hosts where host.isUp && host.isServing && now >= host.frozenUntil {
      lastWrite += 1
      host.database?.write(lastWrite, in: host.term)
      host.tickets.append((UInt64(lastWrite), lastWrite))
      feed(host, .reply(ticket: UInt64(lastWrite)))
    }
    guard now < FailoverSimulation.faultTime + FailoverSimulation.calmTime else { return }
    after(now < FailoverSimulation.faultTime ? some(20..<300) : 2_000) { [self] in write() }
  }

  // MARK: Faults

  /// The earlier owner may hear of it much later.
  private func makeOwner(_ index: Int) {
    let earlier = hosts[owner]
    (owner, epoch) = (index, epoch + 1)
    at(hosts[index], after: 1) { [self, epoch] in feed(hosts[index], .owner(epoch: epoch)) }
    guard earlier !== hosts[index] else { return }
    at(earlier, after: some(1..<5_000)) { [self] in if hosts[owner] !== earlier { feed(earlier, .owner(epoch: nil)) } }
  }

  private func stop(_ host: Host, losesPower: Bool) {
    guard host.isUp else { return }
    (host.isUp, host.life, host.isServing, host.tickets, host.frozenUntil) = (false, host.life + 1, false, [], 0)
    if losesPower { host.database?.losePower(keeping: chance.below(3)) }
    after(some(100..<5_000)) { [self] in boot(host) }
  }

  private func strike() {
    let host = hosts[chance.happens(0.5) ? owner : chance.below(3)]
    let others = hosts.filter { $0 !== host }
    switch chance.below(9) {
    case 0 where host.isUp && host.database != nil:
      at(host, after: 0) { [self] in
        feed(host, .databaseDown)
        startDatabase(host)
      }
    case 1: stop(host, losesPower: true)
    case 2: for host in hosts { stop(host, losesPower: true) }
    // Two lost disks would lose confirmed writes.
    case 3 where others.allSatisfy { $0.database != nil }:
      stop(host, losesPower: true)
      (host.database, host.promise) = (nil, nil)
    case 4: for other in others { cutUntil[[host.id, other.id]] = now + some(500..<8_000) }
    case 5, 6: cutUntil[[host.id, others[chance.below(2)].id]] = now + some(500..<8_000)
    case 7: host.frozenUntil = max(host.frozenUntil, now + some(500..<6_000))
    default: host.canServe = chance.happens(0.7)
    }
    if chance.happens(0.6) { after(some(0..<2_000)) { [self] in makeOwner(chance.below(3)) } }
    if now < FailoverSimulation.faultTime { after(some(100..<5_000)) { [self] in strike() } }
  }
}
