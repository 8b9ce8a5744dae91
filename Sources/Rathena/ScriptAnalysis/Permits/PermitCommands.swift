/// The script commands that permits are about.
enum PermitCommands {
  static let all: Set<String> = Set(CommandTable.rows.filter { $0.value.contains { $0.method != .none } }.keys)
    .union(privileged).union(unchargeable).union(Pause.commands)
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
    return (CommandTable.rows[name] ?? []).contains { row in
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
    return (CommandTable.rows[name] ?? []).contains { row in
      // Scripts give the commands for units the ids of their own monsters.
      guard row.method == .trusted, row.reach == .forwarded, row.operand != .unit else { return false }
      return row.applies(argumentCount: argumentCount)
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
    let namesOther = CommandTable.rows[name]?.contains {
      $0.argument < argumentCount || ![.name, .character, .account, .player].contains($0.operand)
    }
    return namesOther ?? true || ["attachnpctimer", "setd"].contains(name)
      || needsClassZero(name, argumentCount: argumentCount)
  }

  /// The operands for which the extension copies an NPC of another shard.
  static func guests(of command: String, _ arguments: [[String]]) -> [(String, CommandTable.Row)] {
    (CommandTable.rows[command] ?? []).filter { $0.method == .guest && $0.argument < arguments.count }.flatMap { row in
      arguments[row.argument].filter { !$0.isEmpty }.map { ($0, row) }
    }
  }

  /// The maps on which a command creates the unit that has its event.
  static func spawnMaps(of command: String, _ arguments: [[String]]) -> [String] {
    CommandTable.rows[command]?.first { $0.operand == .map }.flatMap { arguments.dropFirst($0.argument).first } ?? []
  }

  /// Whether this argument names a map, an NPC or an event.
  static func isName(_ index: Int, of command: String) -> Bool {
    ScriptCommands.operands[command]?.contains { $0.index == index } == true
      || index == 1 && (command == "cmdothernpc" || command == "killmonster")
  }
}
