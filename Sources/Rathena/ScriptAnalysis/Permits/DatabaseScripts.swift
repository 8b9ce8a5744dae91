/// The scripts of items, pets, achievements and other YAML databases. Every map-server can run them.
package struct DatabaseScripts {
  struct Script {
    let text: [UInt8]
    let body: ScriptBody
  }

  private(set) var bodies: [ScriptBody] = []

  package init() {}

  package init(
    among files: [String], beside scripts: LoadedScripts, cache: AnalysisCache = AnalysisCache(), read: TreeReader
  ) throws(ScriptFailure) {
    var (source, seen) = (ScriptSource(), Set<[UInt8]>())
    let functions = Set(scripts.functions.keys)
    for file in files where file.hasSuffix(".yml") {
      let found = try source.analysis("database", of: file, context: scripts.functionsKey, cache: cache, read: read) {
        (bytes: [UInt8]) -> [Script] in
        DatabaseScripts.parse(bytes, file: file, functions: functions)
      }
      for script in found?.value ?? [] where seen.insert(script.text).inserted { bodies.append(script.body) }
    }
  }

  /// The distinct scripts of one file that may need a permit or one shard.
  private static func parse(_ bytes: [UInt8], file: String, functions: Set<String>) -> [Script] {
    var (found, seen) = ([Script](), Set<[UInt8]>())
    // A battleground's queue assigns its teams to the variables that the database names.
    let texts =
      Self.values(of: "Script:", in: bytes)
      + Self.values(of: "Variable:", in: bytes).map { (start: $0.start, text: $0.text + " = 0;".utf8) }
    var lineEnds: [Int]?
    for (start, text) in texts where seen.insert(text).inserted {
      let block = [UInt8(ascii: "{")] + text.map { $0 == 0x09 ? 0x20 : $0 } + "\n}".utf8
      let definition = Array("-\tscript\t-\t".utf8) + block
      var scanner = ScriptScanner(definition)
      guard let tokens = scanner.body() else { continue }
      var body = BodyParser(tokens, in: definition, file: file, functions: functions).body
      let hasNeed: Bool = body.uses.contains { $0.need.lastsInPlay }
      if hasNeed || body.flow.steps.contains(where: { $0.rule != nil }) {
        let ends: [Int] = lineEnds ?? bytes.indices.filter { bytes[$0] == 0x0a }
        lineEnds = ends
        let line: Int = ends.partitionPoint { $0 >= start } + 1
        for index in body.uses.indices { body.uses[index].line = line }
        for index in body.flow.steps.indices { body.flow.steps[index].line = line }
      }
      if hasNeed || !body.flow.steps.isEmpty { found.append(Script(text: text, body: body)) }
    }
    return found
  }

  /// The block, quoted or plain scalars of all keys that end with `key`.
  private static func values(of key: String, in bytes: [UInt8]) -> [(start: Int, text: [UInt8])] {
    bytes.starts(ofCommand: Array(key.utf8)).compactMap { start in
      let head = bytes[(bytes[..<start].lastIndex(of: 0x0a).map { $0 + 1 } ?? 0)..<start]
      let indent = head.prefix { $0 == 0x20 || $0 == UInt8(ascii: "-") }.count
      var rest = bytes[(start + key.utf8.count)...].drop { $0 == 0x20 }
      guard head.dropFirst(indent).first != UInt8(ascii: "#"), let first = rest.first else { return nil }
      if first == UInt8(ascii: "\"") || first == UInt8(ascii: "'") {
        return (start, unquoted(rest.dropFirst(), quote: first))
      }
      var text = "|>".utf8.contains(first) ? [] : Array(rest.prefix { $0 != 0x0a && $0 != UInt8(ascii: "}") })
      while let end = rest.firstIndex(of: 0x0a) {
        rest = rest[(end + 1)...]
        let line = rest.prefix { $0 != 0x0a }
        guard line.prefix(indent + 1).allSatisfy({ $0 <= 0x20 }) else { break }
        text += line + [0x0a]
      }
      return (start, text)
    }
  }

  private static func unquoted(_ bytes: ArraySlice<UInt8>, quote: UInt8) -> [UInt8] {
    var (rest, text) = (bytes, [UInt8]())
    while let byte = rest.popFirst() {
      let escapes = quote == UInt8(ascii: "'") ? byte == quote && rest.first == quote : byte == UInt8(ascii: "\\")
      if escapes, let next = rest.popFirst() {
        text.append("nrt".utf8.contains(next) ? 0x0a : next)
      } else if byte == quote {
        break
      } else {
        text.append(byte)
      }
    }
    return text
  }
}
