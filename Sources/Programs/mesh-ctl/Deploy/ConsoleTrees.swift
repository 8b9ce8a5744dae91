import Configuration
import Control
import HomeHost
import KeyStore

/// With failover of home, these are the only ways between the tree that people edit and the one that the servers run from.
extension Console {
  /// Shows what other candidates have deployed, and brings it into this host's tree. False after a dry run that
  /// has left the tree outdated.
  func updateTree(_ order: OrderOptions, command: String) throws(Fault) -> Bool {
    guard let trees = try homeTrees() else { return true }
    let update = try TreeUpdate(trees)
    guard !update.isEmpty else { return true }
    let collisions: [String] = update.collisions.map { "keep your version, in place of the deployed one: " + $0 }
    let plan: [String] =
      ["First, \(trees.workspace) gets what was deployed on other hosts. Your own edits stay."]
      + (update.lines + collisions).map { "  " + $0.printable(limit: 400) }
    guard try order.confirm(plan.joined(separator: "\n"), command: command, self) else { return false }
    try LocalNode.uninterrupted { () throws(Fault) in
      if let kept = try update.apply() { say("The other versions of these files are kept in \(kept).") }
    }
    return true
  }

  /// At home: gives this host's tree to the servers of all candidates. An outdated tree would undo other hosts' deploys.
  func shareTree() throws(Fault) {
    guard let trees = try homeTrees() else { return }
    guard try TreeUpdate(trees).isEmpty else {
      return say("note: \(trees.workspace) lacks other hosts' deploys, so its edits count only after `mesh-ctl deploy`")
    }
    do throws(Fault) {
      // All three hosts would be unable to serve.
      _ = try HomeGame(root: trees.workspace, ports: setup().settings.home.ports)
      try trees.share(at: now)
    } catch var fault {
      fault.notes.append("The login-server and the char-server do not have the edits of \(trees.workspace) yet.")
      throw fault
    }
  }

  /// A host whose copy does not run cannot become home, and so could never deploy the repair. False after a dry run.
  func repairServers(_ order: OrderOptions, command: String) throws(Fault) -> Bool {
    // A node that has just started cannot serve either, but has no problem.
    guard let trees = try homeTrees(), trees.isReady, try ownCandidate()?.canServe == false,
      try homeStatus().home?.problems.isEmpty == false
    else { return true }
    let plan: String = "This host cannot run rAthena's servers. First, they get the files of \(trees.workspace)."
    guard try updateTree(order, command: command), try order.confirm(plan, command: command, self) else { return false }
    try trees.serveWorkspace(at: now)
    // A host whose servers have failed rests for a minute. If it stays unfit, the next step names the cause.
    _ = Polling.wait(upTo: .seconds(90), every: .milliseconds(500)) {
      guard let reply = try? homeStatus(), let host = try? ownCandidate(), host.canServe else { return false }
      return reply.isServing || host.role == .replica
    }
    return true
  }

  /// At home: the operator's tree with its unfinished work, unless that lacks other hosts' deploys.
  func currentTree() throws(Fault) -> String {
    if let trees = try homeTrees(), try !TreeUpdate(trees).isEmpty { return trees.served }
    return try PrivateFile.whole(setup().settings.operatorTree)
  }

  /// Nil unless this host is a home candidate.
  func ownCandidate() throws(Fault) -> HomeStatus.Host? {
    let status: StatusReply = try connect().ask(StatusRequest())
    return status.home?.hosts.first { $0.host.id == status.own.id }
  }

  private func homeTrees() throws(Fault) -> HomeTrees? {
    let settings: Settings = try setup().settings
    return settings.home.isEnabled ? try HomeTrees(settings, nodeFolder: nodeDirectory) : nil
  }
}
