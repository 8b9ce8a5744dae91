import GeneratedFrames
import Glibc
import MeshLab
import RathenaProtocol
import RathenaTree
import ScriptAnalysis
import WorldData

/// Feeds generated frames of a class 1 host through the bridge's core to the suite's own char-server, on its machine's
/// loopback. Each visitor then enters the plain map-server, which has the char-server's other slot.
///
/// The test `sanitizer` needs a tree that is built with `-fsanitize=address -fsanitize-recover=address`, and without
/// rAthena's memory manager.
final class GeneratedFrameRun {
  /// In latin1, any bytes are valid text. The autosave writes guilds soon, but the char-server hangs once it has
  /// more guilds than that period has milliseconds.
  static var plan: GamePlan {
    let files = [
      "conf/import/inter_conf.txt": "\ndefault_codepage: latin1\nlogin_codepage: latin1\n",
      "conf/import/char_conf.txt": "\nautosave_time: 10\nchar_name_option: 0\n",
      // The links are silent while a map-server loads, which takes minutes with a sanitizer.
      "conf/import/packet_conf.txt": "\nstall_time: 1200\n",
    ]
    return GamePlan(hosts: [], contents: [SceneContent(files: files)], hasMesh: false)
  }

  private static let framesPerVisit: Int = 2_000
  /// The run goes on after this many crashes of the map-server, so that it shows more than the first.
  private static let restartLimit: Int = 8
  /// An honest map-server causes this with a plagiarised skill.
  private static let ordinarySQLErrors: [String] = ["Out of range value for column 'lv'"]
  /// The kind and a function of each of rAthena's own memory errors: it sends one byte from beyond an item announcement
  /// that names a monster, and uses a freed list entry when it grants a missing level achievement at login.
  private static let knownReports: [[String]] = [
    ["stack-buffer-overflow", "READ of size 60", "clif_broadcast_obtain_special_item"],
    // Without frame pointers, the stack that has freed the list is cut short.
    ["heap-use-after-free", "achievement_update_objective", "intif_parse_achievements"],
  ]

  private let game: Game
  private let dialect: LinkDialect
  private let saveFacts: [[Int]]
  private let link: GameConnection
  private var consoles: Consoles = Consoles()
  private var problems: [String] = []
  private var strayMembers: [String] = []
  private var accounts: UInt32 = 0
  private var heardAt: Double = LabClock.now

  private var rathena: Rathena { game.single.rathena }

  init(_ game: Game) throws {
    self.game = game
    guard let profile = try BuildProbe(root: game.mesh.rathena.tree.root).measure().profile else {
      throw LabError("the build cannot be measured")
    }
    let dialect = LinkDialect(
      toCharServer: profile.toCharServer, toMapServer: profile.toMapServer, layout: profile.layout)
    self.dialect = dialect
    let sources = TreeFolder(root: game.mesh.rathena.tree.root, sizeLimit: ScriptSource.fileSizeLimit)
    let facts = try SaveFacts(isRenewal: profile.isRenewal, read: sources.read).lists
    guard facts.allSatisfy({ !$0.isEmpty }) else { throw LabError("the tree's limits for saves cannot be read") }
    saveFacts = facts
    link = try game.single.rathena.machine.visit {
      try GameConnection(
        to: LinkAddress(ipv4: 0x7f00_0001, port: Rathena.charPort), from: 0, packets: dialect.toMapServer)
    }
  }

  func play() throws {
    // The bridge leaves these values to `mesh-sql-errors.so`, which this char-server lacks.
    try rathena.query(
      """
      ALTER TABLE hotkey MODIFY skill_lvl SMALLINT UNSIGNED NOT NULL DEFAULT 0;
      ALTER TABLE `char` MODIFY hair SMALLINT UNSIGNED NOT NULL DEFAULT 0, MODIFY karma SMALLINT NOT NULL DEFAULT 0;
      ALTER TABLE quest \((1...3).map { "MODIFY count\($0) INT UNSIGNED NOT NULL DEFAULT 0" }.joined(separator: ", "))
      """)
    let bystanders = try Bystanders(on: game.single)
    let before = try bystanders.rows()
    do { try visit(count: game.options.isFull ? 500 : 10) } catch { problems.append("\(error)") }
    problems += Rathena.Server.allCases.filter { rathena.process(of: $0) == nil }.map { "the \($0.rawValue) has ended" }
    game.record("no-crash", problems: problems)
    game.record("guild-members", problems: strayMembers)
    game.record("no-sql-error", problems: sqlErrors())
    game.record(
      "bystanders", problems: try bystanders.rows().symmetricDifference(before).sorted().map { "changed: \($0)" })
    game.test("sanitizer", checkSanitizer)
  }

