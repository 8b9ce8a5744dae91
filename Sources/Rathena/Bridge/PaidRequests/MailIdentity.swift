import RathenaProtocol
import Wire

/// Tells a mail from those of other shards with the same stamp. The database has only the stamp.
package struct MailIdentity: Hashable, Sendable {
  let stamp: MailStamp
  /// `.bridge` if the stamp is enough, because a kept refund does not name its mail's shard.
  let shard: ShardID

  init(_ stamp: MailStamp, from shard: ShardID) {
    self.stamp = stamp
    self.shard = stamp.isUnique ? ShardID.bridge : shard
  }
}
