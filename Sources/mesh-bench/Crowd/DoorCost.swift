import MeshLab

/// The CPU time of a door for each packet, beside HAProxy in TCP mode in front of the same map-servers.
struct DoorCost {
  /// The default limit of a door.
  private static let players: Int = 1_000
  /// Steps per player and second. At the first rate nearly every packet wakes the proxy.
  private static let rates: [Int] = [1, 10]
  private static let allowedRatio: Double = 1.5

  let binaries: String
  /// The folder into which Debian's haproxy was unpacked.
  let peers: String
  let seconds: Double

  func rows() throws -> [BenchRow] {
    let (proxy, mesh) = (try throughProxy(), try throughDoor())
    return DoorCost.rates.indices.flatMap { index in
      let reference = proxy[index].microsecondsPerPacket(ofProcess: 0)
      let packets = 2 * DoorCost.players * DoorCost.rates[index]
      return [
        BenchRow(
          what: "door CPU per packet, \(packets) packets a second",
          measured: mesh[index].microsecondsPerPacket(ofProcess: 1), unit: "µs", reference: "HAProxy",
          referenceMeasured: reference, budget: DoorCost.allowedRatio * reference),
        BenchRow(
          what: "the same for the owner's node, with its bridge and saves",
          measured: mesh[index].microsecondsPerPacket(ofProcess: 0), unit: "µs"),
      ]
    }
  }

  /// The bridge's host serves all towns, so all players get the other host, which is only a door.
  private func throughDoor() throws -> [Crowd.Measurement] {
    BenchNote.say("\(DoorCost.players) players at one door ...")
    let mesh = try CrowdMesh(binaries: binaries, nodes: 2, copies: 1, owners: [0, 0, 0, 0], players: DoorCost.players)
    defer { mesh.lab.stop() }
    let crowd = try mesh.logIn()
    let guests = mesh.lab.play?.playerCount(atDoorOf: mesh.lab.members[0])
    guard guests == 0 else { throw LabError("\(guests ?? 0) players are not at the measured door") }
    return try DoorCost.rates.map { rate in
      BenchNote.say("\(rate) steps a second each ...")
      return try crowd.measure(rate: rate, seconds: seconds, watching: mesh.nodes)
    }
  }

  private func throughProxy() throws -> [Crowd.Measurement] {
    BenchNote.say("\(DoorCost.players) players at HAProxy ...")
    let towns = try StockTowns(
      binaries: binaries, characters: Crowd.characters(count: DoorCost.players), listeningAt: "127.0.0.2")
    defer { towns.stop() }
    // One thread, like a node.
    let general = """
      global
        nbthread 1
        maxconn \(2 * DoorCost.players)
      defaults
        mode tcp
        timeout connect 10s
        timeout client 60s
        timeout server 60s

      """
    let listeners = towns.mapPorts.map { "listen port\($0)\n  bind 127.0.0.1:\($0)\n  server map 127.0.0.2:\($0)\n" }
    let file = try towns.write(general + listeners.joined(), named: "haproxy.cfg")
    let proxy = try towns.start(
      "haproxy", [StatePeers.libraries(in: peers), peers + "/usr/sbin/haproxy", "-db", "-f", file])
    for port in towns.mapPorts { try towns.waitUntilListening(port) }
    let crowd = try Crowd(count: DoorCost.players, charServerPort: towns.port)
    return try DoorCost.rates.map { try crowd.measure(rate: $0, seconds: seconds, watching: [proxy.identifier]) }
  }
}
