import Glibc
import MeshLab

/// Runs scripted clients. While a script waits for one client, all others stay responsive.
final class GameLoop {
  /// Seconds until a wait fails, by default.
  static let patience: Double = 45

  var patience: Double = GameLoop.patience
  private var clients: [GameClient] = []
  private var routines: [() throws -> Bool] = []

  /// The client is not logged in yet. It plays the account's first character.
  func addClient(user: String, password: String, server: GameServer) -> GameClient {
    let client = GameClient(user: user, password: password, server: server, loop: self)
    clients.append(client)
    return client
  }

  /// Closes all connections and forgets the clients.
  func removeAllClients() {
    for client in clients { client.disconnect() }
    clients = []
  }

  /// Calls `step` about once per `interval` during all later waits, until it returns false or throws. It must not wait.
  /// Its error ends the current wait.
  func repeating(every interval: Double, _ step: @escaping () throws -> Bool) {
    var next = LabClock.now
    routines.append {
      guard LabClock.now >= next else { return true }
      next = LabClock.now + interval
      return try step()
    }
  }

  /// Serves all clients until `isDone`, which is checked at most once per `interval`.
  func wait(
    for what: @autoclosure () -> String, upTo seconds: Double? = nil, every interval: Double = 0,
    until isDone: () throws -> Bool
  ) throws {
    let end = LabClock.now + (seconds ?? patience)
    while try !isDone() {
      guard !BenchInterrupt.came else { throw LabError("interrupted") }
      guard LabClock.now < end else { throw LabError("timed out waiting for \(what())") }
      try run(for: interval)
    }
  }

  /// Serves all clients while `work` blocks another thread. The work must not use clients.
  @discardableResult
  func serve<Value>(during work: @escaping () throws -> Value) throws -> Value {
    let job = try LabJob(work)
    while !job.isDone { try run(for: 0) }
    return try job.finish()
  }

  /// Serves all clients at least once.
  func run(for seconds: Double) throws {
    let end = LabClock.now + seconds
    repeat {
      var sockets = clients.map { pollfd(fd: $0.descriptor ?? -1, events: Int16(POLLIN), revents: 0) }
      poll(&sockets, nfds_t(sockets.count), 50)
      for (client, socket) in zip(clients, sockets) { try client.serve(isReadable: socket.revents != 0) }
      for _ in routines.indices {
        let routine = routines.removeFirst()
        if try routine() { routines.append(routine) }
      }
    } while LabClock.now < end
  }
}
