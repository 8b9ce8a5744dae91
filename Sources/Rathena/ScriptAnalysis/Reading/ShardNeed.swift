/// When a command gives another result than on a single map-server, whichever hosts run the shards.
enum ShardNeed: Int {
  case never
  /// Its operand is on another shard.
  case operand
  /// There are several shards, because it concerns a player on any map.
  case everyMap
  /// Like `everyMap`, in an rAthena whose catalogs search all maps.
  case everyMapInOlderTrees
  /// Its operand is a market, a barter shop or a portal of another shard. These cannot be copied.
  case original
  /// Another shard names the NPC that it creates.
  case createdName
  /// A start-up event asks about another shard. The further cases narrow this one.
  case answer
  /// Start-up events change the cells of that map.
  case cells
  /// Spawn lines or the start-up events of other NPCs put monsters on that map.
  case monsters
  /// Spawn lines or the start-up events of other NPCs make monsters with that event.
  case monstersWithEvent
  /// The unit may be a guardian, a clone or a warped monster.
  case unit
  /// Start-up events build a wall on another shard.
  case wall

  private static let copying: Set<String> = ["callshop", "duplicate", "duplicate_dynamic"]

  /// The commands that can have a need besides those of their operands.
  static let commands: Set<String> = Set(
    CommandTable.scriptRows.filter { isAboutUnit($0) || needsPlayer($0) }.map(\.name)
      + ["searchstores", "checkwall", "duplicate", "mobcount"])

  var lastsInPlay: Bool { [.operand, .everyMap, .everyMapInOlderTrees, .original].contains(self) }

  var concernsStartUp: Bool { self == .original || rawValue >= Self.answer.rawValue }

  /// The need of one operand. `argument` gives the texts of an argument's tokens, without spaces.
  init(of command: String, operand: ScriptCommands.Operand, argument: (Int) -> String?) {
    let row = CommandTable.rows[command]?.first {
      $0.argument == operand.index && [.map, .npc, .event].contains($0.operand)
    }
    switch command {
    case "unitwarp": self = CommandTable.isOwn(argument(0)) ? .never : .operand
    case "initnpctimer", "startnpctimer": self = [nil, "0", "false"].contains(argument(1)) ? .never : .operand
    case "searchstores": self = .operand
    case "getfreecell": self = .cells
    case "checkcell": self = argument(3) == "cell_chknpc" ? .answer : .cells
    case "mobcount": self = argument(1)?.cut(at: "::") != nil ? .never : .monsters
    case "getmapunits", "getareaunits": self = argument(0) == "bl_mob" ? .monsters : .answer
    case "getmapusers", "getmapguildusers", "mapname2id": self = .never
    case _ where row?.reach == .oneShard: self = .operand
    case _ where Self.copying.contains(command): self = .original
    default: self = row?.reach == .answered ? .answer : .never
    }
  }

  /// The need of one of the `commands`.
  init(of command: String, argument: (Int) -> String?) {
    let rows: [CommandTable.Row] = (CommandTable.rows[command] ?? []).filter { argument($0.argument) != nil }
    switch command {
    case "searchstores" where [nil, "0", "searchstore_effect_normal"].contains(argument(1)): self = .never
    case "searchstores":
      self = argument(2).map { $0.lowercased() == "all" ? .everyMap : .never } ?? .everyMapInOlderTrees
    case "mobcount": self = argument(1)?.cut(at: "::") != nil ? .monstersWithEvent : .never
    case "checkwall": self = .wall
    case "duplicate": self = .createdName
    case _ where rows.contains(where: Self.isAboutUnit): self = .unit
    default:
      self = rows.filter(Self.needsPlayer).allSatisfy { CommandTable.isOwn(argument($0.argument)) } ? .never : .everyMap
    }
  }

  private static func isAboutUnit(_ row: CommandTable.Row) -> Bool { row.reach == .answered && row.operand == .unit }

  private static func needsPlayer(_ row: CommandTable.Row) -> Bool {
    row.reach == .oneShard && (row.operand == .name || row.operand == .player)
  }
}
