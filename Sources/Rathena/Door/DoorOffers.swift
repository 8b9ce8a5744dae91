package import RathenaProtocol
package import Wire

/// Keeps every bridge informed of this host's door, and probes doors for the serving bridge.
package struct DoorOffers {
  /// Doors behind the serving bridge's router, which that bridge cannot test from outside.
  package private(set) var addressesToProbe: [LinkAddress] = []

  private var probes: [LinkAddress: Bool] = [:]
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

  package mutating func linkDown(_ host: HostID) { sent[host] = nil }

  /// Sends the offer to each bridge that does not have it.
  package mutating func publish(_ site: DoorSite, in mesh: any MeshView, into effects: inout RathenaEffects) {
    let offer = DoorOffer(
      publicPort: site.publicPort, local: Array(site.local.prefix(DoorOffer.addressLimit)),
      checks: addressesToProbe.compactMap { address in probes[address].map { DoorOffer.Check(address, isOpen: $0) } })
    for bridge in mesh.hosts(withRole: .bridge) where bridge.revision >= .doors && sent[bridge.id] != offer {
      sent[bridge.id] = offer
      effects.send(.offer(offer), toPeer: bridge.id)
    }
  }
}
