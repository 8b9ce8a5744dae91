/// The enumerators and macros of C++ headers whose values are evident without a compiler.
struct HeaderConstants {
  private var values: [String: Int] = [:]
  private var computedMacros: Set<String> = []

  subscript(name: String) -> Int? { computedMacros.contains(name) ? nil : values[name] }

  /// Of several definitions of a macro, the largest counts.
  mutating func read(_ header: [UInt8], enums: Set<String>) {
    var isInEnum = false
    var next: Int?
    for line in HeaderConstants.withoutComments(header).split(separator: 0x0a) {
      let words = HeaderConstants.words(in: line)
      if line.contains(UInt8(ascii: "#")) {
        // A condition or an include may shift the enumerators after it.
        next = nil
        guard words.count >= 3, words[0] == "define" else { continue }
        if words.count == 3, let value = Int(words[2]) {
          values[words[1]] = max(value, values[words[1]] ?? value)
        } else {
          computedMacros.insert(words[1])
        }
      } else if words.count >= 2, words[0] == "enum" {
        isInEnum = enums.contains(words[1]) && !line.contains(UInt8(ascii: ";"))
        next = line.contains(UInt8(ascii: ",")) ? nil : 0
      } else if line.contains(UInt8(ascii: "}")) {
        isInEnum = false
      } else if isInEnum {
        for item in line.split(separator: UInt8(ascii: ",")) {
          let parts = HeaderConstants.words(in: item)
          guard let name = parts.first else { continue }
          if parts.count == 2 { next = Int(parts[1]) ?? values[parts[1]] }
          if parts.count > 2 { next = nil }
          values[name] = next
          if let value = next { next = value &+ 1 }
        }
      }
    }
  }

  private static func words(in text: ArraySlice<UInt8>) -> [String] {
    let parts = text.split(whereSeparator: { (byte: UInt8) -> Bool in byte <= 0x20 || "#=:{".utf8.contains(byte) })
    return parts.map { String(decoding: $0, as: UTF8.self) }
  }

  private static func withoutComments(_ text: [UInt8]) -> [UInt8] {
    var kept: [UInt8] = []
    var rest = text[...]
    while let byte = rest.popFirst() {
      if byte == UInt8(ascii: "/"), rest.first == byte {
        rest = rest.drop(while: { $0 != 0x0a })
      } else if byte == UInt8(ascii: "/"), rest.first == UInt8(ascii: "*") {
        repeat { rest = rest.dropFirst() } while !rest.isEmpty && !rest.starts(with: "*/".utf8)
        rest = rest.dropFirst(2)
      } else {
        kept.append(byte)
      }
    }
    return kept
  }
}
