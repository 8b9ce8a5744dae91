import Database
import Foundation
import GameLogs
import MeshLab
import Testing
import Wire

/// One MariaDB server for a whole suite.
struct LogServer: SuiteTrait, TestScoping {
  nonisolated(unsafe) static var current: LabDatabase?

  func provideScope(
    for test: Test, testCase: Test.Case?, performing function: @Sendable () async throws -> Void
  ) async throws {
    guard LabDatabase.isInstalled else { return try await function() }
    let folder = FileManager.default.temporaryDirectory.appending(path: "game-logs-\(UInt64.random(in: 0 ... .max))")
    try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
    defer { try? FileManager.default.removeItem(at: folder) }
    LogServer.current = try LabDatabase(folder: folder.path)
    defer { LogServer.current?.stop() }
    try await function()
  }
}

/// The databases `home` and `volunteer` with stock-like log tables, and both ends of log forwarding.
final class LogBench {
  static let host: HostID = HostID(rawValue: 0xa1)

  let admin: MariaDBConnection
  lazy var source: LogSource = makeSource()
  lazy var sink: LogSink = makeSink()
  var receipt: LogReceipt?
  private var now: UInt64 = 0

  init() throws {
    admin = try LogBench.connect("mysql")
    for database in ["home", "volunteer"] { try recreate(database) }
  }

  deinit { admin.close() }

  static func connect(
    _ database: String, as user: String = LabDatabase.user, port: UInt16 = LogServer.current?.port ?? 1
  ) throws(DatabaseFailure) -> MariaDBConnection {
    let server = MariaDBServer(host: "127.0.0.1", port: port, database: database, user: user)
    return try Array(LabDatabase.password.utf8).withUnsafeBytes { password in
      Result { () throws(DatabaseFailure) in try MariaDBConnection(server, password: password) }
    }.get()
  }

  /// The picklog has only the columns of an old rAthena.
  func recreate(_ database: String) throws {
    let (id, map) = ("INT NOT NULL AUTO_INCREMENT PRIMARY KEY", "map VARCHAR(11) NOT NULL DEFAULT ''")
    try run(
      "DROP DATABASE IF EXISTS \(database)", "CREATE DATABASE \(database) CHARACTER SET utf8mb4",
      """
      CREATE TABLE \(database).picklog (id \(id), time DATETIME NOT NULL, char_id INT NOT NULL, type ENUM('M', 'P', '1', '0')
      NOT NULL, nameid INT UNSIGNED NOT NULL, amount INT NOT NULL, unique_id BIGINT UNSIGNED NOT NULL, \(map)) ENGINE=MyISAM
      """,
      """
      CREATE TABLE \(database).zenylog (id \(id), time DATETIME NOT NULL, char_id INT NOT NULL, src_id INT NOT NULL,
      type ENUM('T', 'S') NOT NULL, amount INT NOT NULL, \(map)) ENGINE=MyISAM
      """,
      """
      CREATE TABLE \(database).atcommandlog (atcommand_id \(id), atcommand_date DATETIME NOT NULL, account_id INT UNSIGNED
      NOT NULL, char_id INT UNSIGNED NOT NULL, char_name VARCHAR(25) NOT NULL, \(map), command VARCHAR(255) NOT NULL)
      ENGINE=MyISAM
      """)
  }

  /// With all stock columns, but not their exact types.
  func create(_ table: LogTable, in databases: String..., characters: String = "utf8mb4") throws {
    let columns = table.columns.map {
      "\($0.name) \($0.defaultValue.isEmpty ? "VARCHAR(150) NOT NULL DEFAULT ''" : "INT DEFAULT 0")"
    }
    for database in databases {
      try run(
        "CREATE TABLE \(database).\(table.rawValue) (\(table.idColumn) INT AUTO_INCREMENT PRIMARY KEY, \(table.timeColumn) "
          + "DATETIME DEFAULT '2026-03-04', \(columns.joined(separator: ", "))) ENGINE=MyISAM CHARACTER SET \(characters)"
      )
    }
  }

