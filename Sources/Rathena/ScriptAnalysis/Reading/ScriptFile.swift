import Wire

/// The definitions of one script file. Of other files, they depend only on the names of the global functions.
struct ScriptFile {
  struct Definition {
    /// At least three.
    let fields: [String]
    let line: Int
    let body: ScriptBody?

    var isFunction: Bool { fields[0].lowercased() == "function" }
  }

  /// Why rAthena does not read the rest of the file.
  struct Stop {
    let line: Int
    let reason: String
  }

  var definitions: [Definition] = []
  var stop: Stop?
  var hasByteOrderMark: Bool = false

  /// - Parameter functions: the global functions of the files that are loaded before this file. It gains those of this file.
  static func parse(_ bytes: [UInt8], path: String, functions: inout Set<String>) -> ScriptFile {
    guard !bytes.hasByteOrderMark else { return ScriptFile(hasByteOrderMark: true) }
    var (file, scanner) = (ScriptFile(), ScriptScanner(bytes))
    while let fields = scanner.header() {
      let line = scanner.line
      guard fields.count >= 3 else {
        file.stop = Stop(line: line, reason: "a definition needs tab-separated fields")
        break
      }
      var body: ScriptBody?
      if fields.count > 3, fields[1].lowercased().hasPrefix("script") {
        guard let tokens = scanner.body() else {
          file.stop = Stop(line: line, reason: "the script has an unclosed brace or string")
          break
        }
        body = BodyParser(tokens, in: bytes, file: path, functions: functions).body
      } else {
        scanner.skipLine()
      }
      let definition = Definition(fields: fields, line: line, body: body)
      if body != nil, definition.isFunction { functions.insert(fields[2].lowercased()) }
      file.definitions.append(definition)
    }
    return file
  }
}
