package import Control
package import Database

/// The tables of one database of a tree that map-servers use on their own host, where they must be like the operator's.
package struct CopiedTables {
  package let isLog: Bool
  package let names: [String]
  /// The table whose rows hosts need too.
  package let roulette: String?
  /// The only log in the game's database.
  package let guildLog: String
  private let inter: ServerConfiguration

  /// - Parameter interConfiguration: a file to read instead of the tree's inter_athena.conf, or empty.
  package static func all(of root: String, interConfiguration: String) throws(Fault) -> [CopiedTables] {
    let inter = try ServerConfiguration(inter: ServerConfiguration.interFile(interConfiguration), of: root)
    let databases = try MapServerDatabases(of: root, interConfiguration: interConfiguration)
    var all: [CopiedTables] = []
    if let game = VariableDatabase(inter) {
      let roulette = try StaticTables(of: root, inter: inter).rouletteName
      let names = databases.writtenTables + game.shopTables.all + (roulette.map { [$0] } ?? [])
      all.append(
        CopiedTables(isLog: false, names: names, roulette: roulette, guildLog: game.guildLogName, inter: inter))
    }
    if try LogDatabase(of: root, interConfiguration: interConfiguration)?.isSwitchedOff == false {
      all.append(CopiedTables(isLog: true, names: try databases.logTables(), roulette: nil, guildLog: "", inter: inter))
    }
    return all
  }

  private var prefix: String { isLog ? "log_db" : "map_server" }

  /// Holds players' text unchanged.
  package var characterSet: String { PrivateText.characterSet(inter) }

  /// The table like which a shard's shop table was made; `nil` for other tables.
  package func template(of table: String) -> String? {
    guard !isLog, ShopTables.belongsToShard(table) else { return nil }
    return zip(ShopTables(shard: String(table.suffix(16))).all, ShopTables(inter).all).first { $0.0 == table }?.1
  }

  /// A shell command.
  package func command(running statements: String, asRoot: Bool) -> String {
    var server = MariaDBServer(inter, prefix: prefix)
    if asRoot { server.user = "root" }
    return "\(server.clientCommand) -e \(Quoting.shell(statements))"
  }

  /// In this session, a change fails instead of cutting values, or of keeping map-servers waiting behind a backup.
  package func connect() throws(DatabaseFailure) -> MariaDBConnection {
    let database = try MariaDBConnection(inter, prefix: prefix)
    do throws(DatabaseFailure) {
      try database.execute("SET sql_mode = 'STRICT_ALL_TABLES', sql_quote_show_create = 1, lock_wait_timeout = 1")
    } catch {
      database.close()
      throw error
    }
    return database
  }
}
