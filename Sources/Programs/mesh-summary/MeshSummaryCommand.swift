import ArgumentParser
import Configuration
import Control
import Database
import Glibc
import RathenaTree
import Summary

@main
struct MeshSummaryCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "mesh-summary",
    abstract: "Writes mesh status to the tables p2p_hosts, p2p_maps and p2p_performance.",
    discussion: """
        mesh-summary --database sqlite:/var/lib/mesh/summaries.sqlite
        mesh-summary --database mariadb://127.0.0.1:3306/ragnarok --user mesh --password-file keys/database

      The bridge's node starts this program according to bridge.database and feeds it on standard input. At the end \
      of input it exits with 0 if everything was written, otherwise 1.
      """,
    version: "mesh-summary \(ProductVersion.text)")

  @Option(help: ArgumentHelp("The database to write to.", valueName: "sqlite:path|mariadb://host:port/name"))
  var database: String

  @Option(help: ArgumentHelp("The user at the MariaDB server.", valueName: "name"))
  var user: String?

  @Option(help: ArgumentHelp("A file with that user's password, mode 0600.", valueName: "file"))
  var passwordFile: String?

  @Option(help: ArgumentHelp("If it is this tree's database, use the tree's address and account.", valueName: "folder"))
  var rathena: String?

  func run() throws {
    guard let address = DatabaseAddress(database, user: user, passwordFile: passwordFile) else {
      throw ValidationError(
        "`\(database)` is no database: write sqlite:PATH, or mariadb://HOST:PORT/NAME with --user NAME")
    }
    // A reader of our words that has gone, or a limit on the size of files, is a write that fails, not our end.
    signal(SIGPIPE, SIG_IGN)
    signal(SIGXFSZ, SIG_IGN)
    // A service manager sends it to mesh-node and to us; we are still needed until our input ends.
    signal(SIGTERM, SIG_IGN)
    // journald and mesh-node sort by the number; people do not need it.
    let isTerminal = isatty(STDERR_FILENO) == 1
    let isComplete = SummaryRun.run(
      input: STDIN_FILENO, connect: { [self] () throws(DatabaseFailure) in try connect(to: address) },
      say: { importance, text in
        let line = (isTerminal ? "" : "<\(importance.rawValue)>") + text.printable(limit: 2_000) + "\n"
        _ = Array(line.utf8).withUnsafeBytes { write(STDERR_FILENO, $0.baseAddress, $0.count) }
      })
    // Not exit(): the database's library may still be waiting for an answer on the other thread.
    _exit(isComplete ? 0 : 1)
  }

  private func connect(to address: DatabaseAddress) throws(DatabaseFailure) -> any DatabaseConnection {
    guard let rathena, let setting = SummaryDatabase(text: database) else { return try address.connect() }
    let login: GameDatabase.Login?
    do throws(Fault) { login = try GameDatabase.login(for: setting, in: rathena) } catch {
      throw DatabaseFailure(error.sentence)
    }
    guard let login else { return try address.connect() }
    return try login.connect()
  }
}
