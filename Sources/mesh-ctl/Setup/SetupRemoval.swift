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
  let steps: [String]

  init(_ command: SetupCommand, _ node: LocalNode, _ console: Console) throws(Fault) {
    (self.node, self.console, restarts) = (node, console, !command.noRestart)
    let files = node.keyring.files
    root = try node.tree(command.root)
    let stop = "Stop the node" + (node.service.usesSystemd ? " and disable its unit" : "")
    let isHome = files.hasNetwork ? try files.certificate().roles.contains(.bridge) : true
    guard let root, isHome else {
      home = nil
      let edits = try root.map(HostTree.removal)?.files.map { "Remove the mesh's lines from \($0.path)" } ?? []
      steps = edits.isEmpty && node.service.status == nil ? [] : [stop] + edits
      return
    }
    let tree = try HomeTree(root: root, managesServers: restarts)
    home = tree
    guard tree.usesMesh || node.settings.bridge.isEnabled || node.service.status != nil else {
      steps = []
      return
    }
    let file = node.settings.bridge.passwordFile
    try tree.check(password: file.isEmpty ? "" : try RathenaWriteCommand.knownPassword(file) ?? "")
    steps =
      ["Move all shards to this machine", stop + ". This saves and disconnects all players"]
      + (try tree.removal().steps) + ["Restore the server account's password in the login database"]
      + (restarts ? ["Restart login-server and char-server, and start the map-server"] : [])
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
    try bringShardsHome()
    try LocalNode.uninterrupted { () throws(Fault) in
      try SetupRemoval.restore(home, running: home.servers.installed, node, node.configuration)
    }
    var notes = [kept, "On each other host, run:  mesh-ctl setup --undo"]
    if !restarts { notes.insert("Restart login-server and char-server, and start the map-server.", at: 0) }
    if try ExtensionBuild.isBuilt(in: home.root) {
      notes.append("The extension stays, and does nothing without the mesh.")
    }
    return ("rAthena is back to plain operation", notes)
  }

  /// The configuration changes last, so that an interrupted run still finds the tree.
  static func restore(
    _ tree: HomeTree, running servers: [GameServers.Server], _ node: LocalNode, _ configuration: NodeConfigurationFile
  ) throws(Fault) {
    try node.service.stopAndDisable()
    try tree.apply(tree.removal(), running: servers)
    var configuration = configuration
    configuration.removeGame()
    try configuration.write()
  }

  /// Players on other hosts would keep playing without a bridge, and their saves would never arrive.
  private func bringShardsHome() throws(Fault) {
    guard let own = node.service.status?.own.id, node.settings.bridge.isEnabled else { return }
    let members = (try console.connect().ask(.members) as MembersReply).members
    let others = Set(members.filter { !$0.isSelf && $0.state == .alive }.map(\.id))
    guard !others.isEmpty else { return }
    func isAway(_ shard: MapsReply.Shard) -> Bool { shard.owner.map { others.contains($0.id) } ?? false }
    let away = (try console.connect().ask(.shards(.maps)) as MapsReply).shards.filter(isAway)
    guard !away.isEmpty else { return }
    console.say("moving \(Plural.of(away.count, "shard")) to this machine ...")
    defer {
      for shard in away {
        let request: ControlRequest = .shards(
          shard.pinned.map { .pin(map: shard.name, host: $0.id) } ?? .unpin(map: shard.name))
        if (try? console.connect().ask(request, for: PinReply.self)) == nil {
          console.say("note: the shard \(shard.name.printable()) may still be pinned to this machine")
        }
      }
    }
    for shard in away { _ = try console.connect().ask(.shards(.pin(map: shard.name, host: own)), for: PinReply.self) }
    try node.wait(for: "the shards to move", upTo: .seconds(300), .shards(.maps)) { (reply: MapsReply) in
      reply.shards.first(where: isAway).map {
        "\($0.name) is on \($0.owner?.shown ?? ""); stop that host's node instead"
      }
    }
  }
}
