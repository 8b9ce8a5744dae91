import ArgumentParser
import Control

struct StateHistoryCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "history",
    abstract: "List this host's snapshots of a shard.",
    discussion: """
        mesh-ctl state history prontera
        mesh-ctl state history prontera --json

      Each replica keeps the newest two snapshots, one per hour for a day and one per day for a week. `mesh-ctl \
      state restore` uses the owner's snapshots.
      """)

  @OptionGroup var global: GlobalOptions

  @Argument(help: "A shard or one of its maps.")
  var shard: String

  func run() throws {
    try Console.run(global) { console throws(Fault) in
      let reply: StateHistoryReply = try console.connect().ask(StateHistoryRequest(shard: shard))
      console.show(
        reply, text: reply.text(for: console.terminal), plain: reply.plain(header: console.wantsHeader),
        verdict: Plural.of(reply.snapshots.count, "snapshot") + "\n")
      if !reply.owner {
        console.say("\(reply.host.shown) does not own \(reply.shard.printable(limit: 31)): mesh-ctl maps")
      }
      return .ok
    }
  }
}

struct StateRestoreCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "restore", abstract: "Restore a shard's state from a snapshot.",
    discussion: """
        mesh-ctl state restore prontera --at 2h --reason "items doubled"
        mesh-ctl state restore prontera --snapshot 412 --dry-run
        mesh-ctl state restore prontera --snapshot 412 --confirm 412-41 --reason "items doubled"

      Run this on the shard's owner. It reverts the shard's keys, not rAthena's database. The difference is \
      replicated in a new epoch, so a later restore can undo it. Other writes wait meanwhile. Exits with 5 if the \
      epoch changed after the plan was shown.
      """)

  @OptionGroup var global: GlobalOptions
  @OptionGroup var danger: DangerOptions

  @Argument(help: "A shard or one of its maps.")
  var shard: String

  @Option(
    name: .long, help: ArgumentHelp("Use the last snapshot at or before this time or age (`2h`).", valueName: "time"))
  var at: Moment?

  @Option(name: .long, help: ArgumentHelp("The number of a snapshot in `state history`.", valueName: "n"))
  var snapshot: UInt64?

  @Option(name: .customLong("for"), help: "How long to wait before exiting with 6. The restore continues.")
  var patience: Span?

  func validate() throws {
    guard (at == nil) != (snapshot == nil) else { throw ValidationError("Give either --at or --snapshot.") }
  }

  func run() throws {
    try Console.run(global) { console throws(Fault) in
      let client = try console.connect()
      let number = try number(client, console)
      let plan: StateRestoreReply = try client.ask(
        StateRestoreRequest(shard: shard, snapshot: number))
      let name = plan.shard.printable(limit: 31)
      let text =
        "restore shard \(name) to snapshot \(plan.snapshot) of \(plan.takenAt)\n"
        + "  as things are now: \(plan.changes); what was written since then is lost\n"
        + "  it begins epoch \(plan.epoch + 1); writes wait until it is done"
      guard
        let reason = try danger.confirmed(
          text, number: plan.plan, sentence: "restore \(name) to \(plan.takenAt)", command: "state restore", console)
      else {
        console.show(plan, text: "nothing was done\n", plain: plan.plain, verdict: "nothing was done\n")
        return .ok
      }
      let reply = try carryOut(plan, reason, console)
      let sentence =
        "\(name) is as it was at \(reply.takenAt): \(reply.changes); epoch \(reply.epoch), sequence \(reply.sequence)\n"
      console.show(reply, text: sentence, plain: reply.plain, verdict: sentence)
      return .ok
    }
  }

  private func number(_ client: ControlClient, _ console: Console) throws(Fault) -> UInt64 {
    if let snapshot { return snapshot }
    let history: StateHistoryReply = try client.ask(StateHistoryRequest(shard: shard))
    let moment = at?.timestamp(now: console.now) ?? console.now
    guard let found = history.last(before: moment) else {
      throw Fault(
        .snapshotMissing, ["shard": history.shard.printable(limit: 31), "which": "of \(moment) or before"],
        evidence: history.snapshots.last.map { ["the first one is of \($0.takenAt)"] } ?? [])
    }
    return found.snapshot
  }

  private static let standardPatience = Duration.seconds(60)

  private func carryOut(_ plan: StateRestoreReply, _ reason: String, _ console: Console) throws(Fault)
    -> StateRestoreReply
  {
    // The connection may have been closed while the question was read.
    let client = try console.connect()
    try client.send(
      StateRestoreRequest(shard: shard, snapshot: plan.snapshot, plan: plan.plan, reason: reason))
    console.showIfSlow("restoring the state")
    let limit = patience?.duration ?? StateRestoreCommand.standardPatience
    do throws(Fault) {
      guard let reply = try client.next(StateRestoreReply.self, within: limit) else {
        throw Fault(
          .noNode, ["socket": try console.socketPath()],
          evidence: ["the node closed the connection; look at the shard before you do it again"])
      }
      return reply
    } catch {
      guard error.code == ErrorCode.noAnswer.rawValue else { throw error }
      throw Fault(.actionGoesOn, ["action": "restoring \(plan.shard.printable(limit: 31))", "time": limit.shown])
    }
  }
}
