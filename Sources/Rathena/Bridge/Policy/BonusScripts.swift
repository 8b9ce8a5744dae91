import RathenaProtocol
import Wire

/// A saved bonus script is text that the player's next map-server compiles and runs, with all script commands.
package enum BonusScripts {
  private static let header: Int = 9
  private static let statements: Set<String> = ["bonus", "bonus2", "bonus3", "bonus4", "bonus5"]
  private static let functions: Set<String> = ["rand", "min", "max", "pow", "getskilllv", "readparam"]
  private static let parameters: Set<String> = ["BaseLevel", "JobLevel", "true", "false"]
  /// No script command starts like one of these families of constants.
  private static let constantPrefixes: [String] = [
    "RC_", "RC2_", "Ele_", "Class_", "Size_", "Eff_", "ATF_", "BF_", "IG_",
  ]

  /// The texts in a 2b2e or 2b2f, from offset 4 of the frame on. The zeros at the end may be missing.
  static func texts(inList list: some Collection<UInt8>, layout: BonusScriptLayout) -> [[UInt8]] {
    (0..<Int(list.dropFirst(4).first ?? 0)).map { index in
      Array(list.dropFirst(5 + index * layout.size).prefix(layout.duration).prefix { $0 != 0 })
    }
  }

  /// A 2b2e without the scripts that are not allowed. Nil when all are.
  static func filtered(_ frame: Frame, layout: BonusScriptLayout, isAllowed: ([UInt8]) -> Bool) -> [UInt8]? {
    let texts = texts(inList: frame.bytes.dropFirst(4), layout: layout)
    let kept = texts.indices.filter { index in
      // Without a terminator, rAthena would read on into the next fields.
      header + (index + 1) * layout.size <= frame.count && texts[index].count < layout.duration
        && isAllowed(texts[index])
    }
    guard kept.count < texts.count else { return nil }
    var bytes = Array(frame.bytes.prefix(header))
    for index in kept { bytes += frame.bytes.dropFirst(header + index * layout.size).prefix(layout.size) }
    let size = UInt16(bytes.count)
    bytes.overwrite(at: 2) { $0.u16(size) }
    bytes[header - 1] = UInt8(kept.count)
    return bytes
  }

  /// Whether a text consists only of `bonus` statements whose arguments are arithmetic on numbers and constants.
  package static func isPlain(_ text: [UInt8]) -> Bool {
    var rest = text[...]
    var isAtStatement = true
    while let byte = rest.first {
      if isWordByte(byte) {
        let word = rest.prefix(while: isWordByte)
        rest = rest.dropFirst(word.count)
        let name = String(decoding: word, as: UTF8.self)
        let isCall = rest.first { !" \t\r\n".utf8.contains($0) } == UInt8(ascii: "(")
        guard isAtStatement ? statements.contains(name) : isCall ? functions.contains(name) : isValue(name) else {
          return false
        }
        isAtStatement = false
        continue
      }
      rest = rest.dropFirst()
      switch Unicode.Scalar(byte) {
      case " ", "\t", "\r", "\n": break
      case ";": isAtStatement = true
      case "{", "}": guard isAtStatement else { return false }
      case _ where isAtStatement: return false
      case "\"":
        // The name of a skill.
        rest = rest.drop(while: isWordByte)
        guard rest.popFirst() == byte else { return false }
      // Doubled, these start an assignment or a comment.
      case "+", "-", "/": if rest.first == byte || rest.first == UInt8(ascii: "*") { return false }
      case ",", "(", ")", "*", "%", "|": break
      default: return false
      }
    }
    return isAtStatement
  }

  private static func isWordByte(_ byte: UInt8) -> Bool {
    let character = Character(Unicode.Scalar(byte))
    return character.isASCII && (character.isLetter || character.isNumber || character == "_")
  }

  /// Commands are case-insensitive and some need no parentheses, so an arbitrary name could run one.
  private static func isValue(_ word: String) -> Bool {
    if word.allSatisfy(\.isNumber) || parameters.contains(word) || constantPrefixes.contains(where: word.hasPrefix) {
      return true
    }
    let isBonusType = word.hasPrefix("b") && word.dropFirst().first?.isUppercase == true && !word.contains("_")
    return isBonusType && !["basicskillcheck", "birthpet", "bpet", "break"].contains(word.lowercased())
  }
}
