import RathenaProtocol
import Wire

/// A mesh as a test describes it. Host n is alive at 10.0.0.n:7000, and linked unless it is listed.
struct FakeMesh: MeshView {
  final class Counter { var count = 0 }

  /// Passes over all hosts.
  let scans = Counter()
  var now: Now = Now(monotonic: 1_000_000_000_000, wall: 1_000)
  var ownHost: HostID = HostID(rawValue: 1)
  var hosts: [HostID: MeshHost] = [:]
  var protocolLevel: ProtocolLevel = .oldest
  var dead: Set<HostID> = []
  var lapsed: Set<ShardID> = []
  var unlinked: Set<HostID> = []
  var hasLeases = true
  /// In place of the usual ones.
  var endpoints: [HostID: Endpoint] = [:]
  var roundTrips: [HostID: UInt64] = [:]
  var underWay: [HostID: Int] = [:]
  var placements: [ShardPlacement] = []
  /// Of every shard. Empty: no record is known.
  var members: [HostID] = []
  var stored: [(key: [UInt8], value: [UInt8])] = []

  @discardableResult
  mutating func admit(_ number: UInt64, _ roles: Roles, class trustClass: UInt8) -> HostID {
    let id = HostID(rawValue: number)
    hosts[id] = MeshHost(id: id, roles: roles, trustClass: trustClass)
    return id
  }

  var linkedHosts: [HostID] { hosts.keys.filter { $0 != ownHost && isLinked(to: $0) }.sorted() }

  func host(_ id: HostID) -> MeshHost { hosts[id] ?? MeshHost(id: id, roles: [], trustClass: 2) }
  func hosts(withRole role: Roles) -> [MeshHost] {
    scans.count += 1
    return hosts.keys.sorted().map(host).filter { $0.roles.contains(role) }
  }
  func isAdmitted(_ host: HostID) -> Bool { hosts[host] != nil }
  func isAlive(_ host: HostID) -> Bool { !dead.contains(host) }
  func generation(of host: HostID) -> UInt64? { isAlive(host) ? 1 : nil }
  func endpoint(of host: HostID) -> Endpoint? {
    endpoints[host] ?? Endpoint(ipv4: 0x0a00_0000 | UInt32(host.rawValue), port: 7_000)
  }
  func roundTrip(to host: HostID) -> UInt64? { roundTrips[host] }
  func isLinked(to host: HostID) -> Bool { !unlinked.contains(host) }
  func isCongested(_ host: HostID) -> Bool { false }
  func playUnderWay(to host: HostID) -> Int { underWay[host] ?? 0 }
  func placement(of shard: ShardID) -> ShardPlacement? { placements.first { $0.shard == shard } }
  func record(of shard: ShardID) -> (reign: Reign, members: [HostID])? {
    members.first.map { (Reign(shard: shard, host: $0, epoch: Epoch(1)), members) }
  }
  func mayAct(for shard: ShardID) -> Bool { hasLeases }
  func hasLeaseLapsed(of shard: ShardID) -> Bool { lapsed.contains(shard) }
  func holdsCopy(of shard: ShardID) -> Bool { true }
  func entries(of shard: ShardID, prefix: [UInt8]) -> [(key: [UInt8], value: [UInt8])] {
    stored.filter { $0.key.starts(with: prefix) }
  }
  func seal(_ bytes: [UInt8], for host: HostID) -> [UInt8]? { bytes }
  func unseal(_ bytes: [UInt8]) -> [UInt8]? { bytes }
  func verify(_ signature: Signature, of message: [UInt8], key: [UInt8]) -> Bool {
    signature == FakeMesh.signature(of: message, key: key)
  }

  /// A checksum that stands in for Ed25519.
  static func signature(of message: [UInt8], key: [UInt8]) -> Signature {
    let sum = (key + message).reduce(UInt64(7)) { $0 &* 1_099_511_628_211 ^ UInt64($1) }
    return Signature { $0.storeBytes(of: sum, as: UInt64.self) }
  }
}

// Each call returns the encoded messages since the last one.
extension RathenaEffects {
  mutating func takeToBridge() -> [[UInt8]] {
    defer { toBridge = [] }
    return toBridge.map { [UInt8](bytes(of: $0)) }
  }

  mutating func takeToHosts() -> [[UInt8]] {
    defer { toHosts = [] }
    return toHosts.map { [UInt8](bytes(of: $0.message)) }
  }

  mutating func takeToPlayerLinks() -> [[UInt8]] {
    defer { toPlayerLinks = [] }
    return toPlayerLinks.map { [UInt8](bytes(of: $0.message)) }
  }

  var opened: [PlainConnectionID] { actions.compactMap { if case .open(let id, _) = $0 { id } else { nil } } }
}
