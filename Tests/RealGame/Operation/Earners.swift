import MeshLab

/// Players who earn all the time: one zeny, and one point in a variable of each of three tables.
///
/// Each payment reports the new balances, so a step back shows even if the player earns the loss again.
final class Earners {
  private struct Book {
    let player: GameClient
    /// The last balance that the player has seen.
    var balance: Int = 0
    /// 1 if a request has followed. A disconnect can swallow the reply although it was paid.
    var unanswered: Int = 0
    var askedAt: Double = 0
  }

  private static let balances: String = #"return Zeny + " " + earned + " " + #earned + " " + ##earned;"#
  static let content: SceneContent = SceneContent(verbs: [
    // BALANCE: pays only once for each, so a request can be repeated.
    "wage": "if (Zeny == atoi(getarg(0))) { Zeny += 1; earned += 1; #earned += 1; ##earned += 1; } " + balances
  ])

  private let stage: Stage
  private var books: [Book]
  private var problems: [String] = []
  private var isEarning: Bool = false

  init(_ stage: Stage, places: [Stage.Place]) throws {
    (self.stage, books) = (stage, try stage.newPlayers(places.map { .poor(at: $0) }).map { Book(player: $0) })
    stage.loop.repeating(every: 0.1) { [weak self] in
      for index in self?.books.indices ?? 0..<0 { self?.serve(index) }
      return self != nil
    }
  }

  /// Logs in those who are out, and returns once everybody has been paid again. They go on earning.
  func earn() throws {
    let before: [Int] = books.map(\.balance)
    isEarning = true
    try awaitPlayers("everybody's wage") { zip(books, before).allSatisfy { $0.balance > $1 } || !problems.isEmpty }
  }

  /// Stops the earning, and returns once every player knows the balance.
  func pause() throws {
    isEarning = false
    try awaitPlayers("the last wages") { books.allSatisfy { $0.unanswered == 0 } }
  }

  /// For a game whose players are out, so that no later save can make up for a lost one.
  func compareDatabase() throws {
    let rows: [Substring] = try stage.rathena.query(
      """
      SELECT CONCAT_WS(' ', zeny, (SELECT value FROM char_reg_num WHERE char_id = c.char_id AND `key` = 'earned'),
      (SELECT value FROM acc_reg_num WHERE account_id = c.account_id AND `key` = '#earned'),
      (SELECT value FROM global_acc_reg_num WHERE account_id = c.account_id AND `key` = '##earned'))
      FROM `char` c WHERE char_id >= \(books[0].player.character) ORDER BY char_id
      """)
    for (index, row) in zip(books.indices, rows) {
      serve(index)
      compare(String(row), with: books[index], in: "the database")
    }
  }

  /// For a stopped game: gives everybody a higher balance in the database, and expects it from now on.
  func edit() throws {
    for index in books.indices {
      let (player, balance): (GameClient, Int) = (books[index].player, books[index].balance + 1_000)
      try stage.rathena.query(
        """
        UPDATE `char` SET zeny = \(balance) WHERE char_id = \(player.character);
        UPDATE char_reg_num SET value = \(balance) WHERE char_id = \(player.character) AND `key` = 'earned';
        UPDATE acc_reg_num SET value = \(balance) WHERE account_id = \(player.account) AND `key` = '#earned';
        UPDATE global_acc_reg_num SET value = \(balance) WHERE account_id = \(player.account) AND `key` = '##earned'
        """)
      (books[index].balance, books[index].unanswered) = (balance, 0)
    }
  }

  /// After `pause`.
  func isDatabaseBehind() throws -> Bool {
    let characters: String = books.map { "\($0.player.character)" }.joined(separator: ", ")
    let stored: [Substring] = try stage.rathena.query("SELECT zeny FROM `char` WHERE char_id IN (\(characters))")
    return stored.compactMap { Int($0) }.reduce(0, +) < books.map(\.balance).reduce(0, +)
  }

  /// Logs everybody out, and returns all differences since the last audit.
  func audit() throws -> [String] {
    try pause()
    for book in books { try book.player.logOut() }
    let seen: [String] = problems
    let characters: String = books.map { "\($0.player.character)" }.joined(separator: ", ")
    let online: String = "SELECT 1 FROM `char` WHERE online AND char_id IN (\(characters))"
    // The login-server writes after the char-server. The last comparison reports what never arrives.
    try? stage.loop.wait(for: "the last saves", upTo: 120, every: 1) {
      problems = seen
      try compareDatabase()
      return try problems == seen && stage.rathena.query(online).isEmpty
    }
    problems = seen
    try compareDatabase()
    defer { problems = [] }
    return problems
  }

  private func awaitPlayers(_ what: String, until isDone: () -> Bool) throws {
    try stage.loop.wait(for: what, upTo: 180, every: 0.2) {
      try stage.reconnect()
      return isDone()
    }
  }

  private func serve(_ index: Int) {
    var book: Book = books[index]
    for reply in book.player.takeAll({ $0.text(after: "wage=") }) {
      compare(reply, with: book, in: "the game")
      let balance: Int = Int(reply.prefix { $0 != " " }) ?? 0
      if balance != book.balance { (book.balance, book.unanswered) = (balance, 0) }
    }
    if isEarning || book.unanswered > 0, book.player.isConnected, book.player.isOnMapServer,
      !book.player.isEntering, LabClock.now > book.askedAt + 2
    {
      book.player.say("@parity wage wage \(book.balance)")
      (book.unanswered, book.askedAt) = (1, LabClock.now)
    }
    books[index] = book
  }

  private func compare(_ text: String, with book: Book, in place: String) {
    let right: [String] = (book.balance...book.balance + book.unanswered).map { "\($0) \($0) \($0) \($0)" }
    guard !right.contains(text) else { return }
    problems.append("\(book.player.name) has earned \(book.balance), but \(place) has \(text)")
  }
}
