import ArgumentParser
import Configuration
import Control
import KeyStore

/// What every command takes, before or after its verb.
struct GlobalOptions: ParsableArguments {
  @Flag(name: .long, help: "Print JSON instead of text.")
  var json = false

  @Flag(name: .long, help: "Print tab-separated columns for scripts.")
  var plain = false

  @Flag(name: [.short, .long], help: "Print the verdict only.")
  var quiet = false

  @Flag(name: [.short, .long], help: "Show more: all columns, more lines.")
  var verbose = false

  @Flag(name: .long, help: "Show all columns regardless of terminal width.")
  var wide = false

  @Flag(
    name: [.short, .long],
    help: ArgumentHelp(
      "Refresh until Ctrl-C, in commands that show a state, such as status, members, maps and players."
    )
  )
  var watch = false

  @Option(name: .long, help: "Refresh interval for --watch.")
  var every: Span = Span(.seconds(2))

  @Option(name: .long, help: ArgumentHelp("When to use colour.", valueName: "auto|always|never"))
  var color: ColourWish = .auto

  @Flag(name: .long, help: "Times in UTC instead of local time.")
  var utc = false

  @Flag(name: .long, help: "Do not use a pager.")
  var noPager = false

  @Flag(name: .long, help: "Never prompt; fail and name the missing flag.")
  var noInput = false

  @Option(name: .long, help: "How long to wait for the node's reply.")
  var timeout: Span = Span(.seconds(5))

  @Option(
    name: .long,
    help: ArgumentHelp("The node's folder (default: $MESH_DIR, or ./mesh).", valueName: "folder"))
  var dir: String?

  @Option(
    name: .long,
    help: ArgumentHelp("A further game on this machine; its node's folder ends with @NAME.", valueName: "name"))
  var game: String?

  @Option(
    name: .long,
    help: ArgumentHelp("The configuration (default: p2p_athena.conf in the node's folder).", valueName: "file"))
  var config: String?

  @Option(
    name: .customLong("set"),
    help: ArgumentHelp("Override a setting for this run; may be repeated.", valueName: "key=value"))
  var settings: [String] = []

  @Option(
    name: .long,
    help: ArgumentHelp(
      "The control socket of the node (default: $MESH_SOCKET, or the configured one).", valueName: "path"))
  var socket: String?

  func validate() throws {
    guard game.map(GameFolder.isName) ?? true else { throw ValidationError(GameFolder.nameRule) }
  }
}

extension ColourWish: ExpressibleByArgument {}

/// A span of time as people give it: `5s`, `300ms`, `10m`, `2h`, `7d`; a bare number is seconds.
struct Span: ExpressibleByArgument, Hashable, Sendable {
  var duration: Duration

  init(_ duration: Duration) { self.duration = duration }

  init?(argument: String) {
    guard let nanoseconds = TypedText.nanoseconds(argument) else { return nil }
    duration = .nanoseconds(nanoseconds)
    guard duration <= .seconds(3_660 * 86_400) else { return nil }
  }

  var seconds: Double { duration / .seconds(1) }

  var defaultValueDescription: String {
    let milliseconds = Int64((seconds * 1_000).rounded())
    return milliseconds % 1_000 == 0 ? "\(milliseconds / 1_000)s" : "\(milliseconds)ms"
  }
}

/// A moment as people give it: a span ago (`10m`) or RFC 3339 (`2026-05-04T20:14:03Z`).
enum Moment: ExpressibleByArgument, Hashable, Sendable {
  case ago(Span)
  case at(Timestamp)

  init?(argument: String) {
    if let span = Span(argument: argument) {
      self = .ago(span)
    } else if let moment = Timestamp(argument) {
      self = .at(moment)
    } else {
      return nil
    }
  }

  func timestamp(now: Timestamp) -> Timestamp {
    switch self {
    case .ago(let span):
      Timestamp(nanoseconds: now.nanoseconds - min(now.nanoseconds, UInt64(span.seconds * 1e9)))
    case .at(let moment): moment
    }
  }
}
