import Control
import Glibc
import RathenaTree

/// The lab's copy of an rAthena tree. The given tree does not change, and no server of the lab uses its databases.
package struct LabTree {
  static let programs: [String] = ["login-server", "char-server", "map-server"]
  static let stockSchema: [String] = ["main", "logs", "web", "roulette_default_data"].map { "sql-files/\($0).sql" }
  /// Everything else is a link: sources and build options, and a fork's own folders.
  private static let copiedFolders: [String] = ["conf", "db", "npc", "sql-files"]
  private static let administrators: Int = 99

  package let root: String

  /// - Parameter folder: absolute. The copy is somewhere below it.
  package init(copying tree: String, into folder: String) throws(LabError) {
    let original: String
    do { original = try Paths.resolved(tree) } catch { throw LabError("\(tree): \(error)") }
    let view: String = try LabError.translating {
      try TreeFiles.requireTree(original)
      return try TreeView.make(
        of: original, in: folder, without: LabTree.programs + LabTree.copiedFolders + ["log"], interConfiguration: "")
    }
    root = view
    try LabCommand.demand(["mkdir", "-p", view + "/log", view + "/npc"], folder: folder)
    for program in LabTree.programs where access("\(original)/\(program)", F_OK) == 0 {
      try LabCommand.demand(["cp", "-p", "\(original)/\(program)", view], folder: folder)
    }
    // A copied link would lead the lab's edits to the operator's file. `cp -RL` fails at a link that leads nowhere.
    let folders: [String] = LabTree.copiedFolders.filter { access("\(original)/\($0)", F_OK) == 0 }
    let find: [String] = ["-C", original, "find", "-L"] + folders
    let action: [String] = [
      "-name", ".git", "-prune", "-o", "-type", "f", "-exec", "cp", "--parents", "--no-preserve=mode",
      "--preserve=timestamps", "-t", view, "{}", "+",
    ]
    try LabCommand.demand(find + action, folder: folder)
  }

  func has(_ path: String) -> Bool { access("\(root)/\(path)", R_OK) == 0 }

  /// Adds the lines to the end of the server's main file, because a tree may not read `conf/import`, or not read it last.
  func set(_ lines: [String], for server: String) throws(LabError) {
    try LabFiles.write("\n\(lines.joined(separator: "\n"))\n", to: "\(root)/conf/\(server)_athena.conf")
  }

  /// The files that a fork has added to `sql-files`, for the tables of its scripts. Subfolders hold upgrades and tools.
  package var ownSchema: [String] {
    let gameData: [String] = ["sql-files/item_db", "sql-files/mob_db", "sql-files/mob_skill_db", StaticTableDump.path]
    let paths: [String] = LabFiles.names(in: root + "/sql-files").sorted().map { "sql-files/\($0)" }
    return paths.filter { (path: String) -> Bool in
      path.hasSuffix(".sql") && !LabTree.stockSchema.contains(path) && !gameData.contains { path.hasPrefix($0) }
    }
  }

  /// Whether the map-server loads items and monsters from SQL.
  func usesSQLData() throws(LabError) -> Bool { try settings(of: "inter").isOn("use_sql_db", byDefault: false) }

  /// The administrators' group, or 0 if the tree lacks it. A map-server disconnects a player of an unknown group.
  package var playerGroup: Int {
    let entry: [Substring] = ["-", "Id:", "\(LabTree.administrators)"]
    let text: String = LabFiles.text(root + "/conf/groups.yml") + "\n" + LabFiles.text(root + "/conf/import/groups.yml")
    let lines: [Substring] = text.split(whereSeparator: \.isNewline)
    return lines.contains { $0.split(whereSeparator: \.isWhitespace).starts(with: entry) } ? LabTree.administrators : 0
  }

  /// Points all servers to one database on this machine, which has these tables.
  package func useDatabase(_ name: String, port: UInt16, tables: Set<String>) throws(LabError) {
    let addresses: [String] = GameDatabase.prefixes.flatMap { (prefix: String) -> [String] in
      [
        "\(prefix)_ip: 127.0.0.1", "\(prefix)_port: \(port)", "\(prefix)_id: \(LabDatabase.user)",
        "\(prefix)_pw: \(LabDatabase.password)", "\(prefix)_db: \(name)",
      ]
    }
    // The login-server's own files can override the inter configuration.
    for server in ["inter", "login"] {
      let configuration = try settings(of: server)
      // A table that the operator has renamed has its earlier name in `sql-files`.
      let renamed = configuration.lines.filter { (line: ServerConfiguration.Line) -> Bool in
        guard line.key.hasSuffix("_db") || line.key.hasSuffix("_table") else { return false }
        return tables.contains(line.value) && !tables.contains(configuration[line.key]?.value ?? "")
      }
      let names: [String] = renamed.map { "\($0.key): \($0.value)" }
      try set(names + addresses, for: server)
    }
  }

  /// Keeps the servers on this machine, and switches off every rule that would refuse the lab's players.
  package func admitPlayers(loginPort: UInt16, charAddress: String, charPort: UInt16) throws(LabError) {
    let both: [String] = ["console: off", "console_silent: 0", "login_port: \(loginPort)"]
    let login: [String] = [
      "bind_ip: 127.0.0.1", "use_MD5_passwords: no", "client_hash_check: off", "use_dnsbl: no",
      "group_id_to_connect: -1", "min_group_id_to_connect: -1",
    ]
    let char: [String] = [
      "bind_ip: \(charAddress)", "char_port: \(charPort)", "login_ip: 127.0.0.1", "userid: s1", "pincode_enabled: no",
      "char_maintenance: 0", "max_connect_user: -1",
    ]
    try set(both + login, for: "login")
    try set(both + char, for: "char")
    try set(["order: allow,deny"], for: "packet")
    unlink(root + "/conf/subnet_athena.conf")
    try set(["// A subnet would send players past the doors."], for: "subnet")
  }

  private func settings(of server: String) throws(LabError) -> ServerConfiguration {
    try LabError.translating { try ServerConfiguration("conf/\(server)_athena.conf", of: root, dialect: .plain) }
  }
}

extension LabError {
  /// Reports any error of `body` as one of the lab.
  static func translating<Value>(_ body: () throws -> Value) throws(LabError) -> Value {
    do {
      return try body()
    } catch {
      throw LabError((error as? Fault)?.sentence ?? "\(error)")
    }
  }
}
