/// C++ as it is written, without a preprocessor.
enum PlainCode {
  /// Both branches of an `#if` count, unless the first opens or closes a bracket by itself. A macro that names a member
  /// becomes a function.
  static func tokens(of file: [UInt8]) -> SourceTokens {
    var kept: [UInt8] = []
    var branches: [(depth: Int, isSkipped: Bool)] = []
    var depth: Int = 0
    for line in MacroReader.withoutComments(file).split(separator: 0x0a) {
      let text: ArraySlice<UInt8> = line.drop { $0 <= 0x20 }
      guard text.first == UInt8(ascii: "#") else {
        guard !branches.contains(where: \.isSkipped) else { continue }
        for byte in text { depth += byte == 0x7b || byte == 0x28 ? 1 : byte == 0x7d || byte == 0x29 ? -1 : 0 }
        kept += text
        kept.append(0x0a)
        continue
      }
      let directive: ArraySlice<UInt8> = text.dropFirst().drop { $0 <= 0x20 }
      if directive.starts(with: "if".utf8) {
        branches.append((depth, false))
      } else if directive.starts(with: "el".utf8), let last = branches.last {
        branches[branches.count - 1].isSkipped = last.depth != depth
      } else if directive.starts(with: "endif".utf8) {
        _ = branches.popLast()
      } else if directive.starts(with: "define".utf8) {
        kept += function(from: directive.dropFirst("define".utf8.count))
      }
    }
    return SourceTokens(kept)
  }

  private static func function(from macro: ArraySlice<UInt8>) -> [UInt8] {
    guard let end = macro.firstIndex(of: 0x29), macro[end...].firstRange(of: "->".utf8) != nil else { return [] }
    let function: [UInt8] = Array(macro[...end]) + Array(" { ".utf8) + Array(macro[(end + 1)...]) + Array("; }\n".utf8)
    let isClosed: Bool = SourceTokens(function).tokens.allSatisfy { $0.partner != nil || !"(){}".contains($0.text) }
    return isClosed ? function : []
  }
}

extension String {
  var isIdentifier: Bool { utf8.first.map { $0 == 0x5f || (0x61...0x7a).contains($0 | 0x20) } ?? false }
}
