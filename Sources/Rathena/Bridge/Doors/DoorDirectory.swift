import RathenaProtocol
import Wire

/// A map door at one of its addresses.
package struct DoorAddress {
  let host: HostID
  let address: LinkAddress
  /// The host has class 0.
  let isTrusted: Bool
}

/// The addresses of map doors, and the evidence that players can reach them.
///
/// A probe from this host proves a door on another line for the internet, and any door for this host's LAN. Doors behind
/// this host's own router are probed for the internet by witnesses: doors on other lines.
struct DoorDirectory {
  private struct Entry {
    let host: MeshHost
    let isOwn: Bool
    /// This host's door, or one that shares its public address.
    let isBehindOwnRouter: Bool
    let advertised: LinkAddress?
    /// Empty for a door on another line, whose private addresses mean other machines here.
    let local: [LinkAddress]

    var publicAddress: LinkAddress? { advertised?.isPublic == true ? advertised : local.first(where: \.isPublic) }

    /// The own door is probed only to learn whether the router lets its LAN in by the public address.
    var addressesToProbe: [LinkAddress] {
      isOwn ? [advertised].compactMap(\.self).filter(\.isPublic) : [advertised].compactMap(\.self) + local
    }

    func door(at address: LinkAddress?) -> DoorAddress? {
      address.map { DoorAddress(host: host.id, address: $0, isTrusted: host.trustClass == 0) }
    }
  }

  /// One honest witness is enough, and each costs two connections a minute.
  private static let witnessLimit: Int = 3

  private var site: DoorSite = DoorSite()
  private var offers: [HostID: DoorOffer] = [:]
  private var probes: [LinkAddress: Bool] = [:]
  /// What each witness was last asked to probe.
  private var witnesses: [HostID: [LinkAddress]] = [:]
  private var closed: Set<HostID> = []

  mutating func note(_ offer: DoorOffer, of host: HostID) { offers[host] = offer }

  mutating func note(_ address: LinkAddress, isOpen: Bool) { probes[address] = isOpen }

  /// The door's addresses stay known, because players may still reach it.
  mutating func linkDown(_ host: HostID) {
    witnesses[host] = nil
    offers[host]?.checks = []
    offers[host]?.state = .open
  }

  func upload(of host: HostID) -> DoorOffer.Upload? { offers[host]?.upload }

  func state(of host: HostID) -> DoorOffer.State {
    let offered = offers[host]?.state ?? .open
    return offered != .stopping && site.drained.contains(host) ? .draining : offered
  }

  /// Whether the door's players are to change doors now. A drain waits for the next bridge if this one is about to end.
  func mustLeave(_ host: HostID, isEnding: Bool) -> Bool {
    state(of: host) == .stopping || state(of: host) == .draining && !isEnding
  }

  /// Whether a living door has room and has not been found closed. Probes do not cover rAthena's map port or a proxy.
  func hasOpenDoor(_ mesh: any MeshView) -> Bool {
    mesh.hosts(withRole: .door).contains { host in
      let hasOtherRoute = site.home?.proxy != nil || host.id == mesh.ownHost && site.stockPort != nil
      return mesh.isAlive(host.id) && state(of: host.id) != .full && (hasOtherRoute || !closed.contains(host.id))
    }
  }

  /// In milliseconds. Nil until the door has reported it.
  func roundTrip(from door: HostID, to owner: HostID) -> Int? {
    door == owner ? 0 : offers[door]?.roundTrips[owner].map(Int.init)
  }

  /// Once a second, with all hosts that are doors. Returns the doors that have been found closed, or open again.
  mutating func refresh(
    _ site: DoorSite, hosts: [MeshHost], isServing: Bool, _ mesh: any MeshView, _ effects: inout RathenaEffects
  ) -> [(host: HostID, isOpen: Bool)] {
    self.site = site
    let entries = entries(of: hosts, mesh)
    let wanted = Set(entries.flatMap(\.addressesToProbe))
    offers = offers.filter { mesh.host($0.key).roles.contains(.door) }
    probes = probes.filter { wanted.contains($0.key) }
    closed = closed.filter { mesh.host($0).roles.contains(.door) }
    // Only a serving bridge is obeyed, so the next term starts afresh.
    if isServing { instructWitnesses(among: entries, mesh, &effects) } else { witnesses = [:] }
    return entries.compactMap { entry in
      guard let isOpen = verdict(on: entry, mesh) else { return nil }
      let hasChanged = isOpen ? closed.remove(entry.host.id) != nil : closed.insert(entry.host.id).inserted
      return hasChanged ? (entry.host.id, isOpen) : nil
    }
  }

