import Configuration
import Control
import Database
import EventLoop
import Glibc
import HomeFailover
import HomeHost
import KeyStore
import Wire

/// At the primary, keeps the login-server, the char-server and the web-server running.
final class ServerRunner {
  private static let failureLimit: Int = 3
  /// Milliseconds: for a start, for the char-server's last writes, and before a failed host offers to serve again.
  private static let (startLimit, stopLimit, restPeriod): (UInt64, UInt64, UInt64) = (60_000, 1_000, 60_000)

  /// From a restart on, the servers' held replies must not leave.
  var readinessChanged: () -> Void = {}
  /// Before a restart that a login may have caused. The next login-server must not get the same ones.
  var suspectLogins: () -> Void = {}
  /// At which players reach this host.
  var address: String?
  /// Of the running servers, once they accept connections.
  private(set) var readyGame: HomeGame?
  let web: WebRunner
  private let around: Surroundings
  private let control: SessionLane
  private let files: Lane
  private var isWanted: Bool = false
  /// Rises with each stop, which ends the steps of the start before it.
  private var run: UInt64 = 0
  private var processes: [String: ServerProcess] = [:]
  private var waiting: [() -> Void] = []
  private var failures: [UInt64] = []
  private var loginHungAt: UInt64?

  init(_ around: Surroundings, control: SessionLane) {
    (self.around, self.control, files) = (around, control, around.loop.lane(waiting: .max))
    web = WebRunner(around)
  }

  var isFailing: Bool { failures.count { around.now - $0 < ServerRunner.restPeriod } >= ServerRunner.failureLimit }

  func start() {
    isWanted = true
    restart()
  }

  func stop() {
    isWanted = false
    around.setProblem(of: "servers", nil)
    halt()
  }

  func restart(after pause: UInt64 = 0) {
    guard isWanted else { return }
    halt()
    whenStopped { [unowned self, run] in around.after(pause) { [unowned self] in if run == self.run { prepare() } } }
  }

  func whenStopped(_ action: @escaping () -> Void) { if processes.isEmpty { action() } else { waiting.append(action) } }

  /// Runs statements in the game's tables. `done` is not called after a stop, and a failure restarts the servers.
  func useTables<Value: Sendable>(
    of game: HomeGame, _ job: @escaping @Sendable (GameTables) throws(DatabaseFailure) -> Value,
    then done: @escaping (Value) -> Void
  ) {
    control.run({ session throws(DatabaseFailure) in try job(GameTables(game, on: session.connection)) }) {
      [unowned self, run] result in
      guard run == self.run else { return }
      switch result {
      case .success(let value): done(value)
      case .failure(let failure): fail("the game's tables cannot be used: \(failure.description)")
      }
    }
  }

  private func halt() {
    (run, readyGame) = (run + 1, nil)
    web.stop()
    readinessChanged()
    // The char-server writes its guilds when it ends. The login-server would clear the web tokens.
    for (name, process) in processes {
      process.signal(name == "char-server" ? SIGTERM : SIGKILL)
      around.after(ServerRunner.stopLimit) { process.signal(SIGKILL) }
    }
  }

  private func fail(_ reason: String) {
    failures = failures.suffix(ServerRunner.failureLimit) + [around.now]
    around.setProblem(of: "servers", reason)
    restart(after: isFailing ? 5_000 : 0)
  }

  private func prepare() {
    let (site, address) = (around.site, around.site.trees.isFirstHome ? nil : address)
    let file = site.folder.path + "/char.conf"
    let read: @Sendable () throws(Fault) -> HomeGame = { () throws(Fault) in
      let game = try HomeGame(root: site.tree, ports: site.ports)
      try PrivateFile.replace(file, with: Array(game.charSettings(address: address, ports: site.ports).utf8))
      return game
    }
    files.run({ Result(catching: read) }) { [unowned self, run] result in
      guard run == self.run, let result else { return }
      switch result {
      case .success(let game): launch(game, charSettings: file)
      case .failure(let fault): fail(fault.sentence)
      }
    }
  }

  /// The char-server tries the login-server only every 10 s, and refuses the bridge until it has reached it.
  private func launch(_ game: HomeGame, charSettings: String) {
    let port = around.site.ports.loginServer
    useTables(of: game, { tables throws(DatabaseFailure) in try tables.keepWebTokens() }) { [unowned self] in
      spawn("login-server", port: port)
      awaitSocket(.listening, port, of: "login-server") { [unowned self] in
        useTables(of: game, { tables throws(DatabaseFailure) in try tables.restoreWebTokens() }) { [unowned self] in
          spawn("char-server", ["--char-config", charSettings], port: nil)
          awaitSocket(.established, port, of: "char-server") { [unowned self] in becomeReady(game) }
        }
      }
    }
  }

  private func becomeReady(_ game: HomeGame) {
    readyGame = game
    around.setProblem(of: "servers", nil)
    readinessChanged()
    if game.web != nil { web.start() }
    watchForHangs()
  }

  private func watchForHangs() {
    if let name = processes.first(where: { $0.value.checkForHang() })?.key {
      // Most logins have arrived after the hang began, so they get one more try.
      if name == "login-server" {
        if let loginHungAt, around.now - loginHungAt < ServerRunner.restPeriod { suspectLogins() }
        loginHungAt = around.now
      }
      return fail("the \(name) has hung for \(HangWatch.limit) s; \(hint(name))")
    }
    around.after(1_000) { [unowned self, run] in if run == self.run { watchForHangs() } }
  }

  private func awaitSocket(
    _ state: LocalSockets.State, _ port: UInt16, of name: String, since: UInt64? = nil, then next: @escaping () -> Void
  ) {
    let since = since ?? around.now
    files.run({ LocalSockets.has(state, port: port) }) { [unowned self, run] isThere in
      around.after(40) { [unowned self] in
        guard run == self.run else { return }
        if isThere == true { return next() }
        guard around.now - since < ServerRunner.startLimit else {
          return fail("the \(name) does not start; \(hint(name))")
        }
        awaitSocket(state, port, of: name, since: since, then: next)
      }
    }
  }

  private func hint(_ name: String) -> String { "see \(around.site.log(of: name))" }

  private func spawn(_ name: String, _ arguments: [String] = [], port: UInt16?) {
    do throws(UVError) {
      processes[name] = try ServerProcess(name, arguments, port: port, around) { [unowned self, run] _, exit in
        processes[name] = nil
        if run == self.run {
          if name == "login-server" { suspectLogins() }
          fail("the \(name) \(ServerRunner.describe(exit)); \(hint(name))")
        }
        while processes.isEmpty, !waiting.isEmpty { waiting.removeFirst()() }
      }
    } catch {
      fail("the \(name) cannot be started: \(error.message)")
    }
  }

  private static func describe(_ exit: ChildExit) -> String {
    guard case .code(let code) = exit, let loss = LostWrite(rawValue: code) else { return "has ended (\(exit))" }
    return "has lost a write: \(loss.cause)"
  }
}
