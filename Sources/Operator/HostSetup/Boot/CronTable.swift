/// A crontab, with a tree's start commands switched off or on. See crontab(5).
package struct CronTable {
  /// In front of a line that does nothing but start rAthena.
  private static let mark: [UInt8] = Array("#athena-mesh# ".utf8)

  package private(set) var content: [UInt8] = []
  /// See `StartSearch.Findings.scripts`.
  private(set) var scripts: [String: [StartCommand]] = [:]
  private let root: String
  private let isOn: Bool
  private let owner: String?
  private let homes: (String) -> String?
  private var variables: [String: String] = [:]

  /// - Parameter owner: nil for a table whose lines name their user.
  /// - Parameter homes: gives a user's home folder.
  package init(_ text: [UInt8], owner: String?, root: String, isOn: Bool, homes: @escaping (String) -> String?) {
    (self.root, self.isOn, self.owner, self.homes) = (root, isOn, owner, homes)
    let lines: [[UInt8]] = text.split(separator: 0x0a, omittingEmptySubsequences: false).map { switched(Array($0)) }
    content = Array(lines.joined(separator: [0x0a]))
  }

  private static func isBlank(_ byte: UInt8) -> Bool { byte == 0x20 || byte == 0x09 }

  private mutating func switched(_ line: [UInt8]) -> [UInt8] {
    let entry: ArraySlice<UInt8> = line.trimmingPrefix(CronTable.mark)
    var rest: ArraySlice<UInt8> = entry.drop(while: CronTable.isBlank)
    guard let first = rest.first.map(Unicode.Scalar.init), first != "#" else { return line }
    guard "@*0123456789".unicodeScalars.contains(first) else {
      note(setting: rest)
      return line
    }
    var fields: [String] = []
    for _ in 0..<(first == "@" ? 1 : 5) + (owner == nil ? 1 : 0) {
      let field: ArraySlice<UInt8> = rest.prefix { !CronTable.isBlank($0) }
      fields.append(String(decoding: field, as: UTF8.self))
      rest = rest.dropFirst(field.count).drop(while: CronTable.isBlank)
    }
    // From the first `%` without a backslash on, the line is the command's input.
    let end: Int =
      rest.indices.first { rest[$0] == UInt8(ascii: "%") && line[$0 - 1] != UInt8(ascii: "\\") } ?? rest.endIndex
    let code: [UInt8] = Array(rest[..<end])
    var scope = ShellScope(user: owner ?? fields[fields.count - 1], homes: homes)
    scope.variables.merge(variables) { _, new in new }
    scope.changeFolder([])
    let found: StartSearch.Findings = StartSearch.run(on: code, in: scope, root: root, isAtBoot: fields[0] == "@reboot")
    guard found.hasStarts else { return line }
    scripts.merge(found.scripts, uniquingKeysWith: +)
    guard isOn || found.hasOtherWork else { return CronTable.mark + entry }
    return Array(entry[..<rest.startIndex]) + StartCommand.switched(found.starts, on: isOn, in: code) + rest[end...]
  }

  /// Cron expands nothing in a value.
  private mutating func note(setting: ArraySlice<UInt8>) {
    let parts: [String] = setting.split(separator: UInt8(ascii: "="), maxSplits: 1).map { part in
      let isPadding: (UInt8) -> Bool = { CronTable.isBlank($0) || "'\"".utf8.contains($0) }
      return String(
        decoding: Array(part.drop(while: isPadding).reversed().drop(while: isPadding).reversed()), as: UTF8.self)
    }
    if parts.count == 2 { variables[parts[0]] = parts[1] }
  }
}
