import Control
import Foundation
import MeshLab
import TestTier
import Testing

@Suite("Data written by the releases", .hasDeadlines)
struct StoredDataTests {
  @Test(
    "keys, world, log, snapshots, audit log, summaries, map state and histories open whole and stay usable",
    arguments: Release.allCases)
  func opensWhole(release: Release) async throws {
    try await onOwnThread {
      let data = StoredData(release: release)
      if let programs = try release.recordingPrograms() {
        try data.record(with: programs)
        try release.record(data.open(with: programs), as: "data.txt")
      }
      let facts: Set<String> = try data.open(with: Release.currentPrograms).union(StoredData.factsOfPrograms)
      let recorded: Set<String> = try Set(release.lines(of: "data.txt", missingFrom: []))
      let lost: [String] = byKey(recorded).subtracting(byKey(facts)).filter { !$0.contains(StoredData.laterMapState) }
        .sorted()
      #expect(lost == [], "of \(release.rawValue)")
    }
  }

  /// Names the entries of `state list` by key instead of position, because a recording node has already removed some saves.
  private func byKey(_ facts: Set<String>) -> Set<String> {
    let pattern = /(?<entry>(?<list>state list \w+): \$\.entries\[\d+\])(?<field>.*)/
    var keys: [Substring: Substring] = [:]
    for match in facts.compactMap({ $0.wholeMatch(of: pattern) }) where match.field.hasPrefix(".key.") {
      keys[match.entry] = match.field
    }
    return Set(facts.map { $0.replacing(pattern) { "\($0.list): \(keys[$0.entry] ?? $0.entry) \($0.field)" } })
  }
}

/// A release's `data.tar.gz` holds the folder of a one-node test network, its signed world and a toy rAthena tree. The
/// released programs wrote it in `record`; `data.txt` is what they read back from it.
private struct StoredData {
  /// Removed fields that described the recording node, and not its data.
  static let factsOfPrograms: [String] = ["world show: $.newest_format = 2", "world show: $.reads_large_maps = 1"]
  /// The archives hold epoch 1. A map-server wrote these keys, of epoch 2, while `data.txt` was recorded.
  static let laterMapState: String = #"@map/\x0\x0\x0\x0\x0\x0\x0\x2"#

  let release: Release
  private var archive: String { release.fixtures + "/data.tar.gz" }
  /// The first release had no map state and no histories of characters.
  private var plays: Bool { release != .first }
  private var hasBusyBridge: Bool { release >= .fourth }
  private var hasBook: Bool { release >= .sixth }
  private let limit = "51234567"
  private let database = "mesh/data/summaries.sqlite"
  private let shards = ["prontera", "geffen"]
  private let character = "150000"

  init(release: Release) { self.release = release }

  private func unpack(for programs: String) throws -> Workspace {
    let space = try Workspace(programs: programs, minutesAfterRecording: 10)
    try space.run("tar --no-same-owner -xpzf", [archive])
    return space
  }

  /// From a node without map-servers, because one with them replaces the game's plain values by sealed ones.
  private func storedEntries(with programs: String) throws -> [String] {
    let space = try unpack(for: programs)
    let node = try startNode(space, ports: Lab.freePorts(6), hasMapServers: false)
    defer { node.kill() }
    return try shards.flatMap { shard in
      try space.waitFor("state get \(shard) kept", at: node)
      return try flatten(space.json("mesh-ctl state list \(shard) --json"), at: "state list \(shard): $", ignoring: [])
    }
  }

