import ArgumentParser
import Control

/// What orders that move players share: they show what they will do and ask.
struct OrderOptions: ParsableArguments {
  @Flag(name: [.customShort("y"), .long], help: "Skip the confirmation.")
  var yes = false

  @Flag(name: .long, help: "Show the plan without applying it.")
  var dryRun = false

  /// `false`: it was only to be shown.
  func confirm(_ plan: String, command: String, _ console: Console) throws(Fault) -> Bool {
    if dryRun {
      console.say(plan)
      return false
    }
    if yes {
      if !console.options.json { console.say(plan) }
      return true
    }
    guard console.mayAsk else { throw Fault(.confirmationMissing, ["flag": "give -y", "command": command]) }
    console.say(plan)
    let answer = try console.ask("Go on? [y/N] ", orGive: "-y", command: command)
    guard answer == "y" || answer == "yes" else { throw Fault(.orderNotConfirmed) }
    return true
  }
}

/// Who is who, as the node that takes an order sees it.
private struct OrderScene {
  let ring: RingReply
  let members: [MemberReport]
  let own: MemberReport

  init(_ client: ControlClient) throws(Fault) {
    ring = try client.ask(RingRequest())
    members = (try client.ask(MembersRequest()) as MembersReply).members
    guard let own = members.first(where: \.isSelf) else {
      throw Fault(.badReply, ["socket": "the node", "reason": "it is not among its own members"])
    }
    self.own = own
  }

  func member(_ name: String) throws(Fault) -> MemberReport {
    let found = members.called(name)
    guard let member = found.first, found.count == 1 else {
      throw Fault(
        .hostUnknown, ["name": name.printable(limit: 40)], evidence: found.map { "\($0.id) is called so" })
    }
    return member
  }

  /// A volunteer's host gives orders about others only as the steward; told before anything is asked.
  func requireSteward() throws(Fault) {
    guard own.trustClass != 0, let steward = ring.steward, steward.id != own.id else { return }
    throw Fault(.notSteward, ["steward": "a class 0 host"])
  }
}

struct DrainCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "drain", abstract: "Move all shards and replicas off a host, for example for maintenance.",
    discussion: """
        mesh-ctl drain                this machine
        mesh-ctl drain host2 -y       another one
        mesh-ctl drain host2 --dry-run

      Shows the plan and asks for confirmation. The host stays empty, across restarts, until `mesh-ctl undrain`. \
      Ctrl-C stops only the progress display. If no other host can take a part, such as the only bridge, the command \
      moves the rest and exits with 3, unless --for is given.
      """)

  @OptionGroup var global: GlobalOptions
  @OptionGroup var order: OrderOptions

  @Argument(help: ArgumentHelp("Name or id of a host (default: this one).", valueName: "host"))
  var host: String?

  @Flag(name: .long, help: "Return without waiting for the host to empty.")
  var detach = false

  @Option(name: .customLong("for"), help: "How long to wait before exiting with 6. The drain continues.")
  var patience: Span?

  func run() throws {
    try Console.run(global) { console throws(Fault) in
      let client = try console.connect()
      let scene = try OrderScene(client)
      let target = try host.map { name throws(Fault) in try scene.member(name) } ?? scene.own
      if !target.isSelf, !order.dryRun { try scene.requireSteward() }
      let plan: DrainPlanReply = try client.ask(DrainPlanRequest(host: target.id))
      if order.dryRun {
        console.show(
          plan, text: DrainScreen.plan(plan, for: console.terminal),
          plain: DrainScreen.plain(plan, header: console.wantsHeader), verdict: DrainScreen.verdict(plan) + "\n")
        return .ok
      }
      let shown = DrainScreen.plan(plan, for: console.errorTerminal).dropLast()
      _ = try order.confirm(String(shown), command: "drain", console)
      // The connection may have been closed while the question was read.
      return try carryOut(target, plan: plan, try console.connect(), console)
    }
  }

  private func carryOut(
    _ target: MemberReport, plan: DrainPlanReply, _ client: ControlClient, _ console: Console
  ) throws(Fault) -> ExitCode {
    try client.send(DrainRequest(host: target.isSelf ? nil : target.id))
    let watch = DrainWatch(console, patience: detach ? .zero : patience?.duration, plan: plan)
    guard let reply = try watch.follow(client, until: global.timeout.duration) else {
      throw Fault(
        .actionGoesOn, ["action": "draining \(target.host.shown)", "time": (patience?.duration ?? .zero).shown])
    }
    let sentence = DrainScreen.result(reply, seconds: watch.seconds, expected: plan.forecast?.seconds)
    console.show(reply, text: sentence, plain: reply.plain, verdict: sentence)
    return .ok
  }
}

