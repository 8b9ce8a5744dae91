import Control
import Glibc
import MeshLab
import RathenaTree

/// A real rAthena on three hosts of the operator: home behind a router, and two rented servers. Each has its own database.
/// The calling thread stays in home's namespace until `stop`.
final class NetworkMesh {
  /// Two towns with a shard each, and a third on the shard with all other maps.
  static let towns: [String] = ["prontera", "geffen", "payon"]
  static let patience: Double = 300
  private static let ports: ClosedRange<UInt16> = 7_000...7_999
  /// At which players reach the char-server while there is no mesh.
  private static let stockCharPort: UInt16 = 6_121

  let lab: Lab
  let play: LabPlay
  let rathena: LabRathena
  private let internet: LabInternet
  private let visit: LabVisit
  private let homeMachine: (namespace: LabNamespace, address: String)
  private var sites: [String: LabSite] = [:]
  private let homeSite: LabSite

  var home: Lab.Member { lab.members[0] }
  var servers: (login: String, char: String) {
    ("\(homeSite.address):\(rathena.loginPort)", "\(homeSite.address):\(rathena.doorPort)")
  }

  init(on internet: LabInternet, binaries: String, tree: String, hasFixedDoors: Bool, keepsFolder: Bool) throws {
    self.internet = internet
    homeSite = try internet.addSite()
    homeMachine = try homeSite.addMachine()
    visit = try LabVisit(homeMachine.namespace)
    var options = Lab.Options(binaries: binaries)
    (options.plays, options.rathena, options.keepsFolder) = (true, tree, keepsFolder)
    (options.profile, options.hasFixedDoors, options.trustClass) = ("lan", hasFixedDoors, 0)
    (options.address, options.ports) = (homeSite.address, NetworkMesh.ports)
    options.waivedRequirements = ["min_cpu_cores", "min_memory_gb"]
    lab = try Lab(options)
    guard let play = lab.play, let rathena = play.rathena else { throw LabError("the lab has no rAthena") }
    (self.play, self.rathena) = (play, rathena)
    sites[home.name] = homeSite
    home.address = "0.0.0.0"
    home.settings = [
      "network.advertise=\(homeSite.address)", "bridge.char_door=\(homeMachine.address):\(rathena.doorPort)",
    ]
    for ports in [home.port...home.port + 1, rathena.loginPort...rathena.doorPort] {
      try homeSite.forward(ports, to: homeMachine.address)
    }
    try homeSite.expose(rathena.address, at: rathena.loginPort, in: homeMachine.namespace)
  }

  func stop() {
    lab.stop()
    visit.end()
  }

  func site(of member: Lab.Member) -> LabSite { sites[member.name] ?? homeSite }

  /// Starts the hosts and publishes a world with the voters that `world build` chooses.
  func start() throws {
    let rented = try lab.admit(count: 2)
    if let cache = BuildProbe.userCacheFolder { try lab.shareBuildProfile(of: play.root, cacheFolder: cache) }
    try lab.start(home)
    for member in rented {
      let site = try internet.addSite()
      try start(member, at: site, in: site.namespace)
    }
    try awaitAgreement()
    let rules = lab.folder + "/network-shards.txt"
    try LabFiles.write(NetworkMesh.towns.dropLast().map { "shard \($0): \($0)\n" }.joined() + "auto 1\n", to: rules)
    try lab.publish(LabWorld(.rathena(play.root), shards: rules, voters: 0))
  }

  /// Runs `body` beside a stock map-server, which players reach as they reach home's door.
  func withStockServer<Value>(_ body: (LabProcess, (login: String, char: String)) throws -> Value) throws -> Value {
    let (charPort, mapPort) = (NetworkMesh.stockCharPort, NetworkMesh.stockCharPort + 1)
    try homeSite.forward(charPort...mapPort, to: homeMachine.address)
    try homeSite.expose(rathena.charServerAddress, at: charPort, in: homeMachine.namespace)
    try homeSite.expose("127.0.0.1:\(mapPort)", at: mapPort, in: homeMachine.namespace)
    let server = try rathena.startSingleMapServer(seenAt: (homeSite.address, mapPort))
    defer { _ = server.terminate(within: 30) }
    return try body(server, (servers.login, "\(homeSite.address):\(charPort)"))
  }

  /// A machine of the operator in home's LAN, with the role `door` and no forwarded port.
  func addNeighbour() throws -> Lab.Member {
    let member = try lab.admit()
    try start(member, at: homeSite, in: homeSite.addMachine().namespace)
    return member
  }

  /// A class 1 host behind a NAT that forwards nothing.
  func addVolunteer(isSymmetric: Bool) throws -> Lab.Member {
    let (member, site) = (try lab.admit(count: 1, with: [])[0], try internet.addSite())
    try start(member, at: site, in: site.addMachine(isSymmetric: isSymmetric).namespace)
    return member
  }

  private func start(_ member: Lab.Member, at site: LabSite, in namespace: LabNamespace) throws {
    (sites[member.name], member.namespace, member.address) = (site, namespace, "0.0.0.0")
    let visit = try LabVisit(namespace)
    defer { visit.end() }
    member.settings = [try rathena.ownDatabaseServer(for: member.name)]
    try lab.copyBuildProfile(from: home.folder + "/data/build-cache", to: member)
    try lab.start(member)
  }

  func awaitAgreement() throws {
    let running = lab.members.filter(\.isRunning)
    let agreement = lab.agree(on: running.count, among: running, within: NetworkMesh.patience)
    guard agreement.agreed else { throw LabError("no common view: \(agreement.missing)") }
  }

  // MARK: Looking

  var mapServers: [BridgeReply.MapServer] {
    (lab.ask(home, .bridge(.status), within: 5) as BridgeReply?)?.servers ?? []
  }

  var players: [PlayerReport] {
    (lab.ask(home, .bridge(.players(on: nil, after: 0)), within: 5) as PlayersReply?)?.players ?? []
  }

  /// The hosts of the serving map-servers, by shard.
  var owners: [String: String] {
    Dictionary(mapServers.filter { $0.state == .serving }.map { ($0.shard, $0.host.shown) }) { first, _ in first }
  }

  func processes(of member: Lab.Member) -> [pid_t] {
    LabProcess.running(with: member.folder + "/data/map-servers/").filter {
      readText("/proc/\($0)/comm") == "map-server\n"
    }
  }

  /// Waits until every shard has its replicas, a map-server and one standby.
  func settle() throws {
    let missing = lab.waitForOwners(copies: Lab.wantedCopies, within: NetworkMesh.patience).missing
    let isSettled = LabClock.wait(upTo: NetworkMesh.patience, every: 0.5) {
      let states = mapServers.map(\.state)
      return [.serving, .standby].allSatisfy { state in states.count { $0 == state } == NetworkMesh.towns.count }
        && states.count == 2 * NetworkMesh.towns.count
    }
    guard missing.isEmpty, isSettled else {
      throw LabError(
        "the mesh does not settle: \(missing + mapServers.map { "\($0.shard) \($0.host.shown) \($0.state)" })")
    }
  }

  func pin(_ shard: String, to member: Lab.Member) throws {
    try lab.pin(shard, to: member, within: NetworkMesh.patience)
    guard LabClock.wait(upTo: NetworkMesh.patience, every: 0.5, for: { owners[shard] == member.name }) else {
      throw LabError("\(shard) does not come to \(member.name)")
    }
  }

  func unpin(_ shard: String) {
    for member in lab.members { _ = try? lab.runControl(["unpin", shard, "--no-input", "--socket", member.socket]) }
  }
}
