import Control
import Glibc
import MeshLab
import WorldData

/// The mesh under test. It is made and steered only with the operator's commands.
///
/// On the thread of its `GameLoop`, clients play on during every wait.
final class Mesh {
  /// Seconds for map-servers to load on a busy machine.
  static let loadingLimit: Double = 600
  /// Seconds between one player's failovers. A door may disconnect one who loses more than 8 map-servers a minute.
  static let failoverPause: Double = 8.5

  /// Home's tree, database, login-server and char-server.
  let rathena: Rathena
  /// Home is first.
  private(set) var hosts: [Host]
  /// From `home enable` on, rAthena's servers and the database may run on any host.
  var hasFailover: Bool = false
  /// A host that has dropped out gets no shard for minutes, so `pinTowns` leaves it out.
  var distrusted: Host?
  /// With failover, the host that was home at the last look.
  var activeHome: Host? { didSet { rathena.replicatedAt = activeHome } }
  private let plan: GamePlan
  private let release: String
  private let draws: [String]
  /// The value of `--game`.
  private let game: String?
  private let loop: GameLoop
  /// See `GamePlan.hasOneToken`.
  private var sharedToken: String?
  /// The accounts of those hosts whose contributor plays.
  private var contributors: [String: Int] = [:]

  init(_ rathena: Rathena, plan: GamePlan, release: String, draws: [String], game: String? = nil, loop: GameLoop) throws
  {
    (self.rathena, self.plan, self.release, self.loop) = (rathena, plan, release, loop)
    (self.draws, self.game) = (draws, game)
    hosts = [try Host(on: rathena.machine, trustClass: 0, release: release, draws: draws, game: game, loop: loop)]
    if game == nil { try Files.append("a passphrase for an hour\n", to: passphraseFile) }
  }

  var home: Host { activeHome ?? hosts[0] }
  var ownHosts: [Host] { hosts.filter { $0.trustClass == 0 } }
  private var passphraseFile: String { rathena.machine.folder + "/passphrase" }
  var passphrase: [String] { ["--passphrase-file", passphraseFile] }
  private var settings: [String] { plan.settings.flatMap { ["--set", $0] } }

  // MARK: The operator's commands

  func setUp(_ options: [String] = []) throws {
    var options: [String] = skippingTrial(options)
    if let rules = plan.shards {
      try Files.replace(home.directory + "/shards.txt", with: rules)
      options += ["--shards", home.directory + "/shards.txt"]
    }
    try home.control(["setup", rathena.tree.root, "--yes"] + options + passphrase + settings)
  }

  @discardableResult
  func join(_ machine: Machine, trustClass: Int, contributor: Int? = nil, key: [String]? = nil) throws -> Host {
    let host = try Host(on: machine, trustClass: trustClass, release: release, draws: draws, game: game, loop: loop)
    hosts.append(host)
    contributors[host.name] = contributor
    try invite(host, key: key)
    return host
  }

  /// - Parameter key: the options that unlock the operator key, if it is not in home's folder.
  func invite(_ host: Host, key: [String]? = nil) throws {
    let number = contributors[host.name] ?? 3_000_000 + (hosts.firstIndex { $0 === host } ?? 0)
    let terms =
      host.trustClass == 0 ? ["--class", "0"] : ["--contributor", "\(number)", "--class", "\(host.trustClass)"]
    let count: [String] = plan.hasOneToken ? ["--hosts", "\(plan.hosts.count)"] : []
    let token: String =
      try sharedToken ?? (home.control(json: ["invite"] + terms + count + (key ?? passphrase)) as InviteReply).token
    if plan.hasOneToken { sharedToken = token }
    try host.control(["join", token, "--name", host.name, "--yes"] + settings)
  }

  /// For a host that is revoked. Its machine stays off.
  func remove(_ host: Host) throws {
    try host.machine.powerOff()
    hosts.removeAll { $0 === host }
  }

  /// Leaves only an empty database server on home's machine. Returns its administrator's option file.
  func wipe() throws -> String {
    for host in hosts { try host.machine.powerOff() }
    for host in hosts {
      try Command.demand(["rm", "-rf", host.nodeFolder], folder: host.machine.folder)
      try host.machine.reconnect()
    }
    return try rathena.wipe()
  }

  /// Wipes every machine, and restores the backup on home's.
  func restore(_ backup: String, options: [String]? = nil, isInterrupted: Bool = false) throws {
    let administrator = try wipe()
    let words =
      ["restore", backup, rathena.tree.root, "--yes", "--client-options", administrator] + (options ?? passphrase)
    if isInterrupted { try InterruptedRestore(mesh: self, loop: loop).play(words) } else { try home.control(words) }
  }

