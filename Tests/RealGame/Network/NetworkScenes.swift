import Control
import Glibc
import MeshLab
import SimulatedInternet

enum NetworkScene: String, CaseIterable {
  case ping, memory, drain
  case cutHome = "cut-home"
  case killHome = "kill-home"
  case killHosts = "kill-hosts"
  /// Only with fixed doors.
  case killOwner = "kill-owner"
  case lan, nat, address

  /// The others wait for minutes.
  static let quick: [NetworkScene] = [.ping, .memory, .drain, .cutHome]
}

/// What nine players notice with 40 ms between all sites and 1 % loss. Home is behind a router.
final class NetworkScenes {
  private typealias Demand = (holds: Bool, fault: String)

  static var plan: GamePlan {
    GamePlan(shards: "shard prontera: prontera\nshard geffen: geffen\nauto 1\n", network: .internet(roundTrip: 0.04))
  }
  private static let loss: Double = 0.01
  private static let pingSeconds: Double = 10
  /// A host that has returned gets no shard for a minute.
  private static let holdDown: Double = 70
  /// The memory of a shard with nearly all maps, as a multiple of the single map-server's.
  private static let largestShard: Double = 1.25
  /// Seconds that a player may wait for a step that no fault concerns.
  private static let freeze: Double = 2

  private let game: Game
  private let players: NetworkPlayers
  private var mesh: Mesh { game.mesh }

  init(_ game: Game, usesConnect: Bool) throws {
    (self.game, players) = (game, try NetworkPlayers(game, usesConnect: usesConnect))
    game.network.internet?.setLoss(NetworkScenes.loss)
  }

  func play(_ scenes: [NetworkScene]) throws {
    for scene in scenes {
      game.test(scene.rawValue, tolerating: scene == .cutHome ? [.finalStateUnsent] : []) {
        try mesh.settle()
        if !players.arePresent { try players.logIn(on: game.meshed) }
        let faults = try play(scene).filter { !$0.holds }.map(\.fault)
        guard faults.isEmpty else { throw LabError(faults.joined(separator: "; ")) }
      }
    }
  }

  private func play(_ scene: NetworkScene) throws -> [Demand] {
    switch scene {
    case .ping: try comparePings()
    case .memory: try compareMemory()
    case .drain: try drain()
    case .cutHome: try cutHome()
    case .killHome: try powerOff(mesh.home, for: 45)
    case .killHosts: try mesh.hosts[1...2].flatMap { try powerOff($0, for: 20) }
    case .killOwner: try powerOffOwner()
    case .lan: try addNeighbour()
    case .nat: try addVolunteers()
    case .address: try changeAddress()
    }
  }

  private func note(_ text: String) { Report.write("figure: " + text) }

  /// The hosts of the serving map-servers, by shard.
  private var owners: [String: String] {
    Dictionary(mesh.servers.filter { $0.state == .serving }.map { ($0.shard, $0.host.shown) }) { first, _ in first }
  }

  /// Gives each of the first three hosts a shard with players.
  private func spread() throws {
    for (shard, host) in zip(try mesh.shards(), mesh.hosts) { try mesh.move(shard.name, to: host) }
    try mesh.settle()
    // Players follow their shard to another door.
    var (doors, since) = ([String?](), LabClock.now)
    try mesh.wait(for: "the end of door changes") {
      let now = try mesh.players().map { $0.door?.name }
      if now != doors { (doors, since) = (now, LabClock.now) }
      return LabClock.now > since + 5
    }
  }

  /// A second hop would double the ping.
  private func comparePings() throws -> [Demand] {
    try spread()
    try players.logOut(of: game.meshed)
    let pings = try game.stages.map { stage in
      try players.logIn(on: stage)
      try game.loop.run(for: NetworkScenes.pingSeconds)
      return try players.logOut(of: stage)
    }
    let (direct, worst) = (pings[0][NetworkPlayers.count / 2], pings[1][NetworkPlayers.count - 1])
    note("ping of the worst-served player: \(worst.shown) ms; single map-server \(direct.shown) ms")
    return [(worst < 1.5 * direct, "a player's ping is \(worst.shown) ms instead of \(direct.shown)")]
  }

  /// A shard has a second standby while the hosts' load keeps changing its successor, so the figure counts only one.
  private func compareMemory() throws -> [Demand] {
    let shards = try mesh.shards().map(\.name)
    let sizes = shards.flatMap { shard in
      [mesh.serving(shard), mesh.standby(shard)].compactMap { $0?.mapServer(of: shard) }.map(Machine.megabytes)
    }
    let all = mesh.hosts.flatMap { $0.machine.processes(named: "map-server") }
    let single = game.single.rathena.process(of: .map).map(Machine.megabytes) ?? 0
    note(
      "memory of \(shards.count) map-servers and their standbys: \(Int(sizes.reduce(0, +))) MB, and "
        + "\(all.count - sizes.count) more standbys; single map-server \(Int(single)) MB")
    return [
      (sizes.count == 2 * shards.count, "only \(sizes.count) map-servers run for \(shards.count) shards"),
      (
        sizes.allSatisfy { $0 < NetworkScenes.largestShard * single },
        "a map-server needs \(Int(sizes.max() ?? 0)) MB instead of \(Int(single))"
      ),
    ]
  }

  private func drain() throws -> [Demand] {
    let host = mesh.hosts[1]
    try spread()
    try mesh.wait(for: "players at the door of \(host.name)") { try mesh.playerCount(atDoorOf: host) > 0 }
    let seen = try players.watch { [mesh] in
      try mesh.drain(host, waits: true)
      try Host.stopNodes(of: [host])
    }
    try host.startNode()
    try mesh.undrain(host)
    note("drain: \(seen.count { $0.door == host.name }) players had their door there; longest wait \(seen.longestWait)")
    return [(seen.disconnected == 0, "players were disconnected")]
  }

