import MeshLab
import RathenaTree
import ScriptAnalysis
import Wire
import WorldData

/// One player visits the world's maps on both servers, creates every instance, and is moved on each kind of map flag.
/// The quick tier takes a sample of the maps and of the flags, and creates each instance on only one shard.
struct Tour {
  private struct Stop {
    let map: String
    let shard: String
    let flags: Set<String>
  }

  static let content: SceneContent = SceneContent(verbs: [
    // A walkable cell, if possible one that triggers no NPC. The odd step reaches each cell of a square once.
    // A whole search of the larger square takes seconds.
    "tour_cell": """
    .@found$ = "0 0";
    for (.@side = 512; .@side <= 1024 && .@found$ == "0 0"; .@side *= 2) {
      do {
        .@cell = (.@cell + 162013) % (.@side * .@side);
        if (!checkcell(getarg(0), .@cell % .@side, .@cell / .@side, cell_chkpass)) continue;
        .@found$ = (.@cell % .@side) + " " + (.@cell / .@side);
        if (!checkcell(getarg(0), .@cell % .@side, .@cell / .@side, cell_chknpc)) break;
      } while (.@cell != 0);
    }
    return .@found$;
    """,
    "tour_where": """
    .@map$ = instance_id(IM_CHAR) > 0 && compare(strcharinfo(3), "#") ? "an instance" : strcharinfo(3);
    return .@map$ + ", save point " + getsavepoint(0) + " " + getsavepoint(1) + "," + getsavepoint(2);
    """,
    // Instances' names have `~` for a space.
    "tour_create": """
    .@name$ = replacestr(getarg(0), "~", " ");
    .@id = instance_create(.@name$, IM_NONE);
    if (.@id <= 0) return 0;
    .@exists = instance_mapname(instance_info(.@name$, IIT_ENTER_MAP), .@id) != "";
    instance_destroy .@id;
    return .@exists;
    """,
    "tour_enter": """
    .@name$ = replacestr(getarg(0), "~", " ");
    instance_enter .@name$, -1, -1, getcharid(0), instance_create(.@name$, IM_CHAR);
    """,
  ])
  private static let (sampledMaps, sampledFailovers): (Int, Int) = (80, 2)
  /// Seconds between two visits. A door drops what a client sends beyond 60 packets a second.
  private static let visitTime: Double = 0.15

  private let game: Game
  /// In a seeded order, so that most steps change the map-server.
  private let stops: [Stop]
  private let instances: [String]
  /// The single map-server's first.
  private let tourists: [GameClient]

  init?(_ game: Game) throws {
    guard game.wants("tour.") else { return nil }
    let world = try game.mesh.world()
    let isRenewal = world.tree?.profile?.isRenewal ?? true
    let folder = TreeFolder(root: game.mesh.rathena.tree.root, sizeLimit: ScriptSource.fileSizeLimit)
    let flags = try LoadedScripts(isRenewal: isRenewal, read: folder.read).mapFlags
    let templates = Set(world.instanceTemplates)
    var chance = Chance(seed: game.options.seed)
    let all = world.shards.flatMap { shard in
      shard.maps.map { world.maps[$0].name }.filter { !templates.contains($0) }.map {
        Stop(map: $0.text, shard: shard.name.text, flags: flags[$0] ?? [])
      }
    }.shuffled(using: &chance)
    self.game = game
    stops = game.options.isFull ? all : Array(all.prefix(Tour.sampledMaps))
    instances = try InstanceDatabase(isRenewal: isRenewal, read: folder.read).names.map { $0.replacing(" ", with: "~") }
    // Some maps forbid commands to ordinary players.
    tourists = try game.stages.map { try $0.newPlayer(.init(place: .prontera, group: ShardCast.administrator)) }
    for tourist in tourists { tourist.say("@monsterignore") }
  }

