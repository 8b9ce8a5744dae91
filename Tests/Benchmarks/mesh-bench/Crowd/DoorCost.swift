import MeshLab

/// The CPU time of a door for each packet, beside HAProxy in TCP mode in front of the same map-servers.
struct DoorCost {
  /// The default limit of a door.
  private static let players: Int = 1_000
  /// Steps per player and second. At the first rate nearly every packet wakes the proxy.
  private static let rates: [Int] = [1, 10]
  /// Door and HAProxy take turns, because the cost of a system call varies with the machine's other load.
  private static let turnSeconds: Double = 3
  private static let allowedRatio: Double = 1.5

  let binaries: String
  /// The folder into which Debian's haproxy was unpacked.
  let peers: String
  let seconds: Double

  func rows() throws -> [BenchRow] {
    BenchNote.say("\(DoorCost.players) players at a door, and as many at HAProxy ...")
    // The bridge's host serves all towns, so all players get the other host, which is only a door.
    let mesh = try CrowdMesh(binaries: binaries, nodes: 2, copies: 1, owners: [0, 0, 0, 0], players: DoorCost.players)
    defer { mesh.lab.stop() }
    let towns = try StockTowns(
      binaries: binaries, characters: Crowd.characters(count: DoorCost.players), listeningAt: "127.0.0.2")
    defer { towns.stop() }
    let proxy = try startProxy(for: towns).identifier
    let atDoor = try mesh.logIn()
    let strays = mesh.lab.play?.playerCount(atDoorOf: mesh.lab.members[0])
    guard strays == 0 else { throw LabError("\(strays ?? 0) players are not at the measured door") }
    let atProxy = try Crowd(count: DoorCost.players, charServerPort: towns.port)
    return try DoorCost.rates.flatMap { rate in
      BenchNote.say("\(rate) steps a second each ...")
      var (door, owner, reference): ([Double], [Double], [Double]) = ([], [], [])
      for _ in 0..<max(1, Int(seconds / DoorCost.turnSeconds)) {
        let nodes = try atDoor.measure(rate: rate, seconds: DoorCost.turnSeconds, watching: mesh.nodes)
        owner.append(nodes.microsecondsPerPacket(ofProcess: 0))
        door.append(nodes.microsecondsPerPacket(ofProcess: 1))
        reference.append(
          try atProxy.measure(rate: rate, seconds: DoorCost.turnSeconds, watching: [proxy])
            .microsecondsPerPacket(ofProcess: 0))
      }
      func mean(_ values: [Double]) -> Double { values.reduce(0, +) / Double(values.count) }
      return [
        BenchRow(
          what: "door CPU per packet, \(2 * DoorCost.players * rate) packets a second", measured: mean(door),
          unit: "µs",
          reference: "HAProxy", referenceMeasured: mean(reference), budget: DoorCost.allowedRatio * mean(reference)),
        BenchRow(what: "the same for the owner's node, with its bridge and saves", measured: mean(owner), unit: "µs"),
      ]
    }
  }

  private func startProxy(for towns: StockTowns) throws -> LabProcess {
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
    // Debian keeps libraries in a folder that is named after the processor.
    let libraries = ["x86_64", "aarch64"].map { "\(peers)/usr/lib/\($0)-linux-gnu" }.joined(separator: ":")
    let proxy = try towns.start(
      "haproxy", ["LD_LIBRARY_PATH=" + libraries, peers + "/usr/sbin/haproxy", "-db", "-f", file])
    for port in towns.mapPorts { try towns.waitUntilListening(port) }
    return proxy
  }
}
