import ArgumentParser
import EventLoop
import RathenaProtocol
import StandIn
import StandInLoop
import Wire

struct MapServerCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "map-server", abstract: "A map-server with the extension, started like stock's from the folder of rAthena.",
    discussion: """
      Takes stock's options; of the files it reads maps, addresses, user and password. Exit codes: 0 \
      stopped, 1 refused by the char-server.
      """)

  @Option(help: "Keys and imports as in conf/map_athena.conf.") var mapConfig = "conf/map_athena.conf"
  @Option(help: "Read for prevent_logout.") var battleConfig: String?
  @Flag(help: "Print what happens as JSON lines.") var json = false
  @Argument(parsing: .allUnrecognized, help: .hidden) var others: [String] = []

  func run() throws {
    var settings = StockMapServer.Settings()
    for path in [mapConfig, battleConfig].compactMap({ $0 }) {
      do throws(ConfigurationFault) {
        try settings.read(path) { path in
          (try? Files.read(path, atMost: 16 << 20)).map { String(decoding: $0, as: UTF8.self) }
        }
      } catch {
        complain("\(error)")
        throw ExitCode(1)
      }
    }
    let endpoint =
      settings.bindAddress.map { Endpoint(ipv4: $0, port: settings.address.port) }
      ?? .anyAddress(port: settings.address.port)
    throw ExitCode(
      try StandInProcess.run(
        StockMapServer(settings: settings), listeningAt: [endpoint], output: json ? .json : .text))
  }
}
