import RathenaProtocol
import Wire

/// Tells what a shard's log may contain, by the releases of the hosts that may have to recover it.
///
/// A new link counts as the first revision until its host has stated another one. What the host stated on an earlier link
/// holds during that round trip. Otherwise a payment would be logged without its mail.
struct LogReaders {
  private var stated: [HostID: LinkRevision] = [:]
  /// The present bridge, or else the last one.
  private var bridge: HostID?

  mutating func noteLinks(_ mesh: any MeshView) {
    for host in mesh.linkedHosts { stated[host] = revision(of: host, mesh) }
  }

  mutating func note(bridge: HostID, _ mesh: any MeshView) {
    self.bridge = bridge
    stated[bridge] = revision(of: bridge, mesh)
  }

  /// Whether every replica can read a save that is logged as a difference.
  func readDifferences(of shard: ShardID, _ mesh: any MeshView) -> Bool {
    mesh.record(of: shard)?.members.allSatisfy { revision(of: $0, mesh) >= .version010 } ?? false
  }

  /// Whether the bridge and the shard's replicas can recover the requests that this revision added to the log.
  func recoverRequests(since needed: LinkRevision, of shard: ShardID, hasBridge: Bool, _ mesh: any MeshView) -> Bool {
    guard let bridge, revision(of: bridge, mesh) >= needed, let members = mesh.record(of: shard)?.members else {
      return false
    }
    let nextBridges: [HostID] = hasBridge ? [] : mesh.hosts(withRole: .bridge).map(\.id)
    // A host without a link may have been upgraded since.
    return (members + nextBridges).allSatisfy { !mesh.linkedHosts.contains($0) || revision(of: $0, mesh) >= needed }
  }

  private func revision(of host: HostID, _ mesh: any MeshView) -> LinkRevision {
    let current: LinkRevision = mesh.host(host).revision
    return current > .first ? current : stated[host] ?? .first
  }
}
