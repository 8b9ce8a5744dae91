import MeshLab
import Wire

/// An NPC that stands on a map of the single map-server.
struct CrawlTarget: Hashable, CustomStringConvertible {
  struct Cell: Hashable {
    let x: Int
    let y: Int
  }

  struct Origin: Hashable {
    let map: String
    let cell: Cell
  }

  let name: String
  let map: String
  let cell: Cell
  /// The nearest cell on which a player can stand. The NPC's own is preferred, because portals and traps wait for a touch.
  let approach: Cell?
  /// Where its visitors log in, if that must be on another shard.
  var origin: Origin?
  /// Whether the map lets a player log in.
  private let allowsLogin: Bool

  var description: String { "\(name) at \(place)" }
  /// As in a script's header.
  var place: String { "\(map),\(cell.x),\(cell.y)" }

  /// Decides everything that a visitor is and does. Ids and the cell are left out, because they differ between runs.
  func chance(seed: UInt64) -> Chance {
    Chance(seed: "\(map) \(name)".utf8.reduce(mix64(seed)) { mix64($0 &+ UInt64($1)) })
  }

  /// Other visitors log in beside the NPC, which takes half the time.
  func isReachedByWarp(seed: UInt64) -> Bool {
    var chance = chance(seed: seed &+ 2)
    return origin != nil || !allowsLogin || chance.happens(0.3)
  }

  /// A map-server closes a connection with more than 1 MiB of unsent output.
  private static let pageSize: Int = 1_000
  /// A click reaches as far as a player sees.
  private static let reach: Int = 13

  static let content: SceneContent = SceneContent(
    // Unlike a verb, it has no reply and no `end`, which would mix with the NPC's packets.
    script: """
      -\tscript\tCrawlPatience\t-1,{
      OnPCLoginEvent:
        // A visitor may wait for more than a minute until all shards have moved.
        ignoretimeout 1;
        // Some monsters' skills pass the charm. They would kill waiting visitors at random, on both servers.
        if (compare(strcharinfo(0), "Visitor")) setpcblock PCBLOCK_IMMUNE, true;
      }
      -\tscript\tCrawl\t-1,{
      OnInit:
        bindatcmd "visit", "Crawl::OnCommand";
        end;
      OnCommand:
        warp .@atcmd_parameters$[0], atoi(.@atcmd_parameters$[1]), atoi(.@atcmd_parameters$[2]);
      }
      """,
    verbs: [
      "crawl_count": "return getunits(BL_NPC, @crawl_id);",
      // FROM TO: one line for each NPC with a map.
      "crawl_list": """
      for (.@i = atoi(getarg(0)); .@i < atoi(getarg(1)); .@i++) {
        if (getmapxy(.@map$, .@x, .@y, BL_NPC, @crawl_id[.@i]) != 0) continue;
        if (.@map$ == "") continue;
        .@cell$ = "";
        for (.@r = 0; .@r <= \(reach) && .@cell$ == ""; .@r++)
          for (.@a = .@x - .@r; .@a <= .@x + .@r && .@cell$ == ""; .@a++)
            for (.@b = .@y - .@r; .@b <= .@y + .@r && .@cell$ == ""; .@b += (.@r > 0 && .@a > .@x - .@r && .@a < .@x + .@r ? 2 * .@r : 1))
              if (.@a > 0 && .@b > 0 && checkcell(.@map$, .@a, .@b, CELL_CHKPASS)) .@cell$ = .@a + " " + .@b;
        dispbottom "npc=" + .@map$ + " " + .@x + " " + .@y + " " + (.@cell$ == "" ? "0 0" : .@cell$) + " " +
          getmapflag(.@map$, MF_NOSAVE) + " " + getunitname(@crawl_id[.@i]);
      }
      """,
    ])

  /// Sorted by map.
  static func all(on stage: Stage) throws -> [CrawlTarget] {
    let scout = try stage.newPlayer(.init(place: .prontera))
    defer { stage.dismiss(scout) }
    let count = try stage.number(scout, "crawl_count")
    var targets: Set<CrawlTarget> = []
    for first in stride(from: 0, to: count, by: pageSize) {
      scout.say("@parity listed crawl_list \(first) \(min(count, first + pageSize))")
      var isListed = false
      while !isListed {
        let text = try scout.receive(0x02c1).text(at: 12)
        isListed = text.hasPrefix("listed=")
        if text.hasPrefix("npc=") { targets.insert(try CrawlTarget(line: text.dropFirst(4))) }
      }
    }
    return targets.sorted { ($0.map, $0.name, $0.cell.x, $0.cell.y) < ($1.map, $1.name, $1.cell.x, $1.cell.y) }
  }

  private init(line: Substring) throws {
    let words = line.split(separator: " ", maxSplits: 6, omittingEmptySubsequences: false)
    let numbers = words.dropFirst().prefix(5).compactMap { Int($0) }
    guard words.count == 7, numbers.count == 5 else { throw LabError("unexpected line in the list of NPCs: \(line)") }
    (name, map, cell) = (String(words[6]), String(words[0]), Cell(x: numbers[0], y: numbers[1]))
    allowsLogin = numbers[4] == 0
    approach = numbers[2] == 0 ? nil : Cell(x: numbers[2], y: numbers[3])
  }
}
