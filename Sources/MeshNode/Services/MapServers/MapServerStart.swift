import Control
import EventLoop
import GameFiles
import GameLogs
import GameSQL
import Glibc
import Hashing
import KeyStore
import NodeRuntime
import RathenaMapHost
import RathenaProtocol
import RathenaTree
import WorldData

/// What is done on the pool before a map-server is started: everything that a start needs is looked at, then written.
struct MapServerStart: Sendable {
  enum Outcome: Sendable {
    /// `folder`: the shard's own. `report`: where `mesh-sandbox` names the fork.
    case ready(ChildPlan, SandboxStatus, folder: String, report: String?)
    case portTaken
    case refused(Fault)
  }

  let server: MapServer
  let wish: MapServerWish
  let login: MapServerLogin
  let place: MapServerPlace
  let tree: MapServerTree
  let sandbox: MapServerSandbox
  /// Of the active world, and of the one that follows: what is the host's may already be that one's.
  let wantedTree: WorldTree?
  let nextTree: WorldTree?
  let worldMaps: [WorldMap]
  /// This machine is the operator's own (trust class 0).
  let isOperators: Bool
  /// Nil: the node's own.
  let timeZone: GameTimeZone?
  /// Home's `console_msg_log`.
  let consoleLog: UInt8
  /// Nil: the map-server connects to the tree's database itself.
  let proxy: Result<ProxyPorts, Fault>?

  func prepare(forks: Bool) -> Outcome {
    do throws(Fault) {
      let (rathena, reading) = try check()
      // A map-server that cannot listen would only say so on its console.
      guard !ServerPort.isTaken(server.port, at: 0x7f00_0001) else { return .portTaken }
      // First: whatever happens to the rest, no later process has this number.
      try place.keep(server.process)
      guard let name = ShardName(wish.name) else {
        throw Fault(.mapServerRefused, ["reason": "`\(wish.name.printable(limit: 40))` is no name of a shard"])
      }
      let folder: String = "\(place.folder)/\(name)"
      let report: String? = forks ? folder + "/process" : nil
      unlink(folder + "/process")
      let role: MapServerSandbox.Role = report.map { .fork(place.template, report: $0) } ?? .alone
      var (plan, status) = try launch(rathena, in: folder, as: role, hasOtherShards: !maps.elsewhere.isEmpty)
      plan.environment?.append("ATHENA_MESH_DATA=" + MapServerStart.dataDigest(of: reading.files.rules).hex)
      return .ready(plan, status, folder: folder, report: report)
    } catch {
      return .refused(error)
    }
  }

  /// Covers the databases and settings, from which `OnInit` may compute values. The extension treats a change like an
  /// edit of the scripts.
  private static func dataDigest(of rules: TreeListing?) -> Digest {
    let files: [TreeListing.File] = (rules?.files ?? []).filter { file in
      ["conf/", "db/", "sql-files/"].contains(where: file.path.hasPrefix)
        && ReloadableDatabase(path: file.path)?.isText != true
    }
    return Digest(ofFile: Array(files.map { "\($0.path) \($0.check)\n" }.joined().utf8))
  }

  /// Throws unless the tree is the world's, and has the wished maps.
  func check() throws(Fault) -> (rathena: MapServerPlace.Installation, reading: MapServerTree.Reading) {
    let rathena = try place.installation(deployed: tree.deployedRoot)
    try MapServerStart.checkProgram(rathena.programPath)
    if let flaw = try tree.builtExtension.program(in: rathena.root).flaw {
      throw Fault(
        .mapServerRefused, ["reason": "its program " + flaw], at: rathena.programPath,
        notes: [
          "At home, run `mesh-ctl setup --extension`. On a host with its own build, repeat `mesh-ctl join`.",
          "With failover of home, run `mesh-ctl rathena write DIR --extension` there, rebuild, and deploy.",
        ])
    }
    return (rathena, try checkTree(rathena.root))
  }

