import MeshLab
import Synchronization
import Wire

/// Sends a new character to each NPC of a batch on both servers, many at once, and finds out what became of them.
final class Visitors {
  struct Visit {
    let target: CrawlTarget
    let isPatient: Bool
    /// The number of the question at which it is interrupted.
    var stop: Int?

    func hasStopped(in observation: Observation) -> Bool { observation.questions >= stop ?? .max }
  }

  struct Observation {
    var outcome: Conversation.Outcome = .hidden
    /// What is compared: the text, the place, and each item, variable, quest and column of the character.
    var aspects: [String: String] = [:]
    var questions: Int = 0

    /// Why the visit broke off.
    var failure: String? { aspects["failure"] }
    /// A script has warped the visitor away during its stop. Only the single map-server shows this.
    var wasWarpedAway: Bool { failure == Conversation.warpedAway }
  }

  private final class Counter: Sendable {
    let value: Atomic<Int> = Atomic(0)
  }

  /// The statements for so many characters fit into one argument of a command.
  static let batchLimit: Int = 400
  /// Most of them wait for a script or a server at any time.
  private static let threads: (quick: Int, full: Int) = (24, 64)
  /// rAthena listens with a backlog of 5, so both servers drop logins when a whole batch connects at once.
  private static let logins: Admission<Bool> = Admission { _, others in others.count < 10 }
  /// Above those of `Stage`.
  private static let (firstAccount, firstCharacter): (Int, Int) = (2_100_000, 300_000)
  private static let columns: [String] = [
    "zeny", "class", "base_level", "job_level", "base_exp", "job_exp", "status_point", "skill_point", "hair",
    "hair_color",
    "clothes_color", "`option`", "last_map", "save_map", "save_x", "save_y",
  ]

  private let game: Game
  private var count: Int = 0

  init(_ game: Game) { self.game = game }

  private static func name(_ number: Int) -> String { "Visitor\(number)x" }

  /// Plain rAthena can crash when a player logs out in an `OnTouch_` area that holds another player.
  static func areApart(_ one: CrawlTarget, _ other: CrawlTarget) -> Bool {
    one.map != other.map || max(abs(one.cell.x - other.cell.x), abs(one.cell.y - other.cell.y)) > 8
  }

  /// For each visit, what it has shown on each of `stages`.
  func send(_ visits: [Visit], to stages: [Stage]) throws -> [[Observation]] {
    guard !visits.isEmpty else { return [] }
    let numbers = try createCharacters(for: visits, on: stages)
    let (servers, seed, next) = (stages.map(\.server), game.options.seed, Counter())
    let spacing = Admission<CrawlTarget> { target, others in others.allSatisfy { Visitors.areApart($0, target) } }
    let jobs = try (0..<(game.options.isFull ? Visitors.threads.full : Visitors.threads.quick)).map { _ in
      try LabJob { () -> [(Int, [Observation])] in
        let loop = GameLoop()
        var results: [(Int, [Observation])] = []
        while case let index = next.value.add(1, ordering: .relaxed).oldValue, index < visits.count {
          let user = Visitors.name(numbers.lowerBound + index)
          let sides = spacing.admitting(visits[index].target) {
            servers.map { Visitors.play(visits[index], as: user, on: $0, loop: loop, seed: seed) }
          }
          results.append((index, sides))
        }
        return results
      }
    }
    return try complete(try jobs.flatMap { try $0.finish() }.sorted { $0.0 < $1.0 }.map(\.1), of: numbers, on: stages)
  }

