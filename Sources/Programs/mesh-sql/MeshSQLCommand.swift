import ArgumentParser
import Control
import GameSQL
import Glibc

@main
struct MeshSQLCommand: ParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "mesh-sql", abstract: "Brings the SQL of a host's map-servers to the operator's database.",
    discussion: "mesh-node starts this program, and exchanges binary messages with it over standard input.",
    version: "mesh-sql \(ProductVersion.text)")

  @Option(help: ArgumentHelp("The rAthena tree whose configuration names this host's database.", valueName: "folder"))
  var rathena: String

  @Option(help: ArgumentHelp("Read this file instead of the tree's inter_athena.conf.", valueName: "file"))
  var interConfig: String = ""

  @Option(help: ArgumentHelp("The loopback port for MySQL clients; 0 for any.", valueName: "port"))
  var mysqlPort: UInt16 = 0

  @Option(help: ArgumentHelp("The loopback port for the extension; 0 for any.", valueName: "port"))
  var scriptPort: UInt16 = 0

  @Flag(help: "This host's database is the operator's.")
  var home: Bool = false

  @Option(
    help: ArgumentHelp("With failover of home, the tree that names the operator's database.", valueName: "folder"))
  var operatorTree: String?

  @Option(help: ArgumentHelp("The port of this host's replica in that tree.", valueName: "port"))
  var replicaPort: UInt16 = 0

  @Option(help: ArgumentHelp("The port to use instead, which leads to the primary.", valueName: "port"))
  var primaryPort: UInt16 = 0

  @Flag(help: "This host has trust class 1 or 2.")
  var volunteer: Bool = false

  @Flag(help: "Report writes instead of making them, for a map-server on trial.")
  var holdWrites: Bool = false

  func run() throws {
    var input = stat()
    guard fstat(STDIN_FILENO, &input) == 0, input.st_mode & S_IFMT == S_IFSOCK else {
      throw ValidationError("only mesh-node starts this program")
    }
    // A service manager may signal all processes at once, and the map-servers still have to save.
    signal(SIGTERM, SIG_IGN)
    let own = HostTree(root: rathena, interConfiguration: interConfig)
    let replicated = operatorTree.map {
      HostTree(root: $0, interConfiguration: "", detours: [replicaPort: primaryPort])
    }
    let shell = try ProxyShell(
      own, operatorTree: replicated ?? own, isHome: home, isVolunteer: volunteer, holdsWrites: holdWrites)
    try shell.run(ProxyPorts(mysql: mysqlPort, scripts: scriptPort))
    // A thread may still be inside the client library, whose exit handlers must not run then.
    _exit(0)
  }
}
