import NodeCore
import SecureChannel
import Wire

/// A model of the links between nodes. Like TCP, a link keeps the order, and delivers what it has held after a short
/// cut. Its ends notice a cut or a crash only after a timeout.
final class SimulatedLinks {
  private final class Link {
    let ends: [SimulatedNode]
    var lastArrival: UInt64 = 0
    var held: [() -> Void] = []
    var endsAt: UInt64?

    init(_ ends: [SimulatedNode]) { self.ends = ends }
  }

  private struct Cut {
    let side: Set<Int>
    let other: Set<Int>
    let until: UInt64
  }

  private let time: Timeline
  private let machines: [SimulatedMachine]
  /// By `key`.
  private var links: [Link?]
  private var cuts: [Cut] = []

  init(_ machines: [SimulatedMachine], _ time: Timeline) {
    self.machines = machines
    self.time = time
    links = Array(repeating: nil, count: machines.count * machines.count)
  }

  func cut(_ side: Set<Int>, from other: Set<Int>, for span: UInt64) {
    cuts.append(Cut(side: side, other: other, until: time.now + span))
  }

  func heal() { cuts = [] }

  /// As the node believes.
  func peers(of node: SimulatedNode) -> [SimulatedMachine] {
    machines.filter { other in links[key(node.machine, other)]?.ends.contains { $0 === node } == true }
  }

  /// In truth.
  func connects(_ one: SimulatedMachine, _ other: SimulatedMachine) -> Bool {
    one === other ? one.node != nil : links[key(one, other)].map(works) ?? false
  }

  /// Dropped without a link.
  func send(from node: SimulatedNode, to host: HostID, _ arrive: @escaping (SimulatedNode) -> Void) {
    if host == node.machine.id { return node.later(0...0) { arrive(node) } }
    guard let other = peers(of: node).first(where: { $0.id == host }), let link = links[key(node.machine, other)]
    else { return }
    let receiver = link.ends[link.ends[0] === node ? 1 : 0]
    time.noteMessage(from: node.machine.index, to: other.index)
    link.lastArrival = max(link.lastArrival, time.now + time.span(1...60))
    time.schedule(at: link.lastArrival) { [unowned self] in
      guard links[key(node.machine, other)] === link else { return }
      link.held.append { arrive(receiver) }
      deliver(link)
    }
  }

  /// Several times a second.
  func advance() {
    cuts.removeAll { $0.until <= time.now }
    for one in machines {
      for other in machines[(one.index + 1)...] { advance(one, other) }
    }
  }

  private func advance(_ one: SimulatedMachine, _ other: SimulatedMachine) {
    let nodes = isCut(one, other) ? [] : [one.node, other.node].compactMap { $0 }
    guard let link = links[key(one, other)] else {
      guard nodes.count == 2, time.chance.happens(0.5) else { return }
      links[key(one, other)] = Link(nodes)
      nodes[0].follow(.channel(.linkUp(other.id)))
      return nodes[1].follow(.channel(.linkUp(one.id)))
    }
    guard !works(link) else {
      link.endsAt = nil
      return deliver(link)
    }
    let end = link.endsAt ?? time.now + time.span(5_000...8_000)
    link.endsAt = end
    // A host that has restarted replaces its old link at once.
    guard time.now >= end || nodes.count == 2 else { return }
    links[key(one, other)] = nil
    link.ends[0].follow(.channel(.linkDown(other.id)))
    link.ends[1].follow(.channel(.linkDown(one.id)))
  }

  private func deliver(_ link: Link) {
    while works(link), !link.held.isEmpty { link.held.removeFirst()() }
  }

  private func works(_ link: Link) -> Bool {
    link.ends[0].isRunning && link.ends[1].isRunning && !isCut(link.ends[0].machine, link.ends[1].machine)
  }

  private func isCut(_ one: SimulatedMachine, _ other: SimulatedMachine) -> Bool {
    cuts.contains {
      $0.side.contains(one.index) && $0.other.contains(other.index)
        || $0.side.contains(other.index) && $0.other.contains(one.index)
    }
  }

  private func key(_ one: SimulatedMachine, _ other: SimulatedMachine) -> Int {
    min(one.index, other.index) * machines.count + max(one.index, other.index)
  }
}
