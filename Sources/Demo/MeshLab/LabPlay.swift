import Control
import Glibc
package import WorldData

/// A game on a lab: an rAthena, or its stand-ins, with map-servers on all hosts, and players who walk.
///
/// The first member is the bridge, with the char-server beside it; every host has a door.
package final class LabPlay {
  /// Each is a shard of its own. A real rAthena may have other towns: see `LabTowns`.
  package static let maps = ["prontera", "geffen", "payon", "izlude"]
  /// What players have seen so far.
  package struct Report: Sendable {
    package var entered = 0
    package var disconnected = 0
    package var refused = 0
    /// Changes of door.
    package var redirected: Int = 0
    /// Longest wait of a player for an answer to a step, in seconds; told at the end.
    package var longestGap = 0.0
    /// In the game at the end.
    package var playing = 0
    /// Of all of them together, as they see it at the end.
    package var zeny = 0
    /// What they had and had not any more after a death of their map-server.
    package var zenyLost = 0
  }

  /// With `Lab.Options.rathena`.
  package var rathena: LabRathena? { home as? LabRathena }
  /// The rAthena tree that all hosts share.
  package var root: String { home.root }
  /// At 127.0.0.1.
  package var charDoorPort: UInt16 { home.doorPort }
  /// Until all map-servers have loaded, in seconds.
  package var loadingLimit: Double { home.loadingLimit }
  let home: any LabHome
  /// For each town, and for the shard of all other maps.
  private var warmStandbys: Int { lab.options.keepsStandbys ? home.towns.count + 1 : 0 }
  package unowned let lab: Lab
  /// The other hosts are volunteers, which would run no maps on a kernel without Landlock.
  private let hasSandbox: Bool
  private var players: LabProcess?
  private var runs = 0
  private var playersCount = 0
  private var news: LabPlayerLog?
  private var fakeLogin: LabProcess?
  package private(set) var connect: LabConnect?

  /// Installs the servers of home and starts them.
  init(_ lab: Lab) throws(LabError) {
    self.lab = lab
    let (folder, binaries, port) = (lab.folder, lab.options.binaries, try lab.homePorts())
    hasSandbox = (try? LabCommand.demand([binaries + "/mesh-sandbox", "--probe"], folder: folder)) != nil
    home =
      if let tree = lab.options.rathena {
        try LabRathena(
          tree: tree, folder: folder, binaries: binaries, address: lab.options.address, port: port)
      } else {
        try StandInHome(folder: folder, binaries: binaries, port: port)
      }
  }

  func settings(of member: Lab.Member) -> [String] {
    // With the story of each player.
    let own = [
      "supervisor.rathena_dir=\(home.root)", "supervisor.warm_standby=\(warmStandbys)", "node.log_level=info",
    ]
    guard member === lab.members[0] else { return own + (hasSandbox ? [] : ["supervisor.sandbox=off"]) }
    // Round trips on one machine measure its load, so doors are not chosen by them.
    return own + home.bridgeSettings
      + ["bridge.enable=yes", "bridge.char_door=127.0.0.1:\(home.doorPort)", "bridge.door_choice=fixed"]
  }

  package func startCharServer() throws(LabError) { try home.startCharServer() }

  /// As a crash does.
  package func killCharServer() { home.killCharServer() }

  // MARK: players

  /// From now on, players log in through one `mesh-connect`.
  package func useMeshConnect() throws(LabError) {
    let port = if let rathena { rathena.loginPort } else { try lab.takePort() }
    if rathena == nil {
      fakeLogin = try LabProcess(
        name: "login-server", executable: lab.options.binaries + "/mesh-standin",
        arguments: ["login-server", "--port", "\(port)", "--char", "127.0.0.1:\(home.doorPort)"],
        logPath: lab.folder + "/login-server.log")
    }
    connect = try LabConnect("mesh-connect", server: "127.0.0.1:\(port)", port: try lab.takePort(), lab)
  }

  /// Players who have a door and a map-server, as the bridge knows them.
  package var servedPlayers: Int {
    let reply: PlayersReply? = bridge.flatMap { lab.ask($0, PlayersRequest(), within: 5) }
    return reply?.players.count { $0.state == .playing && $0.door != nil } ?? 0
  }

  /// So many players log in, walk, and say something after each step, until `stopPlayers`. Returns when all are in the
  /// game.
  package func startPlayers(
    _ count: Int, saying words: [String] = [], interval milliseconds: Int = 100, repeats: Bool = true,
    within seconds: Double = 30
  ) throws(LabError) {
    var logins = try nextLogins() + ["--char", "127.0.0.1:\(home.doorPort)"]
    if let connect { logins = try ["--login", connect.address, "--password", LabRathena.password] + packetOptions() }
    playersCount = count
    news = LabPlayerLog(path: playersLog)
    players = try LabProcess(
      name: "players", executable: lab.options.binaries + "/mesh-standin",
      arguments: [
        "player", "--count", "\(count)", "--interval", "\(milliseconds)",
        "--no-positions", "--json",
      ] + logins + words.flatMap { ["--say", $0] } + (words.isEmpty || !repeats ? [] : ["--again"]),
      logPath: playersLog)
    guard LabClock.wait(upTo: seconds, for: { report.entered >= count }) else {
      throw LabError("\(report.entered) of \(count) players are in the game: \(players?.logTail(lines: 5) ?? "")")
    }
  }

  /// Of players who have not played yet, when all towns can be played on.
  package func nextLogins() throws(LabError) -> [String] {
    // A char-server sends whose town has no map-server to another one.
    try waitForMapServers(of: home.towns)
    runs += 1
    return try home.loginOptions(run: runs) + packetOptions()
  }

  func waitForMapServers(of shards: [String]) throws(LabError) {
    guard LabClock.wait(upTo: home.loadingLimit, for: { Set(serving.map(\.shard)).isSuperset(of: shards) }) else {
      throw LabError("only \(serving.map(\.shard)) have map-servers in the game")
    }
  }

  /// Why the simulated players cannot play on a build.
  package static func obstacle(in profile: BuildProfile) -> String? {
    let date = profile.clientDate
    // Other dates have a shorter character list and a shorter first packet to the map-server.
    guard (2021_11_03...2021_11_18).contains(date) || date >= 2022_03_30 else {
      return "they need PACKETVER 20211103 to 20211118, or 20220330 and later, and this build has \(date)"
    }
    return profile.isOpaque ? "this build encrypts or obfuscates its packets" : nil
  }

  /// Players of a real rAthena read packets by the measured lengths of its build.
  func packetOptions() throws(LabError) -> [String] {
    guard rathena != nil, let profile = try lab.publishedWorld().tree?.profile else { return [] }
    let path = lab.folder + "/packets-\(runs).txt"
    unlink(path)
    try LabFiles.write(profile.toClient.map { "\(String($0.key, radix: 16)) \($0.value)\n" }.joined(), to: path)
    return ["--packets", path]
  }

  private var playersLog: String { lab.folder + "/players-\(runs).log" }

  /// What has happened to them until now.
  package var report: Report {
    var report = Report()
    guard let news else { return report }
    (report.entered, report.disconnected) = (news.count(of: "entered"), news.count(of: "disconnected"))
    (report.refused, report.redirected) = (news.count(of: "refused"), news.count(of: "redirected"))
    return report
  }

  /// Ends them and returns what they have seen.
  package func stopPlayers() throws(LabError) -> Report {
    guard let players else { throw LabError("nobody plays") }
    guard players.terminate(within: 10) != nil else { throw LabError("the players do not end") }
    var report = report
    let last = LabFiles.text(playersLog).split(separator: "\n").last ?? ""
    guard let gap = LabPlay.number("longest_gap_ms", in: last), let playing = LabPlay.number("playing", in: last) else {
      throw LabError("the players have not told how it was: \(last)")
    }
    report.longestGap = gap / 1_000
    report.playing = Int(playing)
    report.zeny = Int(LabPlay.number("zeny", in: last) ?? 0)
    report.zenyLost = Int(LabPlay.number("zeny_lost", in: last) ?? 0)
    return report
  }

  package static func number(_ name: String, in line: Substring) -> Double? {
    guard let end = line.firstRange(of: "\"\(name)\":")?.upperBound else { return nil }
    return Double(line[end...].prefix { $0.isNumber || $0 == "." })
  }

  /// How long doors had no map-server for a player, each time that this has happened, in seconds. By the logs of all hosts,
  /// whose lines begin with the time.
  package var reentries: [Double] {
    let lines = lab.members.flatMap { member in
      LabFiles.text(member.logPath).split(separator: "\n").filter { $0.contains("event=player.reentered") }
    }
    return lines.sorted().compactMap { line in
      guard let start = line.firstRange(of: "plays again after ")?.upperBound else { return nil }
      let words = line[start...].split(separator: " ", maxSplits: 2)
      guard words.count > 1, let figure = Double(words[0]) else { return nil }
      return words[1] == "ms" ? figure / 1_000 : figure
    }
  }

  /// Of all who ever played, as the char-server has it.
  package func savedZeny() throws(LabError) -> Int { try home.savedZeny() }

  /// How many players have their socket at this host.
  package func playerCount(atDoorOf member: Lab.Member) -> Int {
    let reply: PlayersReply? = bridge.flatMap {
      lab.ask($0, PlayersRequest(), within: 5)
    }
    return reply?.players.count { $0.door?.name == member.name } ?? 0
  }

  /// Stops a host that has players at its door, after a drain if `drains`. Returns how long it took until the node had
  /// ended, or with `drains` until the drain was done.
  package func closeDoor(of member: Lab.Member, drains: Bool, within seconds: Double) throws(LabError) -> Double {
    let (guests, before, start) = (playerCount(atDoorOf: member), report.redirected, LabClock.now)
    guard guests > 0 else { throw LabError("nobody plays through the door of \(member.name)") }
    var drained: Double?
    if drains {
      try lab.control(["drain", "--yes", "--no-input", "--for", "\(Int(seconds))s", "--socket", member.socket])
      drained = LabClock.now - start
      guard playerCount(atDoorOf: member) == 0 else { throw LabError("the drain has left players at the door") }
    }
    guard member.process?.terminate(within: seconds) == .exited(0) else {
      throw LabError("\(member.name) has not ended by itself")
    }
    guard report.redirected - before >= guests else {
      throw LabError("\(report.redirected - before) of \(guests) players were sent to another door")
    }
    return drained ?? LabClock.now - start
  }

  /// Waits until a node that has just been started takes the order.
  package func undrain(_ member: Lab.Member) throws(LabError) {
    let isTaken = LabClock.wait(upTo: 20, every: 0.2) {
      (try? lab.runControl(["undrain", "--socket", member.socket]))?.status == 0
    }
    guard isTaken else { throw LabError("\(member.name) cannot be undrained") }
  }

  // MARK: map-servers

  /// The map-server process of a shard at its owner.
  package func mapServer(of shard: String, at member: Lab.Member) -> Int32? {
    let folder = "\(member.folder)/data/map-servers/\(shard)/"
    return LabProcess.running(with: folder).first
  }

  /// Whose map-server the players of a town are on. Hosts hear of a new owner a little later.
  package func serving(_ town: String) -> Lab.Member? {
    let name = serving.first { $0.shard == town }?.host.name
    return lab.members.first { $0.name == name }
  }

  /// Pins a town's shard to a host and waits until the host's map-server serves the town. A pin alone returns earlier.
  package func move(_ town: String, to host: Lab.Member, within seconds: Double) throws(LabError) {
    try lab.pin(town, to: host, within: seconds)
    guard LabClock.wait(upTo: seconds, for: { serving(town) === host }) else {
      throw LabError("\(host.name) does not serve \(town): \(unready)")
    }
  }

  /// The host that has a map-server of the shard loaded and waiting.
  package func standby(_ shard: String) -> Lab.Member? {
    let name = servers(.standby).first { $0.shard == shard }?.host.name
    return lab.members.first { $0.name == name }
  }

  private var serving: [BridgeReply.MapServer] { servers(.serving) }

  private func servers(_ state: BridgeReply.MapServer.State) -> [BridgeReply.MapServer] {
    servers.filter { $0.state == state }
  }

  /// The bridge's host, while it runs.
  package var bridge: Lab.Member? { lab.members[0].isRunning ? lab.members[0] : nil }

  /// As the bridge tells them; none while it does not answer.
  private var servers: [BridgeReply.MapServer] {
    let reply: BridgeReply? = bridge.flatMap { lab.ask($0, BridgeStatusRequest(), within: 5) }
    return reply?.servers ?? []
  }

  /// Every shard has a map-server in the game and another one loaded, and nothing else is about to start.
  package var hasAllServers: Bool { unready.isEmpty }

  /// What keeps `hasAllServers` from being true, in words.
  package var unready: [String] {
    let servers = servers
    let loaded = Set(servers.filter { $0.state == .standby || warmStandbys == 0 }.map(\.shard))
    var lines: [String] = []
    for server in servers where server.state != .serving && server.state != .standby {
      let host = server.host.name ?? server.host.id
      lines.append("\(server.shard) at \(host) is \(server.state)" + (server.why.map { ": \($0)" } ?? ""))
    }
    let all = Set(home.towns + servers.map(\.shard))
    if warmStandbys == 0 { lines += self.servers(.standby).map { "\($0.shard) still has a standby" } }
    return lines + all.subtracting(loaded).sorted().map { "\($0) has no standby" }
  }

  /// Kills the map-server of a town under its players, and waits until all of them play again. Returns how long that took;
  /// `nil`: not all did in time.
  package func killMapServer(of town: String, within seconds: Double = 30) throws(LabError) -> Double? {
    var found: Int32?
    _ = LabClock.wait(upTo: 10) {
      found = serving(town).flatMap { mapServer(of: town, at: $0) }
      return found != nil
    }
    guard let process = found else { throw LabError("\(town) has no map-server") }
    return waitForReturn(within: seconds) { kill(process, SIGKILL) }
  }

  /// The same with a whole host, as when its power fails: its map-servers end with their node.
  package func killHost(_ member: Lab.Member, within seconds: Double = 30) -> Double? {
    waitForReturn(within: seconds) { member.process?.kill() }
  }

  /// Who is brought onto another map-server sees a change of map; who has lost his door enters anew.
  package func waitForReturn(within seconds: Double, after loss: () -> Void) -> Double? {
    news?.forgetLoads()
    let start = LabClock.now
    loss()
    let isWhole = LabClock.wait(upTo: seconds, every: 0.02) { news?.playersLoaded ?? 0 >= playersCount }
    return isWhole ? LabClock.now - start : nil
  }

  func stop() {
    for process in [players, connect?.process, fakeLogin] { process?.kill() }
    home.stop()
  }
}
