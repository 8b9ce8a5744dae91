import KeyStore

/// The folder and the variables of a shell, as far as they can be known without running it.
struct ShellScope {
  /// A word after its expansion.
  struct Value {
    var bytes: [UInt8] = []
    /// For each byte, its place in the code. Nil if an expansion has made it.
    var offsets: [Int?] = []
    /// Where the word begins in the code. Nil for the further words of an expansion.
    var offset: Int?

    var text: String { String(decoding: bytes, as: UTF8.self) }
  }

  /// Of a word, in bytes, and of `$(...)` inside each other.
  private static let (lengthLimit, depthLimit): (Int, Int) = (4_096, 4)
  /// Stands for what cannot be known. No file has this name.
  private static let unknown: String = "\u{1}"

  var folder: String
  var variables: [String: String]
  /// `$0` and the arguments.
  var arguments: [String] = []
  private let homes: (String) -> String?

  /// As after a login.
  init(user: String, homes: @escaping (String) -> String?) {
    self.homes = homes
    folder = homes(user) ?? ShellScope.unknown
    variables = ["HOME": folder, "USER": user, "LOGNAME": user]
  }

  /// Nil if there is no such user.
  func login(of user: String) -> ShellScope? { homes(user).map { _ in ShellScope(user: user, homes: homes) } }

  /// Without the folder and the arguments that a script has from its caller.
  var withoutCaller: ShellScope {
    var scope: ShellScope = self
    scope.folder = ShellScope.unknown
    scope.arguments = Array(arguments.prefix(1))
    scope.variables = variables.filter { ["HOME", "USER", "LOGNAME", "PATH"].contains($0.key) }
    return scope
  }

  func absolute(_ path: String) -> String { path.hasPrefix("/") ? path : "\(folder)/\(path)" }

  mutating func changeFolder(_ words: some Sequence<String>) {
    let target: String = absolute(words.first { !$0.hasPrefix("-") } ?? variables["HOME"] ?? "")
    folder = (try? PrivateFile.whole(target)) ?? ShellScope.unknown
  }

  /// False unless the word has the form `NAME=VALUE`.
  @discardableResult
  mutating func assign(_ word: String) -> Bool {
    let name: Substring = word.prefix { $0 != "=" }
    guard !name.isEmpty, name.endIndex < word.endIndex, name.unicodeScalars.allSatisfy(ShellText.isNamePart) else {
      return false
    }
    variables[String(name)] = String(word[name.endIndex...].dropFirst())
    return true
  }

  /// An expansion without quotes makes several words, except in an assignment.
  func expand(_ word: ShellText.Word, depth: Int = 0) -> [Value] {
    var (values, value): ([Value], Value) = ([], Value(offset: word.offset))
    for (piece, offset) in word.pieces where value.bytes.count + values.count < ShellScope.lengthLimit {
      if case .byte(let byte) = piece.kind {
        value.bytes.append(byte)
        value.offsets.append(offset)
        continue
      }
      var splits: Bool = !piece.isQuoted && !value.bytes.contains(UInt8(ascii: "="))
      if case .home = piece.kind { splits = false }
      if case .variable("@") = piece.kind { splits = true }
      for (number, byte) in text(of: piece.kind, depth: depth).utf8.prefix(ShellScope.lengthLimit).enumerated() {
        if splits, byte == 0x20 {
          values.append(value)
          value = Value()
        } else {
          value.bytes.append(byte)
          value.offsets.append(number == 0 ? offset : nil)
        }
      }
    }
    return values.filter { !$0.bytes.isEmpty } + [value]
  }

  private func text(of kind: ShellText.Piece.Kind, depth: Int) -> String {
    switch kind {
    case .byte(let byte): String(Unicode.Scalar(byte))
    case .home(let user): (user.isEmpty ? variables["HOME"] : homes(user)) ?? ShellScope.unknown
    case .variable(let expression): value(of: expression, depth: depth)
    case .output(let code): depth < ShellScope.depthLimit ? output(of: code, depth: depth + 1) : ShellScope.unknown
    }
  }

  private func value(of expression: String, depth: Int) -> String {
    if expression == "@" || expression == "*" { return arguments.dropFirst().joined(separator: " ") }
    let name: String = String(expression.unicodeScalars.prefix(while: ShellText.isNamePart))
    let rest: Substring = expression.dropFirst(name.count).trimmingPrefix("[0]")
    let position: Int? = name == "BASH_SOURCE" ? 0 : Int(name)
    let found: String? = name == "PWD" ? folder : position.map { arguments.dropFirst($0).first } ?? variables[name]
    if rest.isEmpty || rest.hasPrefix(":?") { return found ?? ShellScope.unknown }
    if rest == "%/*" { return found.map(PrivateFile.folder) ?? ShellScope.unknown }
    if rest == "%/" { return found ?? ShellScope.unknown }
    let fallback: Substring = rest.trimmingPrefix(":")
    guard fallback.hasPrefix("-") || fallback.hasPrefix("=") else { return ShellScope.unknown }
    return found ?? text(of: .output(Array("echo \(fallback.dropFirst())".utf8)), depth: depth)
  }

  /// Knows the commands with which scripts find their own folder.
  private func output(of code: [UInt8], depth: Int) -> String {
    var (scope, result): (ShellScope, String) = (self, ShellScope.unknown)
    for case .command(let words) in ShellText(code).items {
      let texts: [String] = words.flatMap { scope.expand($0, depth: depth) }.map(\.text)
      let last: String = texts.last ?? ""
      switch texts.first.map(PrivateFile.name) {
      case "cd"?: scope.changeFolder(texts.dropFirst())
      case "pwd"?: result = scope.folder
      case "echo"?: result = last
      case "dirname"?: result = PrivateFile.folder(of: last)
      case "readlink"?, "realpath"?: result = (try? PrivateFile.whole(scope.absolute(last))) ?? ShellScope.unknown
      case "whoami"?: result = variables["USER"] ?? ShellScope.unknown
      default: break
      }
    }
    return result
  }
}
