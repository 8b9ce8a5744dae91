import Configuration
import Control
import HostSetup
import KeyStore
import RathenaTree
import SecureChannel
import Wire

/// `mesh-ctl setup --undo`, at home or on another host.
struct SetupRemoval: SetupPlan {
  private let node: LocalNode
  private let console: Console
  private let root: String?
  /// `nil` on other hosts.
  private let home: HomeTree?
  private let restarts: Bool
  private let discardsWaiting: Bool
  let steps: [String]

  init(_ command: SetupCommand, _ node: LocalNode, _ console: Console) throws(Fault) {
    (self.node, self.console, restarts) = (node, console, !command.noRestart)
    discardsWaiting = command.discardWaiting
    let files = node.keyring.files
    root = try node.tree(command.root)
    let stop = "Stop the node" + (node.service.usesSystemd ? " and disable its unit" : "")
    let isHome = files.hasNetwork ? try files.certificate().roles.contains(.bridge) : true
    let conflicts = try node.conflicts(root: root)
    guard let root, isHome else {
      try Obstacles(conflicts.ofFolders(directory: node.directory, node.settings)).requireNone()
      home = nil
      let edits = try root.map(HostTree.removal)?.files.map { "Remove the mesh's lines from \($0.path)" } ?? []
      steps = edits.isEmpty && node.service.status == nil ? [] : [stop] + edits
      return
    }
    let tree = try HomeTree(
      root: root, managesServers: restarts, units: node.service.serverUnits, sharesLogin: command.sharedLogin)
    home = tree
    guard tree.usesMesh || node.settings.bridge.isEnabled || node.service.status != nil else {
      steps = []
      return
    }
    let claims = try GameClaims(of: root, servers: tree.servers.installed)
    try Obstacles(conflicts.ofNode(in: node.directory, node.settings, claims)).requireNone()
    let file = node.settings.bridge.passwordFile
    try tree.check(password: file.isEmpty ? "" : try RathenaWriteCommand.knownPassword(file) ?? "")
    var loss: [String] = ["Give up any saves, items, zeny and companions that the node keeps for players"]
    if !command.discardWaiting {
      let waiting = try WaitingValue.ask(console)
      try waiting?.requireNone()
      loss = waiting == nil ? [loss[0] + ". They cannot be checked while no bridge serves here"] : []
    }
    let restart =
      ["Restart \(tree.servers.restartedNames), and start the map-server"]
      + conflicts.loginSteps(claims, isShared: tree.servers.sharesLogin)
    steps =
      loss + [
        "Move all shards to this machine", stop + ". This saves and disconnects all players",
        node.service.status == nil
          ? "Close all @autotrade shops. To keep them, start the node first" : "Hand the @autotrade shops to rAthena",
      ]
      + (try tree.removal().steps) + ["Restore the server account's password in the login database"]
      + (try tree.bootEntries?.steps(toBeOn: true) ?? []) + (restarts ? restart : [])
  }

  func apply() throws(Fault) -> (result: String, notes: [String]) {
    let kept = "Keys and data stay in \(node.directory)."
    guard let home else {
      try node.service.stopAndDisable()
      try root.map(HostTree.removal)?.write()
      var configuration = node.configuration
      configuration.removeGame()
      try configuration.write()
      return ("this host has stopped", [kept, "Its certificate is valid until the operator revokes it."])
    }
    var notes = try switchBack(home) + [kept, "On each other host, run:  mesh-ctl setup --undo"]
    try SharedLogin.unmark(home.root)
    if !restarts { notes.insert("Restart \(home.servers.restartedNames), and start the map-server.", at: 0) }
    notes.append(
      "The extension stays, and does nothing without the mesh. To remove it:  "
        + "mesh-ctl rathena write \(Quoting.shell(home.root)) --extension --remove")
    return ("rAthena is back to plain operation", notes)
  }

  /// Returns notes for the operator.
  private func switchBack(_ home: HomeTree) throws(Fault) -> [String] {
    let shards = try HomeShards(root: home.root, node, console)
    let isServing = node.service.status != nil && node.settings.bridge.isEnabled
    var (current, notes): ([String], [String]) = ([], [])
    let pinned = isServing ? shards.pin() : []
    if isServing {
      do throws(Fault) {
        // The saves of players on other hosts would never arrive, and their shops are not in home's database.
        try shards.waitUntilOwned()
        if !discardsWaiting { try WaitingValue.ask(console)?.requireNone() }
      } catch {
        shards.restorePins(pinned)
        throw error
      }
      current = shards.current()
    }
    if current.count < shards.ids.count, isServing {
      let count = Plural.of(shards.ids.count - current.count, "shard")
      notes.append("warning: this machine did not serve \(count), whose @autotrade shops stay closed")
    }
    console.say("switching to plain rAthena ...")
    try LocalNode.uninterrupted { () throws(Fault) in
      if isServing { shards.closeGame() }
      // A round of merged saves can last a minute. Rejected saves never get fewer.
      if isServing, !console.awaitLastSaves(patience: .seconds(discardsWaiting ? 15 : 90)), !discardsWaiting {
        shards.restorePins(pinned)
        // Only a restart opens the game again.
        try node.service.stop()
        try node.service.start(afterChangesTo: [])
        throw Fault(
          .setupBlocked, ["reason": "the players' last saves do not reach the database", "command": "setup"],
          notes: [
            "The game stays on the mesh, which keeps them. `mesh-ctl status` shows the cause.",
            "Repeat the command later, or add --discard-waiting.",
          ])
      }
      // The game is closed by now, so a failed request no longer stops the command.
      notes += (try? WaitingValue.ask(console))?.warnings ?? [WaitingValue.uncheckedWarning]
      shards.restorePins(pinned)
      try SetupRemoval.restore(home, running: home.servers.installed, node, node.configuration) {
        if home.usesMesh, let note = shards.returnShops(of: current) { notes.append(note) }
      }
    }
    return notes
  }

  /// `whileStopped` runs when no map-server does. The configuration changes last, so that an interrupted run still finds
  /// the tree.
  static func restore(
    _ tree: HomeTree, running servers: [GameServers.Server], _ node: LocalNode, _ configuration: NodeConfigurationFile,
    whileStopped: () -> Void
  ) throws(Fault) {
    try node.service.stopAndDisable()
    whileStopped()
    try tree.apply(tree.removal(), running: servers)
    var configuration = configuration
    configuration.removeGame()
    try configuration.write()
  }
}
