import ArgumentParser
import Configuration
import Control
import HostSetup
import KeyStore
import RathenaTree
import SecureChannel
import Wire

struct RathenaCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "rathena", abstract: "Check or configure an rAthena tree, or start its servers.",
    discussion: """
      Only `write --extension` changes the sources: it edits src/custom and adds to src/map. See docs/your-server.md.

        mesh-ctl rathena check /srv/rathena
        mesh-ctl rathena write /srv/rathena --char-ip 198.51.100.4
      """,
    subcommands: [
      RathenaCheckCommand.self, RathenaWriteCommand.self, RathenaCopyRulesCommand.self, RathenaStartCommand.self,
    ])
}

/// Which machine it is about.
struct TreeOptions: ParsableArguments {
  @Argument(help: ArgumentHelp("The root folder of the rAthena tree.", valueName: "folder"))
  var root: String

  @Flag(name: .long, help: "Only map-servers run here, started by this machine's node.")
  var mapHost = false

  @Option(
    name: .long,
    help: ArgumentHelp(
      "The bridge's IPv4 address if it runs on another machine, or 127.0.0.1 if it runs here.",
      valueName: "address"))
  var bridge: String?

  var machine: TreeCheck.Machine { mapHost ? .mapHost : .home }

  /// Without a slash at its end: it stands in commands and messages.
  var folder: String { root.count > 1 && root.last == "/" ? String(root.dropLast()) : root }

  func validate() throws {
    guard let bridge else { return }
    guard IPv4Range.number(bridge) != nil else { throw ValidationError("--bridge must be an IPv4 address.") }
    guard !mapHost else {
      throw ValidationError("--bridge applies to the char-server, which a map host does not have.")
    }
  }
}

struct RathenaCheckCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "check", abstract: "Find problems in an rAthena tree and show how to fix them.",
    discussion: """
        mesh-ctl rathena check /srv/rathena              where login- and char-server run
        mesh-ctl rathena check /srv/rathena --map-host   where only the mesh's map-servers run

      Changes nothing. Exits with code 4 if a check fails.
      """)

  @OptionGroup var global: GlobalOptions
  @OptionGroup var tree: TreeOptions

  func run() throws {
    try Console.run(global) { console throws(Fault) in
      let check = TreeCheck(
        root: tree.folder, machine: tree.machine, bridge: tree.bridge, settings: try console.setup().settings)
      console.showIfSlow("checking the tree")
      let reply = DoctorReply(at: console.now, checks: check.findings())
      console.show(
        reply, text: DoctorScreen.text(reply, subject: tree.folder, for: console.terminal),
        plain: DoctorScreen.plain(reply, header: console.wantsHeader),
        verdict: DoctorScreen.verdict(reply, subject: tree.folder, for: console.terminal))
      return DoctorScreen.exitCode(reply)
    }
  }
}

