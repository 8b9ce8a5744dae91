/// A part of the extension that holds no value, so that a tree can be built without it.
package struct OptionalFeature: Sendable {
  static let macroPrefix: String = "MESH_WITHOUT_"

  package let name: String
  /// Relative to the extension's `rathena` folder.
  let header: String
  let change: String

  /// The feature, and what changes without it.
  package var summary: String { "\(name): \(change)" }
  /// The line that leaves it out.
  var definition: String { "#define \(OptionalFeature.macroPrefix)\(name)" }

  /// Reads `optional.hpp`, where each feature has a comment, a condition and an include.
  package static func all(in table: [UInt8]) -> [OptionalFeature] {
    let lines: [String] = HookFile.lines(of: table[...]).map(\.text)
    let condition: String = "#ifndef " + macroPrefix
    return lines.indices.dropFirst().dropLast().filter { lines[$0].hasPrefix(condition) }.map { (index: Int) in
      let (comment, include): (String, String) = (lines[index - 1], lines[index + 1])
      return OptionalFeature(
        name: String(lines[index].dropFirst(condition.count)),
        header: String(include.dropFirst("#include \"".count).dropLast()), change: String(comment.dropFirst(3)))
    }
  }
}
