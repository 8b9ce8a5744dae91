/// What a systemd service runs. See systemd.service(5) and systemd.exec(5).
package struct UnitFile {
  private let name: String
  private let owner: String?
  private var settings: [String: [String]] = [:]

  /// - Parameter texts: of the unit and its drop-ins, in their order.
  /// - Parameter owner: nil for a unit of the system.
  package init(name: String, texts: [[UInt8]], owner: String?) {
    (self.name, self.owner) = (name, owner)
    let text: String = String(decoding: Array(texts.joined(separator: [0x0a])), as: UTF8.self)
    for line in text.replacing("\\\n", with: " ").split(whereSeparator: \.isNewline) {
      let parts: [Substring] = line.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
      guard parts.count == 2 else { continue }
      let (key, value): (String, String) = (parts[0].filter { !$0.isWhitespace }, UnitFile.trimmed(parts[1]))
      settings[key] = value.isEmpty ? [] : settings[key, default: []] + [value]
    }
  }

  package func starts(_ root: String, homes: @escaping (String) -> String?) -> Bool {
    search(root, homes: homes).hasStarts
  }

  func search(_ root: String, homes: @escaping (String) -> String?) -> StartSearch.Findings {
    let user: String = settings["User"]?.last.map { resolved($0, user: "root", home: "") } ?? owner ?? "root"
    // For systemd, `%h` of a system unit is root's home. Its author may have meant that of `User=`.
    let found: [StartSearch.Findings] = Set([owner ?? "root", user]).sorted().map {
      search(root, as: ShellScope(user: user, homes: homes), user: $0, home: homes($0) ?? "")
    }
    return found.first(where: \.hasStarts) ?? StartSearch.Findings()
  }

  private func search(_ root: String, as login: ShellScope, user: String, home: String) -> StartSearch.Findings {
    func values(_ keys: String...) -> [String] {
      keys.flatMap { settings[$0] ?? [] }.map {
        resolved(String($0.drop(while: "-@+!:".contains)), user: user, home: home)
      }
    }
    var scope: ShellScope = login
    let folder: String = values("WorkingDirectory").last ?? (owner == nil ? "/" : "~")
    scope.changeFolder(folder == "~" ? [] : [folder])
    let files: [String] = values("EnvironmentFile").compactMap(StartSearch.script).map {
      String(decoding: $0, as: UTF8.self)
    }
    let lines: [String] =
      values("Environment").map { "export " + $0 } + files + values("ExecStartPre", "ExecStart", "ExecStartPost")
    let code: String = lines.joined(separator: "\n").replacing("$$", with: "$")
    return StartSearch.run(on: Array(code.utf8), in: scope, root: root, isAtBoot: true)
  }

  /// With the values of its specifiers.
  private func resolved(_ text: String, user: String, home: String) -> String {
    let stem: Substring = name.dropLast(".service".count)
    let instance: String = String(stem.drop { $0 != "@" }.dropFirst())
    let specifiers: KeyValuePairs<String, String> = [
      "%h": home, "%u": user, "%i": instance, "%I": instance.replacing("-", with: "/"), "%N": String(stem),
      "%p": String(stem.prefix { $0 != "@" }),
    ]
    return specifiers.reduce(text) { $0.replacing($1.key, with: $1.value) }
  }

  private static func trimmed(_ text: Substring) -> String {
    String(text.drop(while: \.isWhitespace).reversed().drop(while: \.isWhitespace).reversed())
  }
}
