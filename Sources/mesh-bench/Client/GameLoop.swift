import Glibc
import MeshLab
import RathenaProtocol
import Wire

/// Runs the scripted clients of one server. While a script waits for one client, all others stay responsive.
final class GameLoop {
  /// Seconds until a wait fails.
  static let patience: Double = 45

  let loginServer: LinkAddress
  let charServer: LinkAddress
  let packets: FrameTable
  private var clients: [GameClient] = []

  /// - Parameter packets: measured lengths of the packets that the build sends.
  init(loginServer: String, charServer: String, packets: [UInt16: Int16]) throws {
    guard let login = Endpoint(loginServer).flatMap(LinkAddress.init),
      let characters = Endpoint(charServer).flatMap(LinkAddress.init)
    else { throw LabError("\(loginServer) or \(charServer) is not an IPv4 address with a port") }
    guard let shipped = FrameTable.client(date: 2021_11_03) else { preconditionFailure("a shipped table is missing") }
    (self.loginServer, self.charServer, self.packets) = (login, characters, shipped.overridden(by: packets))
  }

  /// The client is not logged in yet. It plays the account's first character.
  func addClient(user: String, password: String) -> GameClient {
    let client = GameClient(user: user, password: password, loop: self)
    clients.append(client)
    return client
  }

  /// Closes all connections and forgets the clients.
  func removeAllClients() {
    for client in clients { client.disconnect() }
    clients = []
  }

  /// Serves all clients until `isDone`, which is checked at most once per `interval`.
  func wait(
    for what: @autoclosure () -> String, upTo seconds: Double = GameLoop.patience, every interval: Double = 0,
    until isDone: () throws -> Bool
  ) throws {
    let end = LabClock.now + seconds
    while try !isDone() {
      guard !BenchInterrupt.came else { throw LabError("interrupted") }
      guard LabClock.now < end else { throw LabError("timed out waiting for \(what())") }
      try run(for: interval)
    }
  }

  /// Serves all clients at least once.
  func run(for seconds: Double) throws {
    let end = LabClock.now + seconds
    repeat {
      var sockets = clients.compactMap(\.descriptor).map { pollfd(fd: $0, events: Int16(POLLIN), revents: 0) }
      poll(&sockets, nfds_t(sockets.count), 50)
      for client in clients { try client.serve() }
    } while LabClock.now < end
  }
}
