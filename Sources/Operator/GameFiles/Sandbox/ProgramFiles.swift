import Control
import Glibc
import SystemPackage

/// The files needed to start a program: the program, what it runs if it is a wrapper script, and shared libraries.
package enum ProgramFiles {
  private static let scriptLimit: Int = 4_096

  static func of(_ program: String, environment: [String]) -> [String] {
    let binary = script(at: program).map { executed(by: $0).flatMap { find($0, environment) } } ?? program
    guard let binary else { return [program] }
    // Lines are `NAME => PATH (ADDRESS)`. There are none for a static program.
    let libraries = ShortCommand(["/usr/bin/ldd", binary], environment: environment).output.split(separator: "\n")
      .compactMap { (line: Substring) -> String? in
        guard let start = line.firstRange(of: "=> /"), let end = line.ranges(of: " (0x").last,
          start.upperBound <= end.lowerBound
        else { return nil }
        return "/" + line[start.upperBound..<end.lowerBound]
      }
    return [program, binary] + libraries
  }

  /// Whether `program` is a script with more than an `exec` line, so that the files it uses are unknown.
  package static func isCustomWrapper(_ program: String) -> Bool {
    script(at: program)?.split(separator: "\n").map { $0.drop(while: \.isWhitespace) }
      .contains { !$0.isEmpty && !$0.hasPrefix("#") && !$0.hasPrefix("exec ") } ?? false
  }

  private static func script(at path: String) -> String? {
    let bytes: [UInt8] = (try? FileDescriptor.reading(path) { try $0.bytes(upTo: scriptLimit) }) ?? []
    return bytes.starts(with: "#!".utf8) ? String(decoding: bytes, as: UTF8.self) : nil
  }

  /// The first word of the script's last `exec` line, without quotes.
  private static func executed(by script: String) -> String? {
    guard let line = script.split(separator: "\n").last(where: { $0.hasPrefix("exec ") }) else { return nil }
    var word = ""
    var quote: Character?
    var isEscaped = false
    for character in line.dropFirst("exec ".count) {
      switch (character, quote) {
      case _ where isEscaped:
        word.append(character)
        isEscaped = false
      case (" ", nil): return word
      case ("\\", nil): isEscaped = true
      case ("'", nil), ("\"", nil): quote = character
      case (_, character): quote = nil
      default: word.append(character)
      }
    }
    return word
  }

  /// `nil` for a relative path, which lies in the tree.
  private static func find(_ name: String, _ environment: [String]) -> String? {
    let folders = environment.first { $0.hasPrefix("PATH=") }?.dropFirst("PATH=".count).split(separator: ":") ?? []
    let candidates = name.contains("/") ? [name] : folders.map { "\($0)/\(name)" }
    return candidates.first { path in
      var status = stat()
      return path.hasPrefix("/") && stat(path, &status) == 0 && status.st_mode & S_IFMT == S_IFREG
        && access(path, X_OK) == 0
    }
  }
}
