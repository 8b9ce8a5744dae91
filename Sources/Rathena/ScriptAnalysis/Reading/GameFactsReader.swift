package import WorldData

extension GameFacts {
  private static let command: [UInt8] = Array("bonus_script".utf8)

  /// - Parameters:
  ///   - files: all files of the game. Scripts and YAML databases among them are searched for bonus scripts.
  ///   - scripts: the loaded scripts, which may have any suffix.
  package init(
    isRenewal: Bool, files: [String], scripts: [String] = [], cache: AnalysisCache = AnalysisCache(), read: TreeReader
  ) throws(ScriptFailure) {
    self.init()
    for item in try YAMLDatabase("db/castle_db.yml", fields: ["Map"], isRenewal: isRenewal, read: read).items {
      let map = item.entries.first { $0.path == ["Body", "-", "Map"] }.flatMap { MapName($0.value.before(".gat")) }
      if let id = UInt16(item.id), let map { castles[id] = map }
    }
    guard isValid else { throw ScriptFailure(file: "db/castle_db.yml", reason: "more than \(Self.limit) castles") }
    var source = ScriptSource()
    let texts = files.filter {
      $0.hasSuffix(".yml") || ($0.hasSuffix(".txt") || $0.hasSuffix(".npc")) && !$0.hasPrefix("conf/")
    }
    for file in Set(texts + scripts).sorted() {
      let found = try source.analysis("bonus", of: file, cache: cache, read: read) { (bytes: [UInt8]) -> [[UInt8]] in
        GameFacts.bonusScripts(in: bytes)
      }
      if let found { bonusScripts.formUnion(found.value) }
      guard isValid else { throw ScriptFailure(file: file, reason: "more than \(Self.limit) different bonus scripts") }
    }
  }

  /// The string literals that are the whole first argument of a `bonus_script` call.
  static func bonusScripts(in bytes: [UInt8]) -> [[UInt8]] {
    let (quote, backslash) = (UInt8(ascii: "\""), UInt8(ascii: "\\"))
    var found: [[UInt8]] = []
    for start in bytes.starts(ofCommand: command) {
      var rest = bytes[(start + command.count)...].drop { " \t(".utf8.contains($0) }
      guard rest.popFirst() == quote else { continue }
      var text: [UInt8] = []
      while let byte = rest.popFirst(), byte != quote, text.count <= textLimit {
        text.append(byte == backslash ? rest.popFirst() ?? byte : byte)
      }
      let next = rest.first { !" \t".utf8.contains($0) }
      if text.count <= textLimit, next == UInt8(ascii: ",") { found.append(text) }
    }
    return found
  }
}

extension [UInt8] {
  /// A tree has tens of megabytes, so this compares one byte per position and uses no generic search.
  func starts(ofCommand command: [UInt8]) -> [Int] {
    withUnsafeBufferPointer { buffer in
      guard let base = buffer.baseAddress else { return [] }
      var (starts, index): ([Int], Int) = ([], 0)
      let (last, first, sixth) = (buffer.count - command.count, command[0], command[5])
      while index <= last {
        if base[index + 5] == sixth, base[index] == first, buffer[index...].starts(with: command) {
          starts.append(index)
        }
        index += 1
      }
      return starts
    }
  }
}
