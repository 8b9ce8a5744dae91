import Wire

/// Keeps the operator's text literal in printed shell commands and in SQL.
package enum Quoting {
  package static func shell(_ word: String) -> String {
    isPlain(word, or: "_-./:@") ? word : "'" + word.replacing("'", with: "'\\''") + "'"
  }

  /// For use between double quotes of the shell.
  static func doubleQuoted(_ text: String) -> String {
    text.map { (character: Character) -> String in
      if character == "!" { return "\"'!'\"" }
      return "\"$`\\".contains(character) ? "\\\(character)" : String(character)
    }.joined()
  }

  package static func sqlName(_ name: String) -> String { "`" + name.replacing("`", with: "``") + "`" }

  /// A hexadecimal SQL literal, which means the same in every SQL mode and character set.
  package static func sqlBytes(_ bytes: some Sequence<UInt8>) -> String {
    "x'" + Array(bytes).hex + "'"
  }

  /// An SQL identifier between double quotes of the shell.
  static func printedName(_ name: String) -> String { doubleQuoted(readableName(name)) }
  static func readableName(_ name: String) -> String { isPlain(name, or: "_") ? name : sqlName(name) }

  /// An SQL string between double quotes of the shell.
  static func printedString(_ text: String) -> String { doubleQuoted(readableString(text)) }

  static func readableString(_ text: String) -> String {
    "'" + text.replacing("\\", with: "\\\\").replacing("'", with: "''") + "'"
  }

  static func isPlain(_ word: String, or others: String) -> Bool {
    !word.isEmpty && word.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || others.contains($0)) }
  }
}
