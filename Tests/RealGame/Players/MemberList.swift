import Foundation

/// Reads the data members of a C++ class from its header. Both branches of an `#if` count.
struct MemberList {
  private var rest: Substring

  /// Members of a struct that is defined inside the class are named like `state.night`. Nil if the class is missing.
  static func members(of name: String, in header: String) -> [String]? {
    let code = removing(#"(?s)/\*.*?\*/|//[^\n]*|(?m:^[ \t]*#[^\n]*)"#, from: header)
    guard let head = code.range(of: #"(class|struct)\s+\#(name)\b[^;{()]*\{"#, options: .regularExpression) else {
      return nil
    }
    var list = MemberList(rest: code[head.upperBound...])
    return list.readBody()
  }

  private static func removing(_ pattern: String, from text: String) -> String {
    text.replacingOccurrences(of: pattern, with: " ", options: .regularExpression)
  }

  private static func words(in text: some StringProtocol) -> [String] {
    text.split { !$0.isLetter && !$0.isNumber && $0 != "_" }.map { String($0) }
  }

  /// Leaves the types and names of a declaration, and the parentheses of a function.
  private static func bare(_ declaration: String) -> String {
    var text = removing(#"\b(public|protected|private)\s*:|\[[^\]]*\]"#, from: declaration)
    for _ in 0..<text.count(where: { $0 == "<" }) { text = removing("<[^<>]*>", from: text) }
    return removing(#"=[^,]*|(?<!:):(?!:)[^,]*"#, from: text)
  }

  /// Reads up to and including the closing brace.
  private mutating func readBody() -> [String] {
    var (members, statement) = ([String](), "")
    // The members of the type that the statement has just defined.
    var nested: (members: [String], isAnonymous: Bool)?
    while let character = rest.popFirst(), character != "}" {
      if character == "{" {
        let (inner, head) = (readBody(), MemberList.bare(statement))
        let words = MemberList.words(in: head)
        if head.contains("(") {
          statement = ""
        } else if ["struct", "union", "class", "enum"].contains(words.first) {
          (nested, statement) = ((inner, words.count == 1), "")
        }
      } else if character == ";" {
        members += MemberList.declared(by: statement, nested: nested)
        (nested, statement) = (nil, "")
      } else {
        statement.append(character)
      }
    }
    return members
  }

  private static func declared(by statement: String, nested: (members: [String], isAnonymous: Bool)?) -> [String] {
    let text = bare(statement)
    guard !text.contains("("), !["using", "typedef", "friend", "static"].contains(words(in: text).first) else {
      return []
    }
    let names = text.split(separator: ",").compactMap { words(in: $0).last }
    guard let nested, !nested.members.isEmpty else { return names }
    if names.isEmpty, nested.isAnonymous { return nested.members }
    return names.flatMap { name in nested.members.map { "\(name).\($0)" } }
  }
}
