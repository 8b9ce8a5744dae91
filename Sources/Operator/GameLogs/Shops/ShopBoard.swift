package import Wire

/// The bridge's view of all shards' shops. Reports are untrusted, and a shop's rows stay opaque bytes here.
package struct ShopBoard {
  /// The shops of an owner that has stopped reporting may have closed.
  private static let silenceLimit: UInt64 = Nanoseconds.seconds(30)

  private struct Entry {
    let host: HostID
    var step: UInt64 = 0
    var heardAt: UInt64 = 0
    var shops: [Shop.Key: [UInt8]] = [:]
  }

  private var entries: [ShardID: Entry] = [:]
  private var published: ShopSeries = ShopSeries()

  package init() {}

  package mutating func take(_ report: ShopReport, from host: HostID, owners: [ShardID: HostID], now: UInt64)
    -> ShopReceipt
  {
    var receipt = ShopReceipt(continues: report.shards.mapValues { _ in false })
    for (shard, changes) in report.shards where owners[shard] == host {
      guard var entry = changes.step == 0 ? Entry(host: host) : entries[shard], entry.host == host,
        entry.step == changes.step
      else { continue }
      for (key, shop) in changes.shops { entry.shops[key] = shop.isEmpty ? nil : shop }
      (entry.step, entry.heardAt) = (entry.step + 1, now)
      // A step may bring new shops before the next one closes others.
      entries[shard] = entry.shops.count <= 2 * Shop.countLimit ? entry : nil
      receipt.continues[shard] = entries[shard] != nil
    }
    return receipt
  }

  /// The next step for the operator's tables.
  ///
  /// - Parameter place: the shard on which the bridge has this character of this account.
  package mutating func changes(owners: [ShardID: HostID], now: UInt64, place: (Shop.Key) -> ShardID?) -> ShopChanges {
    entries = entries.filter { owners[$0] == $1.host && now &- $1.heardAt < ShopBoard.silenceLimit }
    var (open, room) = ([Shop.Key: [UInt8]](), ShopChanges.sizeLimit)
    for (shard, entry) in entries {
      for (key, shop) in entry.shops where place(key) == shard { open[key] = shop }
    }
    return published.next(towards: open, room: &room)
  }

  /// After a step that may not have been written.
  package mutating func publishAgain() { published = ShopSeries() }
}
