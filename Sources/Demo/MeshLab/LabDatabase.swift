import Glibc

/// A MariaDB of Debian with a folder and a port of its own on 127.0.0.1, and an account that may do everything.
package final class LabDatabase {
  private static let server = "/usr/sbin/mariadbd"
  package static var isInstalled: Bool { access(server, X_OK) == 0 }
  package static let user = "all"
  package static let password = "everything"

  package let folder: String
  package let port: UInt16
  package private(set) var process: LabProcess?
  private let serverOptions: [String]

  /// - Parameters:
  ///   - folder: one that is there and belongs to it alone.
  ///   - statements: SQL that runs at each start, before anybody is let in.
  ///   - port: `nil` for a free one.
  package init(folder: String, statements: String = "", port: UInt16? = nil, serverOptions: [String] = [])
    throws(LabError)
  {
    (self.folder, self.serverOptions) = (folder, serverOptions)
    let installation = try LabProcess(
      name: "mariadb-install-db", executable: "/usr/bin/mariadb-install-db",
      arguments: LabDatabase.options(in: folder)
        + ["--auth-root-authentication-method=normal", "--skip-test-db", "--skip-name-resolve"],
      logPath: folder + "/install.log")
    guard installation.waitForEnding(within: 60) == .exited(0) else {
      throw LabError("no database could be made: \(installation.logTail())")
    }
    self.port = if let port { port } else { try Lab.freePorts(1)[0] }
    let account = """
      CREATE USER IF NOT EXISTS '\(LabDatabase.user)'@'%' IDENTIFIED BY '\(LabDatabase.password)';
      GRANT ALL ON *.* TO '\(LabDatabase.user)'@'%' WITH GRANT OPTION;

      """
    try LabFiles.write(statements + account, to: folder + "/start.sql")
    try start()
  }

  /// A starting server deletes every temporary table in its `tmpdir`, so servers must not share that folder.
  private static func options(in folder: String) -> [String] {
    [
      "--no-defaults", "--datadir=\(folder)/data", "--innodb-log-file-size=4M", "--innodb-buffer-pool-size=16M",
      "--innodb-data-file-path=ibdata1:2M:autoextend", "--tmpdir=\(folder)",
    ] + (geteuid() == 0 ? ["--user=root"] : [])
  }

  package func start() throws(LabError) {
    // Linux can share CPU time by session. In the caller's, the database would compete with each client's thread.
    process = try LabProcess(
      name: "mariadbd", executable: LabDatabase.server,
      arguments: LabDatabase.options(in: folder) + serverOptions + [
        "--bind-address=127.0.0.1", "--port=\(port)", "--socket=\(folder)/socket", "--pid-file=\(folder)/pid",
        "--init-file=\(folder)/start.sql", "--performance-schema=off", "--skip-name-resolve",
        // A killed server keeps its commits, as with the default, but none waits for the disk.
        "--innodb-flush-log-at-trx-commit=2",
      ], logPath: folder + "/server.log", hasOwnSession: true)
    guard LabClock.wait(upTo: 30, for: { (try? rows("SELECT 1")) != nil }) else {
      throw LabError("the database does not answer: \(process?.logTail() ?? "")")
    }
  }

  package func stop() { process?.kill() }

  /// Runs statements; rows come as lines, their columns parted by tabs.
  @discardableResult
  package func rows(_ statements: String, in database: String = "mysql") throws(LabError) -> [Substring] {
    let result = try LabCommand.run(
      "/usr/bin/mariadb",
      [
        "--no-defaults", "--batch", "--skip-column-names", "--host=127.0.0.1", "--port=\(port)",
        "--user=\(LabDatabase.user)", "--password=\(LabDatabase.password)", "--database=\(database)",
        "--execute=\(statements)",
      ], folder: folder)
    guard result.status == 0 else { throw LabError("the database refuses: \(result.errors)") }
    return result.output.split(separator: "\n")
  }
}
