/// The compiler and the options with which a tree's map-server is built. Only options that affect declarations are kept,
/// so the command writes no file and loads no plugin.
package struct CompileCommand: Hashable, Sendable {
  package let compiler: String
  package private(set) var options: [String] = []
  /// The build file that was read; `nil` for an unconfigured tree, which gets rAthena's defaults.
  package let origin: String?

  private static let pathOptions: [String] = ["-isystem", "-iquote", "-idirafter", "-include", "-I"]
  private static let keptPrefixes: [String] = [
    "-std=", "-stdlib=", "-m32", "-m64", "-mms-bitfields", "-fpack-struct", "-fshort-enums", "-fsigned-char",
    "-funsigned-char", "-fpermissive", "-fms-extensions", "-pthread", "--sysroot=",
  ]
  private static let launchers: Set<Substring> = ["ccache", "sccache", "distcc", "icecc"]

  /// - Parameter folder: the base of relative paths.
  private init(_ words: [String], folder: String, origin: String?) {
    var rest = words.drop { CompileCommand.launchers.contains($0.split(separator: "/").last ?? "") }
    compiler = rest.popFirst() ?? "c++"
    self.origin = origin
    while let word = rest.popFirst() {
      if let option = (CompileCommand.pathOptions + ["-D", "-U"]).first(where: word.hasPrefix) {
        guard let value = word == option ? rest.popFirst() : String(word.dropFirst(option.count)) else { break }
        let isPath = CompileCommand.pathOptions.contains(option)
        options += isPath ? [option, value.hasPrefix("/") ? value : "\(folder)/\(value)"] : [option + value]
      } else if CompileCommand.keptPrefixes.contains(where: word.hasPrefix) {
        options.append(word)
      }
    }
  }

  /// From the build that was configured last: `configure`, or CMake in the root or in a folder of the root.
  init(_ tree: SourceTree) {
    var found: [CompileCommand?] = [
      tree.text("src/map/Makefile").flatMap { CompileCommand(makefile: $0, root: tree.root) }
    ]
    found += (["."] + tree.folders).map { CompileCommand(cmakeFolder: $0, of: tree) }
    let newest = found.compactMap(\.self).max {
      tree.modified($0.origin ?? "") ?? 0 < tree.modified($1.origin ?? "") ?? 0
    }
    self = newest ?? CompileCommand(defaultsOf: tree)
  }

  package init?(makefile: String, root: String) {
    var variables: [String: String] = [:]
    var conditions: [Bool] = []
    var isInRule = false
    for line in makefile.replacing("\\\n", with: " ").split(whereSeparator: \.isNewline) {
      let text = line.drop(while: \.isWhitespace)
      if isInRule, line.first == "\t" {
        let words = CompileCommand.words(CompileCommand.expanded(text.drop { $0 == "@" }, variables))
        guard words.contains("-c") else { continue }
        self.init(words, folder: root + "/src/map", origin: "src/map/Makefile")
        return
      }
      isInRule = text.hasPrefix("obj/%.o:")
      if text.hasPrefix("if") {
        let sides = CompileCommand.expanded(text, variables).split { "(,) ".contains($0) }
        conditions.append((sides.count == 3 && sides[1] == sides[2]) == text.hasPrefix("ifeq"))
      } else if text.hasPrefix("else") || text.hasPrefix("endif") {
        if let last = conditions.popLast(), text.hasPrefix("else") { conditions.append(!last) }
      } else if !conditions.contains(false), let equals = text.firstIndex(of: "=") {
        let name = String(text[..<equals].prefix { !" \t:+?".contains($0) })
        let before = text[..<equals].last == "+" ? variables[name, default: ""] + " " : ""
        variables[name] =
          before + CompileCommand.expanded(text[equals...].dropFirst().drop(while: \.isWhitespace), variables)
      }
    }
    return nil
  }

  private init?(cmakeFolder folder: String, of tree: SourceTree) {
    guard let cache = tree.text("\(folder)/CMakeCache.txt") else { return nil }
    func value(_ key: String, in text: Substring) -> String? {
      text.split(whereSeparator: \.isNewline).first { $0.drop(while: \.isWhitespace).hasPrefix(key) }
        .map { String($0.drop { $0 != "=" }.dropFirst()) }
    }
    let target = "src/map/CMakeFiles/map-server.dir"
    let keys = ["DEFINES", "INCLUDES", "FLAGS"]
    let compiler = [value("CMAKE_CXX_COMPILER:", in: cache[...]) ?? "c++"]
    if let flags = tree.text("\(folder)/\(target)/flags.make") {
      self.init(
        compiler + keys.flatMap { CompileCommand.words(value("CXX_" + $0, in: flags[...]) ?? "") },
        folder: "\(tree.root)/\(folder)/src/map", origin: "\(folder)/\(target)/flags.make")
    } else if let ninja = tree.text("\(folder)/build.ninja"),
      let start = ninja.firstRange(of: "build \(target)/clif.cpp.o:")
    {
      let rule = ninja[start.upperBound...].split(separator: "\n\n", maxSplits: 1).first ?? ""
      self.init(
        compiler + keys.flatMap { CompileCommand.words(value($0, in: rule) ?? "") },
        folder: "\(tree.root)/\(folder)", origin: "\(folder)/build.ninja")
    } else {
      return nil
    }
  }

  private init(defaultsOf tree: SourceTree) {
    func words(in file: String) -> [String] {
      (tree.text(file) ?? "").split { $0.isWhitespace || "\"'".contains($0) }.map(String.init)
    }
    let standard = words(in: "configure.ac").first { $0.hasPrefix("-std=c++") } ?? "-std=c++17"
    let defines = words(in: "config.status").filter { $0.hasPrefix("-DPACKETVER=") || $0 == "-DPRERE" }
    let libraries = [
      "libconfig", "rapidyaml/src", "rapidyaml/ext/c4core/src", "yaml-cpp/include", "json/include", "mysql/include",
    ]
    let includes =
      ["src", "src/common", "/usr/include/mariadb", "/usr/include/mysql"] + libraries.map { "3rdparty/" + $0 }
    self.init(
      ["c++", standard, "-DHAVE_STRNLEN"] + defines + includes.map { "-I" + $0 }, folder: tree.root, origin: nil)
  }

  /// Replaces `$(NAME)`. Functions such as `$(shell …)` become empty.
  private static func expanded(_ text: Substring, _ variables: [String: String]) -> String {
    let parts = text.split(separator: "$", omittingEmptySubsequences: false)
    var result = String(parts[0])
    for part in parts.dropFirst() where result.utf8.count < 1 << 16 {
      guard part.first == "(", let end = part.firstIndex(of: ")") else {
        result += part.dropFirst()
        continue
      }
      result += variables[String(part[..<end].dropFirst()), default: ""] + part[end...].dropFirst()
    }
    return result
  }

  /// Splits a command line by the shell's quoting rules.
  private static func words(_ line: String) -> [String] {
    var words = [""]
    var quote: Character?
    var rest = line[...]
    while let next = rest.popFirst() {
      if next == "\\", quote != "'", let escaped = rest.popFirst() {
        words[words.count - 1].append(escaped)
      } else if next == quote || (quote == nil && "\"'".contains(next)) {
        quote = quote == nil ? next : nil
      } else if quote == nil, next.isWhitespace {
        words.append("")
      } else {
        words[words.count - 1].append(next)
      }
    }
    return words.filter { !$0.isEmpty }
  }
}
