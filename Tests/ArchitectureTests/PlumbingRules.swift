import Foundation
import Testing

/// Plumbing that a library does, and that `Sources` therefore may not do by hand.
struct PlumbingRule: Sendable, CustomTestStringConvertible {
  /// A regular expression for one line of code.
  let pattern: String
  /// A line that the pattern must find.
  let example: String
  let replacement: String
  /// By path below `Sources`: how many lines of the file match, and why they stay.
  var exceptions: [String: (lines: Int, reason: String)] = [:]

  var testDescription: String { example }

  static let all: [PlumbingRule] = [
    PlumbingRule(
      pattern: #"\bstrerror(_r)?\("#, example: "strerror(errno)",
      replacement: "`Errno`, `Fault.unreadable` or `Fault.unwritable`"),
    PlumbingRule(
      pattern: #"\bopen(at)?\(.*\bO_[A-Z]"#, example: "open(path, O_RDONLY)",
      replacement: "`FileDescriptor.reading`, `.creating` or `.open`"),
    PlumbingRule(
      pattern: #"\bp(read|write)\("#, example: "pread(file, &bytes, 8, 0)",
      replacement: "`FileDescriptor.bytes(upTo:at:)` or `.writeAll(toAbsoluteOffset:_:)`"),
    // swift-system cannot wait for a process.
    PlumbingRule(
      pattern: #"^(?!.*\bwait(pid|id)\().*\bEINTR\b"#, example: "if count < 0, errno == EINTR { continue }",
      replacement: "`FileDescriptor.pieces`, `.content` or `.writeAll`",
      exceptions: [
        "Operator/Backups/LoadClient.swift": (1, "only `send` avoids SIGPIPE"),
        "Operator/Control/ControlClient.swift": (4, "swift-system has no `connect`, `send`, `recv` or `poll`"),
        "Operator/Enrolment/FramedSocket.swift": (1, "a single read of a non-blocking socket, without a retry"),
        "Operator/GameFiles/Sandbox/ShortCommand.swift": (1, "swift-system has no `poll`"),
      ]),
    PlumbingRule(
      pattern: #"\b(opendir|readdir|scandir)\("#, example: "opendir(folder)", replacement: "`Paths.names(in:)`"),
    PlumbingRule(
      pattern: #"\b(realpath|readlink|getcwd|mkdtemp)\("#, example: "realpath(path, nil)",
      replacement: "`Paths` or `FileManager`",
      exceptions: [
        "Operator/Control/Files/Paths.swift": (2, "Foundation ignores a missing file, and restricts a new folder late")
      ]),
    PlumbingRule(
      pattern: #"\bgetenv\(|[^"/]\benviron\b"#, example: "getenv(name)", replacement: "`Environment.variables`"),
    PlumbingRule(pattern: #"\bdlopen\("#, example: "dlopen(name, RTLD_NOW)", replacement: "a linked library"),
    PlumbingRule(
      pattern: #"(?i)0123456789abcdef|< 16 \? "0"|digits = String\(.*radix: 16|0x100+ \+.*radix: 16|\.hexDigitValue"#,
      example: #"($0 < 16 ? "0" : "") + String($0, radix: 16)"#,
      replacement: "`hex`, `paddedHex` or `[UInt8](hexadecimal:)` of Wire"),
    PlumbingRule(
      pattern: #"XYZabc|bits << 6\b"#, example: "bits = bits << 6 | UInt32(value)", replacement: "`Base64URL`"),
    PlumbingRule(
      pattern: #"\b(719_?468|146_?097)\b"#, example: "let era = days / 146_097", replacement: "`gmtime_r` or `timegm`"),
    PlumbingRule(
      pattern: #"(split\(separator|of): "::""#, example: #"text.split(separator: "::")"#, replacement: "`Endpoint`"),
    PlumbingRule(pattern: #"\bFifo\b"#, example: "struct Fifo<Element> {", replacement: "`Deque`"),
    PlumbingRule(
      pattern: #"(?i)0xef, 0xbb|0xff, 0xfe|u\{feff\}"#, example: "bytes.starts(with: [0xef, 0xbb, 0xbf])",
      replacement: "`SavedText`, or `withoutByteOrderMark` for rAthena's files",
      exceptions: [
        "Core/Wire/Text.swift": (1, "the definition for UTF-8"),
        "Operator/Configuration/SavedText.swift": (1, "the definition for UTF-16"),
        "Operator/Configuration/TypedText.swift": (1, "inside a pasted line, U+FEFF is an invisible space"),
        "Core/WorldData/ShardFile.swift": (1, "inside a pasted line, U+FEFF is an invisible space"),
      ]),
    PlumbingRule(
      pattern: #"\bUTF16\.self"#, example: "String(decoding: units, as: UTF16.self)",
      replacement: "`String(decoding:as: UTF8.self)`, or `SavedText` for a file that people edit",
      exceptions: [
        "Operator/Configuration/SavedText.swift": (1, "settings may be UTF-16 with a byte order mark"),
        "Rathena/ScriptAnalysis/Reading/ScriptSource.swift": (1, "signed worlds have legacy names as Latin-1"),
      ]),
  ]

  /// The lines that match, without comments.
  func matches(in text: NSString) throws -> [String] {
    let expression = try NSRegularExpression(pattern: pattern, options: .anchorsMatchLines)
    let found = expression.matches(in: text as String, range: NSRange(location: 0, length: text.length))
    return Set(found.map { text.lineRange(for: $0.range) }).sorted { $0.location < $1.location }
      .map { text.substring(with: $0).trimmingCharacters(in: .whitespacesAndNewlines) }.filter { !$0.hasPrefix("//") }
  }
}

@Suite("Plumbing")
struct PlumbingTests {
  /// By path below `Sources`.
  private static let sources: Result<[String: String], any Error> = Result {
    let folder = URL(fileURLWithPath: #filePath).appendingPathComponent("../../../Sources").standardized.path
    let paths = try FileManager.default.subpathsOfDirectory(atPath: folder).filter { $0.hasSuffix(".swift") }
    return Dictionary(
      uniqueKeysWithValues: try paths.map { ($0, try String(contentsOfFile: "\(folder)/\($0)", encoding: .utf8)) })
  }

  @Test("replaced calls stay out of Sources", arguments: PlumbingRule.all)
  func replacedCallsStayOut(rule: PlumbingRule) throws {
    #expect(try rule.matches(in: NSString(string: "  \(rule.example)\n  // \(rule.example)\n")) == [rule.example])
    let sources = try PlumbingTests.sources.get()
    #expect(sources.count > 500 && rule.exceptions.keys.allSatisfy { sources[$0] != nil })
    for (path, text) in sources {
      let lines = try rule.matches(in: NSString(string: text))
      guard let exception = rule.exceptions[path] else {
        for line in lines { Issue.record("Sources/\(path): use \(rule.replacement) instead of: \(line)") }
        continue
      }
      #expect(
        lines.count == exception.lines,
        "Sources/\(path) may have \(exception.lines) such lines (\(exception.reason)); else use \(rule.replacement)")
    }
  }
}
