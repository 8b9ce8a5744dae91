package import Wire

/// A shard's owner asks a class 0 host for the keys of its own epoch, and of earlier ones.
///
/// Layout: {kind 190, shard 8, epoch 8, is sealed 1, count 2, earlier epochs 8 each}.
package struct KeyRequest: Hashable, Sendable {
  /// An owner that needs more asks again.
  static let earlierLimit: Int = 256

  package let shard: ShardID
  package let epoch: Epoch
  /// The owner has replaced all plain values.
  package let isSealed: Bool
  package let earlier: [Epoch]

  package init(shard: ShardID, epoch: Epoch, isSealed: Bool = false, earlier: [Epoch] = []) {
    self.shard = shard
    self.epoch = epoch
    self.isSealed = isSealed
    self.earlier = Array(earlier.prefix(KeyRequest.earlierLimit))
  }

  init(_ reader: inout Reader) throws(WireError) {
    shard = try reader.shardID()
    epoch = Epoch(try reader.u64())
    isSealed = try reader.u8() != 0
    let count: Int = Int(try reader.u16())
    guard count <= KeyRequest.earlierLimit else { throw .tooLarge }
    earlier = try (0..<count).map { _ throws(WireError) in Epoch(try reader.u64()) }
  }

  var size: Int { 20 + 8 * earlier.count }

  func write(into writer: inout Writer) {
    writer.u8(StewardMessage.Kind.keyRequest.rawValue)
    writer.shardID(shard)
    writer.u64(epoch.rawValue)
    writer.u8(isSealed ? 1 : 0)
    writer.u16(UInt16(earlier.count))
    for epoch in earlier { writer.u64(epoch.rawValue) }
  }
}

/// The answer. It has no keys while the mesh has no secret.
///
/// Layout: {kind 191, shard 8, epoch 8, is in use 1, is sealed 1, count 2, per key: epoch 8, key 64}.
package struct KeyGrant: Hashable, Sendable {
  private static let keysLimit: Int = (KeyRequest.earlierLimit + 1) * ShardSecrets.limit

  package let shard: ShardID
  package let epoch: Epoch
  /// See `ShardSecrets`.
  package let isInUse: Bool
  package let isSealed: Bool
  package let keys: [ShardKey]

  init(shard: ShardID, epoch: Epoch, isInUse: Bool, isSealed: Bool, keys: [ShardKey]) {
    self.shard = shard
    self.epoch = epoch
    self.isInUse = isInUse
    self.isSealed = isSealed
    self.keys = keys
  }

  init(_ reader: inout Reader) throws(WireError) {
    shard = try reader.shardID()
    epoch = Epoch(try reader.u64())
    isInUse = try reader.u8() != 0
    isSealed = try reader.u8() != 0
    let count: Int = Int(try reader.u16())
    guard count <= KeyGrant.keysLimit else { throw .tooLarge }
    keys = try (0..<count).map { _ throws(WireError) in try ShardKey(&reader) }
  }

  var size: Int { 21 + (8 + ShardKey.size) * keys.count }

  func write(into writer: inout Writer) {
    writer.u8(StewardMessage.Kind.keyGrant.rawValue)
    writer.shardID(shard)
    writer.u64(epoch.rawValue)
    writer.u8(isInUse ? 1 : 0)
    writer.u8(isSealed ? 1 : 0)
    writer.u16(UInt16(keys.count))
    for key in keys { key.write(into: &writer) }
  }
}
