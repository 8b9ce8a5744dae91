package import Database
import RathenaTree
import Wire

/// Reads the shop tables of a host's shards. While no shop changes, a report costs one statement.
package final class ShopSource {
  /// Returns `nil` if the tree names no database.
  package typealias Open = () throws(DatabaseFailure) -> (database: any DatabaseConnection, codePage: CodePage)?

  private struct Shard {
    var checksums: [String?] = []
    var shops: [Shop.Key: [UInt8]] = [:]
    var omitted: Int = 0
    var series: ShopSeries = ShopSeries()
  }

  private let open: Open
  private var connection: (database: any DatabaseConnection, codePage: CodePage)?
  private var shards: [ShardID: Shard] = [:]

  package init(open: @escaping Open) { self.open = open }

  deinit { connection?.database.close() }

  /// - Parameter request: names all shards that this host owns.
  package func report(_ request: ShopReceipt) -> ShopReport {
    shards = shards.filter { request.continues[$0.key] == true }
    do throws(DatabaseFailure) {
      if connection == nil { connection = try open() }
      guard let (database, codePage) = connection else { return ShopReport(isOff: true) }
      try refresh(Array(request.continues.keys), database, codePage)
    } catch {
      connection.take()?.database.close()
      return ShopReport(problem: error.description)
    }
    var (report, room) = (ShopReport(), ShopChanges.sizeLimit)
    for (id, shard) in shards.shuffled() {
      report.shards[id] = shards[id]?.series.next(towards: shard.shops, room: &room)
      if shard.omitted > 0 { report.problem = "shops beyond the limits are left out: \(shard.omitted)" }
    }
    return report
  }

  private func refresh(_ ids: [ShardID], _ database: any DatabaseConnection, _ codePage: CodePage)
    throws(DatabaseFailure)
  {
    guard !ids.isEmpty else { return }
    let tables = ids.map { ShopTables(shard: $0.description) }
    let all = try database.rows("CHECKSUM TABLE " + SQL.names(tables.flatMap(\.all))).map { $0.last ?? nil }
    for (index, id) in ids.enumerated() {
      var shard = Shard(
        checksums: Array(all.dropFirst(4 * index).prefix(4)), series: shards[id]?.series ?? ShopSeries())
      guard shard.checksums != shards[id]?.checksums else { continue }
      // A table has no checksum until the shard's map-server has created it.
      for kind in Shop.Kind.allCases where !shard.checksums.dropFirst(2 * Int(kind.rawValue)).prefix(2).contains(nil) {
        for (key, shop) in try shops(kind, tables[index], database, codePage) {
          if shard.shops.count < Shop.countLimit, let bytes = shop.bytes {
            shard.shops[key] = bytes
          } else {
            shard.omitted += 1
          }
        }
      }
      shards[id] = shard
    }
  }

  /// Oldest first.
  private func shops(
    _ kind: Shop.Kind, _ tables: ShopTables, _ database: any DatabaseConnection, _ codePage: CodePage
  ) throws(DatabaseFailure) -> [(Shop.Key, Shop)] {
    typealias Row = (keys: [UInt32], cells: [[UInt8]?])
    func read(_ table: String, keys: [String]) throws(DatabaseFailure) -> (columns: [String], rows: [Row]) {
      let columns = Array(
        try database.columns(of: table).map(\.name).filter { !keys.contains($0) }.prefix(Shop.columnLimit))
      let list = (keys + columns.map { SQL.gameBytes(of: $0, in: codePage) }).joined(separator: ", ")
      let rows = try database.rows("SELECT \(list) FROM \(Quoting.sqlName(table)) ORDER BY 1, 2").map { row -> Row in
        (
          row.prefix(keys.count).map { UInt32($0 ?? "") ?? 0 },
          row.dropFirst(keys.count).map { $0.map(SQL.bytes(hexadecimal:)) }
        )
      }
      return (columns, rows)
    }
    let heads = try read(kind.tables(of: tables).shops, keys: ["id", "account_id", "char_id"])
    guard !heads.rows.isEmpty else { return [] }
    let items = try read(kind.tables(of: tables).items, keys: [kind.link])
    let offers = Dictionary(grouping: items.rows) { $0.keys[0] }
    return heads.rows.map { keys, cells in
      let shop = Shop(
        codePage: codePage, head: Shop.Rows(columns: heads.columns, cells: [cells]),
        items: Shop.Rows(columns: items.columns, cells: offers[keys[0]]?.map(\.cells) ?? []))
      return (Shop.Key(kind, account: keys[1], character: keys[2]), shop)
    }
  }
}
