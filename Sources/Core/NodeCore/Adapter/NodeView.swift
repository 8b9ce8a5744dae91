import Gossip
import MapShard
import RathenaProtocol
import SecureChannel
import Wire

/// What the rAthena roles may read of the node's other parts.
struct NodeView<Channel: PeerChannel>: MeshView {
  /// A copy of a part would retain each of its tables, for every packet.
  private struct Parts {
    let channel: UnsafeMutablePointer<Channel>
    let membership: UnsafeMutablePointer<Membership>
    let shards: UnsafeMutablePointer<ShardHost>
    let stewardship: UnsafeMutablePointer<Stewardship>
    let linkQueues: UnsafeMutablePointer<LinkQueues>
    let sealing: UnsafeMutablePointer<ShardSealing>
    let refusedHosts: UnsafeMutablePointer<Set<HostID>>
    let hosts: (any CertifiedHosts)?
  }

  /// One word, so that the view fits into an `any MeshView` without an allocation.
  private let parts: UnsafePointer<Parts>
  let now: Now

  /// Each part is an argument of its own, so the compiler checks that none overlaps `roles`, which `body` changes.
  static func lend<Result>(
    channel: UnsafeMutablePointer<Channel>, membership: UnsafeMutablePointer<Membership>,
    shards: UnsafeMutablePointer<ShardHost>, stewardship: UnsafeMutablePointer<Stewardship>,
    linkQueues: UnsafeMutablePointer<LinkQueues>, sealing: UnsafeMutablePointer<ShardSealing>,
    refusedHosts: UnsafeMutablePointer<Set<HostID>>, hosts: (any CertifiedHosts)?, now: Now,
    to roles: inout RathenaRoles, _ body: (inout RathenaRoles, any MeshView) -> Result
  ) -> Result {
    let parts: Parts = Parts(
      channel: channel, membership: membership, shards: shards, stewardship: stewardship, linkQueues: linkQueues,
      sealing: sealing, refusedHosts: refusedHosts, hosts: hosts)
    return withUnsafePointer(to: parts) { body(&roles, NodeView(parts: $0, now: now)) }
  }

  var ownHost: HostID { parts.pointee.membership.pointee.host }
  var protocolLevel: ProtocolLevel {
    ProtocolLevel(
      hosts: parts.pointee.hosts, except: parts.pointee.refusedHosts.pointee, in: parts.pointee.membership.pointee)
  }
  var linkedHosts: [HostID] { parts.pointee.linkQueues.pointee.hosts }
  var placements: [ShardPlacement] { parts.pointee.stewardship.pointee.directory.all.map(ShardPlacement.init) }

  /// A node without certificates, as in small simulations, trusts every host.
  func host(_ id: HostID) -> MeshHost {
    let (roles, trustClass): (Roles, UInt8) =
      parts.pointee.hosts.map { $0.certified(id).map { ($0.roles, $0.trustClass) } ?? ([], 2) } ?? (.all, 0)
    return MeshHost(id: id, roles: roles, trustClass: trustClass)
  }

  func hosts(withRole role: Roles) -> [MeshHost] {
    (parts.pointee.hosts?.admitted ?? []).map(host).filter { $0.roles.contains(role) }
  }

  func isAdmitted(_ host: HostID) -> Bool { parts.pointee.hosts.map { $0.certified(host) != nil } ?? true }
  func isAlive(_ host: HostID) -> Bool {
    host == ownHost || parts.pointee.membership.pointee.status(of: host) == .alive
  }

  func generation(of host: HostID) -> UInt64? {
    if host == ownHost { return parts.pointee.membership.pointee.incarnation.generation }
    guard let member = parts.pointee.membership.pointee.member(host), member.silence != nil, isAlive(host) else {
      return nil
    }
    return member.incarnation.generation
  }

  func endpoint(of host: HostID) -> Endpoint? {
    host == ownHost
      ? parts.pointee.membership.pointee.endpoint : parts.pointee.membership.pointee.member(host)?.endpoint
  }

  func roundTrip(to host: HostID) -> UInt64? { parts.pointee.membership.pointee.shortRoundTrip(to: host) }
  func isLinked(to host: HostID) -> Bool { parts.pointee.linkQueues.pointee.isLinked(to: host) }
  func isCongested(_ host: HostID) -> Bool { parts.pointee.linkQueues.pointee.isCongested(host) }
  func playUnderWay(to host: HostID) -> Int {
    LinkChannel.players.credit - borrow(&parts.pointee.channel.pointee) { $0.linkRoom(.players, to: host) }
  }
  func placement(of shard: ShardID) -> ShardPlacement? {
    parts.pointee.stewardship.pointee.directory[shard].map(ShardPlacement.init)
  }

  func record(of shard: ShardID) -> (reign: Reign, members: [HostID])? {
    parts.pointee.shards.pointee.newestRecord(of: shard).map {
      (Reign(shard: shard, host: $0.owner.host, epoch: $0.epoch), $0.members.map(\.host))
    }
  }

  func mayAct(for shard: ShardID) -> Bool { borrow(&parts.pointee.shards.pointee) { $0.acts(for: shard, at: now) } }
  func hasLeaseLapsed(of shard: ShardID) -> Bool {
    borrow(&parts.pointee.shards.pointee) { $0.hasLeaseLapsed(of: shard, at: now) }
  }

  func holdsCopy(of shard: ShardID) -> Bool { parts.pointee.shards.pointee.holds(shard) }

  func entries(of shard: ShardID, prefix: [UInt8]) -> [(key: [UInt8], value: [UInt8])] {
    guard mayAct(for: shard), let keys = parts.pointee.sealing.pointee.owned[shard], keys.isUnlocked,
      let state = borrow(&parts.pointee.shards.pointee, { $0.committedState(of: shard) })
    else { return [] }
    return keys.values(in: state).entries(prefix: prefix)
  }

  func seal(_ bytes: [UInt8], for host: HostID) -> [UInt8]? { parts.pointee.channel.pointee.sealed(bytes, for: host) }
  func unseal(_ bytes: [UInt8]) -> [UInt8]? { parts.pointee.channel.pointee.opened(bytes) }
  func verify(_ signature: Signature, of message: [UInt8], key: [UInt8]) -> Bool {
    message.withUnsafeBytes { SigningKeyPair.verify(signature, $0, publicKey: key) }
  }

  /// A call through the pointer would copy the whole part, and retain each of its tables.
  @inline(never)
  private func borrow<Part, Result>(_ part: inout Part, _ read: (Part) -> Result) -> Result { read(part) }
}

extension ShardPlacement {
  fileprivate init(_ entry: DirectoryEntry) {
    self.init(
      shard: entry.shard, owner: entry.owner.map { Reign(shard: entry.shard, host: $0, epoch: entry.epoch) },
      members: entry.members, succession: entry.replicas.filter(entry.members.contains),
      absentees: entry.replicas.filter { !entry.members.contains($0) })
    pin = entry.pin
  }
}
