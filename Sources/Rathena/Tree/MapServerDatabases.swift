package import Control
package import Database

/// The two databases that a tree's map-servers open, and the tables that rAthena's own code uses there.
package struct MapServerDatabases {
  private static let stateTables: KeyValuePairs<String, String> = [
    "mapreg_table": "mapreg", "market_table": "market", "barter_table": "barter", "sales_table": "sales",
    "roulette_table": "db_roulette", "guild_storage_log": "guild_storage_log",
  ]
  /// A temporary table of the extension.
  package static let marketCopy: String = "mesh_market_copy"
  static let logTables: KeyValuePairs<String, String> = [
    "log_gm_db": "atcommandlog", "log_branch_db": "branchlog", "log_chat_db": "chatlog", "log_mvpdrop_db": "mvplog",
    "log_npc_db": "npclog", "log_pick_db": "picklog", "log_zeny_db": "zenylog", "log_cash_db": "cashlog",
    "log_feeding_db": "feedinglog",
  ]

  private let root: String
  private let interConfiguration: String
  private let inter: ServerConfiguration

  /// - Parameter interConfiguration: a file to read instead of the tree's inter_athena.conf, or empty.
  package init(of root: String, interConfiguration: String) throws(Fault) {
    (self.root, self.interConfiguration) = (root, interConfiguration)
    inter = try ServerConfiguration(inter: ServerConfiguration.interFile(interConfiguration), of: root)
  }

  package var isOnAnotherMachine: Bool { inter.databasesElsewhere.contains { $0.key == "map_server_ip" } }

  /// - Parameter shard: its id, as 16 hexadecimal digits; `nil` for a map-server with the tree's own shop tables.
  package func ownTables(shard: String?) throws(Fault) -> [String] {
    let state = MapServerDatabases.stateTables.map { inter[$0]?.value ?? $1 }
    let shops = shard.map(ShopTables.init(shard:)) ?? ShopTables(inter)
    return try state + StaticTables(of: root, inter: inter).names + shops.all + [MapServerDatabases.marketCopy]
  }

  /// Apart from shops and the log database.
  var writtenTables: [String] {
    MapServerDatabases.stateTables.filter { $0.key != "roulette_table" }.map { inter[$0]?.value ?? $1 }
  }

  package var marketTable: String { inter["market_table"]?.value ?? "market" }

  package func logTables() throws(Fault) -> [String] {
    let log = try LogDatabase(of: root, interConfiguration: interConfiguration)
    return MapServerDatabases.logTables.map { log?.tableName($0) ?? $1 }
  }

  /// - Parameter collation: the one that the map-server's client library asks for.
  /// - Parameter detours: for a port of the tree, the one to use instead.
  package func connect(isLog: Bool, collation: UInt8, detours: [UInt16: UInt16] = [:]) throws(DatabaseFailure)
    -> MariaDBConnection
  {
    let prefix = isLog ? "log_db" : "map_server"
    var server = MariaDBServer(inter, prefix: prefix)
    server.port = detours[server.port] ?? server.port
    return try (inter[prefix + "_pw"]?.bytes ?? []).withUnsafeBytes { password in
      Result { () throws(DatabaseFailure) in
        try MariaDBConnection(
          server, password: password, allowsSocket: true, collation: collation, answerSeconds: 600)
      }
    }.get()
  }
}
