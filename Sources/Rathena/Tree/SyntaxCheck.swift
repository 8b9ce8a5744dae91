import Configuration
import Control
import KeyStore

/// Finds configuration lines that rAthena reads differently from how they look in an editor.
enum SyntaxCheck {
  private static let shownLimit: Int = 10

  static func finding(_ check: TreeCheck) throws(Fault) -> Finding {
    var files: [(path: String, dialect: ConfigurationDialect)] = [
      ("conf/map_athena.conf", .map), ("conf/battle_athena.conf", .battle), ("conf/packet_athena.conf", .plain),
      ("conf/script_athena.conf", .plain), ("conf/log_athena.conf", .plain),
      (try ServerConfiguration.interFile(check.settings.supervisor.interConfiguration), .plain),
    ]
    files += try FileManifest(of: check.root).allScriptLists.map { ($0, .map) }
    if check.machine == .home {
      files += [("conf/char_athena.conf", .char), ("conf/login_athena.conf", .plain), ("conf/web_athena.conf", .plain)]
    }
    var found: Set<String> = []
    for (path, dialect) in files where PrivateFile.exists(TreePath.resolved(path, in: check.root)) {
      found.formUnion(problems(in: try ServerConfiguration(path, of: check.root, dialect: dialect)))
    }
    guard !found.isEmpty else {
      return Finding(.syntax, .ok, "no stray comments or unreadable encodings in the configuration", check: check)
    }
    return Finding(
      .syntax, .warn, "rAthena misreads its configuration in \(Plural.of(found.count, "place"))",
      evidence: Array(found.sorted().prefix(shownLimit)), check: check)
  }

  private static func problems(in configuration: ServerConfiguration) -> [String] {
    let last = Dictionary(configuration.lines.map { ($0.key, $0) }) { $1 }
    let suspects = configuration.lines.filter { line in
      guard hasTrailer(line), last[line.key] == line, Quoting.isPlain(line.key, or: "_-.") else {
        return false
      }
      // Numbers end at the first other character, so a comment after a number is harmless.
      let word = String(line.value.prefix { $0.isLetter }).lowercased()
      return !line.key.hasSuffix("port")
        && (ServerConfiguration.yesWords.contains(word) || line.key.hasSuffix("_table")
          || PrivateSettings.isPrivate(key: line.key, value: line.value))
    }
    return configuration.encodingProblems
      + (suspects + configuration.missing.filter(hasTrailer)).map {
        "\($0.place)  the comment or space at the end is part of the value of `\($0.key)`; remove it"
      }
  }

  private static func hasTrailer(_ line: ServerConfiguration.Line) -> Bool {
    line.value.last?.isWhitespace == true || [" //", "\t//", "_//"].contains { line.value.contains($0) }
  }
}
