/// A kind of command after which a script can continue on another map-server.
enum Pause: CaseIterable {
  case sleep, progress, sleepWithPlayer, attachment

  var commands: [String] {
    switch self {
    case .sleep: ["sleep"]
    case .progress: ["progressbar_npc"]
    case .sleepWithPlayer: ["sleep2", "sleep3"]
    case .attachment: ["attachrid", "addrid"]
    }
  }
}

/// The script commands that permits are about.
enum PermitCommands {
  static let rows: [String: [CommandTable.Row]] = Dictionary(grouping: CommandTable.scriptRows, by: \.name)
  static let all: Set<String> = Set(rows.filter { $0.value.contains { $0.method != .none } }.keys)
    .union(privileged).union(unchargeable).union(Pause.allCases.flatMap(\.commands))
    .union(["setd", "rand", "duplicate", "npcshopattach", "attachnpctimer"]).union(teams)

  /// They create a battleground team, whose events are their fourth and fifth arguments.
  static let teams: Set<String> = ["bg_create", "waitingroom2bg"]

  /// They reach the shard that runs the timer of an NPC without a map.
  static let timers: Set<String> = [
    "initnpctimer", "startnpctimer", "stopnpctimer", "setnpctimer", "getnpctimer", "detachnpctimer",
  ]
  /// The extension adds or replaces arguments of these.
  static let rewritten: Set<String> = ["emotion", "getmapxy", "getpartymember", "getguildmember"]
  static let valuableVariables: Set<String> = [
    "zeny", "#cashpoints", "#kafrapoints", "#bankvault", "baseexp", "jobexp", "baselevel", "joblevel", "statuspoint",
    "skillpoint", "traitpoint",
  ]

  private static let privileged: Set<String> = [
    "query_sql", "query_logsql", "query_sql_async", "query_logsql_async", "atcommand", "charcommand", "useatcmd",
    "attachrid", "addrid", "mail", "getnameditem", "getgroupitem", "getrandgroupitem", "makepet", "guildgetexp",
    "successrefitem", "setitemscript", "bonus_script", "consumeitem", "getexp", "getexp2", "marriage",
    "party_addmember", "bg_join",
  ]

  /// Whether the command creates value, which the firewall lets class 0 do, or is refused from volunteers. Mere
  /// looks do not count.
  static func needsClassZero(_ name: String, argumentCount: Int) -> Bool {
    if privileged.contains(name) || valuableVariables.contains(name) { return true }
    if ["removespecialeffect", "classchange"].contains(name) { return false }
    return (rows[name] ?? []).contains { row in
      // Scripts give the commands for units the ids of their own monsters.
      guard row.method == .trusted, row.reach == .forwarded, row.operand != .unit else { return false }
      return row.argument < argumentCount || name.hasPrefix("getitem") || name.hasPrefix("rentitem")
    }
  }

  /// Whether class 0 ends a script that a volunteer has left when it comes to this command: its effect can be neither
  /// counted against the volunteer nor held to its rights. `volunteer_rules.hpp` enforces the same set.
  static func endsOnClassZero(_ name: String, argumentCount: Int) -> Bool {
    if unchargeable.contains(name) || name.hasSuffix(computed) { return true }
    if name == "instance_enter" { return argumentCount > 3 }
    if name.hasPrefix("makeitem") || ["removespecialeffect", "classchange"].contains(name) { return false }
    return (rows[name] ?? []).contains { row in
      // Scripts give the commands for units the ids of their own monsters.
      guard row.method == .trusted, row.reach == .forwarded, row.operand != .unit else { return false }
      // These name a player only in their last argument, of which there are two forms.
      if name == "save" || name == "savepoint" { return row.argument + 1 == argumentCount }
      return row.operand == .world || row.argument < argumentCount
    }
  }

  /// Follows the name of a command with which forged variables could choose code or a shared variable.
  static let computed: String = " with a computed name"

  static let namingCommands: Set<String> = [
    "callfunc", "bonus_script", "getvariableofnpc", "setd", "getd",
  ]

  /// Whether a call of one of the `namingCommands` is such a command.
  static func computesName(_ command: String, _ arguments: [ArraySlice<Token>]) -> Bool {
    guard let name = arguments.dropFirst(command == "getvariableofnpc" ? 1 : 0).first, let first = name.first
    else { return false }
    if name.count == 1, first.kind == .string || first.kind == .number { return false }
    switch command {
    case "setd", "getd": return first.kind != .string || first.text.allSatisfy("$@".contains) && first.text != "@"
    case "getvariableofnpc": return first.text != "instance_npcname" && first.text != "strnpcinfo"
    default: return true
    }
  }

  private static let unchargeable: Set<String> = [
    "query_sql_async", "query_logsql_async", "atcommand", "charcommand", "useatcmd", "attachrid", "addrid", "mail",
    "makepet", "marriage", "party_addmember", "bg_join", "autobonus", "autobonus2", "autobonus3", "petautobonus",
    "petautobonus2", "petautobonus3",
  ]

  /// False for the many statements that concern only the attached player.
  static func matters(_ name: String, argumentCount: Int) -> Bool {
    let namesOther = rows[name]?.contains {
      $0.argument < argumentCount || ![.name, .character, .account, .player].contains($0.operand)
    }
    return namesOther ?? true || ["attachnpctimer", "setd"].contains(name)
      || needsClassZero(name, argumentCount: argumentCount)
  }

  /// Whether this argument names a map, an NPC or an event.
  static func isName(_ index: Int, of command: String) -> Bool {
    ScriptCommands.operands[command]?.contains { $0.index == index } == true
      || index == 1 && (command == "cmdothernpc" || command == "killmonster")
  }
}