struct RathenaWriteCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "write", abstract: "Write the settings that the mesh needs, or install its map-server extension.",
    discussion: """
        mesh-ctl rathena write /srv/rathena --char-ip 198.51.100.4 --password-file mesh/keys/char-link
        mesh-ctl rathena write /srv/rathena --map-host --database 127.0.0.1/ragnarok --database-password-file secret
        mesh-ctl rathena write /srv/rathena --extension
        mesh-ctl rathena write /srv/rathena --remove

      Shows the changes and asks for confirmation. Your own lines are kept, and so are the options of earlier runs \
      that you do not repeat. Settings go to conf/import. Without other options, --extension changes only sources.
      """)

  @OptionGroup var global: GlobalOptions
  @OptionGroup var tree: TreeOptions
  @OptionGroup var order: OrderOptions

  @Option(
    name: .long,
    help: ArgumentHelp(
      "The IPv4 address or host name at which players reach the char door.", valueName: "address"))
  var charIP: String?

  @Option(
    name: .long,
    help: ArgumentHelp(
      "A file whose first line is the inter-server password. Created with a random password if missing.",
      valueName: "file"))
  var passwordFile: String?

  @Option(
    name: .long,
    help: ArgumentHelp("The database of this host's map-servers.", valueName: "host[:port]/name"))
  var database: DatabaseArgument?

  @Option(name: .long, help: ArgumentHelp("The database user.", valueName: "name"))
  var databaseUser = "ragnarok"

  @Option(name: .long, help: ArgumentHelp("A file with the database password.", valueName: "file"))
  var databasePasswordFile: String?

  @Option(
    name: .long,
    help: ArgumentHelp(
      "A monitoring script for this host, such as bootstrap/npc/mesh.txt. It is not compared between hosts.",
      valueName: "file"))
  var script: String?

  @Flag(
    name: .customLong("extension"),
    help: "Install or upgrade the map-server extension, which the mesh needs.")
  var concernsExtension: Bool = false

  @Flag(name: .long, help: "With --extension: do not check first that it compiles.")
  var noCompileCheck: Bool = false

  @Flag(name: .long, help: "Remove everything that this command has written; with --extension, only the extension.")
  var remove = false

  private var changesSettings: Bool {
    let hasSettings = tree.mapHost || database != nil || [tree.bridge, charIP, passwordFile, script].contains { $0 != nil }
    return !concernsExtension || hasSettings && !remove
  }

  func validate() throws {
    guard [charIP, database?.host, database?.name, databaseUser, script].allSatisfy({ $0.map(Self.isValue) ?? true })
    else { throw ValidationError("Option values must not start with a space or contain control characters.") }
    guard charIP.map(ImportPlan.isCharAddress) ?? true else {
      throw ValidationError("--char-ip must be the IPv4 address or host name of one machine, without a port.")
    }
    if let charIP, Reachability.isLoopbackName(charIP) {
      throw ValidationError("--char-ip: \(HomeAddresses.refusal(of: charIP)).")
    }
    guard database == nil || databasePasswordFile != nil else {
      throw ValidationError("--database needs --database-password-file.")
    }
    guard !tree.mapHost || (charIP == nil && passwordFile == nil) else {
      throw ValidationError("--char-ip and --password-file apply to the char-server, which a map host does not have.")
    }
  }

  func run() throws {
    try Console.run(global) { console throws(Fault) in
      var wishes = try wishes()
      if database != nil { wishes.interConfiguration = try console.setup().settings.supervisor.interConfiguration }
      var madeUp: String?
      if let passwordFile, !remove {
        let known = try Self.knownPassword(passwordFile)
        if known == nil { madeUp = try Self.newPassword() }
        wishes.password = (
          known ?? madeUp ?? "", try known == nil ? wholeNew(passwordFile) : PrivateFile.whole(passwordFile)
        )
      }
      RathenaWriteCommand.warnOfSlip(in: wishes.password?.text, of: passwordFile, console)
      RathenaWriteCommand.warnOfSlip(in: wishes.database?.password, of: databasePasswordFile, console)
      let plan = changesSettings ? try ImportPlan(wishes, root: tree.folder) : nil
      var sources = try extensionPlan()
      if !remove, !noCompileCheck, sources?.files.isEmpty == false { sources = try checkedPlan(console) }
      let settings = (plan?.files ?? []).map { RathenaReply.File(file: "\(tree.folder)/\($0.path)", lines: $0.difference) }
      var rebuild = sources?.steps ?? []
      if sources == nil, try BuiltProgram(tree.folder + "/map-server").flaw != nil {
        rebuild = ["Add the extension, which the mesh needs:  " + RequiredExtension(root: tree.folder).remedy]
      }
      var reply = RathenaReply(
        written: false, files: settings + (sources?.files ?? []),
        steps: (plan?.steps ?? []).filter { !rebuild.contains($0) } + rebuild)
      if !reply.files.isEmpty, !order.dryRun,
        try order.confirm(String(reply.changes.dropLast()), command: "rathena write", console)
      {
        // First: a password harms nobody while no server knows it.
        if let madeUp, let passwordFile { try Self.keep(madeUp, in: passwordFile) }
        try plan?.write()
        try sources?.write()
        reply.written = true
      }
      console.show(
        reply, text: reply.text, plain: reply.plain,
        verdict: reply.written ? "written\n" : "nothing written\n")
      return .ok
    }
  }

  private func extensionPlan() throws(Fault) -> ExtensionPlan? {
    let folder = ExtensionSources.shippedFolder
    if remove { return try ExtensionPlan(removingFrom: tree.folder, sources: try? ExtensionSources(folder: folder)) }
    return concernsExtension ? try ExtensionPlan(installing: ExtensionSources(folder: folder), in: tree.folder) : nil
  }

  private func checkedPlan(_ console: Console) throws(Fault) -> ExtensionPlan {
    console.say("checking that the extension compiles ...")
    let sources = try ExtensionSources(folder: ExtensionSources.shippedFolder)
    switch try ExtensionCompilation(of: sources, in: tree.folder) {
    case .compiles: break
    case .unchecked(let reason): console.say("warning: this cannot be checked, because \(reason)")
    case .fails(let obstacle):
      let fault = obstacle.fault(
        .extensionFiles, command: "rathena write", alternative: "To install it anyway, add --no-compile-check.")
      guard try obstacle.offerOmission(or: fault, command: "rathena write", order, console) else { throw fault }
      return try ExtensionPlan(installing: sources, in: tree.folder, without: obstacle.dispensable)
    }
    return try ExtensionPlan(installing: sources, in: tree.folder)
  }

  private func wishes() throws(Fault) -> ImportPlan.Wishes {
    var wishes = ImportPlan.Wishes()
    wishes.machine = tree.machine
    wishes.bridge = tree.bridge
    wishes.removes = remove
    wishes.charAddress = charIP
    if let database, let databasePasswordFile {
      guard let password = try RathenaWriteCommand.line(databasePasswordFile) else {
        throw Fault(
          .cannotRead, ["file": databasePasswordFile, "reason": "there is no such file"], at: databasePasswordFile)
      }
      guard RathenaWriteCommand.isValue(password) else {
        let reason = "its first line starts with a space or is not plain text, so rAthena cannot use it"
        throw Fault(.cannotRead, ["file": databasePasswordFile, "reason": reason], at: databasePasswordFile)
      }
      wishes.database = ImportPlan.Database(
        host: database.host, port: database.port, name: database.name, user: databaseUser, password: password)
    }
    if let script { wishes.script = try PrivateFile.whole(script) }
    return wishes
  }

  /// The path of a file that is not there yet, and perhaps not even its folder.
  private func wholeNew(_ path: String) throws(Fault) -> String {
    let folder = PrivateFile.folder(of: path)
    guard PrivateFile.exists(folder) else {
      return path.hasPrefix("/") ? path : try PrivateFile.whole(".") + "/" + path
    }
    return try PrivateFile.whole(folder) + "/" + PrivateFile.name(of: path)
  }

  private static func warnOfSlip(in password: String?, of file: String?, _ console: Console) {
    guard let password, let file, password.last?.isWhitespace != false else { return }
    let slip: String = password.isEmpty ? "is empty" : "ends with a space, which counts"
    console.say("warning: the password on the first line of \(file.printable()) \(slip)")
  }

  /// Whether rAthena reads the text back unchanged from a configuration line.
  private static func isValue(_ text: String) -> Bool {
    text.first != " " && !text.unicodeScalars.contains { $0.value < 0x20 || $0.value == 0x7f || $0 == "\u{fffd}" }
  }

  private static func line(_ path: String) throws(Fault) -> String? {
    try LinkPassword.read(path)
  }

  /// Nil when there is no such file.
  static func knownPassword(_ path: String) throws(Fault) -> String? {
    guard let password = try RathenaWriteCommand.line(path) else { return nil }
    guard (8...LinkPassword.limit).contains(password.utf8.count), !password.contains("//"),
      RathenaWriteCommand.isValue(password)
    else {
      throw Fault(
        .badOption,
        [
          "option": "--password-file",
          "reason":
            "names a file whose first line is not a valid password: 8 to 23 bytes, without //, tabs or a leading space",
          "command": "rathena write",
        ], at: path)
    }
    return password
  }

  static func newPassword() throws(Fault) -> String {
    guard let entropy = SodiumEntropy() else {
      throw Fault(.cannotRead, ["file": "/dev/urandom", "reason": "no random numbers"])
    }
    return LinkPassword.made { entropy.u64() }
  }

  static func keep(_ password: String, in path: String) throws(Fault) {
    try PrivateFile.makeFolder(PrivateFile.folder(of: path))
    let result = Array((password + "\n").utf8).withUnsafeBytes { bytes in
      Result { () throws(Fault) in try PrivateFile.write(path, bytes, replacing: .never) }
    }
    try result.get()
  }
}

/// `127.0.0.1/ragnarok`, `db.example:3307/ragnarok`.
struct DatabaseArgument: ExpressibleByArgument {
  let host: String
  let port: UInt16
  let name: String

  init?(argument: String) {
    let parts = argument.split(separator: "/", omittingEmptySubsequences: false)
    guard parts.count == 2, !parts[1].isEmpty else { return nil }
    let place = parts[0].split(separator: ":", omittingEmptySubsequences: false)
    guard (1...2).contains(place.count), !place[0].isEmpty,
      let port = place.count == 2 ? UInt16(place[1]) : ImportPlan.Database.stockPort
    else { return nil }
    host = String(place[0])
    name = String(parts[1])
    self.port = port
  }
}
