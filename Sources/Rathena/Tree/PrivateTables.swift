package import Control
import KeyStore

/// The content of a host's private database, and the account with which the tree's map-servers open it.
package struct PrivateTables {
  package static let database: String = "ragnarok"
  package static let user: String = "ragnarok"
  package static let serverProgram: String = "/usr/sbin/mariadbd"
  package static let clientProgram: String = "/usr/bin/mariadb"
  package static let installProgram: String = "/usr/bin/mariadb-install-db"
  /// A dump of home's tables with game data.
  private static let dumpFile: String = StaticTableDump.path

  /// Loaded once, into an empty database.
  package let schemaFiles: [String]
  /// Loaded again whenever it has changed.
  package let dump: String?
  /// The map-servers' password, if the tree already uses a database at the private port.
  package let password: String?

  package init(of root: String, interConfiguration: String, port: UInt16) throws(Fault) {
    let inter = try ServerConfiguration(inter: ServerConfiguration.interFile(interConfiguration), of: root)
    password = PrivateTables.password(in: inter, port: port)
    let dumpPath = "\(root)/\(PrivateTables.dumpFile)"
    dump = PrivateFile.exists(dumpPath) ? dumpPath : nil
    let tables = try StaticTables(of: root, inter: inter)
    guard dump != nil || !tables.hasGameData else {
      throw Fault(
        .setupBlocked,
        ["reason": "use_sql_db is on, so this host needs home's item and monster tables", "command": "join"],
        notes: ["Copy home's \(PrivateTables.dumpFile) to \(dumpPath).", "Or export them at home:  \(tables.dump)"])
    }
    let (required, roulette) = (["main.sql", "logs.sql"], "\(root)/sql-files/roulette_default_data.sql")
    schemaFiles = required.map { "\(root)/sql-files/\($0)" } + (PrivateFile.exists(roulette) ? [roulette] : [])
    if let missing = schemaFiles.first(where: { !PrivateFile.exists($0) }) {
      throw Fault(.cannotRead, ["file": missing, "reason": "there is no such file"], at: missing)
    }
  }

  package static func password(of root: String, interConfiguration: String, port: UInt16) throws(Fault) -> String? {
    let inter = try ServerConfiguration(inter: ServerConfiguration.interFile(interConfiguration), of: root)
    return password(in: inter, port: port)
  }

  private static func password(in inter: ServerConfiguration, port: UInt16) -> String? {
    inter["map_server_port"]?.port == port ? inter["map_server_pw"]?.value : nil
  }

  package static var isMariaDBInstalled: Bool {
    [serverProgram, clientProgram, installProgram].allSatisfy(PrivateFile.exists)
  }
}
