import Control
import Monitoring

/// Asks for the ring, the clients and the firewall's state. The ring can wait for a failed steward, which must not delay the verdict.
enum DetailPoller {
  private static let interval: Double = 5
  private static let incidentLimit: Int = 20

  static func run(socket: String, board: Board) -> Never {
    var details = Details()
    while true {
      // `NodePoller` reports a node that does not answer.
      details = (try? fetch(from: socket, known: details.incidents)) ?? Details()
      board.update { $0.details = details }
      pause(seconds: interval)
    }
  }

  private static func fetch(from socket: String, known: [Incident]) throws(Fault) -> Details {
    let client = try ControlClient(socket: socket, timeout: .seconds(10))
    var details = Details()
    details.ring = try client.askIfAvailable(RingRequest())
    details.clients = try client.askIfAvailable(ClientsRequest(name: nil))
    details.firewall = try client.askIfAvailable(FirewallStatusRequest())
    guard details.firewall != nil else { return details }
    // Incidents on display are fetched again, because their state changes.
    var after = known.last.map { $0.id - min($0.id, 1) } ?? 0
    while let page: IncidentsReply = try client.askIfAvailable(
      IncidentsRequest(all: true, after: after))
    {
      details.incidents = Array((page.incidents.reversed() + details.incidents).prefix(incidentLimit))
      guard page.more, let newest = page.incidents.last?.id, newest > after else { break }
      after = newest
    }
    return details
  }
}
