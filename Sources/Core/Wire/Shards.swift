/// A shard's identity: the first 8 bytes (read big-endian) of BLAKE2b-256("shard/1" ‖ its name).
public struct ShardID: Hashable, Comparable, Sendable, CustomStringConvertible {
  public let rawValue: UInt64

  @inlinable public init(rawValue: UInt64) { self.rawValue = rawValue }

  public var description: String { rawValue.paddedHex }

  @inlinable public static func < (left: ShardID, right: ShardID) -> Bool { left.rawValue < right.rawValue }
}

/// The number of a reign over a shard. 0: nobody has ever owned it.
public struct Epoch: Hashable, Comparable, Sendable, CustomStringConvertible {
  public let rawValue: UInt64

  @inlinable public init(_ rawValue: UInt64) { self.rawValue = rawValue }

  public static let none = Epoch(0)
  public var description: String { String(rawValue) }

  @inlinable public static func < (left: Epoch, right: Epoch) -> Bool { left.rawValue < right.rawValue }
}

/// One start of a process: 24 bits of its store's id and 40 random ones, never stored. The `boot_id` of the handshake, so that every session and link
/// belongs to one life of its peer.
public struct Life: Hashable, Comparable, Sendable {
  public let rawValue: UInt64

  @inlinable public init(rawValue: UInt64) { self.rawValue = rawValue }

  /// A new one on the store with this id.
  public init(store: UInt64, random: UInt64) { rawValue = store << 40 | random >> 24 }

  /// False: what the other life has written lies on another disk.
  public func sharesStore(with other: Life) -> Bool { rawValue >> 40 == other.rawValue >> 40 }

  @inlinable public static func < (left: Life, right: Life) -> Bool { left.rawValue < right.rawValue }
}

extension Reader {
  @inlinable public mutating func shardID() throws(WireError) -> ShardID { ShardID(rawValue: try u64()) }
}

extension Writer {
  @inlinable public mutating func shardID(_ shard: ShardID) { u64(shard.rawValue) }
}
