import Glibc
import MeshLab

/// Something with sockets of its own, which a `GameLoop` serves beside its clients.
protocol LoopGuest: AnyObject {
  var interests: [pollfd] { get }
  /// Called in every round. It must not wait.
  func serve()
}

/// Runs scripted clients. While a script waits for one client, all others stay responsive.
///
/// The clients belong to the thread that has made the loop. On another thread, a wait only sleeps.
final class GameLoop {
  /// A bare closure would get another wrapper, and become slower, each time that it returns to the array.
  private struct Routine {
    let step: () throws -> Bool
  }

  /// Seconds until a wait fails, by default.
  static let patience: Double = 45

  /// Seconds from which a wait is noted, so that the log shows where a suite's time goes.
  private static let longWait: Double = 4

  var patience: Double = GameLoop.patience
  var guest: (any LoopGuest)?
  /// Set if the map-servers' clock can be stepped.
  var clock: SteppedClock?
  /// Set if every `mesh-ctl` command is timed.
  var stopwatch: Stopwatch?
  private let thread: pthread_t = pthread_self()
  private var clients: [GameClient] = []
  private var routines: [Routine] = []
  private let notesWaits: Bool

  /// - Parameter notesWaits: false for the loops of a crowd, which would fill the log.
  init(notesWaits: Bool = false) { self.notesWaits = notesWaits }

  /// Seconds on the map-servers' clock, from an arbitrary start.
  var gameTime: Double { LabClock.now + (clock?.lead ?? 0) }

  /// The client is not logged in yet. It plays the account's first character.
  func addClient(user: String, server: GameServer) -> GameClient {
    let client = GameClient(user: user, password: Rathena.password, server: server, loop: self)
    clients.append(client)
    return client
  }

  /// Closes the client's connection and forgets the client.
  func remove(_ client: GameClient) {
    client.disconnect()
    clients.removeAll { $0 === client }
  }

  /// Calls `step` about once per `interval` of game time during all later waits, until it returns false or throws.
  /// It must not wait. Its error ends the current wait.
  func repeating(every interval: Double, _ step: @escaping () throws -> Bool) {
    var next = gameTime
    let routine = Routine { [unowned self] in
      guard gameTime >= next else { return true }
      next = gameTime + interval
      return try step()
    }
    routines.append(routine)
  }

  /// Serves all clients until `isDone`, which is checked at most once per `interval`.
  func wait(
    for what: @autoclosure () -> String, upTo seconds: Double? = nil, every interval: Double = 0,
    until isDone: () throws -> Bool
  ) throws {
    let start = LabClock.now
    let end = start + (seconds ?? patience)
    var subject: String?
    defer { if let subject { Report.note("waited \(Int(LabClock.now - start)) s for \(subject.prefix(200))") } }
    while try !isDone() {
      guard LabClock.now < end else { throw LabError("timed out waiting for \(what())") }
      if notesWaits, subject == nil, LabClock.now > start + GameLoop.longWait { subject = what() }
      try run(for: interval)
    }
  }

  /// Lets at least so much game time pass. A clock that can be stepped makes that quick.
  func elapse(_ seconds: Double) throws {
    guard let clock else { return try run(for: seconds) }
    let end = clock.lead + seconds
    while clock.lead < end { try clock.step() }
  }

  /// Lets game time pass until a timer of the game has had its effect.
  func elapse(upTo seconds: Double, for what: String, until isDone: () -> Bool) throws {
    let end = gameTime + seconds
    while !isDone() {
      guard gameTime < end else { throw LabError("timed out waiting for \(what)") }
      try clock?.step() ?? run(for: 0)
    }
  }

  /// Serves all clients at least once.
  func run(for seconds: Double) throws {
    guard pthread_equal(thread, pthread_self()) != 0 else { return LabClock.pause(max(0.02, seconds)) }
    let end = LabClock.now + seconds
    repeat {
      var sockets = clients.map(\.interest) + (guest?.interests ?? [])
      poll(&sockets, nfds_t(sockets.count), 20)
      guest?.serve()
      for (client, socket) in zip(clients, sockets) { try client.serve(isReadable: socket.revents != 0) }
      for _ in routines.indices {
        let routine = routines.removeFirst()
        if try routine.step() { routines.append(routine) }
      }
    } while LabClock.now < end
  }
}
