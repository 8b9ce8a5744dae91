import Control
import MeshLab

extension LabPlay {
  /// Restarts the fake char-server with these lines added to its file of characters. Returns when players can log in.
  func addCharacters(_ lines: String) throws(LabError) {
    killCharServer()
    try LabFiles.write(lines, to: lab.folder + "/characters")
    try startCharServer()
    let isReady = LabClock.wait(upTo: loadingLimit, every: 0.2) {
      let status: BridgeReply? = bridge.flatMap { lab.ask($0, BridgeStatusRequest(), within: 5) }
      return status?.charServer?.linked == true && hasAllServers
    }
    guard isReady else { throw LabError("the game is not ready: \(unready)") }
  }
}

/// A fake char-server and a fake map-server for each town, without a mesh.
final class StockTowns {
  /// The char-server's port at 127.0.0.1.
  let port: UInt16
  /// Players are sent to these ports of 127.0.0.1.
  let mapPorts: [UInt16]
  let folder: String
  private var processes: [LabProcess] = []

  /// - Parameters:
  ///   - characters: lines for the char-server's file of characters.
  ///   - address: where map-servers listen. Any other than 127.0.0.1 needs a proxy in front of `mapPorts`.
  init(binaries: String, characters: String, listeningAt address: String = "127.0.0.1") throws(LabError) {
    let ports = try Lab.freePorts(1 + LabPlay.maps.count)
    (port, mapPorts) = (ports[0], Array(ports.dropFirst()))
    folder = try LabFiles.temporaryFolder()
    try LabFiles.write(characters, to: folder + "/characters")
    let program = binaries + "/mesh-standin"
    try start(
      "char-server",
      [program, "char-server", "--port", "\(port)", "--data", folder + "/characters"]
        + ["--max-map-servers", "\(mapPorts.count)"])
    try waitUntilListening(port)
    for (town, mapPort) in zip(LabPlay.maps, mapPorts) {
      let settings = "char_port: \(port)\nbind_ip: \(address)\nmap_port: \(mapPort)\n"
      let file = try write("map: \(town)\n" + settings, named: town + ".conf")
      let server = try start(town, [program, "map-server", "--map-config", file])
      guard LabClock.wait(upTo: 15, for: { LabFiles.text(server.logPath).contains("online") }) else {
        throw LabError("the map-server of \(town) does not come up: \(server.logTail(lines: 3))")
      }
    }
  }

  deinit { stop() }

  /// Starts a program that ends with these servers. `words` are as for env(1).
  @discardableResult
  func start(_ name: String, _ words: [String]) throws(LabError) -> LabProcess {
    let process = try LabProcess(
      name: name, executable: "/usr/bin/env", arguments: words, logPath: "\(folder)/\(name).log")
    processes.append(process)
    return process
  }

  /// Returns the path.
  func write(_ text: String, named name: String) throws(LabError) -> String {
    try LabFiles.write(text, to: "\(folder)/\(name)")
    return "\(folder)/\(name)"
  }

  /// Waits until the program that was started last listens at this port of 127.0.0.1.
  func waitUntilListening(_ port: UInt16) throws(LabError) {
    let digits = String(port, radix: 16, uppercase: true)
    let entry = "0100007F:\(String(repeating: "0", count: 4 - digits.count))\(digits) 00000000:0000 0A"
    guard LabClock.wait(upTo: 15, for: { LabFiles.text("/proc/net/tcp").contains(entry) }) else {
      throw LabError("nothing listens at port \(port): \(processes.last?.logTail(lines: 3) ?? "")")
    }
  }

  func stop() {
    for process in processes.reversed() { process.kill() }
    LabFiles.removeTemporary(folder)
  }
}
