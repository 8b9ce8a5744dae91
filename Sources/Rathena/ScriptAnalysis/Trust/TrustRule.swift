/// Why a statement may not work on a volunteer's host as it does on class 0.
enum TrustRule: Int, Hashable {
  case changesWorld
  case reachesPlayers
  /// The script goes on where another player is, and needs class 0 there.
  case visitsPlayers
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
  private static let ownIDs: Set<String> = [
    "0", "getcharid(0)", "getcharid(1)", "getcharid(2)", "getcharid(3)", "playerattached()", "strcharinfo(0)",
  ]

  /// The rules of one statement, each with the index of its operand if it has one.
  ///
  /// - Parameter argument: the texts of an argument's tokens, without spaces.
  static func rules(of command: String, argumentCount: Int, argument: (Int) -> String) -> [(TrustRule, Int?)] {
    var found: [(TrustRule, Int?)] = []
    if PermitCommands.endsOnClassZero(command, argumentCount: argumentCount) { found.append((.endsAtMove, nil)) }
    if command == "getcharip" { return [(.readsAddress, nil)] }
    if command == "atcommand" || command == "useatcmd" {
      let isForSelf: Bool = argumentCount > 0 && argument(0).hasSuffix("+strcharinfo(0)")
      return found + [(isForSelf ? .atCommandForSelf : .atCommand, 0)]
    }
    if playerCommands.contains(command) { return [(.reachesPlayers, nil)] }
    // A volunteer knows only the master of a guild that has no member on its shard.
    if command == "getguildmember", argumentCount > 0, !ownIDs.contains(argument(0)) { return [(.reachesPlayers, nil)] }
    if playerLists.contains(command) || command == "getcharid" && argumentCount > 1 { return [(.findsPlayers, nil)] }
    let rows: [CommandTable.Row] = (PermitCommands.rows[command] ?? []).filter(\.needsClassZero)
    for row in rows where row.operand == .world || row.argument < argumentCount {
      switch row.operand {
      case .world: if !rows.contains(where: { $0.operand == .npc }) { return [(.changesWorld, nil)] }
      case .map, .castle: found.append((.reachesMap, row.argument))
      case .npc, .event: found.append((.reachesNPC, row.argument))
      case .unit: if !ownIDs.contains(argument(row.argument)) { found.append((.actsOnUnit, nil)) }
      case .name, .character, .account, .player, .party, .guild:
        // These name a player only in their last argument, of which there are two forms.
        if command.hasPrefix("save"), row.argument + 1 < argumentCount { continue }
        if !ownIDs.contains(argument(row.argument)) { return [(.reachesPlayers, nil)] }
      case .none: break
      }
    }
    return found
  }

  /// For people: what the command does.
  func cause(_ command: String) -> String {
    switch self {
    case .changesWorld: "`\(command)` changes the whole world"
    case .reachesPlayers, .actsOnUnit, .findsPlayers: "`\(command)` can reach players on other shards"
    case .visitsPlayers: "`\(command)` takes a script that needs class 0 to any shard"
    case .readsAddress: "`\(command)` reads a player's address"
    case .labelled: "the script has the label `Mesh_Class0`"
    case .reachesMap, .reachesNPC, .atCommand, .atCommandForSelf: "`\(command)` reaches other shards"
    case .endsAtMove, .waits: "`\(command)` follows a wait, and class 0 would not continue it"
    }
  }
}
