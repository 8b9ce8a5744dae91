package import Control
import Database

/// Moves `@autotrade` shops between the operator's tables and the shards' tables in the same database. No map-server may run
/// meanwhile. Titles are in the game's encoding, so rows are copied inside the database and never read.
package struct ShopTransfer {
  package struct Failure: Error {
    package let sentence: String
  }

  /// Vending shops or buying stores.
  private struct Kind {
    let shops: String
    let items: String
    /// The column of `items` that names a shop.
    let link: String

    static func all(of tables: ShopTables) -> [Kind] {
      [
        Kind(shops: tables.vendings, items: tables.vendingItems, link: "vending_id"),
        Kind(shops: tables.buyingStores, items: tables.buyingStoreItems, link: "buyingstore_id"),
      ]
    }

    /// The condition for a row of `shops` that rAthena would reopen.
    var isOpen: String {
      "`autotrade` = 1 AND `id` IN (SELECT \(Quoting.sqlName(link)) FROM \(Quoting.sqlName(items)))"
    }
  }

  private let inter: ServerConfiguration

  package init(of root: String) throws(Fault) {
    inter = try ServerConfiguration(inter: ServerConfiguration.interFile(""), of: root)
  }

  /// Gives each shop to the shard with its map, and empties the operator's tables.
  ///
  /// - Parameter shards: the maps of each shard, by its id.
  /// - Returns: how many shops there were, including those on maps of no shard.
  package func toShards(_ shards: [String: Set<String>]) throws(Failure) -> Int {
    try connected { database throws(DatabaseFailure) in try move(to: shards, database) }
  }

  /// Replaces the operator's rows by the shops of these shards, and empties the tables of all shards. Returns their number.
  package func fromShards(_ shards: [String]) throws(Failure) -> Int {
    try connected { database throws(DatabaseFailure) in try move(from: shards, database) }
  }

  /// Empties the tables of these shards.
  package func close(in shards: [String]) throws(Failure) {
    _ = try connected { database throws(DatabaseFailure) in
      try empty(existing(shards, database).flatMap(\.all), database)
      return 0
    }
  }

  /// The shops that the map-servers of these shards have open.
  package func count(in shards: [String]) throws(Failure) -> Int {
    try connected { database throws(DatabaseFailure) in
      var count = 0
      for kind in try existing(shards, database).flatMap(Kind.all) { count += try openShops(kind, database).count }
      return count
    }
  }

  private func connected(_ body: (MariaDBConnection) throws(DatabaseFailure) -> Int) throws(Failure) -> Int {
    do throws(DatabaseFailure) {
      let database = try MariaDBConnection(inter)
      defer { database.close() }
      return try body(database)
    } catch {
      throw Failure(sentence: error.description.printable(limit: 400))
    }
  }

  private func move(to shards: [String: Set<String>], _ database: MariaDBConnection) throws(DatabaseFailure) -> Int {
    try emptyShardTables(database)
    var count = 0
    for (index, source) in Kind.all(of: ShopTables(inter)).enumerated() {
      let rows = try database.rows("SELECT `id`, `map` FROM \(Quoting.sqlName(source.shops)) WHERE \(source.isOpen)")
      count += rows.count
      for (shard, maps) in shards {
        let ids = rows.filter { maps.contains($0[1] ?? "") }.compactMap { $0[0].flatMap { UInt64($0) } }
        guard !ids.isEmpty else { continue }
        let target = Kind.all(of: ShopTables(shard: shard))[index]
        for (from, to) in zip(ShopTables(inter).all, ShopTables(shard: shard).all) {
          try database.execute("CREATE TABLE IF NOT EXISTS \(Quoting.sqlName(to)) LIKE \(Quoting.sqlName(from))")
          // An earlier `setup` may have made the table.
          let old = try TableDefinition(of: Quoting.sqlName(to), in: database)
          let wanted = try TableDefinition(of: Quoting.sqlName(from), in: database)
          if let change = wanted.change(of: Quoting.sqlName(to), from: old) { try database.execute(change) }
        }
        try copy(ids, from: source, to: target, adding: 0, database)
      }
    }
    try empty(ShopTables(inter).all, database)
    return count
  }

  private func move(from shards: [String], _ database: MariaDBConnection) throws(DatabaseFailure) -> Int {
    try empty(ShopTables(inter).all, database)
    var count = 0
    for (index, target) in Kind.all(of: ShopTables(inter)).enumerated() {
      // Each map-server numbers its shops from 1.
      var offset: UInt64 = 0
      for source in try existing(shards, database).map({ Kind.all(of: $0)[index] }) {
        let ids = try openShops(source, database)
        guard let highest = ids.max() else { continue }
        try copy(ids, from: source, to: target, adding: offset, database)
        offset += highest
        count += ids.count
      }
    }
    try emptyShardTables(database)
    return count
  }

  private func openShops(_ kind: Kind, _ database: MariaDBConnection) throws(DatabaseFailure) -> [UInt64] {
    try database.rows("SELECT `id` FROM \(Quoting.sqlName(kind.shops)) WHERE \(kind.isOpen)")
      .compactMap { $0[0].flatMap { UInt64($0) } }
  }

  private func copy(
    _ ids: [UInt64], from source: Kind, to target: Kind, adding offset: UInt64, _ database: MariaDBConnection
  ) throws(DatabaseFailure) {
    let list = ids.map(String.init).joined(separator: ", ")
    for (from, to, key) in [(source.items, target.items, source.link), (source.shops, target.shops, "id")] {
      // The operator may have added a column since the shard's table was made.
      let wanted = Set(try columns(of: to, database))
      let names = try columns(of: from, database).filter { $0 != key && wanted.contains($0) }
      let (id, rest) = (Quoting.sqlName(key), names.map(Quoting.sqlName).joined(separator: ", "))
      try database.execute(
        "INSERT INTO \(Quoting.sqlName(to)) (\(id), \(rest)) "
          + "SELECT \(id) + \(offset), \(rest) FROM \(Quoting.sqlName(from)) WHERE \(id) IN (\(list))")
    }
  }

  private func columns(of table: String, _ database: MariaDBConnection) throws(DatabaseFailure) -> [String] {
    try database.rows("SHOW COLUMNS FROM \(Quoting.sqlName(table)) WHERE Extra NOT LIKE '% GENERATED%'").compactMap {
      $0[0]
    }
  }

  private func tables(_ database: MariaDBConnection) throws(DatabaseFailure) -> [String] {
    try database.rows("SHOW TABLES").compactMap { $0[0] }
  }

  private func existing(_ shards: [String], _ database: MariaDBConnection) throws(DatabaseFailure) -> [ShopTables] {
    let present = Set(try tables(database))
    return shards.map(ShopTables.init(shard:)).filter { present.isSuperset(of: $0.all) }
  }

  private func emptyShardTables(_ database: MariaDBConnection) throws(DatabaseFailure) {
    try empty(try tables(database).filter(ShopTables.belongsToShard), database)
  }

  private func empty(_ tables: [String], _ database: MariaDBConnection) throws(DatabaseFailure) {
    for table in tables { try database.execute("DELETE FROM \(Quoting.sqlName(table))") }
  }
}
