import ArgumentParser
import Configuration
import Control
import Glibc
import HomeHost
import KeyStore
import Wire

@main
struct MeshHomeCommand: ParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "mesh-home", abstract: "Runs a home candidate's database and, at home, rAthena's servers.",
    discussion: "mesh-node starts this program, and exchanges binary messages with it over standard input.",
    version: "mesh-home \(ProductVersion.text)")

  @Option(help: ArgumentHelp("The id of this host.", valueName: "id"))
  var host: String

  @Option(help: ArgumentHelp("The node's folder.", valueName: "folder"))
  var dir: String

  @Option(help: ArgumentHelp("The node's data folder.", valueName: "folder"))
  var data: String

  @Option(help: ArgumentHelp("The node's keys folder, which no copy may include.", valueName: "folder"))
  var keys: String

  @Option(help: ArgumentHelp("The tree with rAthena's servers.", valueName: "folder"))
  var rathena: String?

  @Flag(help: "Replicate the database, and run none of rAthena's servers.")
  var databaseOnly: Bool = false

  @Option(help: ArgumentHelp("The value of home.first_port.", valueName: "port"))
  var firstPort: UInt16

  func run() throws {
    var input = stat()
    guard fstat(STDIN_FILENO, &input) == 0, input.st_mode & S_IFMT == S_IFSOCK, let own = HostID(host) else {
      throw ValidationError("only mesh-node starts this program")
    }
    guard databaseOnly == (rathena == nil) else { throw ValidationError("give either --rathena or --database-only") }
    // A service manager may signal all processes at once, and the node still has to hand home over.
    signal(SIGTERM, SIG_IGN)
    do throws(Fault) {
      let folder = HomeFolder(dataFolder: try PrivateFile.whole(data))
      _ = folder.lock()
      guard let charter = try folder.charter(), charter.hostIDs.contains(own) else {
        throw Fault(.failoverBlocked, ["reason": "\(folder.charterFile) does not name this host"])
      }
      var tree = ""
      if let rathena {
        try PrivateFile.makeFolder(rathena)
        tree = try PrivateFile.whole(rathena)
      }
      let site = try HomeSite(
        own: own, server: ReplicaServer(folder, charter, ports: HomePorts(first: firstPort), host: own),
        nodeFolder: PrivateFile.whole(dir), keysFolder: PrivateFile.whole(keys), workspace: tree)
      try HomeShell(site).run()
    } catch {
      let line = "mesh-home: \(error.sentence)\n"
      _ = write(STDERR_FILENO, line, line.utf8.count)
      throw ArgumentParser.ExitCode.failure
    }
    // A thread may still be inside the client library, whose exit handlers must not run then.
    _exit(0)
  }
}
