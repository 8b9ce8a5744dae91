/// Finds the parts of statements that a server or `mariadb-dump` has written.
package enum TableText {
  package typealias Text = ArraySlice<UInt8>

  /// Follows the strings and quoted names of a text.
  struct Quotes {
    private(set) var open: Unicode.Scalar?
    private var isEscaped: Bool = false

    /// Takes the next byte.
    mutating func isOutside(_ byte: UInt8) -> Bool {
      let scalar = Unicode.Scalar(byte)
      if isEscaped {
        isEscaped = false
      } else if open != nil {
        isEscaped = scalar == "\\" && open == "'"
        if scalar == open { open = nil }
      } else if scalar == "'" || scalar == "`" {
        open = scalar
      } else {
        return true
      }
      return false
    }
  }

  /// Splits outside quotes and parentheses. The pieces keep their indices, and lose the white space before them.
  package static func split(_ text: Text, at separator: Unicode.Scalar) -> [Text] {
    var pieces: [Text] = []
    var (start, depth, quotes): (Int, Int, Quotes) = (text.startIndex, 0, Quotes())
    for index in text.indices where quotes.isOutside(text[index]) {
      let scalar = Unicode.Scalar(text[index])
      if scalar == separator, depth == 0 {
        pieces.append(text[start..<index])
        start = index + 1
      } else if scalar == "(" || scalar == ")" {
        depth += scalar == "(" ? 1 : -1
      }
    }
    pieces.append(text[start...])
    return pieces.map { $0.drop { $0 == UInt8(ascii: " ") || $0 == UInt8(ascii: "\n") } }
  }

  /// What the commas in the text's first parentheses separate.
  package static func list(in text: Text) -> [Text] {
    let before: Text = split(text, at: "(")[0]
    return before.endIndex < text.endIndex ? split(split(text[(before.endIndex + 1)...], at: ")")[0], at: ",") : []
  }

  /// The words of each column of a `CREATE TABLE`. The first two are its quoted name and its type.
  package static func columns(in definition: [UInt8]) -> [[Text]] {
    list(in: definition[...]).filter { $0.first == UInt8(ascii: "`") }.map { column in
      split(column.last == UInt8(ascii: "\n") ? column.dropLast() : column, at: " ")
    }.filter { $0.count > 1 }
  }
}

extension TableText.Text {
  var text: String { String(decoding: self, as: UTF8.self) }
}
