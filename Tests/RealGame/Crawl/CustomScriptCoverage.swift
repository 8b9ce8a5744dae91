import Control
import MeshLab
import WorldData

/// Makes sure that each script in `npc/custom` has a scene, or answers a visitor from another shard in the crawl.
struct CustomScriptCoverage {
  /// Below `npc/custom`, with the row that plays each.
  private static var scenes: [String: (scene: any ShardScene.Type, row: String)] {
    [
      "battleground/bg_emp.txt": (OptionalScriptScene.self, "bg-emp"),
      "battleground/bg_pvp.txt": (OptionalScriptScene.self, "bg-pvp"),
      "etc/autopot.txt": (OptionalScriptScene.self, "autopot"),
      "etc/floating_rates.txt": (SettingsScene.self, "start-up"),
      "events/holiday/uneasy_cemetery.txt": (OptionalScriptScene.self, "cemetery"),
      "events/mvp_ladder.txt": (TravellingScriptScene.self, "ladder"),
      "healer.txt": (OptionalScriptScene.self, "healer"),
      "quests/event_6_new_hats.txt": (OptionalScriptScene.self, "hats"),
      "quests/hunting_missions.txt": (HuntingScene.self, "area-kills"),
      "quests/quest_shop.txt": (OptionalScriptScene.self, "quest-shop"),
      "woe_controller.txt": (CustomScriptScene.self, "woe-start"),
    ]
  }
  /// Of each script. Some NPCs are hidden, or only wait for a touch.
  private static let visitedNPCs: Int = 3

  /// The NPCs to visit, by the path of their script.
  private var chosen: [String: [CrawlTarget]] = [:]
  private let rejected: Set<String>

  init(_ game: Game, among all: [CrawlTarget]) throws {
    let scripts = CustomScripts(of: game.single.rathena.tree)
    let towns = try FarTowns(game.mesh)
    let templates = Set(try game.mesh.world().instanceTemplates.map { "\($0)" })
    let reachable = all.filter { $0.approach != nil && !templates.contains($0.map) }
    let byPlace = Dictionary(grouping: reachable, by: \.place)
    // An operator's script may not compile on plain rAthena either.
    rejected = game.single.rathena.rejectedScripts().intersection(ListedSkip.neededScripts.values)
    for path in rejected.sorted() { Report.note("the single map-server cannot compile \(path)") }
    for path in scripts.paths {
      let npcs = scripts.npcs(in: path).compactMap { npc in byPlace[npc.place]?.first { $0.name == npc.name } }
      chosen[path] = try npcs.prefix(CustomScriptCoverage.visitedNPCs).map { npc in
        var target = npc
        let town = try towns.town(awayFrom: npc.map)
        target.origin = CrawlTarget.Origin(map: town.map, cell: .init(x: town.x, y: town.y))
        return target
      }
    }
  }

  /// Adds the NPCs of this check to a sample.
  func completing(_ sample: [CrawlTarget]) -> [CrawlTarget] {
    let own = Set(chosen.values.joined()).sorted { $0.description < $1.description }
    let known = Set(own.map(\.description))
    return own + sample.filter { !known.contains($0.description) }
  }

  /// - Parameter verdict: what became of a visit, or `nil` if the NPC answered as on the single map-server.
  func problems(verdict: (CrawlTarget) -> String?) -> [String] {
    chosen.filter { !rejected.contains($0.key) }.sorted { $0.key < $1.key }.compactMap { path, targets in
      let verdicts = targets.compactMap { target in verdict(target).map { "\(target): \($0)" } }
      let known = CustomScriptCoverage.scenes[String(path.dropFirst(CustomScripts.folder.count + 1))]
      let hasScene = known.map { scene, row in scene.init().rows.contains { $0.name == row } } ?? false
      return hasScene || verdicts.count < targets.count ? nil : "\(path) has no scene, and no NPC answered \(verdicts)"
    }
  }
}

/// Finds a town on another shard than a map, whatever the layout.
struct FarTowns {
  private static let towns: [Stage.Place] = [
    .payon, .geffen, .prontera, .init("yuno", 157, 51), .init("louyang", 217, 100), .init("amatsu", 198, 84),
    .init("umbala", 100, 154), .init("rachel", 130, 110), .init("comodo", 209, 143), .init("einbroch", 64, 200),
  ]

  private let shardOfMap: [String: String]

  init(_ mesh: Mesh) throws {
    let pairs = try mesh.shards().flatMap { shard in shard.maps.map { ($0, shard.name) } }
    shardOfMap = Dictionary(pairs) { first, _ in first }
  }

  /// A layout may have all towns in one shard.
  private var places: [Stage.Place] {
    FarTowns.towns + shardOfMap.keys.filter { $0.contains("_fild") }.sorted().map { Stage.Place($0, 0, 0) }
  }

  func town(in shard: String) throws -> Stage.Place {
    guard let town = places.first(where: { shardOfMap[$0.map] == shard }) else {
      throw LabError("\(shard) has no town")
    }
    return town
  }

  func town(awayFrom map: String) throws -> Stage.Place {
    guard let town = places.first(where: { ![nil, shardOfMap[map]].contains(shardOfMap[$0.map]) })
    else {
      throw LabError("no town is on another shard than \(map)")
    }
    return town
  }
}
