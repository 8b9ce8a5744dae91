import FoundationEssentials

/// The commands that a `mesh-ctl` has.
struct CommandTable {
  private struct Help: Decodable {
    let command: Entry
  }

  private struct Entry: Decodable {
    let commandName: String
    let subcommands: [Entry]?

    var names: [String] { subcommands?.flatMap(\.names).map { "\(commandName) \($0)" } ?? [commandName] }
  }

  /// Such as `backup run`.
  let names: [String]

  init(of host: Host) throws {
    let text: String = try host.control(["--experimental-dump-help"])
    names = try JSONDecoder().decode(Help.self, from: Data(text.utf8)).command.subcommands?.flatMap(\.names) ?? []
  }

  func name(of arguments: [String]) -> String {
    let long: String = arguments.prefix(2).joined(separator: " ")
    return names.contains(long) ? long : arguments[0]
  }
}
