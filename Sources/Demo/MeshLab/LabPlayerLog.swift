import Control
import SystemPackage

/// Follows the JSON lines of `mesh-standin player`. Each line is read once, or watching a crowd would take a core from it.
final class LabPlayerLog {
  private let path: String
  private var offset: Int = 0
  private var counts: [String: Int] = [:]
  private var loaded: Set<Int> = []

  init(path: String) { self.path = path }

  func count(of event: String) -> Int {
    readNewLines()
    return counts[event] ?? 0
  }

  /// The players who have loaded a map since `forgetLoads`.
  var playersLoaded: Int {
    readNewLines()
    return loaded.count
  }

  func forgetLoads() {
    readNewLines()
    loaded = []
  }

  private func readNewLines() {
    try? FileDescriptor.reading(path) { file in
      while case let chunk = try file.bytes(upTo: 64 << 10, at: offset), let end = chunk.lastIndex(of: 0x0a) {
        offset += end + 1
        for line in chunk[..<end].split(separator: 0x0a) { note(line) }
      }
    }
  }

  /// A line begins `{"ms":N,"event":"NAME"`.
  private func note(_ line: ArraySlice<UInt8>) {
    let parts = line.split(separator: UInt8(ascii: "\""), maxSplits: 6, omittingEmptySubsequences: false)
    guard parts.count > 6, parts[3].elementsEqual("event".utf8) else { return }
    let event = String(decoding: parts[5], as: UTF8.self)
    counts[event, default: 0] += 1
    guard event == "entered" || event == "map changed",
      let account = LabPlay.number("account", in: String(decoding: line, as: UTF8.self)[...])
    else { return }
    loaded.insert(Int(account))
  }
}
