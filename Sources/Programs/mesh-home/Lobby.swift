/// The clients of one door that wait while no server can take them.
final class Lobby {
  private static let clientLimit: Int = 2_048
  /// Milliseconds, from a client's arrival. The wait covers the replacement of a hung server.
  private static let (waitLimit, period): (UInt64, UInt64) = (45_000, 100)

  private let around: Surroundings
  private let purpose: String
  private let repeatLimit: Int
  private var waiting: [() -> Void] = []

  /// - Parameter repeatLimit: see `WaitingClient`.
  init(_ around: Surroundings, for purpose: String, repeatLimit: Int = 0) {
    (self.around, self.purpose, self.repeatLimit) = (around, purpose, repeatLimit)
  }

  /// - Parameter join: splices the client to a server, or returns false if there is none yet.
  func admit(_ conduit: any Conduit, join: @escaping (any Conduit) -> Bool) {
    let deadline = around.now + Lobby.waitLimit
    let client = WaitingClient(conduit, repeatLimit: repeatLimit) { [unowned self] client in
      guard around.now < deadline else {
        return refuse(client, "no server took it within \(Lobby.waitLimit / 1_000) s")
      }
      guard waiting.count < Lobby.clientLimit else { return refuse(client, "\(Lobby.clientLimit) others wait") }
      if waiting.isEmpty {
        around.after(Lobby.period) { [unowned self] in for retry in exchange(&waiting, with: []) { retry() } }
      }
      waiting.append { client.attempt(join) }
    }
    client.attempt(join)
  }

  private func refuse(_ client: WaitingClient, _ reason: String) {
    client.drop()
    around.count("closed a connection for \(purpose): \(reason)")
  }
}