  /// Keeps up to `witnessLimit` doors on other lines probing, those of class 0 first.
  private mutating func instructWitnesses(among entries: [Entry], _ mesh: any MeshView, _ effects: inout RathenaEffects)
  {
    let all = entries.filter(\.isBehindOwnRouter).flatMap { entry -> [LinkAddress] in
      guard entry.isOwn, let own = advertised(entry.host.id, mesh) else { return [entry.advertised].compactMap(\.self) }
      return [own.port, site.stockPort].compactMap { $0.map { LinkAddress(ipv4: own.ipv4, port: $0) } }
    }
    let addresses = Array(all.filter(\.isPublic).prefix(DoorOffer.addressLimit))
    let outside = entries.filter { !$0.isBehindOwnRouter && $0.publicAddress != nil && mesh.reaches($0.host.id) }
    let chosen = outside.map(\.host).sorted { ($0.trustClass, $0.id) < ($1.trustClass, $1.id) }
      .prefix(DoorDirectory.witnessLimit).map(\.id)
    for host in Set(witnesses.keys).union(chosen).sorted() {
      let wanted = chosen.contains(host) ? addresses : []
      guard wanted != witnesses[host] ?? [] else { continue }
      witnesses[host] = wanted.isEmpty ? nil : wanted
      effects.send(.order(.check(wanted)), to: host)
    }
  }

  func addressesToProbe(_ mesh: any MeshView) -> [LinkAddress] { entries(mesh).flatMap(\.addressesToProbe) }

  /// The doors that have been shown to work from this side.
  func doors(for side: PlayerSide, _ mesh: any MeshView) -> [DoorAddress] {
    let entries = entries(mesh)
    if case .lan(let client) = side {
      // A client on this machine may be the end of a tunnel, which leads nowhere else.
      let isHere = Endpoint(ipv4: client, port: 0).reach == .loopback
      return entries.filter { $0.isOwn || !isHere }.compactMap { $0.door(at: address(of: $0, inLANOf: client)) }
    }
    if let proxied = proxiedDoor(among: entries) { return [proxied] }
    let open = entries.filter { $0.publicAddress != nil && verdict(on: $0, mesh) ?? $0.isOwn }
    guard open.isEmpty, side == .unknown else { return open.compactMap { $0.door(at: $0.publicAddress) } }
    return entries.compactMap { $0.door(at: address(of: $0, inLANOf: nil)) }
  }

  /// Every address that has been shown to work from some side. A client that can measure them finds its own.
  func provenDoors(_ mesh: any MeshView) -> [DoorAddress] {
    let entries = entries(mesh)
    if let proxied = proxiedDoor(among: entries) { return proxied.address.ipv4 == 0 ? [] : [proxied] }
    let local = entries.compactMap { $0.door(at: address(of: $0, inLANOf: nil)) }
    return doors(for: .internet, mesh) + local.filter { !$0.address.isPublic }
  }

  /// Behind a proxy, players must not learn or need any other address.
  private func proxiedDoor(among entries: [Entry]) -> DoorAddress? {
    guard let proxy = site.home?.proxy, let entry = entries.first(where: { $0.host.id == site.home?.origin }) else {
      return nil
    }
    return DoorAddress(host: entry.host.id, address: proxy, isTrusted: entry.host.trustClass == 0)
  }

  /// All living doors, or those with a public address if there are any.
  func unprovenDoors(_ mesh: any MeshView) -> [DoorAddress] {
    let doors = entries(mesh).compactMap { $0.door(at: $0.publicAddress ?? $0.advertised ?? $0.local.first) }
    return doors.contains(where: \.address.isPublic) ? doors.filter(\.address.isPublic) : doors
  }