  private func cutHome() throws -> [Demand] {
    try spread()
    let (before, home) = (owners, mesh.home)
    let seen = try players.watch {
      try home.machine.cut()
      LabClock.pause(3)
      try home.machine.reconnect()
      LabClock.pause(15)
    }
    let others = seen.filter { $0.door != home.name && $0.host != home.name }
    note(
      "home cut off for 3 s: \(others.count) players elsewhere waited \(others.longestWait), all \(seen.longestWait)")
    return [
      (
        others.allSatisfy { $0.longestWait < NetworkScenes.freeze }, "players elsewhere froze for \(others.longestWait)"
      ),
      (!owners.contains { $0.value == home.name && before[$0.key] != home.name }, "home took shards"),
      (seen.disconnected == 0, "players were disconnected"),
    ]
  }

  private func powerOff(_ host: Host, for seconds: Double) throws -> [Demand] {
    try spread()
    let (shards, witness) = (owners, mesh.hosts[host === mesh.home ? 1 : 0])
    let serving = try shards.filter { $0.value != host.name }.keys.map(mesh.mapServer)
    var verdict: Verdict?
    let seen = try players.watch { [self] in
      try host.machine.powerOff()
      LabClock.pause(seconds)
      verdict = (try witness.ask(StatusRequest()) as StatusReply).verdict
      try mesh.boot(host)
      try mesh.wait(for: "all shards") { owners.count == shards.count }
    }
    let (lost, kept) = (seen.filter { $0.door == host.name }, seen.filter { $0.door != host.name })
    let stopped = serving.count { kill($0, 0) != 0 }
    note(
      "\(host.name) without power for \(Int(seconds)) s: \(lost.count) players at its door waited \(lost.longestWait), "
        + "\(kept.count) others \(kept.longestWait)")
    // A re-entry needs the bridge, so the players of home's shards wait until home has booted.
    let reEntryLimit = host === mesh.home ? 120 : seconds
    try game.loop.run(for: NetworkScenes.holdDown)
    return [
      (kept.disconnected == 0, "players at other doors were disconnected"),
      (!players.usesConnect || lost.disconnected == 0, "players at its door were disconnected"),
      (
        kept.allSatisfy { $0.longestWait < ($0.host == host.name ? reEntryLimit : NetworkScenes.freeze) },
        "players at other doors froze"
      ),
      (stopped == 0, "\(stopped) serving map-servers were stopped"), (verdict?.health != .ok, "`status` says OK"),
    ]
  }

  /// A fixed door is never on the host that owned the player's map at login.
  private func powerOffOwner() throws -> [Demand] {
    let host = mesh.hosts[1]
    try players.logOut(of: game.meshed)
    try mesh.move("prontera", to: host)
    try mesh.settle()
    try players.logIn(on: game.meshed)
    let seen = try players.watch(host.machine.powerOff).filter { $0.host == host.name }
    note("an owner loses power: its \(seen.count) players waited \(seen.longestWait)")
    return [(!seen.isEmpty, "nobody played there"), (seen.disconnected == 0, "its players were disconnected")]
  }

  /// A machine of the operator in home's LAN, without a forwarded port, owns a town.
  private func addNeighbour() throws -> [Demand] {
    guard let site = mesh.home.machine.site else { preconditionFailure("the plan has an internet") }
    let neighbour = try mesh.join(game.network.addMachine("neighbour", behind: site), trustClass: 0)
    try mesh.pin("prontera", to: neighbour)
    try players.logOut(of: game.meshed)
    try players.logIn(on: game.meshed)
    try mesh.unpin("prontera")
    return []
  }

  /// Two class 1 hosts behind NATs that forward nothing own a town in turn. Then the owner loses power.
  private func addVolunteers() throws -> [Demand] {
    guard let internet = game.network.internet else { preconditionFailure("the plan has an internet") }
    let volunteers = try [false, true].map { isSymmetric in
      let name = isSymmetric ? "carrier-nat" : "home-nat"
      return try mesh.join(
        game.network.addMachine(name, behind: internet.addSite(), isSymmetric: isSymmetric), trustClass: 1)
    }
    let moves = try players.watch { [mesh] in for volunteer in volunteers { try mesh.pin("prontera", to: volunteer) } }
    try mesh.settle()
    let finding = (try volunteers[1].ask(DoctorRequest(checks: ["nat"])) as DoctorReply).checks.first
    let death = try players.watch(volunteers[1].machine.powerOff)
    try mesh.unpin("prontera")
    note("a volunteer behind NAT loses power: longest wait \(death.longestWait)")
    return [
      (moves.disconnected == 0, "the moves disconnected players"),
      (finding?.sentence.contains("lets no connection in") == true, "`doctor` misses the NAT"),
      (death.disconnected == 0, "the failure disconnected players"),
    ]
  }

  /// Players follow a DNS name, so they log in at the new address.
  private func changeAddress() throws -> [Demand] {
    try players.logOut(of: game.meshed)
    let (start, shards) = (LabClock.now, try mesh.shards().count)
    try mesh.home.machine.site?.changeAddress()
    try game.loop.run(for: 10)
    try mesh.wait(for: "home's new address") {
      (try mesh.home.ask(StatusRequest()) as StatusReply).own.address.hasPrefix(mesh.home.machine.address + ":")
        && owners.count == shards
    }
    try players.logIn(on: game.meshed)
    note("home's address changes: all players are in after \((LabClock.now - start).shown) s")
    try mesh.settle()
    return []
  }
}
