import Control
import Database
import Glibc
import HomeHost
import RathenaTree

/// A connection whose settings let values and definitions pass unchanged. All methods block.
final class MoveSession {
  /// Why the server will not read one object.
  struct Refusal: Hashable {
    private static let denialCodes: Set<UInt16> = [1_044, 1_142, 1_143, 1_227, 1_345, 1_370]

    let code: UInt16
    let message: String

    /// The account lacks a right.
    var isDenial: Bool { Refusal.denialCodes.contains(code) }
  }

  /// Values and definitions pass unchanged with these settings. Only MariaDB reads `/*M!`, and only MySQL `/*!8`.
  static let exactSettings: String =
    "time_zone = '+00:00', foreign_key_checks = 0, sql_mode = 'NO_AUTO_VALUE_ON_ZERO,ALLOW_INVALID_DATES' "
    + "/*M! , check_constraint_checks = 0, innodb_strict_mode = 0, max_statement_time = 0 */ "
    + "/*M!101100 , system_versioning_insert_history = 1, explicit_defaults_for_timestamp = 1 */ "
    + "/*!80000 , max_execution_time = 0, explicit_defaults_for_timestamp = 1 */"
  static let answerSeconds: UInt32 = 3_600
  /// The game's statements queue behind one that waits for a lock, so it waits only briefly.
  private static let lockSeconds: Int = 2
  /// A lock timeout, and a deadlock.
  private static let lockCodes: Set<UInt16> = [1_205, 1_213]
  /// They say nothing about the object that was read: locks, a lack of memory, an interruption, a changed definition.
  private static let passingCodes: Set<UInt16> = lockCodes.union([1_037, 1_038, 1_041, 1_135, 1_317, 1_412])
  private static let systemSchemas: Set<String> = [
    "mysql", "information_schema", "performance_schema", "sys", ReplicaServer.schema,
  ]

  private let connection: MariaDBConnection

  init(_ connect: () throws(DatabaseFailure) -> MariaDBConnection) throws(Fault) {
    connection = try MoveSession.translate(connect)
    try reset()
  }

  convenience init(_ server: ReplicaServer) throws(Fault) {
    try self.init { () throws(DatabaseFailure) in try server.connect(within: MoveSession.answerSeconds) }
  }

  /// For quick statements.
  convenience init(_ login: GameDatabase.Login) throws(Fault) {
    try self.init { () throws(DatabaseFailure) in try login.connect() }
  }

  deinit { connection.close() }

  func reset() throws(Fault) {
    try run(
      """
      SET NAMES utf8mb4, character_set_results = binary, autocommit = 1, sql_quote_show_create = 1,
      sql_safe_updates = 0, sql_big_selects = 1, sql_select_limit = \(UInt64.max), wait_timeout = 86400,
      net_write_timeout = 3600, lock_wait_timeout = 60, \(WriteFence.pass) = 1, \(MoveSession.exactSettings)
      /*M! , idle_write_transaction_timeout = 0, in_predicate_conversion_threshold = 0 */
      """)
  }

  /// Runs a statement about one object, which may be broken. Throws for a failure that is not that object's.
  func refusal(of statement: String, take: (UnsafeRawBufferPointer?) throws(Fault) -> Void = { _ in }) throws(Fault)
    -> Refusal?
  {
    let bytes: [UInt8] = Array(statement.utf8)
    var failure: Fault?
    let ending: RawSession.Ending = connection.raw.run(bytes) { cell in
      guard case .none = failure else { return }
      do throws(Fault) { try take(cell) } catch { failure = error }
    }
    if let failure { throw failure }
    switch ending {
    case .done: return nil
    case .refused(let code, let message):
      guard MoveSession.passingCodes.contains(code) else {
        return Refusal(code: code, message: message.text.printable(limit: 300))
      }
      throw MoveSession.failure(message.text, in: bytes)
    case .dismissed(let reason), .connectionLost(let reason): throw MoveSession.failure(reason, in: bytes)
    }
  }

  func read(_ query: String, take: (UnsafeRawBufferPointer?) throws(Fault) -> Void) throws(Fault) {
    guard let refusal = try refusal(of: query, take: take) else { return }
    throw MoveSession.failure(refusal.message, in: Array(query.utf8))
  }

  /// Returns false if the server refuses the statement with one of `codes`.
  @discardableResult
  func run(
    _ statement: [UInt8], tolerating codes: Set<UInt16> = [], take: (UnsafeRawBufferPointer?) -> Void = { _ in }
  ) throws(Fault) -> Bool {
    switch connection.raw.run(statement, take: take) {
    case .done: return true
    case .refused(let code, _) where codes.contains(code): return false
    case .refused(_, let message): throw MoveSession.failure(message.text, in: statement)
    case .dismissed(let reason), .connectionLost(let reason): throw MoveSession.failure(reason, in: statement)
    }
  }

