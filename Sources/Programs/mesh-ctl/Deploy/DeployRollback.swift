import ArgumentParser
import Control
import GameFiles
import KeyStore
import RathenaTree
import SecureChannel
import WorldData

/// `mesh-ctl deploy --rollback` and `--discard`: return the tree to the files of a release.
struct DeployRollback {
  let session: DeploySession
  private var command: DeployCommand { session.command }
  private var console: Console { session.console }
  private var root: String { session.root }
  private var world: World { session.world }

  func rollBack() throws(Fault) -> DeployReply {
    guard let deployed = session.store.release(of: world),
      let target = try session.store.release(deployed.previous)?.release
    else {
      throw Fault(.deployBlocked, ["reason": "there is no earlier deploy to return to"])
    }
    var reply = DeployReply(version: world.version)
    let (before, after) = (Set(deployed.files), Set(target.files))
    let paths = Set(before.symmetricDifference(after).map(\.path)).sorted()
    reply.changes = paths.map { "restore " + $0.printable(limit: 255) }
    console.say("reading \(root) ...")
    // The node keeps fewer worlds than releases, so the catalogue comes from the file of that deploy.
    let hasFile = PrivateFile.exists(try session.worldPath(target.version))
    let earlier: World? = hasFile ? try WorldFile(session.worldPath(target.version)).world : nil
    let catalogue = (earlier ?? world).catalogue
    if !hasFile { console.say("note: the client files and the support contact stay as they are") }
    try session.guarantees.checkSettings()
    try session.guarantees.checkRollback(to: target, profile: earlier?.tree?.profile)
    reply.changes += DeployChanges.lines(from: world.catalogue, to: catalogue)
    let draft = try session.publication().draft
    let obstacle = draft.reloadObstacle(paths, since: deployed, to: target, session.store)
    let (cost, mayReload) = try DeployForecast(paths: paths, changesGame: !paths.isEmpty, obstacle: obstacle)
      .cost(forcesReplacement: command.replace, console)
    reply.cost = cost
    let plan =
      DeployChanges.shortened(reply.changes)
      + ["\(cost.text)This restores version \(target.version), in \(root) and on all hosts."]
    guard try command.order.confirm(plan.joined(separator: "\n"), command: "deploy", console) else {
      reply.result = "nothing was changed"
      return reply
    }
    let signer = try session.unlock()
    console.say("restoring the files ...")
    try LocalNode.uninterrupted { () throws(Fault) in
      reply.notes = try restore(target)
      let (publication, built): (Publication, BuiltWorld)
      do throws(Fault) {
        publication = try session.publication()
        var measured = try session.measureBuild(publication)
        // The sources are not restored.
        if publication.hasNewProgram, let profile = earlier?.tree?.profile {
          measured = measured.completed(by: profile).describing(profile)
        }
        built = try session.build(publication, measured, catalogue: catalogue)
      } catch {
        var fault: Fault = error
        let state: String = (try? restore(deployed)) == nil ? "`mesh-ctl deploy --discard` restores" : "\(root) has"
        fault.notes += ["The game is unchanged, and \(state) its files."] + reply.notes
        throw fault
      }
      built.joins.forEach(console.say)
      console.sayRestrictions(of: built.world)
      try session.publish(built, publication, signer, mayReload: mayReload, previous: target.previous)
      (reply.applied, reply.version) = (true, built.world.version)
    }
    Trial.forgetErrors(in: session.store)
    return try session.finish(
      reply, "the files of version \(target.version) are live again, as version \(reply.version)")
  }

  func discard() throws(Fault) -> DeployReply {
    console.say("reading \(root) ...")
    let publication = try session.publication()
    guard let deployed = publication.deployed else {
      throw Fault(.deployBlocked, ["reason": "version \(world.version) was published without its files"])
    }
    var reply = DeployReply(version: world.version)
    let changes = DeployChanges(publication, from: world, to: world)
    (reply.changes, reply.result) = (changes.lines, "nothing was changed")
    guard !publication.isDeployed,
      try command.order.confirm("\(changes.text)\nThis undoes these changes in \(root).", command: "deploy", console)
    else { return reply }
    try LocalNode.uninterrupted { () throws(Fault) in reply.notes = try restore(deployed) }
    (reply.applied, reply.result) = (true, "\(root) has the files of version \(deployed.version) again")
    return reply
  }

  private func restore(_ release: Release) throws(Fault) -> [String] {
    let installer = ReleaseInstaller(
      session.store, root: root, interConfiguration: session.inter, includesProgram: true)
    return try installer.restore(release).map { ["The replaced files are kept in \($0)."] } ?? []
  }
}
