import ArgumentParser
import EventLoop
import RathenaProtocol
import StandIn
import StandInLoop
import Wire

struct PlayerCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "player", abstract: "Players who log in, play, and tell what they see.",
    discussion: "Exit codes: 0 all were in the game at the end, 1 not all.")

  @Option(name: .customLong("char"), help: "HOST:PORT of the char-server, or of a door in front of it. Default: as the login-server says.") var server:
    String?
  @Option(
    name: .customLong("login"),
    help: "HOST:PORT of a login-server to log in to first; the stand-in of a char-server needs none.")
  var loginServer: String?
  @Option(help: "There, what their accounts are called, followed by 1, 2 and so on.") var user = "player"
  @Option(help: "There, the password of all of them.") var password = ""
  @Option(help: "Number of the first account; others count up.") var account: UInt32 = 2_000_000
  @Option(help: "Number of the first one's character; without it the first of each account.") var character: UInt32?
  @Option(help: "Players.") var count = 1
  @Option(help: "What they do: walk, idle, or ask the char-server.") var script = Players.Script.walk
  @Option(help: "Between two steps, in milliseconds.") var interval: UInt64 = 500
  @Option(help: "Send each step this many times, to flood a door.") var repeatSteps: Int = 1
  @Option(help: "Before the next login after a disconnect, in milliseconds.") var pause: UInt64 = 500
  @Option(help: "For how long; without it until they are stopped.") var seconds: Double?
  @Option(help: "Something that each says, one after the other, in place of steps: also @warp, @zeny, @item, @save.")
  var say: [String] = []
  @Flag(help: "Say it again and again, with a step after each.") var again = false
  @Flag(inversion: .prefixedNo, help: "Tell each step.") var positions = true
  @Option(help: "A file of `ID LENGTH` lines for server packets that differ from those of 20211103.")
  var packets: String?
  @Flag(help: "Print JSON lines.") var json = false

  func run() throws {
    let address = try server.map(PlayerCommand.address)
    guard server != nil || loginServer != nil else { throw ValidationError("give --char, --login or both") }
    guard (1...100_000).contains(count) else { throw ValidationError("--count must be 1 to 100000") }
    guard (1...10_000).contains(repeatSteps) else { throw ValidationError("--repeat-steps must be 1 to 10000") }
    guard say.allSatisfy({ $0.utf8.count <= 200 }) else { throw ValidationError("--say takes 200 bytes") }
    var settings = Players.Settings(charServer: address, account: account)
    settings.loginServer = try loginServer.map(PlayerCommand.address)
    if let packets {
      let text = String(decoding: try Files.read(packets, atMost: 1 << 20), as: UTF8.self)
      guard let table = FrameTable(clientPackets: text) else {
        throw ValidationError("\(packets) has a line that is not a hexadecimal id and a length")
      }
      settings.packets = settings.packets.overridden(by: table.lengths)
    }
    settings.user = user
    settings.password = password
    settings.character = character
    settings.count = count
    settings.script = script
    settings.packetsPerStep = repeatSteps
    settings.interval = Nanoseconds.milliseconds(max(1, interval))
    settings.pause = Nanoseconds.milliseconds(max(1, pause))
    settings.time = seconds.map { UInt64(max(0, min($0, 1e6)) * 1e9) }
    settings.words = say
    settings.repeatsWords = again
    settings.reportsMoves = positions
    settings.seed = SystemClock.wall
    throw ExitCode(try StandInProcess.run(Players(settings: settings), output: json ? .json : .text))
  }

  static func address(_ text: String) throws -> LinkAddress {
    guard let endpoint = Endpoint(text), let address = LinkAddress(endpoint) else {
      throw ValidationError("\(text) is not an IPv4 address and a port")
    }
    return address
  }
}

extension Players.Script: ExpressibleByArgument {}
