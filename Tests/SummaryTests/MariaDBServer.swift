import Control
import Database
import Glibc
import MeshLab
import Summary
import Testing

/// One server for the time of a suite, with an account as docs/interfaces.md makes it.
final class MariaDBLab: @unchecked Sendable {
  @TaskLocal static var current: MariaDBLab?

  let server: LabDatabase
  private let folder: ScratchFolder

  init() throws {
    folder = try ScratchFolder(inMemory: ())
    let databases = ["ragnarok", "checks"].map { "CREATE DATABASE IF NOT EXISTS \($0);\n" }
    let account = try Documented.statements().filter { $0.hasPrefix("CREATE USER") }
    server = try LabDatabase(folder: folder.path, statements: (databases + account).joined())
  }

  func connect(to database: String = "ragnarok") throws -> MariaDBConnection {
    let address = MariaDBServer(host: "127.0.0.1", port: server.port, database: database, user: LabDatabase.user)
    return try Array(LabDatabase.password.utf8).withUnsafeBytes { try MariaDBConnection(address, password: $0) }
  }

  func rows(_ query: String) throws -> [[String?]] {
    let connection = try connect()
    defer { connection.close() }
    return try connection.rows(query)
  }

  /// Starts it before the first test of a suite and ends it after the last.
  struct Trait: SuiteTrait, TestScoping {
    func provideScope(
      for test: Test, testCase: Test.Case?, performing function: @Sendable () async throws -> Void
    ) async throws {
      guard LabDatabase.isInstalled else { return try await function() }
      let made = Made()
      try await onOwnThread { made.lab = try MariaDBLab() }
      defer { made.lab?.server.stop() }
      try await MariaDBLab.$current.withValue(made.lab, operation: function)
    }
  }

  private final class Made: @unchecked Sendable {
    var lab: MariaDBLab?
  }
}
