package import Wire

/// An owner's question whether another host is still going to load a standby, or the answer. The bridge passes both on.
///
/// Layout: kind 1, peer 8, shard 8.
package struct StandbyInquiry: Hashable {
  package enum Kind: UInt8 { case question, coming, notComing }

  package let kind: Kind
  /// The receiver on the way to the bridge, and the sender on the way from it.
  package let peer: HostID
  package let shard: ShardID

  package init(_ kind: Kind, peer: HostID, shard: ShardID) { (self.kind, self.peer, self.shard) = (kind, peer, shard) }

  package init?(bytes: [UInt8]) {
    guard let inquiry = try? bytes.withUnsafeBytes(StandbyInquiry.read) else { return nil }
    self = inquiry
  }

  package var bytes: [UInt8] {
    written(17) { writer in
      writer.u8(kind.rawValue)
      writer.hostID(peer)
      writer.shardID(shard)
    }
  }

  private static func read(_ bytes: UnsafeRawBufferPointer) throws(WireError) -> StandbyInquiry {
    var reader = Reader(bytes)
    guard let kind = Kind(rawValue: try reader.u8()) else { throw .invalid }
    return try StandbyInquiry(kind, peer: reader.hostID(), shard: reader.shardID())
  }
}
