import MeshLab

/// Checks the output that the manual shows in its `console` blocks against what the commands have printed in this game.
///
/// Names, paths and figures differ between games, so only plain words count. The words of each line of an example must
/// stand, in their order, in one line of the real output.
struct ManualExamples {
  private struct Example {
    let page: String
    let arguments: [String]
    var lines: [Substring] = []
  }

  private static let pages: [String] = ["README", "docs/quickstart", "docs/deploy", "docs/operate"]
  /// These need files or secrets, so the run of the suite's own tests counts.
  private static let recorded: Set<String> = ["setup", "invite", "join", "deploy"]
  /// Shards have other names in another tree, and a busy machine changes verdicts and units.
  private static let variableWords: [Substring] = ["ayothaya", "prontera", "OK", "alive", "s", "ms"]

  let game: Game
  private var mesh: Mesh { game.mesh }

  func check() {
    game.test("manual") {
      defer { game.meshed.dismissAll() }
      try mesh.settle()
      _ = try game.meshed.newPlayer(.init(place: .prontera))
      var outputs: [[String]: String] = [:]
      var problems: [String] = []
      for example in try ManualExamples.pages.flatMap(examples) {
        let text: String = try outputs[example.arguments] ?? output(of: example.arguments)
        outputs[example.arguments] = text
        let real: [[Substring]] = text.split(whereSeparator: \.isNewline).map(words)
        for line in example.lines {
          let wanted: [Substring] = words(in: line)
          if real.contains(where: { ManualExamples.has($0, inOrder: wanted) }) { continue }
          problems.append("\(example.page).md: `mesh-ctl \(example.arguments[0])` does not print `\(line)`")
        }
      }
      guard problems.isEmpty else { throw LabError(problems.joined(separator: "; ")) }
    }
  }

  private func examples(on page: String) throws -> [Example] {
    var (examples, isInBlock) = ([Example](), false)
    for line in Files.text("\(game.options.release)/\(page).md").split(separator: "\n") {
      if line.hasPrefix("```") {
        isInBlock = line == "```console"
      } else if isInBlock, line.hasPrefix("$ ") {
        let arguments = line.split(separator: " ").drop { $0 != "mesh-ctl" }.dropFirst().prefix { $0 != "#" }
        examples.append(Example(page: page, arguments: arguments.map(String.init)))
      } else if isInBlock, !examples.isEmpty {
        examples[examples.count - 1].lines.append(line)
      }
    }
    guard examples.contains(where: { !$0.lines.isEmpty }) else { throw LabError("\(page).md shows no output") }
    return examples
  }

  private func output(of arguments: [String]) throws -> String {
    guard ManualExamples.recorded.contains(arguments[0]) else {
      try mesh.settle()
      let text = try mesh.home.runAtTerminal(arguments)
      Report.note("$ mesh-ctl \(arguments.joined(separator: " "))\n\(text)")
      return text
    }
    let runs = mesh.hosts.flatMap { Files.text($0.machine.folder + "/commands.log").split(separator: "$ mesh-ctl ") }
    // The tree's own schedule starts wars at some hours.
    return runs.filter { $0.hasPrefix(arguments[0] + " ") }.joined()
      .replacing("A WAR OF EMPERIUM IS RUNNING", with: "none is running")
  }

  private func words(in line: Substring) -> [Substring] {
    let names: Set<Substring> = Set(mesh.hosts.map { $0.name[...] } + ManualExamples.variableWords)
    return line.split { $0.isWhitespace || ",;:()".contains($0) }
      .filter { $0.allSatisfy(\.isLetter) && !names.contains($0) }
  }

  private static func has(_ words: [Substring], inOrder wanted: [Substring]) -> Bool {
    var rest = words[...]
    return wanted.allSatisfy { word in
      guard let index = rest.firstIndex(of: word) else { return false }
      rest = rest[(index + 1)...]
      return true
    }
  }
}
