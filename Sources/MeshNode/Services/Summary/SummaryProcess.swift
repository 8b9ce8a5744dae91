package import Control
package import EventLoop
package import Logging
import Wire

/// `mesh-summary`, the child that writes to the operator's database, as the bridge's node sees it: lines go in at one end.
///
/// Whatever happens to it or to the database concerns nobody else: lines that it does not take are dropped and counted,
/// and when it has ended it is started again, after 1 to 60 s.
package final class SummaryProcess {
  static let longestPause: UInt64 = 60_000_000_000
  /// It ends by itself within 2 s of its last line. This is less than what the node has for closing.
  static let endLimit: UInt64 = 2_500_000_000
  /// Of one line that it says.
  private static let wordsLimit = 4_096
  /// Lines are handed over in pieces of this size.
  private static let pieceSize = 32 << 10

  package struct Counters: Hashable, Sendable {
    package var starts: UInt64 = 0
    package var lines: UInt64 = 0
    /// There was no process, or it did not read.
    package var dropped: UInt64 = 0
  }

  package private(set) var counters = Counters()
  /// It has been started and was told nothing yet.
  package private(set) var isNew = false

  private let loop: Loop
  private let plan: ChildPlan
  /// A report of a thousand shards takes 70 ms to put into words, which is longer than a turn of the loop may take.
  private let encoding: Lane
  private let say: (Logger.Level, String) -> Void
  private let child: FramedChild<String>
  private var startedAt: UInt64 = 0
  private var nextStart: UInt64 = 0
  private var pause: UInt64 = 0
  private var hasEnded = false
  private var isDropping = false

  /// - Parameter say: what it says of itself, for people.
  package init(_ loop: Loop, _ plan: ChildPlan, say: @escaping (Logger.Level, String) -> Void) {
    var plan = plan
    plan.output = .null
    plan.errors = .piped
    self.loop = loop
    encoding = loop.lane(waiting: 2)
    self.plan = plan
    self.say = say
    child = FramedChild(loop, name: "mesh-summary") {
      var words = LineCutter(limit: SummaryProcess.wordsLimit)
      return { bytes in
        var lines: [String] = []
        words.cut(bytes) { lines.append(String(decoding: $0, as: UTF8.self)) }
        return lines
      }
    }
    child.hear = { text in
      // A notice of its own begins with the number of syslog(3); anything else is a cry.
      if text.hasPrefix("<5>") {
        say(.notice, String(text.dropFirst(3)))
      } else {
        say(.warning, text.hasPrefix("<4>") ? String(text.dropFirst(3)) : "mesh-summary: \(text)")
      }
    }
    child.failed = { [weak self] in self?.wait(because: $0) }
  }

  /// Called again and again: starts it when it is time.
  package func keepRunning() {
    let now = loop.now.monotonic
    guard !child.isRunning, !hasEnded, now >= nextStart else { return }
    startedAt = now
    guard child.start(plan) else { return }
    counters.starts &+= 1
    isNew = true
  }

  private func wait(because reason: String) {
    guard !hasEnded else { return }
    let now = loop.now.monotonic
    if now &- startedAt >= SummaryProcess.longestPause { pause = 0 }
    let longer = min(max(pause &* 2, 1_000_000_000), SummaryProcess.longestPause)
    // Once a minute for ever would be noise.
    if longer > pause { say(.warning, "summaries wait: \(reason); next try in \(longer / 1_000_000_000) s") }
    pause = longer
    nextStart = now &+ pause
  }

  package func tell(_ lines: [SummaryLine]) {
    guard !hasEnded else { return }
    isNew = false
    let isTaken =
      child.isRunning && encoding.run({ SummaryProcess.pieces(of: lines) }) { [weak self] in self?.hand($0 ?? []) }
    if !isTaken { counters.dropped &+= UInt64(lines.count) }
  }

  private struct Piece: Sendable {
    var bytes: [UInt8] = []
    var lines: UInt64 = 0
  }

  private static func pieces(of lines: [SummaryLine]) -> [Piece] {
    var pieces: [Piece] = []
    for line in lines {
      if pieces.last.map({ $0.bytes.count >= pieceSize }) ?? true { pieces.append(Piece()) }
      pieces[pieces.count - 1].bytes += JSONLine.encode(line)
      pieces[pieces.count - 1].lines += 1
    }
    return pieces
  }

  private func hand(_ pieces: [Piece]) {
    var refused: UInt64 = 0
    for piece in pieces {
      if !child.write(piece.bytes) {
        refused &+= piece.lines
      } else {
        counters.lines &+= piece.lines
      }
    }
    counters.dropped &+= refused
    // Without a process its end has been told.
    if refused > 0, !isDropping, child.isRunning { say(.warning, "mesh-summary takes no more lines: they are dropped") }
    isDropping = refused > 0
  }

  /// Drops what waits. `keepRunning` starts another process.
  package func interrupt() { child.kill() }

  /// No more lines come; it writes what it has and ends.
  package func end() {
    guard !hasEnded else { return }
    hasEnded = true
    let finish = { [child] in child.finish(within: SummaryProcess.endLimit) }
    // After the last lines.
    if !encoding.run({}, then: { (_: Void?) in finish() }) { finish() }
  }
}
