import Configuration
import Control
import EventLoop
import Gossip
import Logging
import NodeCore
import Wire

/// Keeps `network.advertise` current: it resolves a name again and again, and follows a public address that has changed.
package final class AddressWatch {
  enum News {
    case advertise(Endpoint, reason: String)
    case unresolved(name: String, reason: String)
    /// Peers should be asked where they see this host.
    case ask
  }

  /// Dynamic DNS records usually live for a minute.
  private static let period: UInt64 = Nanoseconds.seconds(20)
  /// While there is no answer yet.
  private static let retry: UInt64 = Nanoseconds.seconds(3)

  /// Nil until a name has been resolved.
  private(set) var current: Endpoint?

  private let host: String
  private let port: UInt16
  private let isName: Bool
  private let names: NameLookup
  private let tell: (News) -> Void
  /// For a public IPv4 address.
  private var followed: FollowedAddress?
  private var probes: DoorPorts?
  private var lastRound: UInt64?
  private var isUnresolved: Bool = false

  init(_ loop: Loop, _ advertised: Address, meshPort: UInt16, tell: @escaping (News) -> Void) {
    (host, port) = (advertised.host, advertised.port ?? meshPort)
    current = Endpoint(address: host, port: port)
    isName = current == nil
    names = loop.nameLookup()
    self.tell = tell
    guard let current, current.isIPv4, current.reach == .global else { return }
    followed = FollowedAddress(configured: current)
    probes = DoorPorts(loop) { [unowned self] address, isOpen in followed?.probed(address, isOpen: isOpen) }
  }

  /// Once a second. `source` is where peers see this host.
  func tick(at monotonic: UInt64, source: Endpoint?) {
    let pause = (isName ? current : source) == nil ? AddressWatch.retry : AddressWatch.period
    if lastRound.map({ monotonic &- $0 >= pause }) ?? true {
      lastRound = monotonic
      if isName { resolve() } else if followed != nil { tell(.ask) }
    }
    if let source { followed?.peersSee(source) }
    guard let followed else { return }
    probes?.tick(at: monotonic, followed.addressesToProbe)
    adopt(
      followed.current,
      reason: followed.current == followed.configured
        ? "the address in network.advertise works again"
        : "peers see it there, and network.advertise (\(host)) no longer answers. Set that to a DNS name")
  }

  package func close() { probes?.close() }

  private func resolve() {
    guard !names.isBusy else { return }
    do throws(UVError) {
      try names.lookUp(host, port: port) { [weak self] in self?.resolved($0) }
    } catch {
      resolved(.failure(error))
    }
  }

  private func resolved(_ result: Result<[Endpoint], UVError>) {
    // Installers give a machine's own name a loopback address in /etc/hosts. Without an address, peers' sightings count.
    let usable = ((try? result.get()) ?? []).filter { ![.unusable, .loopback].contains($0.reach) }
    // Game clients know only IPv4. A name with several addresses keeps the one in use.
    let found = usable.contains(where: \.isIPv4) ? usable.filter(\.isIPv4) : usable
    defer { isUnresolved = found.isEmpty }
    if let address = found.first(where: { $0 == current }) ?? found.first {
      adopt(address, reason: "\(host) resolves to it")
    } else if !isUnresolved {
      let reason =
        if case .failure(let error) = result { error.message } else { "it has no address here that others can reach" }
      tell(.unresolved(name: host, reason: reason))
    }
  }

  private func adopt(_ address: Endpoint, reason: String) {
    guard address != current else { return }
    current = address
    tell(.advertise(address, reason: reason))
  }
}

extension Shell {
  package func watchAddress() {
    addresses.watch = settings.network.advertised.map { advertised in
      AddressWatch(loop, advertised, meshPort: ports.endpoint.port) { [weak self] in self?.follow($0) }
    }
    if addresses.watch != nil { addresses.sparePort = SparePort(loop, beside: ports) }
  }

  /// Once a second.
  func keepAddress(at monotonic: UInt64) {
    guard let addressWatch = addresses.watch, !ending.hasBegun else { return }
    let source = node.membership.sourceAddress
    addressWatch.tick(at: monotonic, source: source)
    addresses.sparePort?.tick(at: monotonic, advertised: addressWatch.current, source: source)
  }

  private func follow(_ news: AddressWatch.News) {
    guard !ending.hasBegun else { return }
    switch news {
    case .ask: command(.askForSourceAddress)
    case .advertise(let endpoint, let reason):
      tell(
        Announcement(
          name: .nodeAddressObserved, level: .notice, subject: identity.host,
          text: "this host now advertises \(endpoint): \(reason)"))
      command(.setEndpoint(endpoint))
    case .unresolved(let name, let reason):
      tell(
        Announcement(
          name: .nodeNameUnresolved, level: .warning, health: .degraded, subject: identity.host,
          text: "network.advertise: `\(name)` is not used: \(reason)",
          code: .nameNotResolved))
    }
  }
}
