import HomeFailover
import HomeHost
import Wire

/// Streams between the home hosts, inside the nodes' links.
final class Tunnels {
  /// To each host.
  private static let limit: Int = 8_192
  private static let openLimit: UInt64 = 5_000

  /// Takes a tunnel that another host has opened, or resets it.
  var accept: (Tunnel, TunnelService, _ term: UInt32, _ address: UInt32) -> Void = { tunnel, _, _, _ in tunnel.reset() }
  private let around: Surroundings
  private let instance: UInt64 = .random(in: 0 ... .max)
  private var peerInstances: [HostID: UInt64] = [:]
  private var open: [HostID: [UInt64: Tunnel]] = [:]

  init(_ around: Surroundings) { self.around = around }

  func send(_ body: HomePacket.Body, to host: HostID) {
    around.tell(
      .packet(to: host, HomePacket(charter: around.site.server.charter.stamp, instance: instance, body).bytes))
  }

  func open(_ service: TunnelService, at host: HostID, term: UInt32, address: UInt32 = 0) -> Tunnel? {
    let number = UInt64.random(in: 0 ... .max)
    guard let tunnel = add(number, service, host) else { return nil }
    send(.open(tunnel: number, service, term: term, address: address), to: host)
    around.after(Tunnels.openLimit) { [weak tunnel] in if tunnel?.isAnswered == false { tunnel?.reset() } }
    return tunnel
  }

  /// Returns the packet's report, if it is one.
  func receive(_ bytes: [UInt8], from host: HostID) -> ReplicaReport? {
    guard around.site.others.contains(host), let packet = try? HomePacket(bytes),
      packet.charter == around.site.server.charter.stamp
    else { return nil }
    if peerInstances.updateValue(packet.instance, forKey: host) ?? packet.instance != packet.instance {
      reset(to: host)
    }
    switch packet.body {
    case .report(let report): return report
    case .facts(let facts): around.facts[host] = facts
    case .open(let number, let service, let term, let address):
      guard open[host]?[number] == nil, let tunnel = add(number, service, host) else { break }
      send(.credit(tunnel: number, 0), to: host)
      accept(tunnel, service, term, address)
    case .data(let number, let offset, let bytes):
      if let tunnel = open[host]?[number] {
        tunnel.take(bytes, at: offset)
      } else {
        send(.reset(tunnel: number), to: host)
      }
    case .end(let number, let offset): open[host]?[number]?.take(nil, at: offset)
    case .credit(let number, let count): open[host]?[number]?.take(credit: Int(count))
    case .reset(let number): open[host]?[number]?.close()
    }
    return nil
  }

  func reset(to host: HostID) { for tunnel in (open[host] ?? [:]).values { tunnel.reset() } }

  private func add(_ number: UInt64, _ service: TunnelService, _ host: HostID) -> Tunnel? {
    guard open[host]?.count ?? 0 < Tunnels.limit else { return nil }
    let tunnel = Tunnel(
      number, window: [.replication, .clone, .files].contains(service) ? 512 << 10 : 64 << 10,
      send: { [unowned self] in send($0, to: host) }, closed: { [unowned self] in open[host]?[number] = nil })
    open[host, default: [:]][number] = tunnel
    return tunnel
  }
}

final class Tunnel: Conduit {
  var receive: (ConduitEvent) -> Void = { _ in }
  var isPaused: Bool = false { didSet { giveCredit() } }
  private(set) var isAnswered: Bool = false
  private(set) var received: UInt64 = 0
  private let number: UInt64
  /// Bytes that may be under way in each direction.
  private let window: Int
  private let send: (HomePacket.Body) -> Void
  private var closed: (() -> Void)?
  private var unsent: ArraySlice<UInt8> = []
  private var sent: UInt64 = 0
  private var credit: Int
  private var owed: Int = 0
  private var (isEnding, hasSentEnd, isFinishing): (Bool, Bool, Bool) = (false, false, false)

  fileprivate init(
    _ number: UInt64, window: Int, send: @escaping (HomePacket.Body) -> Void, closed: @escaping () -> Void
  ) {
    (self.number, self.window, self.send, self.closed, credit) = (number, window, send, closed, window)
  }

  var backlog: Int { unsent.count }

  func write(_ bytes: [UInt8]) {
    guard closed != nil, !isEnding else { return }
    unsent += bytes
    flush()
  }

  func end() {
    isEnding = true
    flush()
  }

  func finish() {
    (isFinishing, isPaused) = (true, false)
    end()
  }

  func reset() {
    if closed != nil { send(.reset(tunnel: number)) }
    close()
  }

  fileprivate func close() {
    guard let closed = closed.take() else { return }
    closed()
    receive(.closed)
    (receive, unsent) = ({ _ in }, [])
  }

  /// Nil is the end.
  fileprivate func take(_ bytes: [UInt8]?, at offset: UInt64) {
    guard offset == received, owed + (bytes?.count ?? 0) <= window else { return reset() }
    received += UInt64(bytes?.count ?? 0)
    owed += bytes?.count ?? 0
    if !isFinishing { receive(bytes.map(ConduitEvent.data) ?? .ended) }
    giveCredit()
  }

  fileprivate func take(credit count: Int) {
    (isAnswered, credit) = (true, min(window, credit + count))
    flush()
    receive(.drained)
  }

  private func giveCredit() {
    guard closed != nil, !isPaused, owed >= window / 4 else { return }
    send(.credit(tunnel: number, UInt32(owed)))
    owed = 0
  }

  private func flush() {
    guard closed != nil else { return }
    while case let count = min(unsent.count, credit, HomePacket.dataLimit), count > 0 {
      send(.data(tunnel: number, offset: sent, Array(unsent.prefix(count))))
      unsent.removeFirst(count)
      (sent, credit) = (sent + UInt64(count), credit - count)
    }
    guard isEnding, unsent.isEmpty else { return }
    if !hasSentEnd { send(.end(tunnel: number, offset: sent)) }
    hasSentEnd = true
    if isFinishing { close() }
  }
}
