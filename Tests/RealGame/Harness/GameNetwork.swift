import MeshLab
import SimulatedInternet
import Synchronization

/// Connects the machines of one game. The suite's process has a network namespace of its own, which leads nowhere else.
final class GameNetwork {
  enum Kind {
    /// One switch without delay. Players are in the suite's own namespace.
    case local
    /// Every machine and player has a site. Home is behind a router.
    case internet(roundTrip: Double)
  }

  static let switchName: String = "switch"
  /// Addresses for documentation (RFC 5737).
  private static let subnet: String = "198.51.100."
  private static let gateway: String = subnet + "250"
  /// 198.19.0.0/16, from the range for benchmarks (RFC 2544).
  private static let playerRange: UInt32 = 0xc613_0000
  /// For a scene that needs to know a player's address.
  static let fixedPlayerAddress: UInt32 = playerRange + 77
  private static let logins: Atomic<UInt32> = Atomic(0)

  let internet: LabInternet?
  private let folder: String
  private var count: Int = 0

  init(_ kind: Kind, folder: String) throws {
    self.folder = folder
    try Command.demand(["ip", "link", "set", "lo", "up"], folder: folder)
    if case .internet(let roundTrip) = kind {
      internet = try LabInternet(roundTrip: roundTrip, loss: 0, folder: folder)
      return
    }
    internet = nil
    // Without an address of its own, a bridge changes it whenever a port comes or goes.
    try ip("link add \(GameNetwork.switchName) address 02:00:00:00:00:01 up type bridge")
    try ip("address add \(GameNetwork.gateway)/24 dev \(GameNetwork.switchName)")
    try ip("route add local 198.19.0.0/16 dev lo")
  }

  static func port(of machine: String) -> String { "to-" + machine }

  /// What all hosts on a switch have sent, less what has reached the players. Gossip and Ethernet headers count too.
  static func bytes(between mesh: Mesh) -> Int {
    received(by: mesh.hosts.map { port(of: $0.name) }) - bytesToPlayers
  }

  static var bytesToPlayers: Int { received(by: [switchName]) }

  private static func received(by devices: [String]) -> Int {
    let rows = Files.text("/proc/net/dev").split(separator: "\n").map { $0.split { $0 == " " || $0 == ":" } }
    return rows.filter { devices.contains(String($0[0])) }.compactMap { Int($0[1]) }.reduce(0, +)
  }

  /// Each login comes from another address, as real players do. The servers limit how often one address may connect.
  static func nextPlayerAddress() -> UInt32 {
    playerRange + 256 + logins.add(1, ordering: .relaxed).newValue % 65_000
  }

  /// - Parameter ports: on the internet, puts the machine behind a router that forwards these.
  func addMachine(_ name: String, forwarding ports: [ClosedRange<UInt16>] = []) throws -> Machine {
    guard let internet else { return try addToSwitch(name) }
    let site = try internet.addSite()
    return ports.isEmpty
      ? try Machine(
        name: name, folder: "\(folder)/\(name)", namespace: site.namespace, address: site.address, site: site)
      : try addMachine(name, behind: site, forwarding: ports)
  }

  /// - Parameter isSymmetric: the NAT shows each peer another port.
  func addMachine(
    _ name: String, behind site: LabSite, forwarding ports: [ClosedRange<UInt16>] = [], isSymmetric: Bool = false
  ) throws -> Machine {
    let (namespace, address) = try site.addMachine(isSymmetric: isSymmetric)
    for range in ports { try site.forward(range, to: address) }
    return try Machine(name: name, folder: "\(folder)/\(name)", namespace: namespace, address: address, site: site)
  }

  private func addToSwitch(_ name: String) throws -> Machine {
    count += 1
    let (namespace, address) = (try LabNamespace(name, folder: folder), GameNetwork.subnet + "\(count)")
    let port = GameNetwork.port(of: name)
    try ip("link add \(port) type veth peer name cable netns \(name)")
    try ip("link set \(port) master \(GameNetwork.switchName) up")
    try ip("-n \(name) address add \(address)/24 dev cable")
    try ip("-n \(name) link set cable up")
    try ip("-n \(name) route add default via \(GameNetwork.gateway)")
    return try Machine(name: name, folder: "\(folder)/\(name)", namespace: namespace, address: address, site: nil)
  }

  private func ip(_ words: String) throws {
    try Command.demand(["ip"] + words.split(separator: " ").map(String.init), folder: folder)
  }
}
