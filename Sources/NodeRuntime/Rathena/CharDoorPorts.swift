import EventLoop
package import Wire

/// Keeps the char door open on each address of this machine, except the one on which the char-server has the same port.
///
/// Linux refuses a listener on all addresses beside another one.
package struct CharDoorPorts {
  static let connectionLimit: Int = 4_096

  private let charServer: Endpoint
  private var open: Set<Endpoint> = []
  private var failed: Set<Endpoint> = []

  package init(beside charServer: Endpoint) { self.charServer = charServer }

  /// Follows the machine's addresses. Returns a sentence for the first of each series of failures to listen.
  package mutating func keep(on addresses: [Endpoint], _ sockets: PlainSockets) -> [String] {
    let wanted = Set(addresses.filter(\.isIPv4).map { $0.withPort(charServer.port) }).subtracting([charServer])
    for endpoint in open.subtracting(wanted) { sockets.stopListening(on: endpoint) }
    open.formIntersection(wanted)
    var problems: [String] = []
    for endpoint in wanted.subtracting(open) {
      do throws(UVError) {
        _ = try sockets.listen(on: endpoint, for: .charDoor, limit: CharDoorPorts.connectionLimit)
        open.insert(endpoint)
      } catch {
        if !failed.contains(endpoint) { problems.append("the char door is not open at \(endpoint): \(error.message)") }
      }
    }
    failed = wanted.subtracting(open)
    return problems.sorted()
  }
}
