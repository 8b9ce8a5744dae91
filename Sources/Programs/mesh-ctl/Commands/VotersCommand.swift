import ArgumentParser
import Control
import KeyStore
import MapShard
import SecureChannel
import Wire
import WorldData

struct VotersCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "voters", abstract: "Show or change the hosts that record shard ownership.",
    discussion: """
        mesh-ctl voters
        mesh-ctl voters set host1 host2 host3

      Failovers, moves and new replicas need a majority of the voters.
      """,
    subcommands: [VotersShowCommand.self, VotersSetCommand.self], defaultSubcommand: VotersShowCommand.self)
}

struct VotersShowCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "show",
    abstract: "List the voters. Exits with 3 if one is missing and 4 without a majority.",
    discussion: """
        mesh-ctl voters

      On a host that is not a voter, live voters appear as `unknown`.
      """)

  @OptionGroup var global: GlobalOptions

  func run() throws {
    try Console.run(global) { console throws(Fault) in
      let reply: VotersReply = try console.connect().ask(VotersRequest())
      console.show(
        reply, text: reply.text(for: console.terminal), plain: reply.plain, verdict: reply.verdict + "\n")
      return reply.health.exitCode
    }
  }
}

struct VotersSetCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "set", abstract: "Replace the set of voters.",
    discussion: """
        mesh-ctl voters set host1 host2 host3
        mesh-ctl voters set host1 --dry-run
        mesh-ctl voters set host3 --rebuild --reason "host1 burnt down"

      Choose 1, 3 or 5 hosts that fail independently. They copy the ownership register from a majority of the \
      current voters while play continues. If that majority is permanently lost, --rebuild reconstructs the register \
      from the replicas; every host of a shard must answer unless named by --gone. Needs the operator key.
      """)

  @OptionGroup var global: GlobalOptions
  @OptionGroup var operatorOptions: OperatorOptions
  @OptionGroup var danger: DangerOptions

  @Argument(
    help: ArgumentHelp(
      "Names or ids. If a host's store id is unknown here, give HOST:STORE from `mesh-ctl world show` on that host.",
      valueName: "host"))
  var hosts: [String]

  @Flag(name: [.customShort("y"), .long], help: "Skip the confirmation (not with --rebuild).")
  var yes = false

  @Flag(name: .long, help: "Reconstruct the register after permanently losing a majority of voters.")
  var rebuild = false

  @Option(
    name: .long,
    help: ArgumentHelp(
      "With --rebuild: do not wait for this host, and give up data that only it has; may be repeated.",
      valueName: "host"))
  var gone: [String] = []

  func validate() throws {
    guard World.voterCounts.contains(hosts.count) else { throw ValidationError("1, 3 or 5 voters.") }
    guard rebuild || gone.isEmpty else { throw ValidationError("--gone goes with --rebuild.") }
    guard gone.count <= 16 else { throw ValidationError("At most 16 --gone.") }
  }

  func run() throws {
    try Console.run(global) { console throws(Fault) in
      let keyring = try Keyring(console)
      let network = try keyring.files.network()
      let client = try console.connect()
      let before: VotersReply = try client.ask(VotersRequest())
      let members = (try client.ask(MembersRequest()) as MembersReply).members
      let set = try VoterChoice(hosts: hosts, rebuild: rebuild, gone: gone).next(before, members)
      let plan = plan(set, before, members)
      guard let reason = try confirmed(plan, console) else {
        console.show(
          before, text: "nothing was done\n", plain: before.plain, verdict: "nothing was done\n")
        return .ok
      }
      let reply = try keyring.withOperator(operatorOptions, of: network, command: "voters set", console) {
        signer throws(Fault) in try VotersSetCommand.publish(set, reason: reason, signer: signer, console)
      }
      console.say("next: mesh-ctl voters        until all vote")
      let sentence = "set \(set.number) of voters is published\n"
      console.show(reply, text: sentence, plain: reply.plain, verdict: sentence)
      return .ok
    }
  }

  static func publish(_ set: VoterSetDescription, reason: String, signer: OperatorSigner, _ console: Console)
    throws(Fault) -> VotersReply
  {
    let signed = set.signed(set.signedBytes().withUnsafeBytes { signer.sign(domain: OperatorSigner.orderDomain, $0) })
    // An earlier connection may have been closed while the passphrase was typed.
    return try console.connect().ask(AdoptVotersRequest(signed: signed, reason: reason))
  }

  private func plan(_ set: VoterSetDescription, _ before: VotersReply, _ members: [MemberReport]) -> String {
    func name(_ seat: VoterSeat) -> String {
      members.first { $0.id == seat.host.description }?.host.shown ?? seat.host.description
    }
    var text = "voters of set \(set.number): \(set.voters.map(name).joined(separator: " "))"
    text += " instead of \(before.voters.map(\.host.shown).joined(separator: " "))"
    if set.isRebuild {
      text += "\n  the register is rebuilt from the replicas; records that only the lost voters had are gone"
      if !gone.isEmpty {
        text += "\n  nobody waits for \(gone.joined(separator: " ")): replicas that only they have are lost"
      }
      text += "\n  a lost voter must never run again with its old data folder"
    } else {
      text += "\n  they copy the register from a majority of the present voters; play goes on"
      text +=
        "\n  with \(Plural.of(set.voters.count, "voter")) the mesh bears the loss of \((set.voters.count - 1) / 2)"
    }
    let states = set.voters.compactMap { seat in members.first { $0.id == seat.host.description } }
    let absent = states.filter { $0.state != .alive }
    if !absent.isEmpty {
      text += "\n  not alive now: \(absent.map(\.host.shown).joined(separator: " "))"
    }
    return text
  }

  /// `nil`: it was only to be shown. A change that loses nothing is confirmed with `y`.
  private func confirmed(_ plan: String, _ console: Console) throws(Fault) -> String? {
    if rebuild {
      return try danger.confirmed(
        plan, sentence: "rebuild the register", command: "voters set", console)
    }
    var order = OrderOptions()
    order.yes = yes
    order.dryRun = danger.dryRun
    return try order.confirm("Plan: " + plan, command: "voters set", console) ? danger.reason ?? "" : nil
  }
}
