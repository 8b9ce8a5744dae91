import ArgumentParser
import EventLoop
import Glibc
import RathenaProtocol
import StandIn
import StandInLoop
import Wire

struct CharServerCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "char-server", abstract: "A char-server that takes any account.",
    discussion: "Exit codes: 0 stopped, 139 something was said to it that kills a stock one.")

  @Option(help: "Of players and map-servers alike; 0 lets the system choose, and it is printed.") var port: UInt16 =
    6_121
  @Option(help: "The address it listens at.") var bind = "127.0.0.1"
  @Option(name: .customLong("userid"), help: "What map-servers log in with.") var user = "s1"
  @Option(name: .customLong("password"), help: "What map-servers log in with.") var password = "p1"
  @Option(help: "A file of JSON lines that characters are kept in.") var data: String?
  @Option(help: "Stock has room for 2.") var maxMapServers = 2
  @Option(help: "Where new characters begin.") var startMap = "prontera"
  @Flag(help: "Print what happens as JSON lines.") var json = false

  func run() throws {
    guard let address = Endpoint(address: bind, port: port) else { throw ValidationError("\(bind) is no address") }
    guard let map = LinkMapName(startMap) else { throw ValidationError("\(startMap) is no name of a map") }
    var settings = StockCharServer.Settings()
    settings.user = user
    settings.password = password
    settings.mostMapServers = max(1, maxMapServers)
    settings.start.map = map
    let file = try data.map { try CharacterFile(path: $0) }
    defer { file?.close() }
    let server = StockCharServer(settings: settings, characters: file?.characters ?? [])
    let code = try StandInProcess.run(DirectLinks(to: server), listeningAt: [address], output: json ? .json : .text) { record in
      do { try file?.append(record) } catch {
        // What it cannot keep it must not acknowledge.
        complain("cannot keep characters: \(error)")
        Glibc.exit(1)
      }
    }
    throw ExitCode(code)
  }
}

func complain(_ text: String) {
  var line = "mesh-standin: \(text)\n"
  line.withUTF8 { _ = write(STDERR_FILENO, $0.baseAddress, $0.count) }
}
