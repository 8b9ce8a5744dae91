package import Wire

/// What a role may read of the mesh, at one instant. Valid during the call only.
package protocol MeshView {
  var now: Now { get }
  var ownHost: HostID { get }
  /// A feature that needs new messages starts once this reaches its release.
  var protocolLevel: ProtocolLevel { get }

  /// A host without a valid certificate has no roles and class 2.
  func host(_ id: HostID) -> MeshHost
  /// Admitted hosts with this role, including this host, in ascending order.
  func hosts(withRole role: Roles) -> [MeshHost]
  /// Whether this host has the host's certificate.
  func isAdmitted(_ host: HostID) -> Bool
  /// This host is always alive.
  func isAlive(_ host: HostID) -> Bool
  /// It rises with each start of the host's node. Nil unless that node is alive, and this one has heard from it.
  func generation(of host: HostID) -> UInt64?
  func endpoint(of host: HostID) -> Endpoint?
  /// In nanoseconds, without the delays of a busy host. Nil until it has been measured.
  func roundTrip(to host: HostID) -> UInt64?
  /// In ascending order.
  var linkedHosts: [HostID] { get }
  func isLinked(to host: HostID) -> Bool
  /// Whether char-link messages for this host are waiting for room on its link.
  func isCongested(_ host: HostID) -> Bool
  /// Bytes of player messages for which this host has not returned the credit yet.
  func playUnderWay(to host: HostID) -> Int

  /// The steward's plan for every shard, in ascending order. It grants nothing.
  var placements: [ShardPlacement] { get }
  func placement(of shard: ShardID) -> ShardPlacement?
  /// The newest ownership record known to this host.
  func record(of shard: ShardID) -> (reign: Reign, members: [HostID])?
  /// Whether this host owns the shard and its lease is valid.
  func mayAct(for shard: ShardID) -> Bool
  /// Whether the owner has stopped renewing its lease from this host. Gossip may still find it alive.
  func hasLeaseLapsed(of shard: ShardID) -> Bool
  func holdsCopy(of shard: ShardID) -> Bool
  /// Entries of a shard that this host owns, in key order.
  func entries(of shard: ShardID, prefix: [UInt8]) -> [(key: [UInt8], value: [UInt8])]

  /// Encrypts for one host. Nil when its key is unknown.
  func seal(_ bytes: [UInt8], for host: HostID) -> [UInt8]?
  /// Nil unless the bytes were sealed for this host.
  func unseal(_ bytes: [UInt8]) -> [UInt8]?
  /// Checks an Ed25519 signature.
  func verify(_ signature: Signature, of message: [UInt8], key: [UInt8]) -> Bool
}

extension MeshView {
  /// Whether a message to this host would leave now.
  package func reaches(_ host: HostID) -> Bool { host == ownHost || isLinked(to: host) }
}

/// A host as its certificate describes it.
package struct MeshHost: Hashable, Sendable {
  package let id: HostID
  package let roles: Roles
  package let trustClass: UInt8

  package init(id: HostID, roles: Roles, trustClass: UInt8) {
    self.id = id
    self.roles = roles
    self.trustClass = trustClass
  }
}

package struct ShardPlacement: Hashable, Sendable {
  package let shard: ShardID
  package let owner: Reign?
  /// Hosts with an up-to-date copy.
  package let members: [HostID]
  /// The members in the order in which they would take over. The owner may be among them.
  package let succession: [HostID]
  /// Hosts that should be members, but are stalled or still catching up.
  package let absentees: [HostID]
  package var pin: HostID?

  package init(shard: ShardID, owner: Reign?, members: [HostID], succession: [HostID], absentees: [HostID] = []) {
    self.shard = shard
    self.owner = owner
    self.members = members
    self.succession = succession
    self.absentees = absentees
  }

  package func heirs(of owner: HostID) -> [HostID] { succession.filter { $0 != owner } }
}

extension ShardID {
  /// The reserved shard `@bridge`. Its owner is the serving bridge.
  package static let bridge: ShardID = ShardID(rawValue: 0xa396_5a58_68f3_97e2)
}
