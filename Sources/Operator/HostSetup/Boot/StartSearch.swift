import Control
import Glibc
import KeyStore
import RathenaTree

/// Finds the commands in shell code that run a tree's servers or its `athena-start`, also through other scripts.
struct StartSearch {
  struct Findings {
    /// The commands that would have to be switched off.
    var starts: [StartCommand] = []
    /// By their path: scripts that also do other work, and the commands that would have to be switched off there.
    var scripts: [String: [StartCommand]] = [:]
    var hasOtherWork: Bool = false

    var hasStarts: Bool { !starts.isEmpty || !scripts.isEmpty }
  }

  private typealias Value = ShellScope.Value

  /// Of scripts and quoted commands inside each other, and of the commands that one search reads.
  private static let (depthLimit, commandLimit): (Int, Int) = (6, 20_000)
  static let fileLimit: Int = 1 << 20

  private let root: String
  /// At boot, an unknown program that is given a server counts as its launcher. At other times it may be a backup.
  private let isAtBoot: Bool
  private var commandsLeft: Int = StartSearch.commandLimit

  static func run(on code: [UInt8], in scope: ShellScope, root: String, isAtBoot: Bool) -> Findings {
    var (search, scope): (StartSearch, ShellScope) = (StartSearch(root: root, isAtBoot: isAtBoot), scope)
    return search.read(code, &scope, depth: 0)
  }

  /// Nil unless the file is a shell script.
  static func script(at path: String) -> [UInt8]? {
    var status = stat()
    guard stat(path, &status) == 0, status.st_mode & S_IFMT == S_IFREG, status.st_size <= fileLimit,
      let code = try? TreePath.content(path, in: "/", limit: fileLimit), !code.contains(0)
    else { return nil }
    let first: [Substring] = String(decoding: code.prefix { $0 != 0x0a }, as: UTF8.self).split { " /!".contains($0) }
    return !code.starts(with: "#!".utf8) || first.contains { ShellCommands.shells.contains(String($0)) } ? code : nil
  }

  private mutating func read(_ code: [UInt8], _ scope: inout ShellScope, depth: Int) -> Findings {
    var findings = Findings()
    guard depth < StartSearch.depthLimit else { return findings }
    var outer: [ShellScope] = []
    // True for a loop that may be endless.
    var loops: [Bool] = []
    for item in ShellText(code).items where commandsLeft > 0 {
      switch item {
      case .open: outer.append(scope)
      case .close: scope = outer.popLast() ?? scope
      case .command(let words):
        commandsLeft -= 1
        var values: ArraySlice<Value> = words.flatMap { scope.expand($0) }[...]
        while let keyword = values.first?.text, ShellCommands.keywords.contains(keyword) {
          if keyword == "while" || keyword == "until" { loops.append(true) }
          values.removeFirst()
        }
        if values.first?.text == "for" { loops.append(false) }
        if values.first?.text == "done" { _ = loops.popLast() }
        let start: StartCommand? = values.first?.offset.map { StartCommand(offset: $0, isInLoop: loops.contains(true)) }
        if values.prefix(StartCommand.words.count).map(\.text) == StartCommand.words {
          values.removeFirst(StartCommand.words.count)
        }
        if readCommand(values, &scope, &findings, depth: depth), let start { findings.starts.append(start) }
      }
    }
    return findings
  }

  /// Returns whether the command as a whole would have to be switched off.
  private mutating func readCommand(
    _ all: ArraySlice<Value>, _ scope: inout ShellScope, _ findings: inout Findings, depth: Int
  ) -> Bool {
    var child: ShellScope = scope
    let values: ArraySlice<Value> = all.drop { child.assign($0.text) }
    let operands: [String] = values.dropFirst().map(\.text)
    switch values.first?.text {
    case nil: scope = child
    case "cd"?, "pushd"?: scope.changeFolder(operands)
    case "for"?: if operands.count > 2 { scope.variables[operands[0]] = operands[2] }
    case let name? where ShellCommands.declarations.contains(name): for word in operands { scope.assign(word) }
    case let name? where ShellCommands.helpers.contains(String(PrivateFile.name(of: name))): break
    case "."?, "source"?:
      guard let path = operands.first.map(scope.absolute), let code = StartSearch.script(at: path) else { break }
      let found: Findings = read(code, &scope, depth: depth + 1)
      return found.hasStarts && adopt(found, ofScript: path, isSelfContained: true, into: &findings)
    default: return readProgram(values, child, &findings, depth: depth)
    }
    return false
  }

