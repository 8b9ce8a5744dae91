import Glibc
import MeshLab

/// An unmodified OpenKore on a machine of its own. It gets commands through its console, and writes only to that machine.
final class OpenKore {
  /// What the client believes, in the form of the verb `state` of `RealClientTests`.
  private static let state: String = [
    #"$field->baseName, "$char->{pos_to}{x},$char->{pos_to}{y}", $char->{zeny}"#,
    #"join(",", map { "$_->{nameID}x$_->{amount}" } @{$char->inventory})"#,
    #"($char->statusActive("EFST_BLESSING") ? 1 : 0)"#,
    #"join(",", map { unpack("V", $_->{ID}) } @$monstersList, @$playersList, @$npcsList)"#,
  ].joined(separator: ", ")

  let machine: Machine
  private let loop: GameLoop
  private var commands: Int = 0
  private var log: String { machine.folder + "/openkore.log" }
  private var input: String { machine.folder + "/input" }

  /// - Parameters:
  ///   - source: the folder in which OpenKore is built.
  ///   - server: the address of the login-server.
  init(from source: String, on machine: Machine, user: String, server: String, maps: [String], loop: GameLoop) throws {
    (self.machine, self.loop) = (machine, loop)
    let folder: String = machine.folder
    for name in ["fields", "plugins"] { try Files.makeFolder("\(folder)/\(name)") }
    // OpenKore writes what it learns into its tables.
    try Command.demand(["cp", "-r", source + "/control", source + "/tables", folder], folder: folder)
    try Command.demand(["cp"] + maps.map { "\(source)/fields/\($0).fld2.gz" } + [folder + "/fields"], folder: folder)
    try Command.demand(["mkfifo", input], folder: folder)
    // The translated quests are not UTF-8, and the test's world has other portals.
    for name in ["translated/kRO_english/quests", "portals"] {
      try Files.replace("\(folder)/tables/\(name).txt", with: "")
    }
    try Files.replace(
      folder + "/tables/servers.txt",
      with: """
        [Test]
        ip \(server)
        port \(Rathena.loginPort)
        master_version 1
        version 55
        serverType kRO_RagexeRE_2021_11_03
        serverEncoding Western
        charBlockSize 175
        private 0
        pinCode 1
        addTableFolders kRO/Ragexe_2021_11_03;translated/kRO_english;kRO

        """)
    try Files.replace(
      folder + "/control/config.txt",
      with: Files.text(source + "/control/config.txt") + """

        master Test
        server 0
        char 0
        username \(user)
        password \(Rathena.password)
        attackAuto 0
        attackAuto_inLockOnly 0
        attackUseWeapon 1
        attackMinPlayerDistance 0
        attackMinPortalDistance 2
        route_randomWalk 0
        sitAuto_idle 0
        portalRecord 0
        portalCompile 0
        portalUpdatePosition 0

        """)
    // After the loss of its door, it logs in again by itself.
    try Files.append("\nplay 15\nreconnect 2\n", to: folder + "/control/timeouts.txt")
    let options: [String] = [
      "--control=\(folder)/control", "--tables=\(folder)/tables", "--fields=\(folder)/fields",
      "--plugins=\(folder)/plugins", "--logs=\(folder)/logs", "--interface=Console::Simple",
    ]
    try machine.launch(
      ["sh", "-c", #"exec "$@" <>input"#, "sh", "perl", source + "/openkore.pl"] + options, in: folder, log: log)
  }

  /// How often the console has shown this text.
  func count(of text: String) -> Int { Files.text(log).ranges(of: text).count }

  /// The lines that the console shows while `body` runs.
  func console(during body: () throws -> Void) throws -> [Substring] {
    let start: Int = Files.bytes(log).count
    try body()
    return String(decoding: Files.bytes(log, from: start), as: UTF8.self).split(separator: "\n")
  }

  /// Returns once the client has taken the command, because its console reads only one line at a time.
  func run(_ command: String) throws { _ = try evaluate("", after: command + ";;") }

  func evaluate(_ expression: String, after command: String = "") throws -> String {
    commands += 1
    try Files.append("\(command)eval message(join(' ', 'value', '\(commands)=', \(expression)) . \"\\n\")\n", to: input)
    var value: String?
    try loop.wait(for: "OpenKore to run \(command)\(expression)", upTo: 120, every: 0.05) {
      value = line(after: "value \(commands)=")
      return value != nil
    }
    return String((value ?? "").dropFirst())
  }

  func ownState() throws -> String { try evaluate(OpenKore.state) }

  /// Calls a verb of `SceneContent`. Nil without an answer, because a command during a map change is dropped.
  func ask(_ verb: String) throws -> String? {
    let marker: String = "reply\(commands)"
    try run("c @parity \(marker) \(verb)")
    let end: Double = LabClock.now + 2
    while line(after: marker + "=") == nil, LabClock.now < end { try loop.run(for: 0.05) }
    return line(after: marker + "=")
  }

  private func line(after marker: String) -> String? {
    let text: String = Files.text(log)
    return text.firstRange(of: marker).map { String(text[$0.upperBound...].prefix { !$0.isNewline && $0 != "\u{1b}" }) }
  }
}