  /// Returns how the command ended, because some deploys must fail.
  func deploy(_ options: [String] = []) throws -> Command.Output {
    try home.run(["deploy", "--yes"] + skippingTrial(options) + passphrase)
  }

  private func skippingTrial(_ options: [String]) -> [String] {
    plan.rehearses || options.contains("--no-trial") ? options : options + ["--no-trial"]
  }

  /// Runs a command that only the steward accepts.
  func order(_ arguments: [String]) throws {
    var refusal = ""
    try loop.wait(for: "a host that accepts `\(arguments.joined(separator: " "))`: \(refusal)", upTo: 120, every: 1) {
      try hosts.contains { host in
        guard host.node != nil else { return false }
        let result = try host.run(arguments + ["--no-input"])
        refusal = result.errors
        return result.status == 0
      }
    }
  }

  /// Returns once the host serves the shard.
  func pin(_ shard: String, to host: Host) throws {
    try order(["pin", shard, host.name, "--yes"])
    try wait(for: "\(shard) to move to \(host.name)") { serving(shard) === host }
  }

  /// Prontera is on home. Geffen and Payon are on one other host each.
  func pinTowns() throws {
    let pins: [(String, Host)] = zip(ShardLayout.townNames, hosts).filter { $1 !== distrusted }
    for (town, host) in pins { try order(["pin", town, host.name, "--yes"]) }
    try settle()
    // The trust analysis may keep a town from a volunteer.
    for (town, host) in pins { try wait(for: "\(town) to move to \(host.name)") { serving(town) === host } }
  }

  func unpin(_ shard: String) throws { try order(["unpin", shard]) }

  /// Leaves no pin, so the shard does not return after a later failover.
  func move(_ shard: String, to host: Host) throws {
    guard serving(shard) !== host else { return }
    try pin(shard, to: host)
    try unpin(shard)
  }

  /// Moves the shard to the host of its standby.
  func move(_ shard: String) throws {
    guard let next = standby(shard) else { throw LabError("\(shard) has no standby") }
    try move(shard, to: next)
  }

  /// With `waits`, returns once the host may be stopped.
  func drain(_ host: Host, waits: Bool) throws {
    try host.control(
      ["drain", "--yes", "--no-input"] + (waits ? ["--for", "\(Int(Mesh.loadingLimit))s"] : ["--detach"]))
  }

  func undrain(_ host: Host) throws { try host.control(["undrain"]) }

  // MARK: Faults

  func killMapServer(of shard: String) throws { kill(try mapServer(of: shard), SIGKILL) }

  /// Kills the standbys too, and returns once the bridge has noticed.
  func killAllMapServers(of shard: String) throws {
    let epoch = servers.first { $0.shard == shard && $0.state == .serving }?.epoch
    for process in mapServers(of: shard) { kill(process, SIGKILL) }
    try wait(for: "the bridge to notice", every: 0.05) {
      !servers.contains { $0.shard == shard && $0.state == .serving && $0.epoch == epoch }
    }
  }

  /// Starts what an operator starts at boot, after `Machine.powerOff`.
  func boot(_ host: Host) throws {
    try host.machine.reconnect()
    if host === home {
      try rathena.startDatabase()
      try startAtHome([.login, .char])
    }
    try host.startNode()
  }

  /// As the manual tells an operator's own units to.
  func startAtHome(_ servers: [Rathena.Server]) throws {
    try rathena.start(servers, environment: ["LD_PRELOAD=\(home.directory)/bin/mesh-sql-errors.so"])
  }

  /// Stops the shard's map-server and its standby while `body` runs.
  func whileFrozen<Value>(_ shard: String, _ body: () throws -> Value) throws -> Value {
    let processes = mapServers(of: shard)
    for process in processes { kill(process, SIGSTOP) }
    defer { for process in processes { kill(process, SIGCONT) } }
    return try body()
  }

  // MARK: Looking

  /// The newest world that the operator has signed.
  func world() throws -> World {
    let files = Files.names(in: home.nodeFolder).filter { $0.hasSuffix(".world") }
    let worlds = try files.map { try WorldBundle(Files.bytes("\(home.nodeFolder)/\($0)")).document.world }
    guard let newest = worlds.max(by: { $0.version < $1.version }) else { throw LabError("home has no world") }
    return newest
  }

