package import RathenaProtocol
package import Wire

/// Keeps every bridge informed of this host's door, and probes doors for the serving bridge.
package struct DoorOffers {
  /// Doors behind the serving bridge's router, which that bridge cannot test from outside.
  package private(set) var addressesToProbe: [LinkAddress] = []

  /// The serving bridge's last word since the door began to drain or stop.
  package private(set) var clearance: DoorClearance?

  private var state: DoorOffer.State = .open
  private var roundTrips: [HostID: UInt16] = [:]
  private var probes: [LinkAddress: Bool] = [:]
  private var meter: UploadMeter = UploadMeter()
  private var sent: [HostID: DoorOffer] = [:]

  package init() {}

  /// Addresses of other machines are ignored, so that a bridge cannot use its doors to scan ports.
  package mutating func check(_ addresses: [LinkAddress], for bridge: HostID, in mesh: any MeshView) {
    let router = mesh.endpoint(of: bridge).flatMap(LinkAddress.init)?.ipv4
    addressesToProbe = addresses.filter { $0.ipv4 == router }
    probes = probes.filter { addressesToProbe.contains($0.key) }
  }

  package mutating func note(_ address: LinkAddress, isOpen: Bool) {
    if addressesToProbe.contains(address) { probes[address] = isOpen }
  }

  package mutating func note(_ clearance: DoorClearance) { if state.isClosing { self.clearance = clearance } }

  package mutating func linkDown(_ host: HostID) { sent[host] = nil }

  /// Sends the offer to each bridge that does not have it.
  package mutating func publish(
    _ site: DoorSite, state: DoorOffer.State = .open, bytesSent: UInt64 = 0, in mesh: any MeshView,
    into effects: inout RathenaEffects
  ) {
    if state != self.state { (self.state, clearance) = (state, nil) }
    measure(mesh)
    meter.note(bytesSent, at: mesh.now.monotonic)
    var offer = DoorOffer(
      publicPort: site.publicPort, local: Array(site.local.prefix(DoorOffer.addressLimit)),
      checks: addressesToProbe.compactMap { address in probes[address].map { DoorOffer.Check(address, isOpen: $0) } })
    (offer.state, offer.roundTrips) = (state, roundTrips)
    for bridge in mesh.hosts(withRole: .bridge) where mesh.reaches(bridge.id) {
      offer.upload = site.uplink.map(meter.upload)
      guard sent[bridge.id] != offer else { continue }
      sent[bridge.id] = offer
      effects.send(.offer(offer), toPeer: bridge.id)
    }
  }

  /// Small changes are ignored, so that jitter does not cause an offer every second.
  private mutating func measure(_ mesh: any MeshView) {
    let hosts = Set(mesh.placements.filter { $0.shard != .bridge }.flatMap(\.members)).subtracting([mesh.ownHost])
    let earlier = roundTrips
    roundTrips = [:]
    for host in hosts.sorted().prefix(DoorOffer.roundTripLimit) {
      guard let nanoseconds = mesh.roundTrip(to: host) else { continue }
      let now = UInt16(clamping: nanoseconds / Nanoseconds.milliseconds(1))
      roundTrips[host] = earlier[host].flatMap { max($0, now) - min($0, now) <= max(1, $0 / 8) ? $0 : nil } ?? now
    }
  }
}
