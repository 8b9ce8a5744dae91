import Control
import KeyStore
import RathenaTree

/// Finds the other databases that the game uses. All methods block.
enum NamedDatabases {
  /// For the scripts' lines that contain a database's name.
  private static let textLimit: Int = 64 << 20

  /// The databases that move from each server. Scripts can join only those on the first.
  static func moving(from servers: [OwnServer], root: String) throws(Fault) -> [[String]] {
    guard let session = servers.first?.session else { return [] }
    var moving = servers.map(\.schemas)
    var others = try session.schemas().filter { !moving.joined().contains($0) }
    var (added, texts) = (moving[0], try scriptLines(naming: others, root: root))
    while !added.isEmpty, !others.isEmpty {
      texts += try StoredProgram.all(in: added, on: session).map(\.definition.text)
      texts += try MovedTable.all(in: added, on: session).map(\.definition.text)
      let plain = texts.map { $0.filter { $0 != "`" } }
      added = []
      for schema in others where try isNamed(schema, in: plain, on: session) { added.append(schema) }
      others.removeAll(where: added.contains)
      (moving[0], texts) = (moving[0] + added, [])
    }
    return moving
  }

  /// One of its tables or routines must follow, because `forum.example.org` in a dialogue is no use of `forum`.
  private static func isNamed(_ schema: String, in texts: [String], on session: MoveSession) throws(Fault) -> Bool {
    func isInWord(_ character: Character?) -> Bool { character.map { $0.isLetter || $0.isNumber || $0 == "_" } == true }
    let rests = texts.flatMap { text in
      text.ranges(of: schema + ".").filter { !isInWord(text[..<$0.lowerBound].last) }.map { text[$0.upperBound...] }
    }
    guard !rests.isEmpty else { return false }
    let query = ["table", "routine"].map {
      "SELECT \($0)_name FROM information_schema.\($0)s WHERE \($0)_schema = \(ObjectName.literal(schema))"
    }
    return try session.values(query.joined(separator: " UNION ALL ")).contains { name in
      rests.contains { $0.hasPrefix(name) && !isInWord($0.dropFirst(name.count).first) }
    }
  }

  private static func scriptLines(naming schemas: [String], root: String) throws(Fault) -> [String] {
    guard !schemas.isEmpty, PrivateFile.exists(root + "/npc") else { return [] }
    let scratch = try TemporaryFolder()
    defer { withExtendedLifetime(scratch) {} }
    // grep ends with 1 if it finds nothing.
    let script = #"find -L npc -type f -exec sh -c 'LC_ALL=C grep -ahF -e "$0" "$@"; [ $? -le 1 ]' "$0" {} +"#
    let patterns = schemas.flatMap { [$0 + ".", $0 + "`."] }.joined(separator: "\n")
    try Tool.start(["sh", "-c", script, patterns], in: root, log: scratch.path + "/lines").finish(
      within: Tool.timeLimit)
    let lines = try TreePath.content("lines", in: scratch.path, limit: textLimit) ?? []
    return lines.split(separator: 0x0a).map { Array($0).text }.filter {
      !$0.drop(while: \.isWhitespace).hasPrefix("//")
    }
  }
}
