package import Configuration
package import Control
import KeyStore
package import RathenaTree

/// Switches home's rAthena between plain operation and the mesh: its settings, its server account and its processes.
/// Each step can be repeated.
package struct HomeTree {
  /// The servers read these only at startup.
  private static let startupFiles: [String] = [
    "conf/import/char_conf.txt", "conf/import/packet_conf.txt", "conf/subnet_athena.conf",
    "conf/import/mesh_char_conf.txt", "conf/import/mesh_packet_conf.txt",
  ]

  package let root: String
  package let servers: GameServers
  package let charServer: CharServerSettings
  /// False: the operator starts and stops rAthena's servers.
  private let managesServers: Bool
  /// Nil unless the mesh starts rAthena's servers at boot.
  package let bootEntries: BootEntries?

  package init(root: String, managesServers: Bool, units: ServerUnits? = nil, sharesLogin: Bool = false) throws(Fault) {
    bootEntries = units != nil ? try BootEntries(of: root) : nil
    self.root = root
    self.managesServers = managesServers
    charServer = try CharServerSettings(of: root)
    servers = try GameServers(root: root, sharesLogin: sharesLogin, units: units)
  }

  package var usesMesh: Bool { charServer.managedPassword != nil }

  /// Finds what would make the switch fail, before anything changes.
  package func check(password: String) throws(Fault) {
    try ServerAccount(of: root).verify(orHolds: password, command: "setup")
    let advice = "Stop rAthena's servers and repeat the command with --no-restart. Then start them yourself."
    if managesServers, let unit = try servers.services().first(where: { bootEntries?.units.contains($0) != true }) {
      throw Fault(.setupBlocked, ["reason": "systemd runs rAthena (\(unit))", "command": "setup"], notes: [advice])
    }
    if managesServers { try servers.requireFreePorts(command: "setup") }
    if servers.sharesLogin, servers.initiallyRunning.contains(.login) {
      throw Fault(
        .setupBlocked, ["reason": "a login-server runs from \(root), which is to use another's", "command": "setup"])
    }
    if !managesServers, !usesMesh, let server = servers.initiallyRunning.first(where: { $0 == .char || $0 == .map }) {
      throw Fault(.setupBlocked, ["reason": "the \(server.rawValue) is running", "command": "setup"], notes: [advice])
    }
  }

  /// Only the first `setup` asks for rights.
  package func missingRights(_ settings: Settings) throws(Fault) -> [DatabaseRights.Lack] {
    guard !usesMesh else { return [] }
    let inter = settings.supervisor.interConfiguration
    return try DatabaseRights(of: root, interConfiguration: inter, sharesLogin: servers.sharesLogin).lacks()
  }

  /// - Parameter hasRights: the shops' tables can be checked only with them.
  package func checkGame(_ settings: Settings, hasRights: Bool) throws(Fault) {
    if managesServers { try servers.requireSafeStop() }
    try treeCheck(settings).demand(hasRights ? [.version, .syntax, .shops] : [.version, .syntax], command: "setup")
    guard servers.installed.contains(.map) else {
      throw Fault(.setupBlocked, ["reason": "\(root) has no map-server; build it first", "command": "setup"])
    }
  }

  package func warnings(_ settings: Settings) -> [String] {
    treeCheck(settings).warnings([
      .account, .address, .bridge, .extension, .public, .shops, .sockets, .subnet, .syntax, .tables, .version,
    ])
  }

  private func treeCheck(_ settings: Settings) -> TreeCheck {
    TreeCheck(root: root, machine: .home, bridge: nil, settings: settings)
  }

  /// The edits for the mesh, or those for plain rAthena.
  package struct Edits {
    fileprivate let imports: ImportPlan
    fileprivate let subnets: SubnetEdit
    fileprivate let restores: Bool

    package var steps: [String] {
      imports.files.map { "Edit \($0.path): \($0.difference.joined(separator: ", "))" }
        + subnets.files.map { "Edit \($0): \(restores ? "restore" : "comment out") the subnet line for 127.0.0.0/8" }
    }
  }

  package func edits(_ addresses: HomeAddresses, password: String, passwordFile: String) throws(Fault) -> Edits {
    var wishes = ImportPlan.Wishes()
    (wishes.bridge, wishes.password) = ("127.0.0.1", (password, passwordFile))
    (wishes.charAddress, wishes.charServerAddress) = (addresses.charAddress, addresses.charServer.host)
    return Edits(
      imports: try ImportPlan(wishes, root: root),
      subnets: try SubnetEdit(of: root, charServer: addresses.charServer.host), restores: false)
  }

  package func removal() throws(Fault) -> Edits {
    var wishes = ImportPlan.Wishes()
    wishes.removes = true
    return Edits(
      imports: try ImportPlan(wishes, root: root), subnets: try SubnetEdit(of: root, charServer: nil), restores: true)
  }

  /// Applies the edits and leaves the `wanted` servers running with them. A map-server that is not wanted is stopped.
  package func apply(_ edits: Edits, running wanted: [GameServers.Server]) throws(Fault) {
    // A unit would restart the map-server.
    let units: [String] = try bootEntries?.set(on: edits.restores) ?? []
    // The map-server goes first, so that the char-server receives its last saves.
    if managesServers, !wanted.contains(.map) { try servers.stop(.map) }
    if servers.sharesLogin, !edits.restores { try SharedLogin.mark(root) }
    try edits.imports.write()
    try edits.subnets.write()
    try ServerAccount(of: root).applyConfiguredPassword(command: "setup")
    guard managesServers else { return }
    for server in [GameServers.Server.char, .login] { try servers.stop(server, ifOlderThan: HomeTree.startupFiles) }
    if !units.isEmpty, !edits.restores { try NodeService.systemctl(["stop"] + units) }
    for server in wanted { try servers.start(server, isPlain: edits.restores) }
  }
}
