import ArgumentParser
import Configuration
import Control
import HostSetup
import KeyStore
import RathenaTree
import SecureChannel
import Wire
import WorldData

struct ConnectConfigCommand: ParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "connect-config", abstract: "Print the mesh-connect.conf to ship to players.",
    discussion: """
        mesh-ctl connect-config > mesh-connect.conf
        mesh-ctl connect-config --server ro.example.org:6900

      The file names the login-server and the operator's public keys. It contains no secret, and stays valid for later \
      worlds. It also serves this machine's other games on the same login-server.
      """)

  @OptionGroup var global: GlobalOptions

  @Option(
    name: .long,
    help: ArgumentHelp(
      "Where players reach the login-server (default: home's public address and rAthena's login_port).",
      valueName: "host[:port]"))
  var server: ServerArgument?

  func run() throws {
    try Console.run(global) { console throws(Fault) in
      let keyring = try Keyring(console)
      let network = try keyring.files.network()
      let settings = try console.setup().settings
      let (host, port) = (try host(settings, console), try port(settings))
      if host == "localhost" || IPv4Range.number(host).map({ $0 >> 24 == 127 }) == true {
        console.say("warning: players on other machines cannot reach \(host); see --server")
      }
      let hosts = [host] + (server == nil && settings.home.isEnabled ? try otherHomes(console) : [])
      let reply = ConnectConfigReply(
        network: network.name, server: "\(hosts.joined(separator: ",")):\(port)",
        operatorKeys: try network.operators.map(\.bytes.hex) + sharedKeys(settings, keyring, console))
      console.show(reply, text: reply.text, plain: reply.text, verdict: reply.text, ends: false)
      return .ok
    }
  }

  /// The operator keys of the games between which players choose after the same login.
  private func sharedKeys(_ settings: Settings, _ keyring: Keyring, _ console: Console) throws(Fault) -> [String] {
    guard settings.bridge.isEnabled, settings.hasOperatorTree else { return [] }
    var keys: [String] = []
    for other in try OtherGame.all(beside: console.game) {
      guard let folder = other.node?.folder,
        try other.claims?.hasSameAccounts(as: GameClaims(of: settings.operatorTree, servers: [])) == true
      else { continue }
      keys += try Account(ownerOf: other.place).run { () throws(Fault) in
        try KeyFiles(folder, arena: keyring.arena).network().operators.map(\.bytes.hex)
      }
    }
    return keys
  }

  /// The addresses of the other two login doors.
  private func otherHomes(_ console: Console) throws(Fault) -> [String] {
    let (ids, reply): ([String], MembersReply) = try (
      console.homeStatus().home?.hosts.map(\.host.id) ?? [], console.connect().ask(MembersRequest())
    )
    return reply.members.filter { !$0.isSelf && ids.contains($0.id) }.compactMap { $0.address.flatMap { Endpoint($0) } }
      .filter(\.isIPv4)
      .map(\.addressText)
  }

  private func host(_ settings: Settings, _ console: Console) throws(Fault) -> String {
    if let server { return server.host }
    guard settings.bridge.isEnabled else { throw unknown("this host is not home") }
    var name = settings.network.advertised?.host
    // A copied tree has the first home's char_ip.
    if name == nil, settings.home.isEnabled {
      name = Endpoint((try console.connect().ask(StatusRequest()) as StatusReply).own.address)?.addressText
    }
    if name == nil, !settings.operatorTree.isEmpty {
      name = try CharServerSettings(of: settings.servedTree).publicAddress
    }
    guard let name else { throw unknown("neither network.advertise nor rAthena's char_ip names a public address") }
    guard PublicAddressArgument(argument: name) != nil else {
      throw unknown("`\(name.printable(limit: 60))` is not an IPv4 address or a DNS name")
    }
    return name
  }

  private func port(_ settings: Settings) throws(Fault) -> UInt16 {
    if let port = server?.port { return port }
    let root = settings.servedTree
    guard settings.bridge.isEnabled, !root.isEmpty else { throw unknown("only home's rAthena tree has its port") }
    let shared = SharedLogin.isUsed(by: root) ? try CharServerSettings(of: root) : nil
    if let shared, server == nil, !Reachability.isHere(shared.loginHost) {
      throw unknown("the shared login-server is on another machine")
    }
    let port = if let shared { shared.loginPort } else { try LoginServerSettings(of: root).port }
    guard port != 0 else { throw unknown("rAthena's login_port is not a port") }
    return port
  }

  private func unknown(_ reason: String) -> Fault {
    Fault(.loginServerUnknown, ["reason": reason], notes: ["Give --server HOST:PORT."])
  }
}

/// An IPv4 address or a DNS name, with or without a port.
struct ServerArgument: ExpressibleByArgument {
  let host: String
  let port: UInt16?

  init?(argument: String) {
    let parts = argument.split(separator: ":", maxSplits: 1, omittingEmptySubsequences: false)
    guard let address = PublicAddressArgument(argument: String(parts[0])) else { return nil }
    (host, port) = (address.text, parts.count == 2 ? UInt16(parts[1]) ?? 0 : nil)
    guard port != 0 else { return nil }
  }
}
