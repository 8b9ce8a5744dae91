import ArgumentParser
import Control
import HomeHost
import KeyStore
import MapShard
import SecureChannel
import Wire

struct ReplaceCommand: ParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "replace", abstract: "Put another class 0 host in the place of one that is lost for good.",
    discussion: """
        mesh-ctl replace host1 host4

      The new host must have joined. It takes over the lost host's pins, and its place among the voters and the home \
      candidates. The lost host is revoked. Shows a plan and asks once. The command can be repeated. Needs the operator key.
      """)

  @OptionGroup var global: GlobalOptions
  @OptionGroup var order: OrderOptions
  @OptionGroup var operatorOptions: OperatorOptions

  @Argument(help: ArgumentHelp("Name or id of the lost host.", valueName: "lost"))
  var lost: String

  @Argument(help: ArgumentHelp("Name or id of its successor.", valueName: "new"))
  var successor: String

  func run() throws {
    try Console.run(global) { console throws(Fault) in
      try HostReplacement(self, console).run(order, command: "replace", console)
    }
  }
}

/// `mesh-ctl replace`. The revocation comes last, because a repeated command knows the lost host by its certificate.
private struct HostReplacement: SetupPlan {
  private let options: OperatorOptions
  private let console: Console
  private let node: LocalNode
  private let peers: HomePeers
  private let lost: Certificate
  private let successor: Certificate
  /// It changes the voters too.
  private var homes: HomeEnabling?
  private var voters: VoterSetDescription?
  private let pinned: [String]
  private(set) var steps: [String] = []

  init(_ command: ReplaceCommand, _ console: Console) throws(Fault) {
    (options, self.console, node) = (command.operatorOptions, console, try LocalNode(command: "replace", console))
    peers = HomePeers(node, console)
    let found: [(certificate: Certificate, isAlive: Bool)] = try peers.certificates().filter {
      [$0.certificate.name, $0.certificate.hostID.description].contains(command.lost)
    }
    guard found.count == 1 else { throw Fault(.hostUnknown, ["name": command.lost.printable(limit: 40)]) }
    guard !found[0].isAlive else {
      throw HostReplacement.refusal("\(found[0].certificate.name) is running; stop it first")
    }
    (lost, successor) = (found[0].certificate, try HomeEnabling.find(command.successor, peers))
    let (old, new): (String, String) = (lost.hostID.description, successor.hostID.description)
    pinned = (try console.connect().ask(MapsRequest()) as MapsReply).shards.filter { $0.pinned?.id == old }.map(\.name)
    let candidates: [String] =
      (try console.connect().ask(StatusRequest()) as StatusReply).home?.hosts.map(\.host.id) ?? []
    let voting: [String] = (try console.connect().ask(VotersRequest()) as VotersReply).voters.map(\.host.id)
    if candidates.contains(old) {
      try console.requireRunningGame(command: "replace")
      let home = try HomeRecovery(command: "replace", clientOptions: nil, console)
      try home.awaitLock()
      for note in try home.finish() { console.say(note) }
      try console.bringHome(command.order, command: "replace")
      let own: String = try node.keyring.files.certificate().hostID.description
      homes = try HomeEnabling(
        candidates.filter { $0 != old && $0 != own } + [new], backup: nil, options, home, console)
    } else if lost.roles.contains(.bridge), !candidates.contains(new) {
      throw HostReplacement.refusal(
        "\(lost.name) could be home, so another home candidate must replace it; see docs/troubleshooting.md")
    } else if voting.contains(old) {
      voters = try peers.voterChange(to: voting.map { $0 == old ? new : $0 })
    }
    steps =
      (homes?.steps ?? []) + (voters == nil ? [] : ["Make \(successor.name) a voter in place of \(lost.name)"])
      + pinned.map { "Pin \($0) to \(successor.name)" } + ["Revoke \(lost.name). This cannot be taken back"]
  }

  private static func refusal(_ reason: String) -> Fault {
    Fault(.setupBlocked, ["reason": reason, "command": "replace"])
  }

  func apply() throws(Fault) -> (result: String, notes: [String]) {
    let network: Network = try node.keyring.files.network()
    var signer: OperatorSigner? = try node.keyring.withOperator(options, of: network, command: "replace", console) {
      $0
    }
    let revocation: [UInt8]? = signer.map {
      Revocation(of: lost.key, in: network.id, reason: .retired, issued: console.now.seconds, by: $0).bytes
    }
    if let voters, let signer { try peers.changeVoters(to: voters, for: "replace", by: signer) }
    _ = try homes?.apply(by: &signer)
    for shard in pinned {
      let _: PinReply = try console.connect().ask(PinRequest(map: shard, host: successor.hostID.description))
    }
    let reason: String = "replaced by \(successor.name)"
    let _: RevokeReply = try console.connect().ask(RevokeRequest(revocation: revocation ?? [], reason: reason))
    let notes: [String] = [
      "Open rAthena's ports on \(successor.name), and give players its address: in clientinfo.xml, and with a new "
        + "`mesh-ctl connect-config`."
    ]
    let leftovers: [String] = lost.trustClass == 0 ? [LeftBackups.advice(for: lost.name)] : []
    return ("\(successor.name) has replaced \(lost.name)", (homes == nil ? [] : notes) + leftovers)
  }
}