  @discardableResult
  func run(_ statement: String, tolerating codes: Set<UInt16> = []) throws(Fault) -> Bool {
    try run(Array(statement.utf8), tolerating: codes)
  }

  /// For a statement that must wait for others' transactions. The game runs between the attempts.
  func runPatiently(_ statement: String, attempts: Int = 20) throws(Fault) {
    try limitLockWaits(to: MoveSession.lockSeconds)
    defer { try? limitLockWaits(to: 60) }
    for attempt in 0..<attempts {
      if attempt > 0 { usleep(500_000) }
      if try run(statement, tolerating: MoveSession.lockCodes) { return }
    }
    throw MoveSession.locked
  }

  /// Runs a statement at a moment when it need not wait for a lock. False if no attempt has found one.
  func runInGap(_ statement: String, attempts: Int) throws(Fault) -> Bool {
    for _ in 0..<attempts {
      if try run(statement + " NOWAIT", tolerating: MoveSession.lockCodes) { return true }
      usleep(2_000)
    }
    return false
  }

  static var locked: Fault {
    .blocked(
      "another program keeps a transaction or a table lock open in your database",
      "Find it with SHOW PROCESSLIST, end it, and repeat the command.")
  }

  func limitLockWaits(to seconds: Int) throws(Fault) {
    try run("SET lock_wait_timeout = \(seconds), innodb_lock_wait_timeout = \(seconds)")
  }

  /// The cells of all rows; none after one of `codes`. NULL is empty.
  func cells(_ query: String, tolerating codes: Set<UInt16> = []) throws(Fault) -> [[UInt8]] {
    var cells: [[UInt8]] = []
    try run(Array(query.utf8), tolerating: codes) { cells.append($0.map(Array.init) ?? []) }
    return cells
  }

  func values(_ query: String) throws(Fault) -> [String] { try cells(query).map(\.text) }
  func value(_ query: String) throws(Fault) -> String { try values(query).first ?? "" }
  func port() throws(Fault) -> UInt16 { UInt16(try value("SELECT @@port")) ?? 0 }
  func finds(_ query: String) throws(Fault) -> Bool { try !cells(query + " LIMIT 1").isEmpty }

  func rows(_ query: String) throws(Fault) -> [[String]] {
    try use { connection throws(DatabaseFailure) in try connection.rows(query).map { $0.map { $0 ?? "" } } }
  }

  /// The databases that the account can see, without the server's own.
  func schemas() throws(Fault) -> [String] {
    try values("SHOW DATABASES").filter { !MoveSession.systemSchemas.contains($0) }
  }

  func createSchema(_ schema: String, like source: MoveSession) throws(Fault) {
    try run(source.cells("SHOW CREATE DATABASE IF NOT EXISTS \(Quoting.sqlName(schema))")[1])
  }

  func accounts(of schemas: [String], logins: [GameDatabase.Login]) throws(Fault) -> ServerAccounts {
    try use { connection throws(DatabaseFailure) in try ServerAccounts(of: schemas, logins: logins, on: connection) }
  }

  func createAccounts(with statements: [String]) throws(Fault) {
    // A right may name a view or routine that comes later, or a column or table that is gone.
    for statement in statements { try run(statement, tolerating: [1_054, 1_146, 1_305]) }
    try reset()
  }

  func use<Value>(_ body: (MariaDBConnection) throws(DatabaseFailure) -> Value) throws(Fault) -> Value {
    try MoveSession.translate { () throws(DatabaseFailure) in try body(connection) }
  }

  static func translate<Value>(_ body: () throws(DatabaseFailure) -> Value) throws(Fault) -> Value {
    do throws(DatabaseFailure) { return try body() } catch { throw failure(error.description, in: []) }
  }

  /// Only the statement's beginning is shown, because its values may be passwords.
  private static func failure(_ message: String, in statement: [UInt8]) -> Fault {
    let beginning = Array(statement.prefix(200).prefix { !"('\n".utf8.contains($0) }).text
    return Fault(
      .failoverBlocked, ["reason": "a database server reports an error"],
      evidence: [message, beginning].filter { !$0.isEmpty }.map { $0.printable(limit: 400) })
  }
}

extension Fault {
  static func blocked(_ reason: String, _ cure: String) -> Fault {
    Fault(.failoverBlocked, ["reason": reason.printable()], notes: [cure.printable()])
  }
}

extension [UInt8] {
  var text: String { String(decoding: self, as: UTF8.self) }

  func replacingFirst(_ old: String, with new: String) -> [UInt8] {
    replacing(Array(old.utf8), with: Array(new.utf8), maxReplacements: 1)
  }
}
