import NodeCore
import RathenaProtocol
import RathenaTree
import Wire

/// Decides which local rAthena servers may be reached from players' address aliases.
///
/// A server that does not allow 127.0.0.0/8 could lock an alias out as a flood, so its players keep sharing 127.0.0.1;
/// `rathena check` reports that. A server reads its rules once at start, so they are read here when it links.
struct PlayerSources {
  private let root: String
  private let charServerRoot: String
  private var doesCharServerAllow: Bool = false
  private var doesMapServerAllow: [ShardID: Bool] = [:]

  /// - Parameter root: of this host's rAthena tree; empty without one.
  init(root: String, charServerRoot: String) { (self.root, self.charServerRoot) = (root, charServerRoot) }

  mutating func noteCharServerLink() { doesCharServerAllow = doesAllow(charServerRoot) }
  mutating func noteLinked(_ shard: ShardID) { doesMapServerAllow[shard] = doesAllow(root) }

  func source(_ alias: AddressAlias?, for shard: ShardID) -> Endpoint? {
    doesMapServerAllow[shard] == true ? alias?.endpoint : nil
  }

  /// A loopback source cannot reach another machine.
  func source(_ alias: AddressAlias?, forCharServerAt server: Endpoint?) -> Endpoint? {
    guard doesCharServerAllow, let server, server.isIPv4, server.ipv4 >> 24 == 127 else { return nil }
    return alias?.endpoint
  }

  private func doesAllow(_ root: String) -> Bool { !root.isEmpty && TreeFiles.allowsLoopbackRange(root) }
}
