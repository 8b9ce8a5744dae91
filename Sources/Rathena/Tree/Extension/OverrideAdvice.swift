package import Control
import KeyStore

/// Finds the adapter's functions in the errors of a compiler or linker, and drafts an override for each.
package struct OverrideAdvice: Sendable {
  private static let mostDrafts: Int = 20
  private static let longestDeclaration: Int = 2_048

  /// The changed functions, sorted.
  let functions: [String]
  /// What to tell the operator. Empty if no function has changed.
  package let lines: [String]

  /// Only the linker notices a change to a function that no header declares.
  /// - Parameter buildLog: relative to `root`.
  package init(buildLog: String, sources: ExtensionSources, root: String) throws(Fault) {
    let log: [UInt8] = SourceTree(root: root).bytes(buildLog) ?? []
    let errors: [String] = HookFile.lines(of: log[...]).map(\.text).filter { $0.contains("undefined ") }
    try self.init(diagnostics: errors, sources: sources, root: root)
  }

  init(diagnostics: [String], sources: ExtensionSources, root: String) throws(Fault) {
    let names: [String] = sources.adaptedFunctions.intersection(diagnostics.flatMap(OverrideAdvice.names)).sorted()
    functions = names
    guard !names.isEmpty else {
      lines = []
      return
    }
    let shown: ArraySlice<String> = names.prefix(OverrideAdvice.mostDrafts)
    var drafts: [String: String] = [:]
    for suffix in [".hpp", ".cpp"] where drafts.count < shown.count {
      try FolderWalk.read(
        ["src/common", "src/map"], of: root, wants: { $0.hasSuffix(suffix) }, skipped: { _, _ in },
        { _, content throws(Fault) in
          for name in shown where drafts[name] == nil && content.contains(text: name) {
            drafts[name] = OverrideAdvice.draft(of: name, in: content, isHeader: suffix == ".hpp")
          }
        })
    }
    let instruction: String =
      "Put these overrides into \(AdapterFile.path). Remove your mod's parameters after [], and pass values for them:"
    lines = [instruction] + shown.map { "  " + (drafts[$0] ?? "MESH_OVERRIDE(\($0), ITS_NEW_NAME)").printable() }
  }

  /// The words that a diagnostic quotes or shows with parameters, without the compiler's own suggestions.
  package static func names(in diagnostic: String) -> [String] {
    guard !diagnostic.contains(" member "), !diagnostic.hasSuffix("declared here") else { return [] }
    let message: Substring = diagnostic.prefix { $0 != ";" }
    let words: [Substring] = message.split { !($0.isLetter || $0.isNumber || "_:".contains($0)) }
    return words.filter { "('".contains(message[$0.endIndex...].first ?? " ") }.map { String($0) }
  }

  /// An override that passes on the parameters which the function has in `source`; `nil` if it is not declared there.
  package static func draft(of name: String, in source: [UInt8], isHeader: Bool) -> String? {
    let code: [UInt8] = MacroReader.withoutComments(source)
    // Unlike calls and macros, declarations begin their line with a word.
    for line in code.split(separator: 0x0a) where line[line.startIndex] >= 0x41 && Array(line).contains(text: name) {
      let words = SourceTokens(Array(code[line.startIndex...].prefix(longestDeclaration)))
      guard let open = words.tokens.firstIndex(where: { $0.text == "(" }), words[open - 1] == name,
        let close = words.tokens[open].partner
      else { continue }
      let parameters = words.items(at: open).filter { !$0.isEmpty && words.text($0) != "void" }.enumerated().map {
        parameter($0.element, number: $0.offset + 1, in: words)
      }
      let taken: String = parameters.map(\.declaration).joined(separator: ", ")
      let passed: String = parameters.map(\.name).joined(separator: ", ")
      let declaration: String = isHeader ? "" : "\(spelling(of: 0..<close, in: words))); "
      let result: String = words[open - 2] == "&" ? " -> auto&" : ""
      return "\(declaration)MESH_OVERRIDE(\(name), [](\(taken))\(result) { return ::\(name)(\(passed)); })"
    }
    return nil
  }

  private static func parameter(_ range: Range<Int>, number: Int, in words: SourceTokens)
    -> (declaration: String, name: String)
  {
    let text: String = spelling(of: range, in: words)
    if text == "..." { return ("auto... rest", "rest...") }
    // The name precedes a default, an array's size, or the parameters of a pointer to a function.
    let end: Int = range.first { ["=", "[", ")"].contains(words[$0]) } ?? range.upperBound
    let name: String = words[end - 1]
    if end - range.lowerBound > 1, !["*", "&", ">"].contains(name) { return (text, name) }
    let type: String = spelling(of: range.lowerBound..<end, in: words)
    return ("\(type) value\(number)\(text.dropFirst(type.count))", "value\(number)")
  }

  /// On one line. A token must follow the range.
  private static func spelling(of range: Range<Int>, in words: SourceTokens) -> String {
    let (start, end): (Int, Int) = (words.tokens[range.lowerBound].offset, words.tokens[range.upperBound].offset)
    let bytes: ArraySlice<UInt8> = words.bytes[start..<end]
    return String(decoding: bytes, as: UTF8.self).split(whereSeparator: \.isWhitespace).joined(separator: " ")
  }
}
