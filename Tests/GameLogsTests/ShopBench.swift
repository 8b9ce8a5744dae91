import Database
import GameLogs
import RathenaTree
import Wire

/// Two shards' shop tables in the database `volunteer`, the operator's in `home`, and everything between them.
final class ShopBench {
  static let (north, south): (ShardID, ShardID) = (ShardID(rawValue: 1), ShardID(rawValue: 2))

  let sql: LogBench
  let statements: FailingConnection.Budget = FailingConnection.Budget()
  var board: ShopBoard = ShopBoard()
  var owners: [ShardID: HostID] = [north: LogBench.host, south: LogBench.host]
  /// By character.
  var places: [UInt32: ShardID] = [:]
  var now: UInt64 = 0
  private var receipt: ShopReceipt = ShopReceipt(continues: [north: true, south: true, ShardID(rawValue: 3): true])
  private let source: ShopSource
  private let sink: ShopSink

  init(codePage: CodePage = .utf8mb4, home: String = "utf8mb4") throws {
    sql = try LogBench()
    let own = ShopTables(vendings: "stalls", vendingItems: "wares", buyingStores: "buyers", buyingStoreItems: "wishes")
    let shards = [ShopBench.north, ShopBench.south].map {
      ("volunteer", ShopTables(shard: $0.description), codePage.rawValue)
    }
    for (database, tables, characters) in shards + [("home", own, home)] {
      let shop = "id INT UNSIGNED PRIMARY KEY, account_id INT, char_id INT, title VARCHAR(80) NOT NULL, currency INT"
      let items = ["vending_id", "buyingstore_id"].map {
        "\($0) INT, `index` INT, amount INT, PRIMARY KEY (\($0), `index`)"
      }
      for (name, columns) in zip(tables.all, [shop, items[0], shop, items[1]]) {
        try sql.run("CREATE TABLE \(database).\(name) (\(columns)) ENGINE=MyISAM CHARACTER SET \(characters)")
      }
    }
    source = ShopSource { [statements] () throws(DatabaseFailure) in
      (FailingConnection(try LogBench.connect("volunteer"), statements), codePage)
    }
    sink = ShopSink { () throws(DatabaseFailure) in (try LogBench.connect("home"), own) }
  }

  func open(_ id: Int, of character: UInt32, on shard: ShardID, title: String = "'shop'") throws {
    places[character] = places[character] ?? shard
    try sql.run(
      "INSERT INTO volunteer.vendings_\(shard) VALUES (\(id), 1, \(character), \(title), NULL)",
      "INSERT INTO volunteer.vending_items_\(shard) VALUES (\(id), 0, 10), (\(id), 1, \(character))")
  }

  func report() throws -> ShopReport { try ShopReport(source.report(receipt).bytes) }

  /// Returns the sink's problem.
  @discardableResult
  func publish() throws -> String {
    let changes = board.changes(owners: owners, now: now) { places[$0.character] }
    let problem = sink.store(try ShopChanges(changes.bytes)).problem
    if !problem.isEmpty { board.publishAgain() }
    return problem
  }

  /// What a website shows after some reports.
  func shown(after rounds: Int = 1) throws -> [String] {
    for _ in 0..<rounds {
      receipt = try ShopReceipt(board.take(report(), from: LogBench.host, owners: owners, now: now).bytes)
      try publish()
    }
    return try sql.text(
      "SELECT char_id, title, (SELECT SUM(amount) FROM home.wares WHERE vending_id = id) FROM home.stalls ORDER BY id")
  }
}