struct UndrainCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "undrain", abstract: "Cancel a drain and let the host take shards again.",
    discussion: """
        mesh-ctl undrain
        mesh-ctl undrain host2
      """)

  @OptionGroup var global: GlobalOptions

  @Argument(help: ArgumentHelp("Name or id of a host (default: this one).", valueName: "host"))
  var host: String?

  func run() throws {
    try Console.run(global) { console throws(Fault) in
      let reply: DrainReply = try console.connect().ask(UndrainRequest(host: host))
      let sentence = "\(reply.host.shown) gets shards again\n"
      console.show(reply, text: sentence, plain: reply.plain, verdict: sentence)
      return .ok
    }
  }
}

struct PinCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "pin", abstract: "Pin a map's shard to a host.",
    discussion: """
        mesh-ctl pin prontera host2
        mesh-ctl pin prontera host2 -y

      Moves the whole shard, after confirmation. If the host fails or becomes ineligible, another host serves the \
      shard until it returns.
      """)

  @OptionGroup var global: GlobalOptions
  @OptionGroup var order: OrderOptions

  @Argument(help: ArgumentHelp("A map or a shard.", valueName: "map"))
  var map: String

  @Argument(help: ArgumentHelp("Name or id of the host.", valueName: "host"))
  var host: String

  func run() throws {
    try Console.run(global) { console throws(Fault) in
      let client = try console.connect()
      let placed: PlacementReply = try client.ask(PlacementRequest(map: map))
      let scene = try OrderScene(client)
      let target = try scene.member(host)
      try scene.requireSteward()
      let isThere = placed.shard.owner?.id == target.id
      let plan = plan(placed, target)
      if isThere, !order.dryRun {
        console.say(plan)
      } else if try !order.confirm(plan, command: "pin", console) {
        let shard = placed.shard
        show(
          PinReply(at: console.now, shard: shard.name, maps: shard.maps, host: shard.pinned), "nothing was done\n",
          console)
        return .ok
      }
      let reply: PinReply = try console.connect().ask(PinRequest(map: map, host: target.id))
      show(
        reply, "shard \(reply.shard.printable(limit: 31)) is pinned to \(target.host.shown)\n", console)
      return .ok
    }
  }

  private func plan(_ placed: PlacementReply, _ target: MemberReport) -> String {
    let (shard, name) = (placed.shard, target.host.shown)
    var text = "Pin shard \(shard.name.printable(limit: 31)) (\(Plural.of(shard.maps.count, "map"))) to \(name): "
    if shard.owner?.id == target.id {
      text += "it is there already"
    } else if let owner = shard.owner {
      text += "it moves there from \(owner.shown)"
    } else {
      text += "it has no owner now"
    }
    if let candidate = placed.candidates.first(where: { $0.host.id == target.id }), !candidate.eligible {
      text += "\n  \(name) may not own it now: \(candidate.evidence?.printable(limit: 200) ?? "see mesh-ctl ring")."
      text += " The shard stays where it is until that changes."
    }
    return text
  }

  private func show(_ reply: PinReply, _ sentence: String, _ console: Console) {
    console.show(reply, text: sentence, plain: reply.plain, verdict: sentence)
  }
}

struct UnpinCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "unpin", abstract: "Return a pinned shard to automatic placement.",
    discussion: """
        mesh-ctl unpin prontera
      """)

  @OptionGroup var global: GlobalOptions

  @Argument(help: ArgumentHelp("A map or a shard.", valueName: "map"))
  var map: String

  func run() throws {
    try Console.run(global) { console throws(Fault) in
      let reply: PinReply = try console.connect().ask(UnpinRequest(map: map))
      let sentence = "shard \(reply.shard.printable(limit: 31)) is not pinned\n"
      console.show(reply, text: sentence, plain: reply.plain, verdict: sentence)
      return .ok
    }
  }
}