  /// All visits wait at their `stop` while `disturb` runs. Their NPCs must be apart.
  func send(_ visits: [Visit], to stages: [Stage], interruptedBy disturb: () throws -> Void) throws
    -> [[Observation]]
  {
    guard !visits.isEmpty else { return [] }
    let seed = game.options.seed
    let numbers = try createCharacters(for: visits, on: stages)
    let interruption = Interruption(visitors: visits.count * stages.count)
    let jobs = try zip(visits, numbers).map { visit, number in
      try stages.map { stage in
        let (server, reenters) = (stage.server, stage.mesh != nil)
        return try LabJob { () -> Observation in
          let loop = GameLoop()
          var hasArrived = false
          defer { if !hasArrived { interruption.arrive() } }
          return Visitors.play(visit, as: Visitors.name(number), on: server, loop: loop, seed: seed) {
            hasArrived = true
            interruption.arrive()
            try interruption.awaitEnd(serving: loop)
            return reenters
          }
        }
      }
    }
    try interruption.cause(serving: game.loop, disturb)
    return try complete(try jobs.map { try $0.map { try $0.finish() } }, of: numbers, on: stages)
  }

  /// A script may draw a destination that the tree does not load. The single map-server then prints the same error.
  func repeatFailedWarps() throws {
    for error in game.meshErrors {
      guard let place = error.firstMatch(of: #/buildin_warp: .* to "(\S+)",(\d+),(\d+) failed/#) else { continue }
      // Errors are compared without their digits, and this one names the player.
      let client = try game.single.newPlayer(
        .init(place: .prontera, statements: { "UPDATE `char` SET name = 'Visitorx\($0)' WHERE char_id = \($0);" }))
      defer { game.single.dismiss(client) }
      client.say("@visit \(place.1) \(place.2) \(place.3)")
      try client.catchUp()
    }
  }

  private func createCharacters(for visits: [Visit], on stages: [Stage]) throws -> Range<Int> {
    precondition(visits.count <= Visitors.batchLimit)
    let numbers = count..<count + visits.count
    count += visits.count
    for stage in stages { try stage.rathena.query(statements(creating: Array(zip(numbers, visits.map(\.target))))) }
    return numbers
  }

  /// Adds what the servers have saved.
  private func complete(_ played: [[Observation]], of numbers: Range<Int>, on stages: [Stage]) throws -> [[Observation]]
  {
    var observations = played
    guard game.single.rathena.process(of: .map) != nil else {
      throw LabError("the single map-server has crashed; see \(game.single.rathena.log(of: .map))")
    }
    for (side, stage) in stages.enumerated() {
      for (number, aspect, value) in try savedState(of: numbers, on: stage) {
        observations[number - numbers.lowerBound][side].aspects[aspect] = value
      }
    }
    return zip(numbers, observations).map { number, sides in sides.map { Visitors.anonymous($0, number) } }
  }

  /// A repeat is made by another character, and must still look the same.
  private static func anonymous(_ observation: Observation, _ number: Int) -> Observation {
    let marks = [
      (name(number), "<name>"), ("\(firstAccount + number)", "<account>"), ("\(firstCharacter + number)", "<id>"),
    ]
    var result = observation
    result.aspects = observation.aspects.mapValues { value in
      var bytes = Array(value.utf8)
      for (mark, word) in marks where bytes.count >= mark.utf8.count {
        bytes.replace(Array(mark.utf8), with: word.utf8)
      }
      return String(decoding: bytes, as: UTF8.self)
    }
    return result
  }

  private static func play(
    _ visit: Visit, as user: String, on server: GameServer, loop: GameLoop, seed: UInt64,
    atStop: @escaping () throws -> Bool = { false }
  )
    -> Observation
  {
    let client = loop.addClient(user: user, server: server)
    defer { loop.remove(client) }
    var conversation = Conversation(
      client, loop: loop, chance: visit.target.chance(seed: seed), isPatient: visit.isPatient)
    conversation.stop = visit.stop.map { (question: $0, action: atStop) }
    var aspects: [String: String] = [:]
    do {
      try logins.admitting(true, client.logIn)
      try conversation.visit(visit.target, byWarp: visit.target.isReachedByWarp(seed: seed))
    } catch {
      // The details in brackets differ each time.
      aspects["failure"] = String("\(error)".prefix { $0 != "(" })
    }
    aspects["text"] = conversation.lines.joined(separator: "\n")
    aspects["map"] = client.map
    aspects["cell"] = "\(client.view.cell.x),\(client.view.cell.y)"
    return Observation(outcome: conversation.outcome, aspects: aspects, questions: conversation.questions)
  }

  /// Three of four are knights of level 99, and the others are novices.
  private func statements(creating visitors: [(number: Int, target: CrawlTarget)]) -> String {
    var (logins, characters, charms, skills) = ([String](), [String](), [String](), [String]())
    for (number, target) in visitors {
      var chance = target.chance(seed: ~game.options.seed)
      let (account, id, name) = (
        Visitors.firstAccount + number, Visitors.firstCharacter + number, Visitors.name(number)
      )
      let (sex, career) = (chance.happens(0.5) ? "M" : "F", chance.happens(0.75) ? "7,99,50" : "0,12,10")
      let cell = target.approach ?? target.cell
      let town = target.origin.map { Stage.Place($0.map, $0.cell.x, $0.cell.y) } ?? .prontera
      let start: Stage.Place =
        target.isReachedByWarp(seed: game.options.seed) ? town : .init(target.map, cell.x, cell.y)
      logins.append("(\(account),'\(name)','\(Rathena.password)','\(sex)')")
      characters.append(
        "(\(id),\(account),'\(name)','\(sex)',\(career),\(Stage.startingZeny),99,99,500,500,'\(start.map)',\(start.x),\(start.y),"
          + "'prontera',156,191)")
      charms.append("(\(id),\(SceneContent.charm),1,1,1)")
      skills.append("(\(id),1,9)")
    }
    return [
      ("login (account_id, userid, user_pass, sex)", logins),
      (
        "`char` (char_id, account_id, name, sex, class, base_level, job_level, zeny, str, vit, hp, max_hp, last_map, last_x, "
          + "last_y, save_map, save_x, save_y)", characters
      ), ("inventory (char_id, nameid, amount, identify, equip)", charms), ("skill (char_id, id, lv)", skills),
    ].map { "INSERT INTO \($0) VALUES \($1.joined(separator: ","));" }.joined()
  }

  /// Waits for the last saves.
  private func savedState(of numbers: Range<Int>, on stage: Stage) throws -> [(Int, String, String)] {
    func select(_ aspect: String, _ value: String, from table: String, by key: String = "char_id") -> String {
      let first = key == "char_id" ? Visitors.firstCharacter : Visitors.firstAccount
      return "SELECT \(key) - \(first), \(aspect), \(value) FROM \(table) "
        + "WHERE \(key) BETWEEN \(first + numbers.lowerBound) AND \(first + numbers.upperBound - 1)"
    }
    var online: [Substring] = []
    try game.loop.wait(for: "the logout of the visitors \(online.prefix(5))", upTo: 120, every: 0.2) {
      online = try stage.rathena.query(select("name", "last_map", from: "`char`") + " AND online")
      return online.isEmpty
    }
    let variable = "CONCAT('variable ', `key`, '[', `index`, ']')"
    let statements =
      Visitors.columns.map { select("'\($0)'", $0, from: "`char`") }
      + ["char_reg_num", "char_reg_str"].map { select(variable, "value", from: $0) }
      + ["acc_reg", "global_acc_reg"].flatMap { [$0 + "_num", $0 + "_str"] }.map {
        select(variable, "value", from: $0, by: "account_id")
      } + [
        select("CONCAT('item ', nameid)", "CONCAT(SUM(amount), ' +', SUM(refine))", from: "inventory")
          + " GROUP BY char_id, nameid",
        select("CONCAT('quest ', quest_id)", "state", from: "quest"),
        select("CONCAT('skill ', id)", "lv", from: "skill"),
      ]
    return try stage.rathena.query(statements.joined(separator: ";")).map { row in
      let fields = row.split(separator: "\t", maxSplits: 2, omittingEmptySubsequences: false)
      guard fields.count == 3, let number = Int(fields[0]) else { throw LabError("unexpected row: \(row)") }
      return (number, String(fields[1]), String(fields[2]))
    }
  }
}
