/// What each script command does across shards, as `extension/mesh/commands.inc` states it.
package enum CommandTable {
  package enum Reach: String, Sendable {
    case local, forwarded, answered
    case oneShard = "one_shard"
  }

  package enum Operand: String, Sendable {
    case map, npc, event, name, character, account, player, unit, party, guild, castle, world, none
  }

  enum Method: String, Sendable {
    case call, trusted, guarded, guest, custom, none
  }

  package struct Row: Equatable, Sendable {
    /// In lower case.
    package let name: String
    package let reach: Reach
    package let operand: Operand
    /// The operand's position, from 0.
    package let argument: Int
    let method: Method

    /// A volunteer's host may not make the call, or only with some arguments.
    package var needsClassZero: Bool { method == .trusted || method == .guarded }

    var worksFromAnyHost: Bool { reach != .oneShard && !needsClassZero }

    /// Whether a call with so many arguments has this operand.
    func applies(argumentCount: Int) -> Bool {
      // These name a player only in their last argument, of which there are two forms.
      if name == "save" || name == "savepoint" { return argument + 1 == argumentCount }
      return operand == .world || argument < argumentCount
    }
  }

  private static let ownIDs: Set<String> = [
    "0", "getcharid(0)", "getcharid(1)", "getcharid(2)", "getcharid(3)", "playerattached()", "strcharinfo(0)",
  ]

  /// Whether the text of an argument names the script's own player, or that player's party or guild.
  static func isOwn(_ argument: String?) -> Bool {
    // Scripts like to add empty strings.
    argument.map { ownIDs.contains($0.filter { $0 != "+" }) } ?? false
  }

  /// The `@` commands that a script can run on any host, because they change nothing on other shards.
  static let ownAtCommands: Set<String> = Set(generatedOwnAtCommands.split(separator: "\n").map(String.init))
  /// These reach another shard only for a player who is there.
  static let namingAtCommands: Set<String> = Set(generatedNamingAtCommands.split(separator: "\n").map(String.init))

  static let rows: [String: [Row]] = Dictionary(grouping: scriptRows, by: \.name)

  package static let scriptRows: [Row] = generatedRows.split(separator: "\n").map { line in
    let fields = line.split(separator: " ").map(String.init)
    guard fields.count == 5, let reach = Reach(rawValue: fields[1]), let operand = Operand(rawValue: fields[2]),
      let argument = Int(fields[3]), let method = Method(rawValue: fields[4])
    else { preconditionFailure("the generated command table has the row \(line)") }
    return Row(name: fields[0], reach: reach, operand: operand, argument: argument, method: method)
  }
}
