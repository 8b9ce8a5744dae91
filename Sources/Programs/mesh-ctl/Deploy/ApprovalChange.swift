import ArgumentParser
import Control
import GameFiles
import KeyStore
import SecureChannel
import WorldData

/// `sql approve` and `sql revoke`: publishes the newest world again with other approvals.
struct ApprovalChange: ParsableArguments {
  @OptionGroup var order: OrderOptions
  @OptionGroup var operatorOptions: OperatorOptions
  @Argument(help: "Ids from `mesh-ctl sql`.") var ids: [String] = []
  @Flag(name: .long, help: "Every call site that has an id.") var all: Bool = false

  func validate() throws {
    guard ids.isEmpty == all else { throw ValidationError("give either ids or --all.") }
  }

  func apply(approves: Bool, _ console: Console) throws(Fault) -> Control.ExitCode {
    let keyring = try Keyring(console)
    let network = try keyring.files.network()
    let store = try console.releaseStore(of: network)
    try store.lock()
    let before = try console.newestWorld()
    let chosen = all ? Set(before.callSites.compactMap(\.template)) : try before.templates(ids)
    var world = before
    world.approvedTemplates =
      approves ? before.approvedTemplates.union(chosen) : before.approvedTemplates.subtracting(chosen)
    world.version += 1

    let changed = zip(CallSitesReply(before).sites, CallSitesReply(world).sites).filter { $0 != $1 }
    let effect =
      approves
      ? "Volunteers will be able to run these at any time, with any {integer} and {text}, and to read the results."
      : "Home will refuse these from volunteers, and their shards will move to class 0."
    let command = approves ? "sql approve" : "sql revoke"
    guard !changed.isEmpty, try order.confirm(changed.map(\.0.text).joined() + effect, command: command, console) else {
      console.say("nothing was changed")
      return show(before, console)
    }
    let (old, new) = (
      try console.worldPath(before.version, of: network), try console.worldPath(world.version, of: network)
    )
    let objects = PrivateFile.exists(old) ? try WorldFile(old).bundle.objects : []
    let signer = try keyring.withOperator(operatorOptions, of: network, command: command, console) { $0 }
    guard let document = try? signer.sign(world), let bundle = WorldBundle(document, objects: objects) else {
      throw Fault(
        .deployBlocked, ["reason": "\(old) is not the file of the newest world"],
        notes: ["Use --approve-sql or --revoke-sql with `deploy` or `world build`."])
    }
    try WorldFile.write(bundle.bytes, to: new)
    _ = try WorldPublishCommand.publish(new, with: document, console)
    // Home follows its active world, which an undeployed edit of the tree holds back.
    _ = try RollOut(world: world.version, release: 0, console: console).wait()
    console.sayRestrictions(of: world)
    return show(world, console)
  }

  private func show(_ world: World, _ console: Console) -> Control.ExitCode {
    let reply = CallSitesReply(world)
    console.show(reply, text: reply.verdict, plain: reply.verdict, verdict: reply.verdict)
    return .ok
  }
}
