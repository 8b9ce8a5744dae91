import GeneratedFrames
import Glibc
import MeshLab
import RathenaProtocol
import RathenaTree
import WorldData

/// Feeds generated frames of a class 1 host through the bridge's core to the suite's own char-server, on its machine's
/// loopback. Each visitor then enters the plain map-server, which has the char-server's other slot.
final class GeneratedFrameRun {
  /// In latin1, any bytes are valid text. The autosave writes guilds soon.
  static var plan: GamePlan {
    let files = [
      "conf/import/inter_conf.txt": "\ndefault_codepage: latin1\nlogin_codepage: latin1\n",
      "conf/import/char_conf.txt": "\nautosave_time: 1\nchar_name_option: 0\n",
    ]
    return GamePlan(hosts: [], contents: [SceneContent(files: files)], startsPlain: true)
  }

  private static let framesPerVisit: Int = 2_000
  /// An honest map-server causes this one with a plagiarised skill.
  private static let ordinarySQLError: String = "Out of range value for column 'lv'"

  private let game: Game
  private let dialect: LinkDialect
  private let link: GameConnection
  private var consoles: Consoles = Consoles()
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
    link = try game.single.rathena.machine.visit {
      try GameConnection(
        to: LinkAddress(ipv4: 0x7f00_0001, port: Rathena.charPort), from: 0, packets: dialect.toMapServer)
    }
  }

  func play() throws {
    let bystanders = try Bystanders(on: game.single)
    let before = try bystanders.rows()
    var problems: [String] = []
    do { try visit(count: game.options.isFull ? 500 : 10) } catch { problems.append("\(error)") }
    problems += Rathena.Server.allCases.filter { rathena.process(of: $0) == nil }.map { "the \($0.rawValue) has ended" }
    game.record("no-crash", problems: problems)
    game.record("no-sql-error", problems: sqlErrors())
    game.record(
      "bystanders", problems: try bystanders.rows().symmetricDifference(before).sorted().map { "changed: \($0)" })
    game.test("sanitizer", checkSanitizer)
  }

  private func visit(count: Int) throws {
    let (stage, place) = (game.single, PlayChecks.Town.prontera.place)
    // A GM on the plain map-server receives the announcements and the messages to GMs.
    let witness = try stage.newPlayer(.init(place: place, group: 99))
    let visits = try GeneratedVisits(dialect, seed: game.options.seed, foreignIDs: Bystanders.ids, exchange: exchange)
    var entered = 0
    for number in (1...count).map({ UInt32(witness.character - 150_000 + $0) }) {
      let user = try stage.newAccount(.init(place: place))
      let player = PlayerKey(account: 2_000_000 + number, character: 150_000 + number)
      heardAt = LabClock.now
      try visits.visit(player, name: "Player \(number)", frames: GeneratedFrameRun.framesPerVisit)
      if try enter(user) { entered += 1 }
      try witness.ask("zeny")
      witness.discardInbox()
    }
    let missing = FrameCatalogue.requests.filter { visits.passed[$0.command] == nil }
    Report.note(
      "of \(count * GeneratedFrameRun.framesPerVisit) generated frames and the bridge's own, \(visits.passed.values.reduce(0, +)) passed; "
        + "never: \(missing.map { String($0.command, radix: 16) }); \(entered) of \(count) characters entered a map")
    guard !missing.contains(where: \.isSave), entered * 4 >= count * 3 else {
      throw LabError("too few kinds of saves passed, or too few characters entered a map")
    }
  }

  /// A host can make its visitor unplayable, for example by scheduling its deletion.
  private func enter(_ user: String) throws -> Bool {
    let client = game.loop.addClient(user: user, server: game.single.server)
    game.loop.patience = 15
    defer {
      game.loop.remove(client)
      game.loop.patience = GameLoop.patience
    }
    // The first attempt may only end the old session.
    let hasEntered = (0..<2).contains { _ in rathena.process(of: .map) != nil && (try? client.logIn()) != nil }
    // Companions, status changes and mail arrive after the map.
    try game.loop.run(for: 0.3)
    return hasEntered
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
      $0.text.contains("DB error") && !$0.text.contains(GeneratedFrameRun.ordinarySQLError)
        && patterns.insert($0.pattern).inserted
    }.map(\.text)
  }

  private func checkSanitizer() throws {
    func search(_ pattern: String, in path: String) throws -> String {
      try Command.run(["grep", "-aom", "1", pattern, path], folder: rathena.machine.folder).output
    }
    for server in Rathena.Server.allCases {
      let report = try search("ERROR: AddressSanitizer.*", in: rathena.log(of: server))
      guard report.isEmpty else { throw LabError("\(rathena.log(of: server)): \(report)") }
    }
    for server in Rathena.Server.allCases
    where try search("__asan_init", in: "\(rathena.tree.root)/\(server.rawValue)").isEmpty {
      throw Inapplicable(reason: "the \(server.rawValue) was not built with AddressSanitizer")
    }
  }
}
