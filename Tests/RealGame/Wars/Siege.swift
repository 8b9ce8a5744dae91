import MeshLab

/// Two guilds at one castle of one server, and what must be true of them and of the castle.
final class Siege {
  typealias Step = SeededOutages.Step<Siege>

  enum Role: Int, CaseIterable {
    /// The master and a member of the guild that holds the castle at first.
    case lord, sentry
    /// The same of the other guild.
    case chief, soldier
  }

  enum Fact {
    /// Whether the war runs, and whether the castle allows fights.
    case war
    case owner, economy, defence, investments, emperiums, guardians, chests, stones, barricades, walls
    /// What the scripts remember of the stones, the gates and the guardians.
    case briefing
    /// Of the chief.
    case zeny, treasure
  }

  /// A diamond from the first kind of chest.
  static let treasure: Int = 732
  private static let savePoint: Stage.Place = Stage.Place("prontera", 156, 191)

  let stage: Stage
  let edition: WarEdition
  private let players: [GameClient]
  private var places: [Stage.Place]
  /// Without those that a timer is about to change.
  private var facts: [Fact: String] = [:]
  /// The monsters' total HP after the last step, which depends on the tree and on chance.
  private var strength: String?

  /// Before the servers start, because they read the castles only then.
  init(_ edition: WarEdition, on stage: Stage) throws {
    (self.edition, self.stage) = (edition, stage)
    let (defending, attacking) = edition.guilds
    players = try [defending, defending, attacking, attacking].map {
      try stage.newOfflinePlayer(.init(place: Siege.savePoint, statements: $0.join))
    }
    places = players.map { _ in Siege.savePoint }
    try stage.rathena.query(
      "INSERT INTO guild_castle SET castle_id = \(edition.castle.id), guild_id = \(defending.id), economy = 44, "
        + "defense = 20, triggerE = 2")
  }

  subscript(role: Role) -> GameClient { players[role.rawValue] }

  /// A step checks that nothing has changed since the last one, acts, and expects exactly these changes.
  /// - Parameter changes: `nil` leaves a fact open until a later step names it.
  static func step(
    _ title: String, isDecisive: Bool = false, _ changes: [Fact: String?] = [:], evicting evicted: [Role] = [],
    _ action: @escaping (Siege) throws -> Void
  ) -> Step {
    Step(title, isDecisive: isDecisive) { siege in
      try siege.requireUnchanged()
      let loads = evicted.map { siege[$0].loads }
      try action(siege)
      for (role, before) in zip(evicted, loads) {
        try siege[role].wait(for: "the eviction of the \(role)") { siege[role].loads > before }
        siege.places[role.rawValue] = savePoint
      }
      try siege.expect(changes)
    }
  }

  // MARK: Actions

  func logIn() throws { for player in players { try player.logIn() } }
  func dismiss() { players.forEach(stage.dismiss) }

  /// Calls a verb of the edition.
  @discardableResult
  func ask(_ verb: String) throws -> String { try self[.chief].ask("\(edition.name)_\(verb)") }

  func send(_ role: Role, to x: Int, _ y: Int) throws {
    places[role.rawValue] = Stage.Place(edition.castle.map, x, y)
    try stage.warp(self[role], to: places[role.rawValue])
  }

  func talk(_ role: Role, to name: String, choosing choices: [String]) throws {
    let npc = try self[role].see(name) { $0.units.values.first { $0.name.hasPrefix(name) && !$0.isMonster } }
    try self[role].converse(with: npc.id, choosing: choices)
  }

  /// Kills monsters that the player sees.
  func destroy(_ count: Int = 1, of kind: Int, by role: Role) throws {
    for _ in 0..<count {
      // The delay after the last attack.
      try stage.loop.elapse(1)
      let id = try monster(kind, seenBy: role)
      try stage.kill(id, by: self[role])
      try self[role].wait(for: "monster \(id) to vanish") { self[role].view.units[id] == nil }
    }
  }

  /// The monster must stand beside the player.
  func wound(_ kind: Int, by role: Role) throws {
    let (id, before) = (try monster(kind, seenBy: role), try ask("strength"))
    try stage.loop.wait(for: "a hit on monster \(kind)") {
      self[role].attack(id)
      // A crash may lose the damage of the last second.
      try stage.loop.elapse(3)
      return try ask("strength") != before
    }
  }

  private func monster(_ kind: Int, seenBy role: Role) throws -> Int {
    try self[role].see("monster \(kind)") { $0.unit(kind: kind) }.id
  }

  // MARK: Checks

  private func expect(_ changes: [Fact: String?]) throws {
    for (fact, value) in changes { facts[fact] = value }
    try requireFacts("afterwards")
    strength = changes.values.contains(nil) ? nil : try ask("strength")
  }

  private func requireUnchanged() throws {
    guard !facts.isEmpty else { return }
    try requireFacts("beforehand")
    guard let strength, case let found = try ask("strength"), found != strength else { return }
    throw LabError("the monsters had \(strength), and have \(found)")
  }

  private func requireFacts(_ when: String) throws {
    let readings =
      try facts.map { ("\($0)", try ask("\($0)"), $1) }
      + zip(Role.allCases, places).map { ("the \($0)", try self[$0].ask("place"), "\($1.map) \($1.x),\($1.y)") }
    let differences = readings.filter { $1 != $2 }.map { "\($0): \($1) instead of \($2)" }
    guard differences.isEmpty else { throw LabError("\(when), \(differences.sorted().joined(separator: "; "))") }
  }
}
