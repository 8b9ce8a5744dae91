package import Control
import Database
import Glibc
import KeyStore

/// What `rathena write` puts into the import files of a tree, and what is left for a person to do.
package struct ImportPlan: Sendable {
  package struct Wishes: Sendable {
    package var machine = TreeCheck.Machine.home
    /// Where the bridge is: elsewhere, or `TreeCheck.here`. `nil`: as an earlier run was told, otherwise here.
    package var bridge: String?
    /// The loopback address of the char-server. `nil`: as an earlier run has set it, otherwise `TreeCheck.here`.
    package var charServerAddress: String?
    /// What players are told of the char-server.
    package var charAddress: String?
    /// Between the servers; and the file that it stands in.
    package var password: (text: String, file: String)?
    package var database: Database?
    package var mapAddress: String?
    /// Further lines of the inter configuration. A key without a value is taken out.
    package var interSettings: [(key: String, value: String?)] = []
    /// An NPC script that map-servers are to load.
    package var script: String?
    /// The value of `supervisor.inter_config`.
    package var interConfiguration: String = ""
    /// Take everything out again.
    package var removes = false

    package init() {}
  }

  /// Where map-servers write what does not go through the char-server.
  package struct Database: Sendable {
    package static let stockPort: UInt16 = 3_306

    package var host: String
    package var port: UInt16
    package var name: String
    package var user: String
    package var password: String

    package init(host: String, port: UInt16, name: String, user: String, password: String) {
      self.host = host
      self.port = port
      self.name = name
      self.user = user
      self.password = password
    }
  }

  /// Only those that change.
  package private(set) var files: [ImportFile] = []
  /// A line each.
  package private(set) var steps: [String] = []
  private let root: String

  package init(_ wishes: Wishes, root: String) throws(Fault) {
    self.root = root
    try TreeFiles.requireTree(root)
    var charFile = try ImportFile("conf/import/char_conf.txt", of: root)
    var packetFile = try ImportFile("conf/import/packet_conf.txt", of: root)
    var interFile = try ImportFile("conf/import/inter_conf.txt", of: root)
    var mapFile = try ImportFile("conf/import/map_conf.txt", of: root)
    if wishes.removes {
      if let password = charFile.formerValues("passwd").first {
        let lines = try ServerConfiguration("conf/char_athena.conf", of: root, dialect: .char).all("passwd")
        let own = lines.last { $0.value != password && $0.value != "p1" }
        steps.append("Restore the previous password in the login database\(own.map { " (\($0.place))" } ?? ""):")
        let previous = own == nil ? "'p1'" : "'PASSWORD'"
        try tellLoginServer((previous, "printf %s \(previous)"))
      }
      charFile.clear()
      packetFile.clear()
      interFile.clear()
      mapFile.clear()
    } else {
      let door = wishes.machine == .home ? wishes.bridge ?? TreeCheck.here : TreeCheck.here
      packetFile.add("allow", door == TreeCheck.here ? TreeCheck.loopbackRange : door)
      if wishes.machine == .home {
        let bridgeWasElsewhere = packetFile.formerValues("allow").contains {
          $0 != TreeCheck.here && $0 != TreeCheck.loopbackRange
        }
        try home(wishes, bridgeWasElsewhere: bridgeWasElsewhere, &charFile)
      }
      if let database = wishes.database { try use(database, wishes.interConfiguration, &interFile) }
      for (key, value) in wishes.interSettings { interFile.set(key, value) }
      if let address = wishes.mapAddress { mapFile.set("map_ip", address) }
      if let script = wishes.script { mapFile.set("npc", script) }
    }
    let servers: [(ImportFile, String, ConfigurationDialect)] = [
      (charFile, "char", .char), (packetFile, "packet", .plain), (interFile, "inter", .plain), (mapFile, "map", .map),
    ]
    for (file, server, dialect) in servers {
      files += try ImportReach(file, server: server, dialect: dialect, of: root).files.filter(\.isChanged)
    }
    for file in files { try file.requireReadable() }
    guard !files.isEmpty else { return }
    if wishes.machine == .home {
      steps.append("Restart login-server and char-server: they read these files only at startup.")
    }
    if !wishes.removes {
      steps.append("If the mesh runs map-servers here, restart them one at a time with:  mesh-ctl reload")
    }
  }

  /// Whether a value of `char_ip` can mean one machine. Names are not resolved.
  package static func isCharAddress(_ text: String) -> Bool {
    guard IPv4Range.number(text) != nil else { return Quoting.isPlain(text, or: ".-_") }
    if case .unusable = AddressScope(text) { return false }
    return true
  }

  private mutating func home(_ wishes: Wishes, bridgeWasElsewhere: Bool, _ file: inout ImportFile) throws(Fault) {
    let bound = file.formerValues("bind_ip").first
    let loopback = bound.flatMap { AddressScope($0) == .loopback ? $0 : nil }
    let isElsewhere = wishes.bridge != nil && wishes.bridge != TreeCheck.here
    if isElsewhere {
      // A bridge on another machine could not reach it there.
      if loopback != nil { file.set("bind_ip", nil) }
    } else if wishes.bridge != nil || (bound == nil && !bridgeWasElsewhere) {
      file.set("bind_ip", wishes.charServerAddress ?? loopback ?? TreeCheck.here)
    }
    if let address = wishes.charAddress { file.set("char_ip", address) }
    guard let password = wishes.password else { return }
    file.set("passwd", password.text)
    steps.append("Set the new password in the login database:")
    try tellLoginServer(passwordExpression(password))
    let place = isElsewhere ? " (a copy of it, with mode 0600)" : ""
    steps.append(
      "Add the file to the mesh configuration on the bridge\(place):  bridge.passwd_file: \(password.file)")
  }

  /// An SQL expression, for double quotes of the shell, that yields the password without showing it, and a
  /// command that prints it.
  private func passwordExpression(_ password: (text: String, file: String)) -> (sql: String, command: String) {
    let saved = (try? TreePath.content(password.file, in: ".")) ?? Array(password.text.utf8)
    if saved.split(separator: 0x0a) == [ArraySlice(password.text.utf8)], Quoting.isPlain(password.text, or: " _-.+/=") {
      let file = Quoting.shell(password.file)
      return ("'$(cat \(file))'", "tr -d '\\n' < \(file)")
    }
    let written = Quoting.shell(root + "/conf/import/char_conf.txt")
    let command = "sed -n 's/^passwd: //p' \(written) | tail -n 1 | tr -d '\\r\\n'"
    return ("UNHEX('$(\(command) | od -An -v -tx1 | tr -d ' \\n')')", command)
  }

  /// MySQL 9.6 has no MD5(), so the shell computes the hash.
  private mutating func tellLoginServer(_ value: (sql: String, command: String)) throws(Fault) {
    let account = try ServerAccount(of: root)
    steps.append(
      "  \(account.server.clientCommand) -e \"UPDATE \(Quoting.printedName(account.table))"
        + " SET user_pass = \(account.isHashed ? "'$(\(value.command) | md5sum | cut -c1-32)'" : value.sql)"
        + " WHERE userid = \(Quoting.printedString(account.user)) AND sex = 'S'\"")
  }

  private mutating func use(_ database: Database, _ interConfiguration: String, _ file: inout ImportFile) throws(Fault)
  {
    for prefix in ["map_server", "log_db"] {
      file.set("\(prefix)_ip", database.host)
      file.set("\(prefix)_port", "\(database.port)")
      file.set("\(prefix)_id", database.user)
      file.set("\(prefix)_pw", database.password)
      file.set("\(prefix)_db", database.name)
    }
    let server = MariaDBServer(host: database.host, port: database.port, database: database.name, user: database.user)
    let folder = Quoting.shell(root + "/sql-files")
    steps.append("If the database is new, create its tables:")
    steps.append("  cat \(folder)/main.sql \(folder)/logs.sql | \(server.clientCommand)")
    let inter = try ServerConfiguration(inter: ServerConfiguration.interFile(interConfiguration), of: root)
    steps += try StaticTables(of: root, inter: inter).steps(for: server)
  }

  /// What will change, as `diff` shows it.
  package var text: String {
    files.map { file in "\(root)/\(file.path)\n" + file.difference.map { "  \($0)\n" }.joined() }.joined()
  }

  package func write() throws(Fault) {
    for file in files { try file.write() }
  }
}