  func shards() throws -> [MapsReply.Shard] { (try home.ask(MapsRequest()) as MapsReply).shards }

  func shard(of map: String) throws -> String {
    guard let shard = try shards().first(where: { $0.maps.contains(map) }) else {
      throw LabError("no shard has \(map)")
    }
    return shard.name
  }

  /// Empty while home is away.
  var servers: [BridgeReply.MapServer] { (try? home.ask(BridgeStatusRequest()) as BridgeReply)?.servers ?? [] }

  func serving(_ shard: String) -> Host? { host(of: shard, in: .serving) }
  func standby(_ shard: String) -> Host? { host(of: shard, in: .standby) }

  private func host(of shard: String, in state: BridgeReply.MapServer.State) -> Host? {
    let name = servers.first { $0.shard == shard && $0.state == state }?.host.name
    return hosts.first { $0.name == name }
  }

  /// The process that serves the shard.
  func mapServer(of shard: String) throws -> pid_t {
    guard let process = serving(shard)?.mapServer(of: shard) else { throw LabError("\(shard) has no map-server") }
    return process
  }

  /// The serving process and the standbys.
  func mapServers(of shard: String) -> [pid_t] { hosts.compactMap { $0.mapServer(of: shard) } }

  func players() throws -> [PlayerReport] {
    (try home.ask(PlayersRequest()) as PlayersReply).players
  }
  func door(of player: GameClient) throws -> Host? {
    let name: String? = try players().first { $0.account == player.account }?.door?.name
    return hosts.first { $0.name == name }
  }
  func playerCount(atDoorOf host: Host) throws -> Int { try players().count { $0.door?.name == host.name } }

  // MARK: Waiting

  /// Waits until every shard has its replicas, a map-server and a standby, and no other map-server is loading. A pinned
  /// shard must be back on its host, because a command that a player types during that move is lost.
  func settle() throws { try wait(for: "a settled mesh") { unready().isEmpty } }

  func awaitOK(at host: Host) throws {
    var verdict: Verdict?
    try wait(for: "`status` at \(host.name) to say OK instead of \(String(describing: verdict))") {
      verdict = (try host.ask(StatusRequest()) as StatusReply).verdict
      return verdict?.health == .ok
    }
  }

  func wait(for what: @autoclosure () -> String, every interval: Double = 0.25, until isDone: () throws -> Bool) throws
  {
    try loop.wait(
      for: "\(what()) (\(unready().joined(separator: "; ")))", upTo: Mesh.loadingLimit, every: interval,
      until: isDone)
  }

  /// Whether two running hosts may run the shard.
  private func hasSecondHost(for name: String) -> Bool {
    guard hosts.count(where: { $0.trustClass == 0 && $0.node != nil }) < 2, let world = try? world() else {
      return true
    }
    return !world.shards.contains { $0.name.text == name && world.isRestricted($0) }
  }

  private func unready() -> [String] {
    guard let shards = try? shards(), !shards.isEmpty else { return ["home has no world"] }
    let (servers, running) = (servers, hosts.filter { $0.node != nil })
    var lines = servers.filter { $0.state != .serving && $0.state != .standby }.map {
      "\($0.shard) at \($0.host.shown) is \($0.state)" + ($0.why.map { ": \($0)" } ?? "")
    }
    for state in [BridgeReply.MapServer.State.serving] + (running.count > 1 && plan.hasStandbys ? [.standby] : []) {
      let found = servers.filter { $0.state == state }.map(\.shard)
      lines += shards.filter { !found.contains($0.name) && (state == .serving || hasSecondHost(for: $0.name)) }.map {
        "\($0.name) has no \(state) map-server"
      }
    }
    for shard in shards {
      guard let pinned = shard.pinned?.name, running.contains(where: { $0.name == pinned }),
        !servers.contains(where: { $0.shard == shard.name && $0.state == .serving && $0.host.name == pinned })
      else { continue }
      lines.append("\(shard.name) is not at \(pinned) yet")
    }
    guard lines.isEmpty else { return lines }
    // Only an owner knows which replicas are current.
    let complete = running.flatMap { host in
      ((try? host.ask(MapsRequest()) as MapsReply)?.shards ?? []).filter {
        $0.owner?.name == host.name && $0.state == .acting && $0.copies.count >= min(running.count, $0.wanted)
      }.map(\.name)
    }
    return shards.filter { !complete.contains($0.name) }.map { "\($0.name) lacks replicas" }
  }
}
