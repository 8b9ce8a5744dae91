import ArgumentParser

/// Reduces the global options in a subcommand's help to a list of names after the command's own options.
/// Hiding the option group in ArgumentParser would also remove it from shell completion.
enum CommandHelp {
  private static let heading: String = "OPTIONS:\n"
  private static let width: Int = 78

  /// The main help gets its commands before its options. Returns `nil` for any text other than a help.
  static func rearranged(_ help: String) -> String? {
    let rootSections: [Substring] = MeshCtlCommand.helpMessage().split(separator: "\n\n")
    var sections: [Substring] = help.split(separator: "\n\n")
    guard help.hasPrefix("OVERVIEW:"),
      let rootOptions = rootSections.first(where: { $0.hasPrefix(heading) }),
      let index = sections.firstIndex(where: { $0.hasPrefix(heading) })
    else { return nil }
    if sections.first == rootSections.first {
      let options: Substring = sections.remove(at: index)
      sections.insert(options, at: sections.count - 1)
      return sections.joined(separator: "\n\n")
    }

    let globalNames: [Substring] = rootOptions.split(separator: "\n").compactMap(optionName)
    var isGlobal: Bool = false
    let own: [Substring] = sections[index].split(separator: "\n").dropFirst().filter { line in
      if let name = optionName(line) { isGlobal = globalNames.contains(name) }
      return !isGlobal
    }
    let ownSection: String = own.isEmpty ? "" : "\(heading)\(own.joined(separator: "\n"))\n\n"
    sections[index] = "\(ownSection)GLOBAL OPTIONS (see mesh-ctl --help):\n\(wrapped(globalNames))"
    return sections.joined(separator: "\n\n")
  }

  /// The long name of the option that starts on this line; `nil` for a continuation line.
  private static func optionName(_ line: Substring) -> Substring? {
    guard line.hasPrefix("  -") else { return nil }
    let words: [Substring] = line.split(separator: " ")
    return words.prefix(2).first { $0.hasPrefix("--") } ?? words.first
  }

  private static func wrapped(_ names: [Substring]) -> String {
    var lines: [String] = []
    for name in names {
      if let last = lines.last, last.count + name.count < width {
        lines[lines.count - 1] += " \(name)"
      } else {
        lines.append("  \(name)")
      }
    }
    return lines.joined(separator: "\n")
  }
}