  private func entries(_ mesh: any MeshView) -> [Entry] { entries(of: mesh.hosts(withRole: .door), mesh) }

  private func advertised(_ host: HostID, _ mesh: any MeshView) -> LinkAddress? {
    mesh.endpoint(of: host).flatMap(LinkAddress.init).map {
      LinkAddress(ipv4: $0.ipv4, port: offers[host]?.publicPort ?? $0.port &+ 1)
    }
  }

  private func entries(of hosts: [MeshHost], _ mesh: any MeshView) -> [Entry] {
    let own = advertised(mesh.ownHost, mesh)
    let isOwnHostADoor = mesh.host(mesh.ownHost).roles.contains(.door)
    return hosts.filter { mesh.isAlive($0.id) }.map { host in
      let (isOwn, address) = (host.id == mesh.ownHost, advertised(host.id, mesh))
      let isBehindOwnRouter = isOwn || address?.isPublic == true && address?.ipv4 == own?.ipv4
      // A router may show a neighbour at this host's port, but forwards that port here.
      let isTaken = !isOwn && isOwnHostADoor && address == own
      let port = isOwn ? stockPort(beside: address, mesh) : nil
      func forPlayers(_ address: LinkAddress) -> LinkAddress {
        LinkAddress(ipv4: address.ipv4, port: port ?? address.port)
      }
      return Entry(
        host: host, isOwn: isOwn, isBehindOwnRouter: isBehindOwnRouter,
        advertised: isTaken ? nil : address.map(forPlayers),
        local: isBehindOwnRouter ? offers[host.id]?.local.map(forPlayers) ?? [] : [])
    }
  }

  /// Firewalls, tunnels and proxies already admit rAthena's map port. It is used unless only the door's own port works.
  private func stockPort(beside advertised: LinkAddress?, _ mesh: any MeshView) -> UInt16? {
    guard let port = site.stockPort, site.publicPort == nil else { return nil }
    guard let advertised, testimony(on: advertised, mesh) == true else { return port }
    return testimony(on: LinkAddress(ipv4: advertised.ipv4, port: port), mesh) == false ? nil : port
  }

  /// Whether witnesses have reached the address. Nil without evidence.
  private func testimony(on address: LinkAddress, _ mesh: any MeshView) -> Bool? {
    var isDenied = false
    for (host, offer) in offers {
      guard let check = offer.checks.first(where: { $0.address == address }) else { continue }
      if check.isOpen { return true }
      // A volunteer must not be able to draw all players to its own door.
      if mesh.host(host).trustClass == 0 { isDenied = true }
    }
    return isDenied ? false : nil
  }

  /// Whether the door's public address works, or else its advertised one. Nil without evidence.
  private func verdict(on entry: Entry, _ mesh: any MeshView) -> Bool? {
    guard let address = entry.publicAddress ?? entry.advertised else { return nil }
    guard entry.isBehindOwnRouter else { return probes[address] }
    // Many routers do not let their LAN in by the public address, so only a success means anything.
    return testimony(on: address, mesh) ?? (probes[address] == true ? true : nil)
  }

  /// `client` is nil for one on this machine.
  private func address(of entry: Entry, inLANOf client: UInt32?) -> LinkAddress? {
    if entry.isOwn, let line = client.flatMap(site.subnet), let port = (entry.local.first ?? entry.advertised)?.port {
      return LinkAddress(ipv4: line.mapAddress, port: port)
    }
    func works(_ address: LinkAddress) -> Bool {
      guard probes[address] == true || entry.isOwn && (!address.isPublic || entry.local.contains(address)) else {
        return false
      }
      guard let client, !address.isPublic else { return true }
      return address.endpoint.reach != .loopback && interface(towards: address.ipv4) == interface(towards: client)
    }
    return ([entry.advertised].compactMap(\.self) + entry.local).first(where: works)
  }

  /// This host's address with the longest common prefix. It tells a LAN from a VPN on the same machine.
  private func interface(towards address: UInt32) -> UInt32? {
    site.local.map(\.ipv4).min { $0 ^ address < $1 ^ address }
  }
}
