/// Why a statement may not work on a volunteer's host as it does on class 0.
enum TrustRule: Int, Hashable {
  case changesWorld
  case reachesPlayers
  case readsAddress
  /// The operator has asked for class 0.
  case labelled
  /// Only if its operand is on another shard, or is an NPC without a map.
  case reachesMap, reachesNPC
  /// Only if its operand is not among `CommandTable.ownAtCommands`.
  case atCommand
  /// The same for a command that ends with its own player's name, and `CommandTable.namingAtCommands`.
  case atCommandForSelf
  /// Only in a script that waits, because class 0 would end that script when it takes over.
  case endsAtMove
  /// Not a cause, but the condition of `endsAtMove`.
  case waits
  /// Causes only in a body that has both. A script normally gives such commands the ids of its own monsters.
  case actsOnUnit, findsPlayers
  /// Not causes. They tell where else code runs: at the operand of a warp or an attachment, or on any shard.
  case moves, sleepsLong
  /// Not a cause. The call site belongs to the shards that run it.
  case queries

  /// An NPC or function with this label runs on class 0.
  static let classZeroLabel: String = "mesh_class0"
  /// An NPC or function with this label keeps no shard on class 0.
  static let anyHostLabel: String = "mesh_anyhost"

  static let waitingCommands: Set<String> = [
    "next", "menu", "select", "prompt", "input", "close2", "progressbar", "progressbar_npc", "sleep", "sleep2",
    "query_sql", "query_logsql",
  ]

  private static let playerLists: Set<String> = [
    "getpartymember", "getguildmember", "getpartyleader", "getguildmasterid", "getunits", "convertpcinfo",
  ]
  /// `commands.inc` gives them code of their own, which needs class 0 for a player on another shard.
  private static let playerCommands: Set<String> = [
    "attachrid", "addrid", "marriage", "party_addmember", "charcommand",
  ]
  /// The commands that can send a script's own player away, with the argument that says where.
  static let warps: [String: Int] = [
    "warp": 0, "warpchar": 0, "warpparty": 0, "warpguild": 0, "warpwaitingpc": 0, "mapwarp": 1, "areawarp": 5,
    "unitwarp": 1, "instance_enter": 0, "atcommand": 0, "useatcmd": 0,
  ]

  /// The rules of one statement, each with the index of its operand if it has one.
  ///
  /// - Parameter argument: the texts of an argument's tokens, without spaces.
  static func rules(of command: String, argumentCount: Int, argument: (Int) -> String) -> [(TrustRule, Int?)] {
    func isOwn(_ index: Int) -> Bool { index < argumentCount && CommandTable.isOwn(argument(index)) }
    var others: [(TrustRule, Int?)] = warps[command].map { [(.moves, $0)] } ?? []
    if command == "attachrid", !isOwn(0) { others = [(.moves, nil)] }
    // The types 1 and 4 add players of the same map, and 5 those of a named one.
    if command == "addrid", argumentCount > 0, !["1", "4"].contains(argument(0)) {
      others = [(.moves, argument(0) == "5" ? 2 : nil)]
    }
    if command.hasPrefix("query_") { others = [(.queries, nil)] }
    var found: [(TrustRule, Int?)] = []
    if PermitCommands.endsOnClassZero(command, argumentCount: argumentCount) { found.append((.endsAtMove, nil)) }
    func only(_ rule: TrustRule) -> [(TrustRule, Int?)] { [(rule, nil)] + others }
    if command == "getcharip" { return only(.readsAddress) }
    if command == "atcommand" || command == "useatcmd" {
      let isForSelf: Bool = argumentCount > 0 && argument(0).hasSuffix("+strcharinfo(0)")
      return found + [(isForSelf ? .atCommandForSelf : .atCommand, 0)] + others
    }
    if playerCommands.contains(command) { return only(.reachesPlayers) }
    // A volunteer knows only the master of a guild that has no member on its shard.
    if command == "getguildmember", argumentCount > 0, !isOwn(0) { return only(.reachesPlayers) }
    if playerLists.contains(command) || command == "getcharid" && argumentCount > 1 { return only(.findsPlayers) }
    let rows: [CommandTable.Row] = (CommandTable.rows[command] ?? []).filter(\.needsClassZero)
    for row in rows where row.applies(argumentCount: argumentCount) {
      switch row.operand {
      case .world: if !rows.contains(where: { $0.operand == .npc }) { return only(.changesWorld) }
      case .map, .castle: found.append((.reachesMap, row.argument))
      case .npc, .event: found.append((.reachesNPC, row.argument))
      case .unit: if !isOwn(row.argument) { found.append((.actsOnUnit, nil)) }
      case .name, .character, .account, .player, .party, .guild:
        if !isOwn(row.argument) { return only(.reachesPlayers) }
      case .none: break
      }
    }
    return found + others
  }

  /// For people: what the command does.
  func cause(_ command: String) -> String {
    switch self {
    case .changesWorld: "`\(command)` changes the whole world"
    case .reachesPlayers, .actsOnUnit, .findsPlayers: "`\(command)` can reach players on other shards"
    case .readsAddress: "`\(command)` reads a player's address"
    case .labelled: "the script has the label `Mesh_Class0`"
    case .reachesMap, .reachesNPC, .atCommand, .atCommandForSelf: "`\(command)` reaches other shards"
    case .endsAtMove, .waits: "`\(command)` follows a wait, and class 0 would not continue it"
    case .moves, .sleepsLong, .queries: preconditionFailure("it is no cause")
    }
  }
}
