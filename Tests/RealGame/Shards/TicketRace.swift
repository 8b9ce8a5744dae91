import MeshLab

/// Players draw numbers from one counter at the same moment. A script reads the counter, writes it and says
/// `ticket=NUMBER`, so a number that is drawn twice shows a lost update.
struct TicketRace {
  static let rounds: Int = 5

  let players: [GameClient]

  /// One player in each town.
  init(_ cast: ShardCast, towns: [Stage.Place] = [.prontera, .geffen, .payon], items: [Int: Int] = [:]) throws {
    players = try zip(["Ann", "Bob", "Cat", "Dan"], towns).map { try cast.player($0, at: $1, items: items) }
  }

  /// The script that draws from `counter`, with `between` between the read and the write.
  static func draw(_ counter: String, between: String = "") -> String {
    #".@n = \#(counter) + 1; \#(between) set \#(counter), .@n; dispbottom "ticket=" + .@n;"#
  }

  /// In each round, `prepare` runs for all players, and then `start` without a pause in between.
  func play(
    prepare: (GameClient) throws -> Void = { _ in }, finish: (GameClient) throws -> Void = { _ in },
    start: (GameClient) throws -> Void
  ) throws -> String {
    var tickets: [Int] = []
    for _ in 0..<TicketRace.rounds {
      try players.forEach(prepare)
      try players.forEach(start)
      tickets += try players.map { Int(try $0.hear("ticket=")) ?? 0 }
      try players.forEach(finish)
    }
    return tickets.sorted().map(String.init).joined(separator: " ")
  }

  func play(verb: String) throws -> String { try play { $0.say("@parity drawn \(verb)") } }
}
