package import Control
import Glibc
import WorldData

/// What one run of the demonstration saw, times in seconds. Scripts were promised these fields and no others, so there is
/// no `schema` among them; what a run that failed has not seen is missing.
package struct LabReply: Reply {
  package static let schemaName = "mesh.lab/1"
  package var schema: String { LabReply.schemaName }
  /// Nothing was lost, the host came back, and every node ended by itself when it was asked to.
  package var ok = false
  package var nodes: Int
  /// Of the world that all of them hold.
  package var maps: Int?
  /// Hosts that owned shards before the crash.
  package var owners: Int?
  /// From the first process to one view shared by all.
  package var convergedS: Double?
  /// From SIGKILL of an owner to its death in every other view.
  package var detectedS: Double?
  /// From its restart until all hosts agreed again.
  package var rejoinedS: Double?
  /// The longest time that a shard of the killed owner took no writes: from the last acknowledgement before the kill to
  /// the first one after it.
  package var ownerGapS: Double?
  /// Writes that were acknowledged, before, during and after the crash.
  package var acknowledged: Int?
  /// Of these, not there any more.
  package var missing: Int?
  /// Applied more than once.
  package var duplicated: Int?

  package init(nodes: Int) { self.nodes = nodes }

  /// Of a run that has seen everything.
  package var text: String {
    func shown(_ seconds: Double?) -> String { seconds.map(\.shown) ?? "?" }
    func shown(_ count: Int?) -> String { count.map { "\($0)" } ?? "?" }
    return """
      \(nodes) nodes shared one view after \(shown(convergedS)) s
      \(shown(maps)) maps had \(shown(owners)) owners
      the crash of one was known to all others after \(shown(detectedS)) s
      its shards took no writes for \(shown(ownerGapS)) s
      it was back after \(shown(rejoinedS)) s
      \(shown(acknowledged)) writes were acknowledged: \(shown(missing)) of them missing, \(shown(duplicated)) applied twice
      \(ok ? "all stopped cleanly" : "NOT all stopped cleanly")

      """
  }
}

