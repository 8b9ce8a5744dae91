import Control
import Glibc
import SystemPackage

/// Lines come in at one end, rows go out at the other, and neither waits for the other.
package enum SummaryRun {
  /// Seconds that what still waits gets when no more lines come.
  package static let lastWords = 2.0

  /// Reads `input` until its end; true when everything is written by then.
  ///
  /// False may leave the writer's thread in a call that does not end: the process has to.
  package static func run(
    input: Int32, connect: @escaping SummaryWriter.Connect,
    say: @escaping @Sendable (SummaryWriter.Importance, String) -> Void
  ) -> Bool {
    let lines = WaitingLines()
    let writer = SummaryWriter(lines, connect: connect, say: say)
    startThread { lines.writerEnded(isComplete: writer.run()) }
    read(input, into: lines)
    lines.end()
    return lines.waitForWriter(until: Moment.now.after(seconds: lastWords))
  }

  private static func read(_ input: Int32, into lines: WaitingLines) {
    var cutter = LineCutter(limit: SummaryLine.sizeLimit)
    try? FileDescriptor(rawValue: input).pieces { piece in
      let tooLong = cutter.tooLong
      cutter.cut(piece) { line in
        if let line = JSONLine.decode(SummaryLine.self, from: line) { lines.put(line) } else { lines.noteUnreadable() }
      }
      if cutter.tooLong > tooLong { lines.noteUnreadable() }
    }
  }

  private static func startThread(_ body: @escaping @Sendable () -> Void) {
    let work = Unmanaged.passRetained(ThreadWork(body))
    var thread = pthread_t()
    let result = pthread_create(
      &thread, nil,
      { argument in
        if let argument { Unmanaged<ThreadWork>.fromOpaque(argument).takeRetainedValue().body() }
        return nil
      }, work.toOpaque())
    precondition(result == 0, "no thread: \(Errno(rawValue: result))")
    pthread_detach(thread)
  }
}

private final class ThreadWork: Sendable {
  let body: @Sendable () -> Void
  init(_ body: @escaping @Sendable () -> Void) { self.body = body }
}
