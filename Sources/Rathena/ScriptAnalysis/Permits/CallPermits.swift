import ScriptPermits
import WorldData

/// Describes the calls that the extension forwards for one statement.
struct CallPermits {
  let scripts: LoadedScripts
  let command: String
  let arguments: [[String]]
  /// The caller, if the command may act on it.
  let npc: Int?
  /// The shards that run the statement.
  let scope: PermitScope

  private var rows: [CommandTable.Row] { Self.rows(of: command) }

  private static func rows(of command: String) -> [CommandTable.Row] {
    (CommandTable.rows[command] ?? []).filter { $0.method == .call || $0.method == .guarded }
  }

  /// The index of the argument that names the NPC on which a forwarded command acts.
  static func npcOperand(of command: String) -> Int? {
    rows(of: command).first.flatMap { $0.operand == .npc ? $0.argument : nil }
  }

  /// Without a name, or with a flag in its place, a command acts on the calling NPC.
  static func mayMeanCaller(_ values: [String]) -> Bool { values.isEmpty || values.contains(where: isUnnamed) }

  private static func isUnnamed(_ value: String) -> Bool {
    value.isEmpty || value == NamePattern.number || Int(value) != nil
  }

  /// Leaves out targets that the caller's own map-server has, so a script's local acts permit nothing elsewhere.
  func permits(_ atlas: inout ShardAtlas) -> [Permit] {
    guard let row = rows.first else { return [] }
    if PermitCommands.rewritten.contains(command) { return [Permit(.call, TextPattern(name: command))] }
    let values = row.argument < arguments.count ? arguments[row.argument] : []
    switch row.operand {
    case .map:
      let maps = values.flatMap { atlas.maps(like: $0) ?? [$0] }
      return permit(with: maps.filter { ![scope, .all].contains(atlas.home(ofMap: $0)) }, at: row.argument)
    case .npc, .event:
      let unnamed = values.filter(Self.isUnnamed)
      let named = values.filter { !Self.isUnnamed($0) }.flatMap { foreign($0, &atlas) }
      var permits = permit(with: named, at: row.argument)
      if let npc, isForwarded(to: npc, atlas) {
        let caller = scripts.npcs[npc].uniqueName
        permits += values.isEmpty ? [permit(arguments, caller)] : permit(with: unnamed, at: row.argument, caller)
      }
      return permits
    case .world: return [permit(arguments)]
    case .party where row.method == .guarded, .guild where row.method == .guarded:
      let isResolved = arguments.first?.contains { $0 == "SavePoint" || $0 == "Leader" || $0 == NamePattern.anything }
      return [permit(arguments.enumerated().map { isResolved == true && $0 < 3 ? [NamePattern.anything] : $1 })]
    default: return values.isEmpty ? [] : [permit(arguments)]
    }
  }

  private func foreign(_ value: String, _ atlas: inout ShardAtlas) -> [String] {
    let (name, label) =
      (command == "donpcevent" ? value.cut(at: "::") : nil).map { ($0.before, "::" + $0.after) } ?? (value, "")
    // A computed end of an event may contain its label.
    guard !name.isEmpty, !label.isEmpty || command != "donpcevent" || name == NamePattern.local,
      let npcs = atlas.npcs(like: name)
    else { return [value] }
    return npcs.filter { isForwarded(to: $0, atlas) }.map { scripts.npcs[$0].uniqueName + label }
  }

  private func isForwarded(to target: Int, _ atlas: ShardAtlas) -> Bool {
    guard scripts.npcs[target].map == nil else { return ![scope, .all].contains(atlas.home(of: target)) }
    return PermitCommands.timers.contains(command) || rows.contains { $0.operand == .world }
  }

  private func permit(with values: [String], at index: Int, _ caller: String = NamePattern.anything) -> [Permit] {
    values.isEmpty ? [] : [permit(arguments.enumerated().map { $0 == index ? values : $1 }, caller)]
  }

  private func permit(_ arguments: [[String]], _ caller: String = NamePattern.anything) -> Permit {
    let operands = ([[caller]] + arguments).map { Set($0.map(TextPattern.init(name:))).sorted() }
    return Permit(.call, TextPattern(name: command), operands: operands)
  }
}
