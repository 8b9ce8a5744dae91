import ArgumentParser
import Control

struct ClientsCommand: ParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "clients", abstract: "Show suspicious traffic; block accounts or addresses.",
    discussion: """
        mesh-ctl clients                     all doors
        mesh-ctl clients 2000001             one account or address, with packet headers
        mesh-ctl clients block 192.0.2.7 --for 1h
        mesh-ctl clients unblock 2000001
      """,
    subcommands: [ClientsShowCommand.self, ClientsBlockCommand.self, ClientsUnblockCommand.self],
    defaultSubcommand: ClientsShowCommand.self)

  fileprivate static func show(_ request: some ServiceRequest, _ console: Console) throws(Fault) -> Control.ExitCode {
    let reply: ClientsReply = try console.connect().ask(request)
    let screen = ClientsScreen(reply, for: console.terminal)
    console.show(reply, text: screen.text, plain: screen.plain(header: console.wantsHeader), verdict: screen.verdict)
    return .ok
  }
}

struct ClientsShowCommand: ParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "show", abstract: "Show traffic by kind and source, blocks and findings.",
    discussion: """
        mesh-ctl clients show 192.0.2.7

      Run it on a class 0 host. The bridge counts since it began to serve. Doors report every 5 seconds.
      """)

  @OptionGroup var global: GlobalOptions
  @Argument(help: "An account id or an IP address.") var subject: String?

  func run() throws {
    try Console.run(global, canWatch: true) { console throws(Fault) in
      try console.repeating { () throws(Fault) in try ClientsCommand.show(ClientsRequest(name: subject), console) }
    }
  }
}

struct ClientsBlockCommand: ParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "block", abstract: "Block an account or address at all doors for a while.",
    discussion: """
        mesh-ctl clients block 2000001 --for 1h

      A blocked account is disconnected. A blocked address keeps its connections but gets no new ones, unless it is \
      in a door's `clients.allow`. For longer than a day, use rAthena's bans.
      """)

  @OptionGroup var global: GlobalOptions
  @Argument(help: "An account id or an IP address.") var subject: String
  @Option(name: .customLong("for"), help: ArgumentHelp("From 1s to 1d.", valueName: "time"))
  var time: Span = Span(.seconds(600))

  func validate() throws {
    guard BlockRequest.allowedSeconds.contains(Int(time.seconds)) else { throw ValidationError("--for is 1s to 1d.") }
  }

  func run() throws {
    try Console.run(global) { console throws(Fault) in
      try ClientsCommand.show(BlockRequest(name: subject, seconds: Int(time.seconds)), console)
    }
  }
}

struct ClientsUnblockCommand: ParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "unblock", abstract: "Lift a block at all doors.", discussion: "  mesh-ctl clients unblock 2000001")

  @OptionGroup var global: GlobalOptions
  @Argument(help: "An account id or an IP address.") var subject: String

  func run() throws {
    try Console.run(global) { console throws(Fault) in try ClientsCommand.show(UnblockRequest(name: subject), console) }
  }
}
