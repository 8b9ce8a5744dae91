package import Wire

/// What the class 0 hosts share about the encryption of shards. Every `ShardKey` is derived from it.
package struct ShardSecrets: Equatable, Sendable {
  package static let size: Int = 32
  /// A mesh has one secret, unless hosts drew theirs while they could not reach each other.
  package static let limit: Int = 4

  /// New values are sealed with the first.
  package let secrets: [[UInt8]]
  /// The class 0 hosts have stored the first secret, and every possible owner can read sealed values.
  package let isInUse: Bool
  /// Shards that had only sealed values at some time. A plain value there has been forged.
  package let sealedShards: Set<ShardID>

  package init(secrets: [[UInt8]] = [], isInUse: Bool = false, sealedShards: Set<ShardID> = []) {
    self.secrets = Array(secrets.prefix(ShardSecrets.limit))
    self.isInUse = isInUse
    self.sealedShards = sealedShards
  }

  package func keys(of shard: ShardID, in epoch: Epoch) -> [ShardKey] {
    secrets.map { ShardKey(secret: $0, shard: shard, epoch: epoch) }
  }

  /// Later epochs belong to later owners, so their keys are left out.
  package func grant(for request: KeyRequest) -> KeyGrant {
    let epochs: Set<Epoch> = Set(request.earlier.filter { $0 < request.epoch } + [request.epoch])
    return KeyGrant(
      shard: request.shard, epoch: request.epoch, isInUse: isInUse, isSealed: sealedShards.contains(request.shard),
      keys: epochs.sorted().flatMap { keys(of: request.shard, in: $0) })
  }
}