  func open(with programs: String) throws -> Set<String> {
    let space = try unpack(for: programs)
    var facts = try summaries(space) + storedEntries(with: programs)
    func ask(_ command: String, ignoring volatile: Set<String> = []) throws {
      facts += try flatten(space.json("mesh-ctl \(command) --json"), at: command + ": $", ignoring: volatile)
    }
    try ask("key")
    try ask("audit verify")
    try ask("world show 1.world --shards")
    try space.run("mesh-ctl world verify 1.world --rathena rathena")

    let ports = try Lab.freePorts(6)
    let node = try startNode(space, ports: ports, hasMapServers: plays)
    defer { node.kill() }
    for shard in shards {
      try space.waitFor("state get \(shard) kept", at: node)
      if plays, programs == Release.currentPrograms {
        try space.waitFor("state list \(shard)", printing: "@sealed/", at: node)
      }
      for key in ["kept", "changed", "logged"] { try ask("state get \(shard) \(key)", ignoring: ["epoch"]) }
      try ask("state get \(shard) 00ff --hex", ignoring: ["epoch"])
      #expect(try !space.run("mesh-ctl state list \(shard)").contains("deleted"))
      try ask("state history \(shard)")
    }
    try ask("world show", ignoring: ["at"])
    if hasBook {
      try space.waitFor("config show", printing: limit, at: node)
      try space.waitFor("explain geffen", printing: "pinned to home", at: node)
    }
    if plays {
      facts += try mapState(space)
      try ask("char history \(character)", ignoring: ["at"])
    }
    if hasBusyBridge { try BusyBridge(space, node, charServer: ports[4], door: ports[5]).finish() }
    try restoreSnapshot(space)

    // The operator's key still decrypts, and the node accepts a successor of the old world.
    try space.run("mesh-ctl world build --rathena rathena --previous 1.world --output 2.world")
    try space.run("mesh-ctl world sign 2.world --passphrase-file passphrase")
    try space.run("mesh-ctl world publish 2.world")
    try expectEndlessCertificate(space)
    #expect(try !space.errors(of: node).contains("damaged"))
    // A bridge reports the entries of `@bridge` that it cannot read with this event.
    #expect(try !space.errors(of: node).contains("bridge.limit"))
    return Set(facts)
  }

  /// A player kills a boss, which leaves map state and a version in the character's history.
  private func play(_ space: Workspace, _ node: LabProcess, ports: [UInt16]) throws {
    let charServer = try space.start("mesh-standin char-server --port \(ports[4]) --data characters")
    defer { charServer.kill() }
    try space.waitFor("bridge status", printing: "serving", at: node)
    let player = try space.start("mesh-standin player --char 127.0.0.1:\(ports[5]) --say @boss")
    defer { player.kill() }
    try space.waitFor("map prontera --json", printing: "ground_item", at: node)
    _ = player.terminate(within: 10)
    try space.waitFor("char history \(character) --json", printing: "zeny", at: node)
  }

  private func connect(_ space: Workspace) throws -> ControlClient {
    try ControlClient(socket: space.folder + "/mesh/data/control.sock", timeout: .seconds(10))
  }

  /// The first use of the operator's key replaces the expiring certificate of a release up to 0.4.0.
  private func expectEndlessCertificate(_ space: Workspace) throws {
    let isEndless: Bool = LabClock.wait(upTo: 30) {
      let status: StatusReply? = try? connect(space).ask(StatusRequest())
      return status?.own.certificateNotAfter == .never
    }
    #expect(isEndless)
  }

  private func mapState(_ space: Workspace) throws -> [String] {
    let state: MapStateReply = try connect(space).ask(MapStateRequest(map: "prontera"))
    #expect(state.bosses.count == 1)
    return state.counts.map { "map state: \($0.records) of type \($0.type)" }
      + state.bosses.map { "map state: the boss of \($0.map) has \($0.hp) HP" }
  }