  func run(_ statements: String...) throws { for statement in statements { try admin.execute(statement) } }

  func text(_ query: String) throws -> [String] {
    try admin.rows(query).map { $0.map { $0 ?? "NULL" }.joined(separator: "|") }
  }

  func logZeny(_ amounts: [Int], in database: String = "volunteer") throws {
    let rows = amounts.map { "(NULL, '2026-03-04 05:06:07', 1, 2, 'T', \($0), 'prontera')" }
    try run("INSERT INTO \(database).zenylog VALUES \(rows.joined(separator: ", "))")
  }

  /// The amounts in the operator's zenylog, of all rows or of those attributed to a host.
  func amounts(from host: HostID? = nil) throws -> [Int] {
    let origin = host.map {
      "JOIN home.p2p_log_origins o ON o.log_table = 'zenylog' AND o.log_id = z.id AND o.logged_at = z.time AND o.host_id = '\($0)'"
    }
    return try text("SELECT amount FROM home.zenylog z \(origin ?? "") ORDER BY z.id").compactMap { Int($0) }
  }

  func makeSource(
    _ database: String = "volunteer", timeZone: String = "SYSTEM", codePage: CodePage = .utf8mb4
  ) -> LogSource {
    LogSource { () throws(DatabaseFailure) in
      let connection = try LogBench.connect(database)
      try connection.execute("SET time_zone = '\(timeZone)'")
      return LogConnection(connection, codePage: codePage) { _ in nil }
    }
  }

  func makeSink(
    dailyLimit: Int = 1_000_000, wrap: @escaping (MariaDBConnection) -> any DatabaseConnection = { $0 }
  ) -> LogSink {
    LogSink(dailyLimit: dailyLimit) { () throws(DatabaseFailure) in
      LogConnection(wrap(try LogBench.connect("home"))) { _ in nil }
    }
  }

  func nextUpload() throws -> LogUpload {
    now += 1_000_000_000
    return try LogUpload(source.upload(after: receipt, now: now).bytes)
  }

  func store(_ upload: LogUpload, from host: HostID = LogBench.host) throws {
    receipt = try LogReceipt(sink.store(upload, from: host, named: "it's me", now: now).bytes)
  }

  /// Exchanges messages until no more rows are sent, and returns the last upload.
  @discardableResult
  func forward(from host: HostID = LogBench.host) throws -> LogUpload {
    var quiet = 0
    for _ in 0..<100 {
      let upload = try nextUpload()
      try store(upload, from: host)
      quiet = upload.rows.isEmpty ? quiet + 1 : 0
      if quiet == 4 { return upload }
    }
    throw LabError("forwarding does not finish: \(receipt?.reason ?? "")")
  }
}

/// A connection that is lost for good after a number of statements.
final class FailingConnection: DatabaseConnection {
  final class Budget {
    var statements: Int = .max
    /// A function that the server lacks.
    var missingFunction: String?
  }

  let dialect: Dialect = .mariadb
  private let real: MariaDBConnection
  private let budget: Budget

  init(_ real: MariaDBConnection, _ budget: Budget) { (self.real, self.budget) = (real, budget) }

  private func spend(on statement: String) throws(DatabaseFailure) {
    if let name = budget.missingFunction, statement.contains(name + "(") { throw DatabaseFailure("no \(name)") }
    guard budget.statements > 0 else { throw DatabaseFailure("connection lost") }
    budget.statements -= 1
  }

  func begin() throws(DatabaseFailure) { try execute("START TRANSACTION") }

  func execute(_ statement: String) throws(DatabaseFailure) {
    try spend(on: statement)
    try real.execute(statement)
  }

  func execute(_ statement: String, _ values: [String?]) throws(DatabaseFailure) {
    try spend(on: statement)
    try real.execute(statement, values)
  }

  func rows(_ query: String) throws(DatabaseFailure) -> [[String?]] {
    try spend(on: query)
    return try real.rows(query)
  }

  func close() { real.close() }
}
