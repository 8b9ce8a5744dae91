/// The script commands whose result depends on which map-server runs them.
package enum ScriptCommands {
  package enum Role: Int, Hashable, Sendable {
    /// A map that the same map-server must have loaded.
    case map
    /// An NPC, or an event `NPC::Label`, that the same map-server must have loaded.
    case npc
    /// A castle. Other map-servers keep the data that they read at their start.
    case castle
    /// A map to which players are sent, which works across map-servers.
    case destination
    /// The name of an instance, which exists only on the map-server that created it.
    case instance
    /// The computed name of a variable.
    case variable
    case query
    /// An event that players trigger from any map.
    case binding
    /// The text of an `@` command.
    case atCommand
    /// The command changes one whole map-server; its arguments do not matter.
    case server
    /// Only the command's `ShardNeed` matters.
    case need
  }

  package struct Operand: Sendable {
    package let role: Role
    /// The index of the argument, from 0.
    package let index: Int
  }

  package static let operands: [String: [Operand]] = {
    var result: [String: [Operand]] = [:]
    for row in CommandTable.scriptRows {
      if let role = role(of: row) { result[row.name, default: []].append(Operand(role: role, index: row.argument)) }
    }
    for row in otherOperands {
      for name in row.commands { result[name, default: []].append(Operand(role: row.role, index: row.index)) }
    }
    return result
  }()

  /// The words of all tables in which the readers of a body look up commands.
  static let known: Set<String> = PermitCommands.all.union(PermitCommands.namingCommands).union(ShardNeed.commands)
    .union(operands.keys).union(outputs.keys).union(TrustRule.waitingCommands).union(TrustRule.warps.keys)
    .union(FlowReader.exitWords)

  /// Whether the extension makes the command work from any host when this operand is on another shard.
  static func crossesShards(_ command: String, _ role: Role) -> Bool {
    crossing[command]?.contains(role) == true
  }

  /// Whether the command's event runs on the caller's shard, in a copy of its NPC.
  static func runsInGuest(_ command: String) -> Bool { guestCommands.contains(command) }

  private static let guestCommands: Set<String> = Set(
    CommandTable.scriptRows.filter { $0.method == .guest && $0.operand == .event }.map(\.name))

  /// The arguments to which a command assigns.
  static let outputs: [String: ClosedRange<Int>] = [
    "set": 0...0, "setarray": 0...0, "cleararray": 0...0, "copyarray": 0...0, "deletearray": 0...0, "input": 0...0,
    "explode": 0...0, "swap": 0...1, "getmapxy": 0...2, "getfreecell": 1...2, "sscanf": 2...127, "query_sql": 1...127,
    "query_logsql": 1...127, "getunitdata": 1...1, "getunits": 1...1, "getmapunits": 2...2, "getareaunits": 6...6,
    "getpartymember": 2...2, "getguildmember": 2...2, "query_sql_async": 1...127, "query_logsql_async": 1...127,
  ]

  /// Global variables in which commands return their results. They carry nothing from one script to another.
  static let resultVariables: Set<String> = [
    "$@partymembername$", "$@partymembercid", "$@partymemberaid", "$@partymembercount", "$@guildmembername$",
    "$@guildmembercid", "$@guildmemberaid", "$@guildmembercount", "$@mobid", "$@warpwaitingpc", "$@warpwaitingpcnum",
    "$@arenamembers", "$@arenamembersnum", "$@arenamemberscount", "$@mobdrop_item", "$@mobdrop_rate", "$@mobdrop_count",
  ]

  private static let crossing: [String: Set<Role>] = CommandTable.scriptRows.reduce(into: [:]) { result, row in
    if row.worksFromAnyHost, let role = role(of: row) { result[row.name, default: []].insert(role) }
  }

  /// Operands that do not name a map, an NPC or a player of another shard, and so are not in the command table.
  private static let otherOperands: [(role: Role, index: Int, commands: [String])] = [
    (.destination, 0, ["warp", "warpguild", "warppartner", "warpparty", "warpwaitingpc"]),
    (.destination, 1, ["mapwarp"]),
    (.destination, 2, ["warpportal"]),
    (.destination, 5, ["areawarp"]),
    (.instance, 0, ["instance_create", "instance_enter"]),
    (.variable, 0, ["getd", "setd"]),
    (.query, 0, ["query_logsql", "query_logsql_async", "query_sql", "query_sql_async"]),
    (.atCommand, 0, ["atcommand", "charcommand", "useatcmd"]),
  ]

  /// Their map or NPC need not be loaded: it is a destination, or the name is only translated.
  private static let untied: Set<String> = [
    "warpportal", "warpwaitingpc", "naviregisterwarp", "navigateto", "instance_npcname", "getcastlename",
  ]

  /// Changes that last and concern every map. Other commands with the operand `world` do not affect the grouping.
  private static let serverWide: Set<String> = [
    "addmonsterdrop", "agitend", "agitend2", "agitend3", "agitstart", "agitstart2", "agitstart3", "day",
    "delmonsterdrop", "night", "setbattleflag", "setiteminfo", "setitemscript",
  ]

  private static func role(of row: CommandTable.Row) -> Role? {
    guard !untied.contains(row.name) else { return nil }
    return switch row.operand {
    case .map: .map
    case .npc, .event: row.name == "bindatcmd" ? .binding : .npc
    // Only the castle's own map-server may change its data.
    case .castle: row.reach == .answered ? .castle : .map
    case .world: serverWide.contains(row.name) ? .server : nil
    case .name, .character, .account, .player, .unit, .party, .guild, .none: nil
    }
  }
}
