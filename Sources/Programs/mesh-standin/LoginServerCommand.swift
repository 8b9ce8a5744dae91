import ArgumentParser
import StandIn
import StandInLoop
import Wire

struct LoginServerCommand: ParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "login-server", abstract: "A login-server on loopback that accepts any user and password.")

  @Option(help: "0 lets the system choose, and the port is printed.") var port: UInt16 = 6_900
  @Option(name: .customLong("char"), help: "HOST:PORT that players are sent to.") var charServer: String

  func run() throws {
    let server = FakeLoginServer(charServer: try PlayerCommand.address(charServer))
    throw ExitCode(
      try StandInProcess.run(server, listeningAt: [Endpoint(ipv4: 0x7f00_0001, port: port)], output: .text))
  }
}
