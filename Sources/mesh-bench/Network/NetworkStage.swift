import Control
import Glibc
import MeshLab

/// Plays the scenes of the network benchmark, one after the other on the same mesh.
final class NetworkStage {
  private static let pingSeconds: Double = 20
  /// A host that has returned gets no shard for a minute.
  private static let holdDown: Double = 70

  private let mesh: NetworkMesh
  private let players: NetworkPlayers
  private var pings: [Double]?
  /// Resident bytes of each map-server.
  private var sizes: [UInt64]?
  private var lab: Lab { mesh.lab }

  init(_ mesh: NetworkMesh, _ players: NetworkPlayers) { (self.mesh, self.players) = (mesh, players) }

  func play(_ scene: NetworkScene) throws -> [NetworkOutcome] {
    try mesh.settle()
    if !players.arePresent, try players.logIn(at: mesh.servers) < NetworkPlayers.count {
      throw LabError("not all players get in")
    }
    switch scene {
    case .ping: pings = try measurePings()
    case .memory: sizes = lab.members.flatMap(mesh.processes).compactMap { ProcessCost(of: $0)?.resident }
    case .drain: return [try drain()]
    case .cutHome: return [try cutHome()]
    case .killHome: return [try kill(mesh.home, for: 45)]
    case .killHosts: return try lab.members[1...2].map { try kill($0, for: 20) }
    case .lan: return [try addNeighbour()]
    case .nat: return try addVolunteers()
    case .address: return [try changeAddress()]
    }
    return []
  }

  /// Stops the mesh, and completes the scenes that need a single stock map-server beside them.
  func compareWithStock() throws -> [NetworkOutcome] {
    guard pings != nil || sizes != nil else { return [] }
    try players.logOut()
    _ = lab.stopAll(within: 90)
    return try mesh.withStockServer { server, servers in
      guard try players.logIn(at: servers, isStock: true) == NetworkPlayers.count else {
        throw LabError("players miss the stock server")
      }
      let memory = ProcessCost(of: server.identifier)?.resident ?? 0
      let direct = try measurePings()[NetworkPlayers.count / 2]
      var outcomes: [NetworkOutcome] = []
      if let worst = pings?.last {
        let seen = "\(worst.shown) ms, against \(direct.shown) direct: \((worst / direct).shown) ×"
        outcomes.append(
          NetworkOutcome("ping of the worst-served player", seen, demands: [(worst <= 1.1 * direct, "more than 1.1 ×")])
        )
      }
      if let sizes {
        let total = sizes.reduce(0, +)
        outcomes.append(
          NetworkOutcome(
            "memory of map-servers, 3 shards",
            "\(total >> 20) MB in \(sizes.count), against \(memory >> 20): \((Double(total) / Double(memory)).shown) ×",
            demands: [(sizes.count == 2 * NetworkMesh.towns.count, "not one standby for each shard")]))
      }
      return outcomes
    }
  }

  private func measurePings() throws -> [Double] {
    LabClock.pause(NetworkStage.pingSeconds)
    return try players.logOut()
  }

  /// Gives the host a town with players, and leaves it there without a pin.
  private func giveTown(to member: Lab.Member) throws {
    guard !mesh.owners.values.contains(member.name) else { return }
    let owners = mesh.owners
    let town = NetworkMesh.towns.dropLast().first { town in owners.values.count { $0 == owners[town] } > 1 }
    try mesh.pin(town ?? NetworkMesh.towns[0], to: member)
    mesh.unpin(town ?? NetworkMesh.towns[0])
    try mesh.settle()
  }

  private func spread() throws { for member in lab.members.prefix(3) { try giveTown(to: member) } }

  private func drain() throws -> NetworkOutcome {
    let member = lab.members[1]
    try spread()
    let seen = try players.watch { [lab] in
      try lab.control(["drain", "--yes", "--no-input", "--for", "120s", "--socket", member.socket])
      guard member.process?.terminate(within: 90) == .exited(0) else { throw LabError("\(member.name) does not stop") }
    }
    try lab.start(member)
    try mesh.play.undrain(member)
    let guests = seen.count { $0.door == member.name }
    return NetworkOutcome(
      "`drain`, then stop",
      "\(guests) players had their door there, \(seen.disconnected) disconnected, longest wait \(seen.longestWait)",
      demands: [(guests > 0, "the door was empty"), (seen.disconnected == 0, "players were disconnected")])
  }

  private func cutHome() throws -> NetworkOutcome {
    try spread()
    let (before, home, site) = (mesh.owners, mesh.home.name, mesh.site(of: mesh.home))
    let seen = try players.watch {
      site.cut()
      LabClock.pause(3)
      site.reconnect()
      LabClock.pause(15)
    }
    let others = seen.filter { $0.door != home && $0.host != home }
    let taken = mesh.owners.count { $0.value == home && before[$0.key] != home }
    return NetworkOutcome(
      "home cut off for 3 s",
      "\(others.count) players elsewhere waited \(others.longestWait), the rest \(seen.longestWait); "
        + "\(seen.disconnected) disconnected; home took \(taken) shards",
      demands: [
        (others.allSatisfy { $0.longestWait < 2 }, "players elsewhere froze"), (taken == 0, "home took shards"),
        (seen.disconnected == 0, "players were disconnected"),
      ])
  }

