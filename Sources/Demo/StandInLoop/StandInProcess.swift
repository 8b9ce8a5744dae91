import EventLoop
import Glibc
package import StandIn
package import Wire

/// A process that is nothing but one part: until it ends by itself or by a signal.
package enum StandInProcess {
  /// How news are written to standard output.
  package enum Output: Sendable { case json, text }

  /// - Parameter record: takes lines for a file that outlives the process.
  /// - Returns: the exit code.
  package static func run(
    _ part: some Part, listeningAt endpoints: [Endpoint] = [], output: Output,
    record: @escaping (FlatObject) -> Void = { _ in }
  ) throws -> Int32 {
    let loop = try Loop()
    let stage = PartLoop(loop: loop)
    var exitCode: Int32 = 0
    var signals: [SignalWatch] = []
    do {
      let runner = try stage.start(part, listeningAt: endpoints) { news in
        switch news {
        case .report(let object, let milliseconds): print(object, at: milliseconds, output)
        case .record(let object): record(object)
        case .ended(let code):
          exitCode = code
          loop.stop()
        }
      }
      for signal in [SIGTERM, SIGINT] {
        signals.append(try loop.watch(signal: signal) { runner.stop() })
      }
      loop.run(stage)
    } catch {
      for signal in signals { signal.close() }
      try? loop.close()
      throw error
    }
    for signal in signals { signal.close() }
    try loop.close()
    return exitCode
  }

  private static func print(_ object: FlatObject, at milliseconds: UInt64, _ output: Output) {
    var line: String
    switch output {
    case .json:
      var object = object
      object.prepend("ms", .number(Int64(clamping: milliseconds)))
      line = object.line
    case .text:
      line = "\(milliseconds) ms "
      for field in object.fields {
        switch field.value {
        case .text(let text): line += field.name == "event" ? " \(text):" : " \(field.name) \(text)"
        case .number(let number): line += " \(field.name) \(number)"
        case .flag(let flag): line += " \(field.name) \(flag)"
        }
      }
    }
    line += "\n"
    // A reader who has gone is no reason to end.
    line.withUTF8 { _ = write(STDOUT_FILENO, $0.baseAddress, $0.count) }
  }
}
