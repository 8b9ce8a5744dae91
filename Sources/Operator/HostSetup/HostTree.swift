package import Configuration
package import Control
import KeyStore
package import RathenaTree

/// The game on a host other than home: its copy of the rAthena tree, and the private database that the node runs for it.
/// `join` knows the game's files only through this type.
package struct HostTree {
  package let root: String
  /// The tree is a plain copy of home's.
  package let hasHomesPasswords: Bool
  private let databasePort: UInt16
  /// The node fetches the whole tree, with the map-server program.
  package let isReceived: Bool
  private let wishes: ImportPlan.Wishes
  private let editSteps: [String]
  private let extensionBuild: ExtensionBuild?

  /// Checks the tree and plans the changes.
  ///
  /// - Parameter newPassword: for the database, unless the tree has one for it.
  package init(root: String, isReceived: Bool, settings: Settings, newPassword: String)
    throws(Fault)
  {
    (self.root, self.isReceived) = (root, isReceived)
    if !isReceived {
      try TreeFiles.requireTree(root)
      try TreeCheck(root: root, machine: .mapHost, bridge: nil, settings: settings)
        .demand([.version, .syntax], command: "join")
    }
    guard PrivateTables.isMariaDBInstalled else {
      throw Fault(
        .setupBlocked, ["reason": "map-servers need MariaDB, which is not installed", "command": "join"],
        notes: ["To install it:  apt-get install mariadb-server-core mariadb-client-core"])
    }
    guard try !GameServers(root: root).isRunning(.char) else {
      throw Fault(
        .setupBlocked, ["reason": "a char-server runs from \(root)", "command": "join"],
        notes: ["Give this host a tree of its own. Its database settings will be replaced."])
    }
    hasHomesPasswords = (try? CharServerSettings(of: root))?.managedPassword != nil
    // Map-servers use the ports from two above this one.
    let usual = Int(settings.network.ports.first) + (settings.network.ports.first < 55_000 ? 10_000 : -10_000)
    databasePort = UInt16(settings.supervisor.databasePort == 0 ? usual : settings.supervisor.databasePort)
    let inter = settings.supervisor.interConfiguration
    let password =
      isReceived
      ? try? PrivateTables.password(of: root, interConfiguration: inter, port: databasePort)
      : try PrivateTables(of: root, interConfiguration: inter, port: databasePort).password
    var wishes = ImportPlan.Wishes()
    (wishes.machine, wishes.interConfiguration) = (.mapHost, inter)
    wishes.database = ImportPlan.Database(
      host: "127.0.0.1", port: databasePort, name: PrivateTables.database, user: PrivateTables.user,
      password: password ?? newPassword)
    self.wishes = wishes
    editSteps =
      isReceived
      ? ["Download the game to \(root), and run the operator's map-server program and its updates in a sandbox"]
      : try ImportPlan(wishes, root: root).files.map {
        "Edit \(root)/\($0.path): \(Plural.of($0.difference.count, "line")) for this host"
      } + ["Let the operator's deploys replace the scripts, game data and game settings in \(root)"]
    extensionBuild = isReceived ? nil : try ExtensionBuild(root: root)
    if let obstacle = try extensionBuild?.obstacle() {
      throw obstacle.fault(
        .setupBlocked, command: "join", alternative: "To use home's map-server, repeat the command without --rathena.")
    }
  }

  /// The node must be restarted after a change to one of these.
  package var startupFiles: [String] {
    (["conf/import/inter_conf.txt"] + (isReceived ? [] : ["map-server"])).map { "\(root)/\($0)" }
  }

  package var steps: [String] {
    (extensionBuild.map { [$0.step] } ?? [])
      + editSteps
      + ["Let the node run a private MariaDB server on 127.0.0.1:\(databasePort), and map-servers from \(root)"]
  }

  package func apply(to configuration: inout NodeConfigurationFile) throws(Fault) {
    try extensionBuild?.run()
    if isReceived { try ReceivedTree.create(at: root) }
    try ImportPlan(wishes, root: root).write()
    configuration.set("supervisor.receive", isReceived ? "everything" : "rules")
    configuration.set("supervisor.rathena_dir", text: root)
    configuration.set("supervisor.database_port", "\(databasePort)")
  }

  /// Whether map-servers can use the database, once the node runs.
  package func verifyDatabase(_ settings: Settings, log: String) throws(Fault) {
    let check = TreeCheck(root: root, machine: .mapHost, bridge: nil, settings: settings)
    var finding: Finding?
    let isUsable = Polling.wait(upTo: .seconds(120), every: .milliseconds(500)) {
      finding = check.findings([.shops]).first
      return finding?.status == .ok
    }
    guard !isUsable else { return }
    let profile = DatabaseProfile(blocking: settings.node.dataDirectory + "/database")
    throw Fault(
      .privateDatabaseDown, ["reason": profile?.sentence ?? finding?.sentence ?? ""], evidence: finding?.evidence ?? [],
      notes: [profile?.advice ?? "The node's log has the cause: \(log)"])
  }

  /// The changes that remove the mesh from a host's tree.
  package static func removal(from root: String) throws(Fault) -> ImportPlan {
    var wishes = ImportPlan.Wishes()
    (wishes.machine, wishes.removes) = (.mapHost, true)
    return try ImportPlan(wishes, root: root)
  }
}
