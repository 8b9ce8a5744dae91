import ArgumentParser
import Configuration
import Control

/// `mesh-ctl statsu`: names the command that was probably meant.
enum Misspelling {
  private static let optionsWithValue = [
    "--every", "--color", "--timeout", "--dir", "--game", "--config", "--set", "--socket",
  ]

  /// The message, when the first word of some level is no command there.
  static func advice(_ arguments: [String]) -> String? {
    var words = arguments.dropFirst().filter { !$0.hasPrefix("-") }[...]
    var level: any ParsableCommand.Type = MeshCtlCommand.self
    var path = "mesh-ctl"
    while !level.configuration.subcommands.isEmpty, let word = words.popFirst() {
      let names = level.configuration.subcommands.map { $0._commandName } + (path == "mesh-ctl" ? ["help"] : [])
      if word == "help" { return nil }
      if let next = level.configuration.subcommands.first(where: { $0._commandName == word }) {
        level = next
        path += " " + word
        continue
      }
      // The value of an option before the command is no command either.
      if let index = arguments.firstIndex(of: word), optionsWithValue.contains(arguments[index - 1]) { continue }
      var text = "error: `\(path)` has no command `\(word.printableWord)`\n"
      if let near = names.min(by: { distance($0, word) < distance($1, word) }),
        distance(near, word) <= max(1, near.count / 3)
      {
        text += "  = help: did you mean `\(path) \(near)`?\n"
      } else if level == BackupCommand.self {
        // The word is the folder of its default command.
        return nil
      } else {
        text += "  = help: \(path) --help\n"
      }
      return text
    }
    return nil
  }

  private static func distance(_ left: String, _ right: String) -> Int {
    Suggestions.distance(Array(left.utf8.prefix(64)), Array(right.utf8.prefix(64)))
  }
}

extension String {
  fileprivate var printableWord: String { printable(limit: 40) }
}