  /// Writes the map-server's files into its folder.
  func launch(
    _ rathena: MapServerPlace.Installation, in folder: String, as role: MapServerSandbox.Role, hasOtherShards: Bool
  ) throws(Fault) -> (plan: ChildPlan, status: SandboxStatus) {
    let access = try proxy.map { ports throws(Fault) in ProxyAccess(ports: try ports.get(), token: login.password) }
    let stock = try ServerConfiguration(inter: rathena.interConfiguration, of: rathena.root)
    try checkDatabase(stock, rathena.root)
    try PrivateFile.makeFolder(folder)
    let view = try TreeView.make(
      of: rathena.root, in: folder + "/tree", scripts: [MapServerConfiguration.startFile(in: folder)],
      interConfiguration: rathena.interConfiguration.hasPrefix("/") ? rathena.interConfiguration : "")
    let logs = view == rathena.root ? nil : try place.spool.attach(view, consoleLog: consoleLog)
    let configuration = try write(rathena, stock, access, logs: logs?.mapText ?? "", to: folder)
    var (plan, status) = try sandbox.plan(
      root: rathena.root, view: view, folder: folder, spool: place.spool.folder,
      arguments: configuration.arguments + (logs?.arguments ?? []), role: role)
    plan.environment = announcingExtension(in: plan.environment, hasOtherShards) + (access?.environment ?? [])
    if let root = tree.deployedRoot { plan.environment?.append("ATHENA_MESH_DEPLOYED=" + root) }
    if place.hasPrivateDatabase { plan.environment?.append("ATHENA_MESH_PRIVATE_DATABASE=1") }
    if isOperators { plan.environment?.append("ATHENA_MESH_TRUSTED=1") }
    if let timeZone {
      plan.environment?.removeAll { $0.hasPrefix("TZ=") }
      plan.environment?.append(try HomeFiles.variable(for: timeZone, in: configuration.folder))
    }
    return (plan, status)
  }

  /// Nil stands for the node's own environment.
  private func announcingExtension(in environment: [String]?, _ hasOtherShards: Bool) -> [String] {
    let (version, otherShards) = (ExtensionState.variable + "=", ExtensionState.otherShardsVariable + "=")
    return (environment ?? Environment.variables.map { "\($0)=\($1)" }.sorted()).filter {
      !$0.hasPrefix(version) && !$0.hasPrefix(otherShards)
    }
      + [version + String(ExtensionState.version), PlayFrame.offer]
      + (hasOtherShards ? [otherShards + "1"] : [])
  }

  private var maps: ShardMaps {
    ShardMaps(loaded: wish.maps, among: worldMaps, instanceMaps: wantedTree?.instanceMaps ?? [])
  }

  private static func checkProgram(_ path: String) throws(Fault) {
    var status = stat()
    guard stat(path, &status) == 0, status.st_mode & S_IFMT == S_IFREG else {
      throw Fault(
        .mapServerRefused, ["reason": "there is no program \(path)"], at: path,
        notes: ["Build it there: ./configure && make server"])
    }
    guard access(path, X_OK) == 0 else {
      throw Fault(
        .mapServerRefused, ["reason": "\(path) may not be run by user \(geteuid())"], at: path,
        notes: ["ls -l \(path)"])
    }
  }

  private func checkTree(_ root: String) throws(Fault) -> MapServerTree.Reading {
    let reading = try tree.read()
    var own = reading.files
    if tree.deployedRoot == nil { own.profile = tree.build.profileForStart() }
    if let difference = own.mismatch(withActive: wantedTree, next: nextTree) {
      throw Fault(.worldTree, ["reason": difference.sentence], at: "\(root)/\(difference.path)")
    }
    let missing = wish.maps.filter { name in MapName(name).map { !reading.maps.contains($0) } ?? true }
    guard missing.isEmpty else {
      let shown = missing.prefix(5).joined(separator: ", ") + (missing.count > 5 ? " …" : "")
      throw Fault(
        .mapServerRefused, ["reason": "\(Plural.of(missing.count, "map")) of \(wish.name) in no map cache: \(shown)"],
        at: root + "/db",
        notes: ["mesh-ctl world map-cache writes the cells of the active world as a map cache, for db/import."])
    }
    return reading
  }

  /// A map-server writes past the char-server into a database, and whoever has the machine has its password. So nobody else's
  /// machine may use the operator's.
  private func checkDatabase(_ configuration: ServerConfiguration, _ root: String) throws(Fault) {
    guard !isOperators, let line = configuration.databasesElsewhere.first else { return }
    throw Fault(
      .mapServerRefused,
      ["reason": "its database is on another machine, and this one is not the operator's (\(line.key): \(line.value))"],
      at: line.place,
      notes: [
        "Use a local database: mesh-ctl rathena write \(root) --map-host --database 127.0.0.1/ragnarok"
          + " --database-password-file FILE. Only hosts admitted with --class 0 may use a remote database."
      ])
  }

  private func write(
    _ rathena: MapServerPlace.Installation, _ stock: ServerConfiguration, _ access: ProxyAccess?, logs: String,
    to folder: String
  ) throws(Fault) -> MapServerConfiguration {
    let configuration = MapServerConfiguration(
      server: server, maps: maps,
      charLinkPort: place.charLinkPort, login: login, folder: folder,
      interConfiguration: rathena.interConfiguration)
    try MapServerPlace.write(configuration.mapText + logs, to: configuration.mapFile)
    try MapServerPlace.write(configuration.interText + (access?.interText ?? ""), to: configuration.interFile)
    let scripts = configuration.startText(like: ShopTables(stock))
    try MapServerPlace.write(scripts, to: configuration.startFile)
    return configuration
  }
}