  private func restoreSnapshot(_ space: Workspace) throws {
    let restore = "mesh-ctl state restore prontera --at 2026-01-15T12:09:00Z"
    let plan = try #require(try space.json(restore + " --dry-run --json")["plan"] as? String)
    try space.run(restore + " --confirm \(plan) --reason test")
    for key in ["changed", "deleted"] { #expect(try space.run("mesh-ctl state get prontera \(key) --raw") == "first") }
  }

  /// Every cell, after mesh-summary has opened and written to the database.
  private func summaries(_ space: Workspace) throws -> [String] {
    try space.writeSummary(to: database)
    var cells: [String] = []
    let tables = [("p2p_hosts", "host_id"), ("p2p_maps", "map_name"), ("p2p_performance", "timestamp")]
    for (table, key) in tables {
      for column in try space.rows("SELECT name FROM pragma_table_info('\(table)')", in: database) {
        cells += try space.rows("SELECT '\(table)', \(key), '\(column) =', \(column) FROM \(table)", in: database)
      }
    }
    return cells
  }

  private func flatten(_ value: Any, at path: String, ignoring volatile: Set<String>) -> [String] {
    if let object = value as? [String: Any] {
      return object.filter { !volatile.contains($0.key) }
        .flatMap { flatten($0.value, at: "\(path).\($0.key)", ignoring: volatile) }
    }
    guard let list = value as? [Any] else { return ["\(path) = \(value)".printable()] }
    return list.enumerated().flatMap { flatten($0.element, at: "\(path)[\($0.offset)]", ignoring: volatile) }
  }

  private func startNode(_ space: Workspace, ports: [UInt16], hasMapServers: Bool) throws -> LabProcess {
    var settings = [
      "network.port_range=\(ports[0])-\(ports[0] + 3)", "bridge.char_server=127.0.0.1:\(ports[4])",
      "bridge.char_door=127.0.0.1:\(ports[5])",
    ]
    if hasMapServers {
      // Map-servers get no PATH, and the archive has no absolute paths.
      try space.run("ln -sf \(Release.currentPrograms)/mesh-standin fake")
      settings += ["supervisor.rathena_dir=\(space.folder)/rathena", "supervisor.sandbox=off"]
    }
    return try space.start("setpriv --pdeathsig KILL mesh-node", settings.flatMap { ["--set", $0] })
  }

  func record(with programs: String) throws {
    let space = try Workspace(programs: programs)
    try space.write("a passphrase for tests only\n", to: "passphrase")
    try space.run("chmod 600 passphrase")
    try space.run("mesh-ctl network create fixture --name home --address 127.0.0.1:7000 --passphrase-file passphrase")
    let settings = [
      "network.listen: 127.0.0.1", "network.profile: lan-fast", "node.log_format: logfmt", "bridge.enable: yes",
      "map_settings.min_replication: 1", "map_settings.replication_factor: 1", "host_requirements.min_cpu_cores: 0",
      "host_requirements.min_memory_gb: 0", "host_requirements.min_bandwidth_mbps: 0",
      "host_requirements.min_uptime_percent: 0",
    ]
    try space.write(settings.map { "p2p_settings.\($0)\n" }.joined(), to: "mesh/p2p_athena.conf")
    try space.run("mesh-standin install rathena", shards.flatMap { ["--map", $0] })
    // The installed scripts contain an absolute path.
    try space.write("#!/bin/sh\nexec mesh-standin char-server \"$@\"\n", to: "rathena/char-server")
    try space.write("#!/bin/sh\nexec \"${0%/*}/../fake\" map-server \"$@\"\n", to: "rathena/map-server")
    try space.write("prontera,5,5,0\twarp\tgate\t1,1,geffen,5,5\n", to: "rathena/npc/gate.txt")
    try space.write("base_exp_rate: 200\n", to: "rathena/conf/import/battle_conf.txt")

    let ports = try Lab.freePorts(6)
    let node = try startNode(space, ports: ports, hasMapServers: plays)
    defer { node.kill() }
    try space.waitFor("members", at: node)
    try space.run("mesh-ctl world build --rathena rathena --shards per-map --output 1.world")
    try space.run("mesh-ctl world sign 1.world --passphrase-file passphrase")
    try space.run("mesh-ctl world publish 1.world")
    try play(space, node, ports: ports)
    if hasBook {
      try space.run("mesh-ctl config set firewall.hourly_zeny \(limit)")
      try space.run("mesh-ctl pin geffen home --yes")
    }
    for shard in shards {
      for key in ["kept", "changed", "deleted"] { try space.waitFor("state put \(shard) \(key) first", at: node) }
      try space.run("mesh-ctl state put \(shard) 00ff 80000a --hex")
    }
    for shard in shards {
      try space.waitFor("state history \(shard) --json", printing: "taken_at", at: node)
      // Only the log has these changes: the node is killed before its next snapshot.
      try space.run("mesh-ctl state delete \(shard) deleted")
      for key in ["changed", "logged"] { try space.run("mesh-ctl state put \(shard) \(key) second") }
    }
    try BusyBridge(space, node, charServer: ports[4], door: ports[5]).interrupt()
    node.kill()
    // `place` ties a data folder to its machine; it is removed whenever a folder moves.
    try space.run(
      "tar --exclude=place --exclude=control.sock --exclude=map-servers --numeric-owner -czf",
      [archive, "mesh", "rathena", "1.world", "passphrase", BusyBridge.characters])
  }
}
