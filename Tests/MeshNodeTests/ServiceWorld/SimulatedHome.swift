import Wire

/// A model of which home host is the serving bridge. It needs a majority of the home hosts, and keeps its lease for a
/// while after it has lost them. No two serve at once.
final class SimulatedHome {
  private static let lease = Nanoseconds.seconds(2)

  private(set) var changes = 0
  private let time: Timeline
  private let links: SimulatedLinks
  private let machines: [SimulatedMachine]
  private var holder: SimulatedNode?
  private var leaseEnd: UInt64 = 0

  init(_ machines: [SimulatedMachine], _ links: SimulatedLinks, _ time: Timeline) {
    self.machines = machines
    self.links = links
    self.time = time
  }

  var bridge: SimulatedNode? { holder?.isRunning == true && time.now < leaseEnd ? holder : nil }
  /// Only such a bridge can write to the database, or prove anything.
  var bridgeWithMajority: SimulatedNode? { bridge.flatMap { hasMajority($0.machine) ? $0 : nil } }

  /// Several times a second.
  func advance() {
    if bridge == nil, time.now >= leaseEnd + Nanoseconds.milliseconds(500) { move() }
    guard let bridge = bridgeWithMajority else { return }
    leaseEnd = time.now + SimulatedHome.lease
    for machine in machines where links.connects(machine, bridge.machine) { machine.node?.namedBridge = bridge.machine }
  }

  /// After a failure, or like `mesh-ctl home move`. The new bridge does not wait for its book.
  func move() {
    let candidates = machines.filter { $0.isHome && hasMajority($0) && $0.node !== bridge }.compactMap(\.node)
    guard !candidates.isEmpty, bridge === bridgeWithMajority else { return }
    let next = time.pick(candidates)
    holder = next
    leaseEnd = time.now + SimulatedHome.lease
    changes += 1
    time.note("\(next.machine.name) is the bridge")
  }

  private func hasMajority(_ machine: SimulatedMachine) -> Bool {
    2 * machines.count { $0.isHome && links.connects(machine, $0) } > machines.count { $0.isHome }
  }
}