/// The demonstration behind `bootstrap/run`: a small mesh with a world, one crash of an owner under load, one return.
package struct LabRun {
  package var nodes: Int
  package var options: Lab.Options
  package var world: LabWorld
  /// Who play on the stand-ins of rAthena (`Lab.Options.plays`).
  package var players = 0
  /// Words for people, as they happen.
  package var say: (String) -> Void

  package init(nodes: Int, options: Lab.Options, world: LabWorld = .small, say: @escaping (String) -> Void) {
    self.nodes = nodes
    self.options = options
    self.world = world
    self.say = say
  }

  /// Starts, kills an owner under load, brings it back, reads everything back, stops. Throws when a write is missing or
  /// was applied twice; `reply` has what was seen until then.
  package func once(_ reply: inout LabReply) throws(LabError) {
    let (lab, joined, shards) = try start(needsVictim: true)
    defer { lab.stop() }
    reply.convergedS = joined
    reply.maps = shards.reduce(0) { $0 + $1.maps.count }
    reply.owners = Set(shards.compactMap(\.owner?.id)).count
    var failover = LabFailover(lab, voters: world.voters)
    say("writing to all shards ...")
    let kill = try failover.killOwner(knowing: nodes - 1, say)
    reply.detectedS = kill.knownSeconds
    reply.rejoinedS = kill.joinedSeconds
    reply.ownerGapS = kill.gaps.max()
    say(
      "its shards took no writes for \((kill.gaps.max() ?? 0).shown) s; all replicas are there again; reading back ...")
    // Real map-servers write to the shards too, even without players.
    let shared: Set<String> = options.rathena == nil ? [] : Set(shards.map(\.name))
    let verdict = failover.ledger.verify(lab, besides: shared)
    reply.acknowledged = verdict.acknowledged
    reply.missing = verdict.missing.count
    reply.duplicated = verdict.duplicated.count
    guard verdict.isClean else { throw LabError(verdict.findings.joined(separator: "; ")) }
    say("all \(verdict.acknowledged) acknowledged writes are there, each once")
    try playOn(lab, killing: failover.spared.union([lab.members[0].name]))
    say("stopping all ...")
    reply.ok = lab.stopAll()
  }

  /// Says why if players are wanted, but cannot play.
  private func hasPlayers(on lab: Lab) throws(LabError) -> Bool {
    guard players > 0 else { return false }
    guard options.rathena != nil, let profile = try lab.publishedWorld().tree?.profile,
      let obstacle = LabPlay.obstacle(in: profile)
    else { return true }
    say("note: the demo runs without simulated players: \(obstacle)")
    return false
  }

  /// Players on a town whose host is killed under them.
  private func playOn(_ lab: Lab, killing spared: Set<String>) throws(LabError) {
    guard let play = lab.play, try hasPlayers(on: lab) else { return }
    let town = play.home.towns[0]
    say("\(players) players log in to \(town) ...")
    try play.startPlayers(players)
    let owner = lab.shards().first { $0.name == town }?.owner?.name
    guard let victim = lab.members.first(where: { $0.name == owner && !spared.contains($0.name) }) else {
      // The only bridge owns it: players would have to wait for that host.
      _ = try play.stopPlayers()
      return
    }
    say("killing \(victim.name) and its map-servers under them (SIGKILL) ...")
    guard let seconds = play.killHost(victim, within: play.home.loadingLimit) else {
      throw LabError("not all players have come back: \(try play.stopPlayers())")
    }
    let report = try play.stopPlayers()
    say("all play again after \(seconds.shown) s, \(report.disconnected) were disconnected")
  }

  /// Starts and stays until a signal ends it (`LabTraces.removeOnSignal`), or somebody has ended all nodes.
  package func stay() throws(LabError) {
    let (lab, _, shards) = try start(needsVictim: true)
    defer { lab.stop() }
    let victim = lab.members.dropFirst().first { member in shards.contains { $0.owner?.name == member.name } }
    let shard = shards.first { $0.owner?.name == victim?.name } ?? shards[0]
    try write(lab, shard)
    if let play = lab.play {
      say("waiting for the map-servers to load ...")
      try play.waitForMapServers(of: shards.filter { !$0.maps.isEmpty }.map(\.name))
    }
    showWays(into: lab)
    say("  mesh-ctl --dir \((victim ?? lab.members[0]).folder) state list \(shard.name)")
    if let victim {
      say("  kill -9 \(victim.process?.identifier ?? 0)        and watch the shards of \(victim.name) find new owners")
    }
    if let play = lab.play, try hasPlayers(on: lab) {
      try play.startPlayers(players)
      say("\(players) players walk on \(play.home.towns[0]); after a kill see what became of them:")
      say("  mesh-ctl players")
    }
    if let rathena = lab.play?.rathena {
      say("Clients of your own log in at \(rathena.address): \(rathena.logins)")
    }
    say("Ctrl-C stops all of them\(options.keep == nil ? " and removes \(lab.folder)" : "; \(lab.folder) stays").")
    while !lab.members.filter(\.isRunning).isEmpty { LabClock.pause(0.5) }
    say("all nodes have ended")
  }

  /// Shows the mesh that another process runs in a folder where it is kept.
  package func showRunning() throws(LabError) {
    guard options.keep?.ports != nil else { throw LabError("its mesh is still being made") }
    var options = options
    options.plays = false
    let lab = try Lab(options)
    let shards: MapsReply? = lab.members.lazy.compactMap { lab.ask($0, MapsRequest(), within: 2) }.first
    guard let shards else { throw LabError("its nodes do not answer yet") }
    say(LabRun.table(shards.shards, lab))
    showWays(into: lab)
  }

  private func showWays(into lab: Lab) {
    say("")
    say("In another terminal:")
    say("  export PATH=\(options.binaries):$PATH")
    say("  export MESH_DIR=\(lab.members[0].folder)")
    for command in ["status", "members", "maps", "ring", "events -f"] { say("  mesh-ctl \(command)") }
  }

  /// Something to read, so that nobody looks at an empty shard.
  private func write(_ lab: Lab, _ shard: MapsReply.Shard) throws(LabError) {
    guard let owner = lab.members.first(where: { $0.name == shard.owner?.name }) else { return }
    for (key, value) in [("greeting", "hello from the lab"), ("weather", "rain")] {
      let write = StatePutRequest(shard: shard.name, key: Array(key.utf8), value: Array(value.utf8))
      guard let _: StateWriteReply = lab.ask(owner, write, within: 10) else {
        throw LabError("\(owner.name) does not take a write to \(shard.name)")
      }
    }
  }

  /// A mesh in which every shard has its owner and its copies. `prepare` is given each member before it starts.
  /// With `needsVictim`, a new mesh has at least one shard on another host than the first.
  package func start(
    needsVictim: Bool = false, _ prepare: (Int, Lab.Member) -> Void = { _, _ in }
  ) throws(LabError) -> (lab: Lab, joined: Double, shards: [MapsReply.Shard]) {
    guard nodes >= 3 else { throw LabError("a mesh whose shards survive a crash has at least 3 nodes") }
    if let keep = options.keep, keep.isRunning { throw LabError("\(keep.folder) runs already; end that first") }
    let isKept = options.keep?.ports != nil
    say(isKept ? "starting the mesh that is kept here ..." : "making a mesh of \(nodes) hosts ...")
    let lab = try Lab(options)
    for note in lab.play?.rathena?.notes ?? [] { say("note: \(note.printable(limit: 400))") }
    if !isKept { try lab.admit(count: nodes - 1) }
    for (index, member) in lab.members.enumerated() {
      prepare(index, member)
      try lab.start(member)
    }
    let agreed = lab.agree(on: nodes, among: lab.members, within: 60)
    guard agreed.agreed else {
      let tails = lab.members.filter { !$0.isRunning }.map { "\($0.name): \($0.process?.logTail(lines: 5) ?? "")" }
      throw LabError("no common view: \((agreed.missing + tails).joined(separator: "; "))")
    }
    say("all \(nodes) agree after \(agreed.seconds.shown) s")
    let begin = LabClock.now
    if !isKept {
      say("building, signing and publishing a world ...")
      var world = world
      if let home = lab.play?.home { (world.maps, world.shards) = (.rathena(home.root), home.shards) }
      try lab.publish(world)
    }
    var owned = lab.waitForOwners(copies: min(world.copies, nodes), within: 120)
    if needsVictim, !isKept, owned.missing.isEmpty, try provideVictim(in: lab, owned.shards) {
      owned = lab.waitForOwners(copies: min(world.copies, nodes), within: 120)
    }
    guard owned.missing.isEmpty else {
      throw LabError("not everything is owned: \(owned.missing.prefix(5).joined(separator: "; "))")
    }
    try options.keep?.keep(lab.members)
    say("every shard has an owner and its replicas after \((LabClock.now - begin).shown) s:")
    say(LabRun.table(owned.shards, lab))
    return (lab, agreed.seconds, owned.shards)
  }

  /// Placement follows the random ring seeds, so the first host can get every shard. The demo never kills that host.
  /// Returns whether a shard had to move.
  package func provideVictim(in lab: Lab, _ shards: [MapsReply.Shard]) throws(LabError) -> Bool {
    let (home, victim) = (lab.members[0], lab.members[1])
    guard shards.allSatisfy({ $0.owner?.name == home.name }), let shard = shards.first(where: { !$0.maps.isEmpty })
    else { return false }
    say("\(home.name) owns every shard; pinning \(shard.name) to \(victim.name) ...")
    try lab.pin(shard.name, to: victim, within: 60)
    guard LabClock.wait(upTo: 120, every: 0.2, for: { lab.shards().contains { $0.owner?.name == victim.name } }) else {
      throw LabError("\(shard.name) has not moved to \(victim.name)")
    }
    return true
  }

  /// All hosts, and who owns what.
  private static func table(_ shards: [MapsReply.Shard], _ lab: Lab) -> String {
    let known = lab.members.lazy.compactMap { lab.members(seenBy: $0)?.members }.first ?? []
    let rows = lab.members.map { member in
      let own = shards.filter { $0.owner?.name == member.name }
      let copies = shards.count { shard in shard.copies.contains { $0.name == member.name } }
      let row = known.first { $0.name == member.name }
      return [
        member.name, row?.address ?? "", row?.state.rawValue ?? "", "\(own.count)",
        "\(own.reduce(0) { $0 + $1.maps.count })", "\(copies)", member.socket,
      ]
    }
    let titles = ["host", "address", "state", "shards", "maps", "replicas", "control socket"]
    return Table.text(titles: titles, numbers: 3...5, rows: rows).split(separator: "\n").map { "  " + $0 }
      .joined(separator: "\n")
  }
}

extension Double {
  /// Two decimals.
  package var shown: String {
    let hundredths = Int((self * 100).rounded())
    let fraction = hundredths % 100
    return "\(hundredths / 100).\(fraction < 10 ? "0" : "")\(fraction)"
  }
}