  private func visit(count: Int) throws {
    let (stage, place) = (game.single, PlayChecks.Town.prontera.place)
    var witness = try newWitness()
    let visits = try GeneratedVisits(
      dialect, seed: game.options.seed, foreignIDs: Bystanders.ids, saveFacts: saveFacts,
      exchange: exchange)
    var entered = 0
    // Stays during the next visit, so that its timers run without a wait.
    var guest: GameClient?
    for round in 1...count {
      let user = try stage.newAccount(.init(place: place))
      accounts += 1
      let player = PlayerKey(account: 2_000_000 + accounts, character: 150_000 + accounts)
      heardAt = LabClock.now
      try visits.visit(player, name: "Player \(accounts)", frames: GeneratedFrameRun.framesPerVisit)
      try checkGuild(of: player.character)
      if let guest { game.loop.remove(guest) }
      guest = enter(user)
      if guest != nil { entered += 1 }
      witness = try checkMapServer(with: witness)
      if round.isMultiple(of: 25) { Report.note("\(entered) of \(round) visitors have entered a map") }
    }
    try game.loop.run(for: 1)
    if let guest { game.loop.remove(guest) }
    try game.loop.run(for: 2)
    _ = try checkMapServer(with: witness)
    let missing = FrameCatalogue.requests.filter { visits.passed[$0.command] == nil }
    Report.note(
      "of \(count * GeneratedFrameRun.framesPerVisit) generated frames and the bridge's own, \(visits.passed.values.reduce(0, +)) passed; "
        + "never: \(missing.map { String($0.command, radix: 16) }); \(entered) of \(count) characters entered a map")
    guard !missing.contains(where: \.isSave), entered * 4 >= count * 3 else {
      throw LabError("too few kinds of saves passed, or too few characters entered a map")
    }
  }

  /// The map-server crashes for only a few of the characters that a guild lists by mistake.
  private func checkGuild(of character: UInt32) throws {
    let rows = try rathena.query(
      "SELECT m.guild_id FROM guild_member m JOIN `char` c USING (char_id) "
        + "WHERE char_id = \(character) AND m.guild_id <> c.guild_id")
    for row in rows {
      strayMembers.append("guild \(row) lists character \(character), which names another guild or none")
      Report.note(strayMembers[strayMembers.count - 1])
    }
  }

  /// A GM on the plain map-server, who receives the announcements and the messages to GMs.
  private func newWitness() throws -> GameClient {
    let witness = try game.single.newPlayer(.init(place: PlayChecks.Town.prontera.place, group: 99))
    accounts = UInt32(witness.character - 150_000)
    return witness
  }

  /// Returns another witness if the map-server had to be started again.
  private func checkMapServer(with witness: GameClient) throws -> GameClient {
    do {
      try witness.ask("zeny")
      witness.discardInbox()
      return witness
    } catch {
      problems.append("the map-server failed at character \(150_000 + accounts) or the one before: \(error)")
      guard problems.count <= GeneratedFrameRun.restartLimit else { throw error }
      game.loop.remove(witness)
      try rathena.stop(.map)
      try rathena.start([.map])
      return try newWitness()
    }
  }

  /// A host can make its visitor unplayable, for example by scheduling its deletion.
  private func enter(_ user: String) -> GameClient? {
    let client = game.loop.addClient(user: user, server: game.single.server)
    game.loop.patience = 5
    defer { game.loop.patience = GameLoop.patience }
    // The first attempt may only end the old session.
    for _ in 0..<2 where (try? client.logIn()) != nil { return client }
    game.loop.remove(client)
    return nil
  }

  private func exchange(_ bytes: [UInt8]) throws -> [UInt8] {
    link.send(GamePacket(bytes: bytes))
    var socket = pollfd(fd: link.descriptor, events: Int16(POLLIN | (link.wantsToWrite ? POLLOUT : 0)), revents: 0)
    if poll(&socket, 1, 100) == 0 { try game.loop.run(for: 0) }
    var frames: [UInt8] = []
    for packet in try link.receive() {
      packet.bytes.withUnsafeBytes { _ = dialect.storage.read($0) { frames += $0 } }
      heardAt = LabClock.now
    }
    guard link.isOpen, LabClock.now < heardAt + GameLoop.patience else {
      throw LabError("the char-server does not answer")
    }
    return frames
  }

  /// Other errors are expected: a map-server reports each item or skill that its databases lack.
  private func sqlErrors() -> [String] {
    var patterns: Set<String> = []
    return consoles.read([Rathena.Server.login, .char].map(rathena.log)).filter {
      let text = $0.text
      guard text.contains("DB error") else { return false }
      if GeneratedFrameRun.ordinarySQLErrors.contains(where: { part in text.contains(part) }) { return false }
      return patterns.insert($0.pattern).inserted
    }.map(\.text)
  }

  private func checkSanitizer() throws {
    func search(_ pattern: String, in path: String) throws -> String {
      try Command.run(["grep", "-aom", "9", pattern, path], folder: rathena.machine.folder).output
    }
    for server in Rathena.Server.allCases {
      let log = rathena.log(of: server)
      let lines = "/ERROR: AddressSanitizer/,/SUMMARY: AddressSanitizer/p"
      let reports = try Command.run(["sed", "-n", lines, log], folder: rathena.machine.folder).demand("reading \(log)")
        .split(separator: "ERROR: AddressSanitizer: ", omittingEmptySubsequences: false).dropFirst().map(String.init)
      let unknown = reports.filter { report in
        !GeneratedFrameRun.knownReports.contains { $0.allSatisfy { strstr(report, $0) != nil } }
      }
      Report.note("the \(server.rawValue) has \(reports.count - unknown.count) known sanitizer reports")
      if let first = unknown.first { throw LabError("\(log) has \(unknown.count) reports: \(first.prefix(600))") }
    }
    for server in Rathena.Server.allCases
    where try search("__asan_init", in: "\(rathena.tree.root)/\(server.rawValue)").isEmpty {
      throw Inapplicable(reason: "the \(server.rawValue) was not built with AddressSanitizer")
    }
  }
}
