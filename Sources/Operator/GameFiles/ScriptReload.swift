import RathenaTree

/// Decides whether the extension can reload a script file with the same result as a start with that file.
package enum ScriptReload {
  /// A reload runs none of the labels that begin like this.
  private static let labels: [String] = ["OnInterIfInit", "OnAgitInit"]
  /// What `OnInit` may have left outside the file's NPCs, and a reload does not undo.
  private static let lastingCommands: [String] = [
    "guardian", "bg_monster", "setmapflag", "setmapflagnosave", "removemapflag", "setcell", "setwall", "duplicate",
    "setbattleflag", "setiteminfo", "setitemscript", "addmonsterdrop", "delmonsterdrop", "pvpon", "pvpoff", "gvgon",
    "gvgoff", "gvgon3", "gvgoff3", "delwall", "atcommand", "charcommand", "channel_create", "instance_create",
    "makeitem", "makeitem2",
  ]

  /// Why it cannot, as the rest of a sentence about the file. Any command of a file with `OnInit` may run at start-up.
  package static func obstacle(in script: [UInt8]) -> String? {
    var (depth, hasInit, map) = (0, false, "")
    var lasting: String?
    for line in lines(of: script) {
      if depth == 0 {
        guard !line.dropFirst().prefix(while: { $0 != "{" }).contains("mapflag") else { return "sets map flags" }
        map = line.first ?? ""
      }
      for (index, word) in line.enumerated() {
        if word == "{" { depth += 1 } else if word == "}" { depth = max(0, depth - 1) }
        guard depth > 0 else { continue }
        if let label = labels.first(where: { word.hasPrefix($0.lowercased()) }) { return "has \(label)" }
        if word == "oninit" { hasInit = true }
        if lastingCommands.contains(word) { lasting = "uses \(word)" }
        // It would find what the earlier OnInit has left, and other files' OnInit may have copied that.
        if word.hasPrefix("$") || word.hasPrefix("\"$") { lasting = "uses global variables" }
        // An NPC without a map runs OnInit on every shard. Another NPC's call could arrive before that shard's reload.
        if word == "monster" || word == "areamonster", map != "-",
          !["\"" + map, "\"this", "strnpcinfo"].contains(line.dropFirst(index + 1).first ?? "")
        {
          lasting = "may spawn monsters on other maps"
        }
      }
    }
    return hasInit ? lasting.map { "has OnInit and " + $0 } : nil
  }

  /// The words, braces and strings of each line, in lower case and without comments. A string keeps its first quote.
  private static func lines(of script: [UInt8]) -> [[String]] {
    func isInWord(_ byte: UInt8) -> Bool { byte > 0x20 && !"\"{}()[],;:=+*/<>!&|?".utf8.contains(byte) }
    var (lines, rest): ([[String]], ArraySlice<UInt8>) = ([[]], script[...])
    while let first = rest.first {
      var token = rest.prefix(1)
      if rest.starts(with: "//".utf8) {
        token = rest.prefix { $0 != 0x0a }
      } else if rest.starts(with: "/*".utf8) {
        let end = rest.count < 4 ? nil : RuleText.offset(of: "*/", in: script, from: rest.startIndex + 2)
        token = end.map { rest[..<($0 + 2)] } ?? rest
      } else if first == 0x22 {
        var end = rest.startIndex + 1
        while end < rest.endIndex, rest[end] != 0x22, rest[end] != 0x0a {
          // After a byte of a multi-byte character, a backslash is that character's second byte.
          end += rest[end] == 0x5c && rest[end - 1] < 0x7f ? 2 : 1
        }
        token = rest[..<min(end, rest.endIndex)]
      } else if isInWord(first) {
        token = rest.prefix(while: isInWord)
      }
      rest = rest[token.endIndex...]
      if first == 0x22, rest.first == 0x22 { rest = rest.dropFirst() }
      if first == 0x0a { lines.append([]) }
      if isInWord(first) || "\"{}".utf8.contains(first) {
        lines[lines.count - 1].append(String(decoding: token, as: UTF8.self).lowercased())
      }
    }
    return lines
  }
}
