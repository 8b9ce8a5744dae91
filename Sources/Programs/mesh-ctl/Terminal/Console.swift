import Configuration
import Control
import Glibc
import HostSetup
import KeyStore
import SystemPackage

/// The table of exit codes, not the type of the same name in ArgumentParser.
typealias ExitCode = Control.ExitCode

/// Where a command prints and what it may ask. Data goes to standard output, words to standard error.
final class Console {
  let options: GlobalOptions
  let terminal: Terminal
  let environment: [String: String]
  let errorTerminal: Terminal

  init(_ options: GlobalOptions) {
    var (options, environment) = (options, Environment.variables)
    if let game = options.game {
      options.dir =
        GameFolder(game: game, directory: options.dir, configuration: options.config, environment: environment).path
      // It would lead to another game's node.
      environment["MESH_SOCKET"] = nil
    }
    self.options = options
    self.environment = environment
    let usesUTC = options.utc
    let offset: @Sendable (Timestamp) -> Int = { moment in usesUTC ? 0 : Console.localOffset(moment) }
    func describe(_ descriptor: Int32) -> Terminal {
      var size = winsize()
      let isTerminal = isatty(descriptor) == 1
      let knowsSize = isTerminal && ioctl(descriptor, UInt(TIOCGWINSZ), &size) == 0 && size.ws_col > 0
      return Terminal(
        isTerminal: isTerminal, columns: knowsSize ? Int(size.ws_col) : nil, rows: knowsSize ? Int(size.ws_row) : nil,
        wish: options.color, environment: environment, wide: options.wide || options.verbose, localOffset: offset)
    }
    terminal = describe(STDOUT_FILENO)
    errorTerminal = describe(STDERR_FILENO)
  }

  var now: Timestamp {
    var time = timespec()
    clock_gettime(CLOCK_REALTIME, &time)
    return Timestamp(nanoseconds: UInt64(time.tv_sec) * 1_000_000_000 + UInt64(time.tv_nsec))
  }

  /// `--plain --wide`: titles before the lines.
  var wantsHeader: Bool { options.plain && options.wide }

  func print(_ text: String) { Console.write(text, to: STDOUT_FILENO) }

  /// A reply in the form that was asked for. `ends`: nothing else comes after it.
  func show(
    _ reply: some Reply, text: @autoclosure () -> String, plain: @autoclosure () -> String,
    verdict: @autoclosure () -> String, ends: Bool = true
  ) {
    if options.json {
      print(String(decoding: reply.line(), as: UTF8.self))
    } else if options.quiet {
      print(game.addressing(verdict()))
    } else if options.plain {
      print(plain())
    } else {
      let text = game.addressing(text())
      ends ? page(text) : print(text)
    }
  }

  /// Text for people: where it is longer than the terminal, through the pager that they use.
  func page(_ text: String) {
    WaitClock.pause()
    let lines = text.utf8.count { $0 == 0x0a }
    guard terminal.isTerminal, lines >= terminal.height, isatty(STDIN_FILENO) == 1, !options.watch, !options.noPager,
      environment["TERM"] != "dumb", let command = Pager.command(environment), Pager.show(text, with: command)
    else { return print(text) }
  }

  /// A word to the person, not data.
  func say(_ text: String) {
    guard !options.quiet else { return }
    Console.write(game.addressing(text) + "\n", to: STDERR_FILENO)
    // Such a line announces a step, whose time is shown until the next output.
    if text.hasSuffix(" ...") { WaitClock.beginStep(nil) }
  }

  /// For a step that may be quick. If it is not, its name and time are shown until the next output.
  func showIfSlow(_ step: String) { WaitClock.beginStep(step) }

  var advice: LocalAdvice {
    let isClosed: Bool = game.isPackaged && access(nodeDirectory, X_OK) != 0 && errno == EACCES
    return LocalAdvice(
      startCommand: NodeService.startCommand(for: game, directoryOption: options.dir),
      hasFailover: loadedSetup?.settings.home.isEnabled ?? false, needsRoot: isClosed,
      isUnused: game.isPackaged && (try? FolderWalk.names(in: nodeDirectory)) == [])
  }

  func report(_ fault: Fault) {
    let fault = game.addressing(advice.applied(to: fault))
    if options.json { print(String(decoding: fault.line(), as: UTF8.self)) }
    Console.write(FaultScreen.text(fault, for: errorTerminal), to: STDERR_FILENO)
  }

