import Glibc
import MeshLab

/// Measures features, and lists them with the slowest first. A feature that is measured again gets the median.
final class Stopwatch {
  /// In seconds.
  private struct Sample {
    let elapsed: Double
    /// The CPU time of the command itself, with the programs that it has waited for.
    let own: Double
    /// The CPU time of all hosts, which includes what they spend anyway.
    let all: Double
  }

  /// Options that most commands get.
  private static let plainOptions: Set<String> = [
    "--yes", "--json", "--no-input", "--passphrase-file", "--operator-key", "--client-options", "--name",
  ]
  /// For so many seconds of a command the clients are not served, because their turn can take 20 ms.
  private static let closeWatch: Double = 0.5
  /// Seconds from which a command's steps are noted.
  private static let slowCommand: Double = 2

  private unowned let loop: GameLoop
  private let folder: String
  private let commands: CommandTable
  private var samples: [String: [Sample]] = [:]
  private var timedCommands: Set<String> = []
  /// Added to the titles of commands.
  private var occasion: String?

  init(loop: GameLoop, folder: String, commands: CommandTable) {
    (self.loop, self.folder, self.commands) = (loop, folder, commands)
  }

  var untimedCommands: [String] { commands.names.filter { !timedCommands.contains($0) } }

  /// Tells the commands of `body` from others with the same options.
  func noting(_ occasion: String, _ body: () throws -> Void) rethrows {
    self.occasion = occasion
    defer { self.occasion = nil }
    try body()
  }

  @discardableResult
  func time<Value>(_ title: String, _ body: () throws -> Value) rethrows -> Value {
    let (all, own, start) = (ProcessLoads.totalSeconds, Stopwatch.childSeconds, LabClock.now)
    let value: Value = try body()
    let sample = Sample(
      elapsed: LabClock.now - start, own: Stopwatch.childSeconds - own, all: ProcessLoads.totalSeconds - all)
    if samples[title] == nil { Report.note(Stopwatch.line(title, sample)) }
    samples[title, default: []].append(sample)
    return value
  }

  /// Runs `words`, which start `mesh-ctl` with these arguments.
  func run(_ words: [String], arguments: [String], watch: ((String) -> Void)?) throws -> Command.Output {
    let name: String = commands.name(of: arguments)
    timedCommands.insert(name)
    let options: [String] = arguments.filter { $0.hasPrefix("--") && !Stopwatch.plainOptions.contains($0) }
    let title: String = (["mesh-ctl", name] + options).joined(separator: " ") + (occasion.map { " (\($0))" } ?? "")
    let (steps, start) = (DeploySteps(), LabClock.now)
    let result: Command.Output = try run(words, as: title) {
      steps.watch($0)
      watch?($0)
    }
    if LabClock.now > start + Stopwatch.slowCommand {
      for step in steps.figures() { Report.note("\(step.what): \(step.measured.shown) s") }
    }
    return result
  }

  func run(_ words: [String], as title: String, watch: ((String) -> Void)? = nil) throws -> Command.Output {
    try time(title) {
      let end: Double = LabClock.now + Stopwatch.closeWatch
      return try Command.run(
        words, folder: folder, within: 3_600,
        pause: { LabClock.now < end ? LabClock.pause(0.001) : try loop.run(for: 0) }, watch: watch)
    }
  }

  func printTable(of game: String) {
    func median(_ values: [Double]) -> Double { values.sorted()[values.count / 2] }
    let rows: [(key: String, value: Sample)] = samples.mapValues {
      Sample(elapsed: median($0.map(\.elapsed)), own: median($0.map(\.own)), all: median($0.map(\.all)))
    }.sorted { $0.value.elapsed > $1.value.elapsed }
    Report.write("figure: \(game), in ms")
    Report.write("figure:   elapsed   own CPU   all CPU")
    for (title, sample) in rows { Report.write("figure:" + Stopwatch.line(title, sample)) }
  }

  private static func line(_ title: String, _ sample: Sample) -> String {
    let cells: [String] = [sample.elapsed, sample.own, sample.all].map { "\(Int(($0 * 1_000).rounded()))" }
    return cells.map { String(repeating: " ", count: max(1, 10 - $0.count)) + $0 }.joined() + "  " + title
  }

  private static var childSeconds: Double {
    var usage = rusage()
    getrusage(RUSAGE_CHILDREN.rawValue, &usage)
    return [usage.ru_utime, usage.ru_stime].reduce(0) { $0 + Double($1.tv_sec) + Double($1.tv_usec) / 1e6 }
  }
}