  func play() throws {
    defer { for stage in game.stages { stage.dismissAll() } }
    game.test("tour.maps") { try demandSame(stops.compactMap(visit)) }
    game.test("tour.instances") {
      var differences: [String] = []
      let shards = Set(stops.map(\.shard)).sorted()
      for (number, shard) in shards.enumerated() {
        guard try stay(where: { $0.shard == shard }) != nil else { continue }
        let own = instances.enumerated().filter { game.options.isFull || $0.offset % shards.count == number }
        differences += try own.map(\.element).compactMap { name in
          try difference("\(name) on \(shard)") { try create(name, on: shard, by: $0) }
        }
      }
      try demandSame(differences)
    }
    game.test("tour.nosave") {
      guard let stop = try stay(where: { $0.flags.contains("nosave") }) else {
        throw Inapplicable(reason: "no map of the tour has the flag nosave")
      }
      try disturb("a move on \(stop.map)") { try game.mesh.move(stop.shard) }
      for tourist in tourists { try tourist.reselectCharacter() }
      try demandSame([try difference("a logout on \(stop.map)", Tour.position)].compactMap(\.self))
    }
    game.test("tour.flags", failOverOnEachFlag)
    game.test("tour.instance-failover") {
      guard let stop = try stay(where: { _ in true }),
        let name = try instances.first(where: { try tourists[0].ask("tour_create \($0)") == "1" })
      else { throw Inapplicable(reason: "the tree has no instance") }
      for tourist in tourists { try tourist.awaitMap { tourist.say("@parity none tour_enter \(name)") } }
      try disturb("a failover in \(name)") { try game.mesh.killMapServer(of: stop.shard) }
    }
  }

  /// A new mesh is still balancing its shards, and a command during a map change is dropped.
  private func create(_ instance: String, on shard: String, by tourist: GameClient) throws -> String {
    let host = game.mesh.serving(shard)
    do {
      return try tourist.ask("tour_create \(instance)")
    } catch _ where game.mesh.serving(shard) !== host {
      return try tourist.ask("tour_create \(instance)")
    }
  }

  /// One failover counts for all flags of its map.
  private func failOverOnEachFlag() throws {
    var (untested, failovers) = (Set(stops.flatMap(\.flags)), 0)
    var candidates = stops
    func gain(_ stop: Stop) -> Int { stop.flags.intersection(untested).count }
    while game.options.isFull || failovers < Tour.sampledFailovers,
      let stop = candidates.max(by: { gain($0) < gain($1) }), gain(stop) > 0
    {
      candidates.removeAll { $0.map == stop.map }
      guard try stay(where: { $0.map == stop.map }) != nil else { continue }
      untested.subtract(stop.flags)
      failovers += 1
      try disturb("a failover on \(stop.map)") { try game.mesh.killMapServer(of: stop.shard) }
    }
    Report.note("\(failovers) failovers; flags without one: \(untested.sorted())")
  }

  private func disturb(_ title: String, by action: () throws -> Void) throws {
    // The pause also lets the last changes replicate.
    try game.loop.run(for: Mesh.failoverPause)
    try game.mesh.settle()
    try tourists[1].awaitMap(after: action)
    try demandSame([try difference(title, Tour.position)].compactMap(\.self))
  }

  /// Goes to the first such map from which no script sends visitors away.
  private func stay(where isWanted: (Stop) -> Bool) throws -> Stop? {
    try stops.first { stop in
      guard isWanted(stop) else { return false }
      try demandSame([try visit(stop)].compactMap(\.self))
      return tourists[0].map == stop.map
    }
  }

  /// Returns the difference between the servers.
  private func visit(_ stop: Stop) throws -> String? {
    try game.loop.run(for: Tour.visitTime)
    let cell = try tourists[0].insist("tour_cell \(stop.map)")
    return try difference(stop.map) { tourist in
      let origin = tourist.map
      // If placement moves the shard at this moment, the re-entry drops the command.
      for _ in 0..<2 where tourist.map == origin {
        tourist.discardInbox()
        try tourist.awaitMap { tourist.say("@parity none warp \(stop.map) \(cell)") }
        _ = try Tour.position(of: tourist)
      }
      return try Tour.position(of: tourist)
    }
  }

  private static func position(of tourist: GameClient) throws -> String {
    // A script may address whoever arrives.
    let server = try tourist.insist("tour_where", meanwhile: tourist.declineDialogue)
    return "server on \(server), client on \(server.hasPrefix("an instance") ? "its map" : tourist.map)"
  }

  private func difference(_ title: String, _ observe: (GameClient) throws -> String) throws -> String? {
    let seen = try zip(tourists, ["the single map-server", "the mesh"]).map { tourist, server in
      do { return try observe(tourist) } catch { throw LabError("\(title) on \(server): \(error)") }
    }
    return seen[0] == seen[1] ? nil : "\(title): `\(seen[1])` instead of `\(seen[0])`"
  }

  private func demandSame(_ differences: [String]) throws {
    guard !differences.isEmpty else { return }
    throw LabError("\(differences.count) differences: " + differences.prefix(10).joined(separator: "; "))
  }
}