  /// Connects to the node of this machine.
  func connect(timeout: Duration? = nil) throws(Fault) -> ControlClient {
    let path = try socketPath()
    do throws(Fault) {
      let client = try ControlClient(socket: path, timeout: timeout ?? options.timeout.duration)
      client.onSlow = { [self] in
        guard WaitClock.step == nil else { return }
        say("waiting for the node on \(path) ...")
        // No output marks the end of this wait, so it must not remain the current step.
        WaitClock.resume()
      }
      return client
    } catch {
      guard error.code == ErrorCode.noNode.rawValue, !path.hasPrefix("/") else { throw error }
      var told = error
      told.notes.append("The path counts from \(workingFolder); another node's folder is given with --dir.")
      throw told
    }
  }

  private var workingFolder: String { (try? Paths.resolved(".")) ?? "this folder" }

  func socketPath() throws(Fault) -> String {
    if let path = options.socket ?? nonEmpty("MESH_SOCKET") { return path }
    do throws(Fault) {
      return try setup().folder.controlSocket
    } catch {
      // A running node keeps its settings when its files get an error. Options could mean another node.
      let usual: String = NodeFolder(nodeDirectory).controlSocket
      guard error.code == ErrorCode.configurationBroken.rawValue, options.config == nil, options.settings.isEmpty,
        (try? ControlClient(socket: usual, timeout: options.timeout.duration)) != nil
      else { throw error }
      if !hasToldOfErrors { say("warning: \(error.sentence), so the node cannot restart; run `mesh-ctl config check`") }
      hasToldOfErrors = true
      return usual
    }
  }

  private var hasToldOfErrors: Bool = false

  /// The value of an environment variable that is set to something.
  func nonEmpty(_ name: String) -> String? { environment[name].flatMap { $0.isEmpty ? nil : $0 } }

  private var loadedSetup: Setup?

  var nodeDirectory: String {
    NodeSetup.namedDirectory(options.dir, configuration: options.config, environment: environment) ?? NodeFolder.standard
  }

  var game: GameFolder { GameFolder(nodeDirectory) }

  /// After a change to the configuration's files.
  func forgetSetup() { loadedSetup = nil }

  /// Configuration and places, read once.
  func setup() throws(Fault) -> Setup {
    if let loadedSetup { return loadedSetup }
    // Under sudo, work in the package's folder as the node's user, who must own every file there.
    if game.isPackaged {
      let isNew = !PrivateFile.exists(nodeDirectory)
      try (isNew ? Account(named: SystemInstallation.user) : Account(ownerOf: nodeDirectory))?.adopt()
    }
    let setup = try Setup.load(options, environment: environment)
    loadedSetup = setup
    return setup
  }

  /// In seconds: what was asked for, or what security_level stands for.
  func certificateLifetime(_ days: Lifetime?) throws(Fault) -> UInt64 {
    if let days { return days.seconds }
    return try setup().certificateLifetime
  }

  /// Shows something once, or again and again with `--watch`.
  func repeating(_ body: () throws(Fault) -> ExitCode) throws(Fault) -> ExitCode {
    guard options.watch else { return try body() }
    WaitClock.showOnlyNamedSteps()
    let clears = terminal.isTerminal && !options.json && !options.plain && environment["TERM"] != "dumb"
    while true {
      if clears { print("\u{1b}[H\u{1b}[J") }
      do {
        _ = try body()
      } catch {
        // A node that restarts is waited for.
        report(error)
      }
      let nanoseconds = max(0.1, options.every.seconds) * 1e9
      var pause = timespec(
        tv_sec: Int(nanoseconds / 1e9), tv_nsec: Int(nanoseconds.truncatingRemainder(dividingBy: 1e9)))
      nanosleep(&pause, nil)
    }
  }

  static func write(_ text: String, to descriptor: Int32) {
    WaitClock.pause()
    defer { WaitClock.note(text, to: descriptor) }
    // If nobody reads any more, there is nobody to tell.
    _ = try? FileDescriptor(rawValue: descriptor).writeAll(text.utf8)
  }

  private static func localOffset(_ moment: Timestamp) -> Int {
    var seconds = time_t(moment.seconds)
    var local = tm()
    return localtime_r(&seconds, &local) == nil ? 0 : local.tm_gmtoff
  }
}