  /// Looks for the program among the words, behind launchers and their options.
  private mutating func readProgram(
    _ values: ArraySlice<Value>, _ scope: ShellScope, _ findings: inout Findings, depth: Int
  ) -> Bool {
    var scope: ShellScope = scope
    let words: [String] = values.map(\.text)
    var launcher: String?
    var hasStarts: Bool = false
    for (index, value) in values.enumerated() {
      let (word, previous): (String, String) = (words[index], index == 0 ? "" : words[index - 1])
      let name: String = String(PrivateFile.name(of: word))
      let isRun: Bool = index == 0 || launcher != nil
      if ShellCommands.fileTools.contains(name), !previous.hasPrefix("-") || previous.last?.isNumber == true { break }
      let path: String? = program(word, scope, isSearched: !ShellCommands.shells.contains(previous))
      if let path, let own = ownProgram(at: path) {
        let hasOrder: Bool = own == "athena-start" && !Set(words[index...]).isDisjoint(with: ["start", "restart"])
        if isRun || isAtBoot || hasOrder { return true }
      } else if isRun, ShellCommands.launchers.contains(name) {
        launcher = name
      } else if isRun, let path, let code = StartSearch.script(at: path), !code.isEmpty {
        scope.arguments = [path] + words.dropFirst(index + 1)
        let (found, isSelfContained): (Findings, Bool) = readScript(code, scope, depth: depth + 1)
        guard found.hasStarts else { continue }
        return adopt(found, ofScript: path, isSelfContained: isSelfContained, into: &findings)
      } else if let launcher, !obey(word, after: previous, of: launcher, in: words, &scope), word.contains(" ") {
        var inner: ShellScope = scope
        let found: Findings = read(value.bytes, &inner, depth: depth + 1)
        // `tmux` may be given several commands.
        hasStarts = hasStarts || found.hasStarts
        if adopt(found, quotedIn: value, into: &findings) { return true }
      }
    }
    if !hasStarts { findings.hasOtherWork = true }
    return false
  }

  /// A script is self-contained if it finds the tree without its caller, and so serves no other game.
  private mutating func readScript(_ code: [UInt8], _ scope: ShellScope, depth: Int) -> (Findings, Bool) {
    var (called, alone): (ShellScope, ShellScope) = (scope, scope.withoutCaller)
    let found: Findings = read(code, &called, depth: depth)
    return (found, !found.hasOtherWork || found.hasStarts && read(code, &alone, depth: depth).starts == found.starts)
  }

  /// Returns whether the script's call would have to be switched off.
  private func adopt(_ found: Findings, ofScript path: String, isSelfContained: Bool, into findings: inout Findings)
    -> Bool
  {
    guard found.hasOtherWork, isSelfContained else { return true }
    findings.hasOtherWork = true
    findings.scripts.merge(found.scripts, uniquingKeysWith: +)
    if !found.starts.isEmpty { findings.scripts[path, default: []] += found.starts }
    return false
  }

  /// Returns whether the launcher of the quoted code would have to be switched off.
  private func adopt(_ found: Findings, quotedIn value: Value, into findings: inout Findings) -> Bool {
    guard found.hasStarts else { return false }
    let starts: [StartCommand] = found.starts.compactMap { start in
      value.offsets[start.offset].map { StartCommand(offset: $0, isInLoop: start.isInLoop) }
    }
    // A mark can stand only inside the quotes.
    guard found.hasOtherWork, starts.count(where: { $0.offset != value.offset }) == found.starts.count else {
      return true
    }
    findings.hasOtherWork = true
    findings.starts += starts
    findings.scripts.merge(found.scripts, uniquingKeysWith: +)
    return false
  }

  /// Returns whether the word gives the launcher a user, a folder or a variable.
  private func obey(
    _ word: String, after previous: String, of launcher: String, in words: [String], _ scope: inout ShellScope
  ) -> Bool {
    if ShellCommands.userSwitches.contains(launcher), let login = scope.login(of: word) {
      scope.variables.merge(login.variables) { _, new in new }
      if words.contains(where: ["-", "-l", "-i", "--login"].contains) { scope.folder = login.folder }
      return true
    }
    let parts: [String] = word.split(separator: "=", maxSplits: 1).map(String.init)
    let (option, operand): (String, String) =
      word.hasPrefix("--") && parts.count == 2 ? (parts[0], parts[1]) : (previous, word)
    if ShellCommands.folderOptions.contains(option), PrivateFile.exists(scope.absolute(operand) + "/.") {
      scope.changeFolder([operand])
      return true
    }
    return launcher == "env" && scope.assign(word)
  }

  /// The file that a word would run. The system's own folders have no start scripts.
  ///
  /// - Parameter isSearched: false for a shell's script, which is taken from the present folder.
  private func program(_ word: String, _ scope: ShellScope, isSearched: Bool) -> String? {
    let name: String = word.hasPrefix("--") ? String(word.drop { $0 != "=" }.dropFirst()) : word
    let folders: [String] = (scope.variables["PATH"] ?? "").split(separator: ":").map(String.init)
    let candidates: [String] =
      name.contains("/") || !isSearched
      ? [name] : (folders + ["/usr/local/bin", "/usr/local/sbin"]).map { "\($0)/\(name)" }
    return candidates.map(scope.absolute).first { path in
      guard !["/usr/bin", "/usr/sbin", "/bin", "/sbin"].contains(PrivateFile.folder(of: path)) else { return false }
      return ownProgram(at: path) != nil || access(path, isSearched ? X_OK : R_OK) == 0
    }
  }

  /// The name of the tree's server or start script at this path, or behind this link.
  private func ownProgram(at path: String) -> String? {
    for place in [path, (try? PrivateFile.whole(path)) ?? path] {
      let name: String = String(PrivateFile.name(of: place))
      guard name == "athena-start" || GameServers.Server(rawValue: name) != nil else { continue }
      if (try? PrivateFile.whole(PrivateFile.folder(of: place))) == root { return name }
    }
    return nil
  }
}
