package import Control
package import EventLoop
import Glibc
package import Logging
import Wire

/// `mesh-summary`, the child that writes to the operator's database, as the bridge's node sees it: lines go in at one end.
///
/// Whatever happens to it or to the database concerns nobody else: lines that it does not take are dropped and counted,
/// and when it has ended it is started again, after 1 to 60 s.
package final class SummaryProcess: StreamClient {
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
  private var child: Child?
  private var startedAt: UInt64 = 0
  private var nextStart: UInt64 = 0
  private var pause: UInt64 = 0
  private var hasEnded = false
  private var isDropping = false
  private var words = LineCutter(limit: wordsLimit)

  /// - Parameter say: what it says of itself, for people.
  package init(_ loop: Loop, _ plan: ChildPlan, say: @escaping (Logger.Level, String) -> Void) {
    var plan = plan
    plan.input = .piped
    plan.output = .null
    plan.errors = .piped
    self.loop = loop
    encoding = loop.lane(waiting: 2)
    self.plan = plan
    self.say = say
  }

  package var processID: Int32? { child?.processID }

  /// Called again and again: starts it when it is time.
  package func keepRunning() {
    let now = loop.now.monotonic
    guard child == nil, !hasEnded, now >= nextStart else { return }
    do throws(UVError) {
      child = try loop.spawn(plan, pipes: self) { [weak self] child, exit in self?.ended(child, exit) }
      startedAt = now
      words = LineCutter(limit: SummaryProcess.wordsLimit)
      counters.starts &+= 1
      isNew = true
    } catch {
      wait(at: now, because: "\(plan.executable) cannot be started: \(error.message)")
    }
  }

  private func wait(at now: UInt64, because reason: String) {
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
      child != nil && encoding.run({ SummaryProcess.pieces(of: lines) }) { [weak self] in self?.hand($0 ?? []) }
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
      if child?.input?.write(piece.bytes) ?? .refused == .refused {
        refused &+= piece.lines
      } else {
        counters.lines &+= piece.lines
      }
    }
    counters.dropped &+= refused
    // Without a process its end has been told.
    if refused > 0, !isDropping, child != nil { say(.warning, "mesh-summary takes no more lines: they are dropped") }
    isDropping = refused > 0
  }

  /// No more lines come; it writes what it has and ends.
  package func end() {
    guard !hasEnded else { return }
    hasEnded = true
    let finish = { [weak self] in
      guard let self else { return }
      self.child?.input?.finish(within: SummaryProcess.endLimit)
    }
    // After the last lines.
    if !encoding.run({}, then: { (_: Void?) in finish() }) { finish() }
  }

  private func ended(_ child: Child, _ exit: ChildExit) {
    self.child = nil
    child.input?.close()
    // What it said last may still be in the pipe; `ended` follows.
    guard !hasEnded else { return }
    let now = loop.now.monotonic
    if now &- startedAt >= SummaryProcess.longestPause { pause = 0 }
    let how =
      switch exit {
      case .code(let code): "with code \(code)"
      case .signal(let signal): "by signal \(signal)"
      }
    wait(at: now, because: "mesh-summary has ended \(how)")
  }

  // MARK: Its standard streams

  package func received(_ bytes: UnsafeRawBufferPointer, on stream: EventLoop.Stream) {
    words.cut(bytes) { line in
      let text = String(decoding: line, as: UTF8.self)
      // A notice of its own begins with the number of syslog(3); anything else is a cry.
      if text.hasPrefix("<5>") {
        say(.notice, String(text.dropFirst(3)))
      } else {
        say(.warning, text.hasPrefix("<4>") ? String(text.dropFirst(3)) : "mesh-summary: \(text)")
      }
    }
  }

  package func ended(_ stream: EventLoop.Stream) { stream.close() }

  package func closed(_ stream: EventLoop.Stream, _ error: UVError?) {
    // It had its time.
    if hasEnded, let child, stream === child.input { try? child.kill(signal: SIGKILL) }
  }
}
