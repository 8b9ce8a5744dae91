/// The place of a command that starts rAthena, in shell code whose other commands must go on running.
///
/// It is switched off by making it the argument of the shell's empty command, so the code itself remembers it.
struct StartCommand: Hashable {
  static let words: [String] = [":", "athena-mesh-off"]
  private static let mark: [UInt8] = Array((words.joined(separator: " ") + " ").utf8)
  /// A loop that restarts a server would otherwise spin.
  private static let loopEnd: [UInt8] = Array("break; ".utf8)

  let offset: Int
  let isInLoop: Bool

  static func switched(_ starts: [StartCommand], on isOn: Bool, in code: [UInt8]) -> [UInt8] {
    var (code, limit): ([UInt8], Int) = (code, Int.max)
    for start in starts.sorted(by: { $0.offset > $1.offset }) where start.offset < limit {
      limit = start.offset
      guard code[start.offset...].starts(with: mark) == isOn else { continue }
      if isOn {
        if start.isInLoop, code[..<start.offset].suffix(loopEnd.count).elementsEqual(loopEnd) { limit -= loopEnd.count }
        code.removeSubrange(limit..<start.offset + mark.count)
      } else {
        code.insert(contentsOf: (start.isInLoop ? loopEnd : []) + mark, at: start.offset)
      }
    }
    return code
  }
}