  /// As a power failure: no connection is closed.
  private func kill(_ member: Lab.Member, for seconds: Double) throws -> NetworkOutcome {
    try spread()
    let (site, witness) = (mesh.site(of: member), lab.members[member === mesh.home ? 1 : 0])
    let serving = mesh.owners.filter { $0.value != member.name }.compactMap { shard, host in
      lab.members.first { $0.name == host }.flatMap { mesh.play.mapServer(of: shard, at: $0) }
    }
    var (verdict, resumed): (Verdict?, Double) = (nil, 0)
    let seen = try players.watch { [lab] in
      site.cut()
      member.process?.kill()
      LabClock.pause(seconds)
      verdict = lab.status(of: witness)?.verdict
    } restart: {
      site.reconnect()
      try lab.start(member)
    } recovery: { [mesh] in
      let start = LabClock.now
      _ = LabClock.wait(upTo: NetworkMesh.patience) { mesh.owners.count == NetworkMesh.towns.count }
      resumed = LabClock.now - start
    }
    let (lost, kept) = (seen.filter { $0.door == member.name }, seen.filter { $0.door != member.name })
    let stopped = serving.count { Glibc.kill($0, 0) != 0 }
    let recovery = member === mesh.home ? "; all shards take logins \(resumed.shown) s after its return" : ""
    let fate =
      players.usesConnect ? "waited \(lost.longestWait), \(lost.disconnected) disconnected" : "log in again"
    // A re-entry needs the bridge, so the players of home's shards wait for home.
    let reEntryLimit = member === mesh.home ? seconds + 10 : seconds
    defer { LabClock.pause(NetworkStage.holdDown) }
    return NetworkOutcome(
      "\(member === mesh.home ? "home" : member.name) loses power for \(Int(seconds)) s",
      "\(lost.count) players at its door \(fate); \(kept.count) others waited "
        + "\(kept.longestWait), \(kept.disconnected) disconnected; `status`: \(verdict?.health.rawValue ?? "no answer")"
        + recovery,
      demands: [
        (kept.disconnected == 0, "players at other doors were disconnected"),
        (!players.usesConnect || lost.disconnected == 0, "players at its door were disconnected"),
        (
          kept.allSatisfy { $0.longestWait < ($0.host == member.name ? reEntryLimit : 2) },
          "players at other doors froze"
        ),
        (stopped == 0, "\(stopped) serving map-servers were stopped"), (verdict?.health != .ok, "`status` says OK"),
      ])
  }

  private func addNeighbour() throws -> NetworkOutcome {
    let neighbour = try mesh.addNeighbour()
    try mesh.awaitAgreement()
    try mesh.pin(NetworkMesh.towns[0], to: neighbour)
    try players.logOut()
    let entered = try players.logIn(at: mesh.servers)
    mesh.unpin(NetworkMesh.towns[0])
    return NetworkOutcome(
      "a second host in home's LAN owns a town", "\(entered) of \(NetworkPlayers.count) internet players get in",
      demands: [(entered == NetworkPlayers.count, "players stay out")])
  }

  private func addVolunteers() throws -> [NetworkOutcome] {
    let start = LabClock.now
    let volunteers = try [false, true].map(mesh.addVolunteer)
    let haveWorld = LabClock.wait(upTo: NetworkMesh.patience, every: 0.5) {
      volunteers.allSatisfy { (lab.ask($0, .shards(.maps), within: 5) as MapsReply?)?.shards.isEmpty == false }
    }
    let (seconds, town) = (LabClock.now - start, NetworkMesh.towns[0])
    guard haveWorld else { throw LabError("the volunteers do not get the world") }
    let moves = try players.watch { [mesh] in for volunteer in volunteers { try mesh.pin(town, to: volunteer) } }
    mesh.unpin(town)
    try mesh.settle()
    let finding = (lab.ask(volunteers[1], .doctor(checks: ["nat"]), within: 20) as DoctorReply?)?.checks.first
    let owner = volunteers.first { $0.name == mesh.owners[town] }
    let site = mesh.site(of: owner ?? volunteers[1])
    let death = try players.watch {
      site.cut()
      (owner ?? volunteers[1]).process?.kill()
    }
    return [
      NetworkOutcome(
        "two volunteers behind NAT",
        "have the world after \(seconds.shown) s, and own a town in turn; \(moves.disconnected) disconnected; "
          + "`doctor`: \(finding?.sentence ?? "no answer")",
        demands: [
          (moves.disconnected == 0, "players were disconnected"),
          (finding?.sentence.contains("lets no connection in") == true, "`doctor` misses the NAT"),
        ]),
      NetworkOutcome(
        "the volunteer that owns the town loses power",
        "longest wait \(death.longestWait), \(death.disconnected) disconnected",
        demands: [(owner != nil, "the town had left"), (death.disconnected == 0, "players were disconnected")]),
    ]
  }

  /// Players follow a DNS name, so they log in at the new address.
  private func changeAddress() throws -> NetworkOutcome {
    try players.logOut()
    let start = LabClock.now
    try mesh.site(of: mesh.home).changeAddress()
    LabClock.pause(10)
    let address = mesh.site(of: mesh.home).address
    _ = LabClock.wait(upTo: NetworkMesh.patience, every: 0.5) {
      lab.status(of: mesh.home)?.own.address.hasPrefix(address + ":") == true
        && mesh.owners.count == NetworkMesh.towns.count
    }
    let entered = try players.logIn(at: mesh.servers)
    let seconds = LabClock.now - start
    try mesh.awaitAgreement()
    try mesh.settle()
    return NetworkOutcome(
      "home's public address changes",
      "\(entered) of \(NetworkPlayers.count) are in after \(seconds.shown) s; all replicas and standbys after "
        + "\((LabClock.now - start).shown) s", demands: [(entered == NetworkPlayers.count, "players stay out")])
  }
}
