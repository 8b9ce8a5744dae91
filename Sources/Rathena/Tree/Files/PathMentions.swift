import Control
import Glibc
import SystemPackage

/// Finds the names of data files in a program, in C++ or in settings. It looks only at dots, because a program can have
/// hundreds of megabytes.
package enum PathMentions: CaseIterable, Sendable {
  /// Strings that end with a zero byte.
  case program
  /// String literals outside `//` comments.
  case source
  /// Words outside `//` comments.
  case text

  /// Longer than a path in the world, plus the code before it on its line.
  static let reach: Int = 512
  private static let suffixes: Set<UInt64> = Set(
    DataFiles.suffixes.map { $0.utf8.dropFirst().reduce(0) { $0 << 8 | UInt64($1) } })

  package func paths(in content: [UInt8]) -> Set<String> {
    content.withUnsafeBufferPointer { buffer in
      guard let bytes = buffer.baseAddress else { return [] }
      let count = buffer.count
      var (paths, next): (Set<String>, Int) = ([], 0)
      while next < count, let found = memchr(bytes + next, 0x2e, count - next) {
        let dot = UnsafeRawPointer(found) - UnsafeRawPointer(bytes)
        var suffix: UInt64 = 0
        next = dot + 1
        while next < count, next - dot < 8, bytes[next] >= 0x61, bytes[next] <= 0x7a {
          suffix = suffix << 8 | UInt64(bytes[next])
          next += 1
        }
        guard next - dot > 3, isEnd(next < count ? bytes[next] : 0x0a), PathMentions.suffixes.contains(suffix) else {
          continue
        }
        var start = dot
        while start > 0, dot - start < PathMentions.reach, PathMentions.isInPath(bytes[start - 1]) { start -= 1 }
        guard start < dot, accepts(before: buffer[max(0, start - PathMentions.reach)..<start]) else { continue }
        paths.insert(TreePath.normalized(String(decoding: buffer[start..<next], as: UTF8.self)))
      }
      return paths
    }
  }

  private func isEnd(_ byte: UInt8) -> Bool {
    switch self {
    case .program: byte == 0
    case .source: byte == UInt8(ascii: "\"")
    case .text: !PathMentions.isInPath(byte)
    }
  }

  private func accepts(before: Slice<UnsafeBufferPointer<UInt8>>) -> Bool {
    guard self != .program else { return true }
    guard self == .text || before.last == UInt8(ascii: "\"") else { return false }
    let line = before[(before.lastIndex(of: 0x0a).map { $0 + 1 } ?? before.startIndex)...]
    return !zip(line, line.dropFirst()).contains { $0 == 0x2f && $1 == 0x2f }
  }

  private static func isInPath(_ byte: UInt8) -> Bool {
    (byte | 0x20 >= 0x61 && byte | 0x20 <= 0x7a) || (byte >= 0x2d && byte <= 0x39) || byte == 0x5f || byte == 0x40
  }

  /// The paths in a compiled program; `nil` if the file is missing, unreadable or a script.
  static func paths(inProgram path: String) -> Set<String>? {
    try? FileDescriptor.reading(path, .nonBlocking) { file -> Set<String>? in
      guard try file.bytes(upTo: 4, at: 0) == [0x7f] + "ELF".utf8 else { return nil }
      let step = 1 << 20
      var (paths, offset): (Set<String>, Int) = ([], 0)
      while case let piece = try file.bytes(upTo: step + reach, at: offset), !piece.isEmpty {
        // A string that began in the piece before was found there.
        let start = offset == 0 ? 0 : piece.firstIndex(of: 0) ?? piece.count
        paths.formUnion(PathMentions.program.paths(in: Array(piece[start...])))
        offset += step
      }
      return paths
    }
  }
}
