import MeshLab
import Wire

/// Players drop, pick up, trade, mail and kill bosses while their map-server or its host is killed at a random moment.
final class DuplicationRun {
  /// Thrown into whatever the players are waiting for when the map-server has changed.
  private struct Interruption: Error {}

  /// 30 crashes and a planned move for every ten.
  private static let disturbances: [Disturbance] = (1...30).flatMap { number -> [Disturbance] in
    [number % 3 == 0 ? .killHost : .kill] + (number % 10 == 1 ? [.move] : [])
  }
  private static let playerCount: Int = 8
  private static let tokens: Range<Int> = 39_000..<39_160
  private static let (boss, trophy, medal): (Int, Int, Int) = (31_030, 39_910, 39_911)
  private static let killsPerRound: Int = 3
  private static let place: Stage.Place = Stage.Place("geffen", 119, 40)
  /// The stock fees: 2% of the zeny, and a price per attached item.
  private static func postage(_ zeny: Int) -> Int { zeny * 2 / 100 + 2_500 }
  /// Seconds of valuable changes that a crash may lose.
  private static let target: Double = 0.25

  private let mesh: Disturber
  private let stage: Stage
  private let players: [GameClient]
  /// Gains zeny every 20 ms in every second round, which shows more exactly how much a crash loses. The other rounds do
  /// without, because the frequent saves could hide an exchange that causes none.
  private let earner: GameClient
  private var chance: Chance
  private var lastMail: [Double]
  private var lastStrike: Double = -.infinity

  static func play(in game: Game) throws {
    let mesh = Disturber(game.mesh)
    try mesh.settle()
    let run = try DuplicationRun(mesh, game.meshed, seed: game.options.seed)
    var outcomes: [DuplicationOutcome] = []
    defer { Report.note("\n" + DuplicationOutcome.table(outcomes, target: target)) }
    for (index, disturbance) in disturbances.enumerated() {
      let outcome = try run.play(disturbance, isEarning: index % 2 == 1)
      outcomes.append(outcome)
      game.record("round-\(index + 1)", problems: outcome.isClean ? [] : ["seed \(game.options.seed): \(outcome)"])
    }
    game.test("database", run.checkDatabase)
  }

  static var content: SceneContent {
    SceneContent(
      script: "geffen,119,30,3,3\tboss_monster\tPrey\t\(boss),\(disturbances.count * killsPerRound),36000000,0,0",
      verbs: [
        "belongings": """
        getinventorylist;
        for (.@i = 0; .@i < @inventorylist_count; .@i++)
          if (@inventorylist_id[.@i] >= \(tokens.lowerBound) && @inventorylist_id[.@i] < \(tokens.upperBound))
            for (.@copy = 0; .@copy < @inventorylist_amount[.@i]; .@copy++)
              .@list$ = .@list$ + " " + (@inventorylist_id[.@i] - \(tokens.lowerBound));
        return Zeny + " " + countitem(\(trophy)) + " " + countitem(\(medal)) + .@list$;
        """
      ], items: (Array(tokens) + [trophy, medal]).map(SceneContent.item),
      monsters: [SceneContent.boss(boss, drops: [trophy], reward: medal)])
  }

  private init(_ mesh: Disturber, _ stage: Stage, seed: UInt64) throws {
    (self.mesh, self.stage, chance) = (mesh, stage, Chance(seed: seed))
    players = try stage.newPlayers(
      (0..<DuplicationRun.playerCount).map { player in
        let own = DuplicationRun.tokens.filter { $0 % DuplicationRun.playerCount == player }
        return .init(place: DuplicationRun.place, items: Dictionary(uniqueKeysWithValues: own.map { ($0, 1) }))
      })
    earner = try stage.newPlayer(.init(place: .init("prontera", 156, 60)))
    lastMail = players.map { _ in 0 }
  }

  // MARK: One round

  private func play(_ disturbance: Disturbance, isEarning: Bool) throws -> DuplicationOutcome {
    try stage.loop.run(for: max(0, lastStrike + Mesh.failoverPause - 1 - LabClock.now))
    try tidy()
    try mesh.settle()
    try stage.awaitAnswers()
    var ledger = DuplicationLedger(start: try count())
    let everyone = stage.players
    let loads = everyone.map(\.loads)
    var earnings: [Int: Double] = [:]
    stage.loop.repeating(every: 0.02) { [earner, loads = earner.loads] in
      guard isEarning, earner.loads == loads, earner.isConnected else { return false }
      earnings[earner.view.zeny] = earnings[earner.view.zeny] ?? LabClock.now
      earner.discardInbox()
      earner.say("@parity earn earn")
      return true
    }
    let delay = 1 + Double(chance.below(2_000)) / 1_000
    let strike = try mesh.plan(disturbance)
    // Another thread strikes, so that the moment does not depend on what the players are doing.
    let job = try LabJob { () -> Double in
      LabClock.pause(delay)
      let time = LabClock.now
      try strike()
      return time
    }
    stage.loop.repeating(every: 0) {
      guard zip(everyone, loads).allSatisfy({ $0.loads == $1 && $0.isConnected }) else { throw Interruption() }
      return true
    }
    do { while true { try act(&ledger) } } catch is Interruption {}
    try stage.loop.wait(for: "the players' return", upTo: Mesh.loadingLimit) {
      job.isDone && zip(everyone, loads).allSatisfy { $0.loads > $1 || !$0.isConnected }
    }
    let struckAt = try job.finish()
    lastStrike = struckAt
    let disconnected = everyone.count { !$0.isConnected }
    try stage.reconnect()
    // Mail that was on its way arrives.
    try stage.loop.run(for: 2)
    var verdict = ledger.verdict(on: try count())
    let earned = try stage.number(earner, "zeny")
    verdict.confirmed += earnings.count
    verdict.lost += earnings.filter { $0.key > earned }.values
    return DuplicationOutcome(
      disturbance: disturbance, verdict: verdict, struckAt: struckAt, disconnected: disconnected)
  }

  private func act(_ ledger: inout DuplicationLedger) throws {
    let from = chance.below(players.count)
    let to = (from + 1 + chance.below(players.count - 1)) % players.count
    let (giver, taker, zeny, kind) = (players[from], players[to], 100 + chance.below(5_000), chance.below(10))
    func timed(_ action: () throws -> Void) rethrows -> Double {
      try action()
      return LabClock.now
    }
    for player in players { player.discardInbox() }
    guard let token = ledger.unusedTokens(of: from).randomElement(using: &chance) else {
      return try stage.loop.run(for: 0)
    }
    if kind == 0, ledger.killCount < DuplicationRun.killsPerRound {
      let boss = try stage.monster(DuplicationRun.boss, on: DuplicationRun.place.map, askedBy: giver)
      try ledger.killBoss { try timed { try stage.kill(boss, by: giver) } }
    } else if kind <= 2, LabClock.now > lastMail[from] + 1.2 {
      lastMail[from] = LabClock.now
      try ledger.move(token, to: .mail, zeny: [from: -zeny - DuplicationRun.postage(zeny), to: zeny]) {
        try timed { try giver.sendMail("Token", to: taker.name, zeny: zeny, item: token, amount: 1) }
      }
      guard let mail = try mails().first(where: { $0.item == token }) else { throw LabError("a sent mail is missing") }
      try ledger.move(token, to: .player(to)) { try timed { try taker.collectMail(mail.id) } }
    } else if kind <= 6 {
      try ledger.move(token, to: .player(to), zeny: [from: zeny, to: -zeny]) {
        try timed { try giver.trade(1, of: token, to: taker, for: zeny) }
      }
    } else {
      try ledger.move(token, to: .ground) { try timed { try giver.drop(1, of: token) } }
      // Some stay on the ground.
      guard kind != 9 else { return }
      try ledger.move(token, to: .player(to)) { try timed { try taker.pickUp(token) } }
    }
  }

  // MARK: Counting

  private struct Mail {
    let id: Int
    let receiver: Int
    let zeny: Int
    /// 0 without an attachment.
    let item: Int
  }

  /// Those that still hold something.
  private func mails() throws -> [Mail] {
    try stage.rathena.query(
      "SELECT id, dest_id, zeny, COALESCE(nameid, 0) FROM mail LEFT JOIN mail_attachments USING (id) "
        + "WHERE zeny > 0 OR nameid > 0"
    ).map { line in
      let numbers = line.split(separator: "\t").compactMap { Int($0) }
      guard numbers.count == 4, let receiver = players.firstIndex(where: { $0.character == numbers[1] }) else {
        throw LabError("unexpected mail: \(line)")
      }
      return Mail(id: numbers[0], receiver: receiver, zeny: numbers[2], item: numbers[3])
    }
  }

  private func count() throws -> DuplicationLedger.Count {
    var count = DuplicationLedger.Count()
    for (index, player) in players.enumerated() {
      let numbers = try stage.ask(player, "belongings").split(separator: " ").compactMap { Int($0) }
      guard numbers.count >= 3 else { throw LabError("\(player.name) has no belongings") }
      count.zeny.append(numbers[0])
      count.trophies += numbers[1]
      count.medals += numbers[2]
      for token in numbers.dropFirst(3) {
        count.tokens[DuplicationRun.tokens.lowerBound + token, default: []].append(.player(index))
      }
    }
    for item in players[0].view.groundItems.values {
      if item.item == DuplicationRun.trophy {
        count.trophies += item.amount
      } else {
        count.tokens[item.item, default: []] += Array(repeating: .ground, count: item.amount)
      }
    }
    for mail in try mails() {
      count.zeny[mail.receiver] += mail.zeny
      if mail.item != 0 { count.tokens[mail.item, default: []].append(.mail) }
    }
    let census = try stage.ask(players[0], "census \(DuplicationRun.place.map) \(DuplicationRun.boss)")
    count.livingBosses = Int(census.prefix { $0 != " " }) ?? 0
    return count
  }

  /// Returns everything to players, so that nothing expires during the next round.
  private func tidy() throws {
    try stage.loop.wait(for: "an empty ground", every: 0.1) {
      guard let item = players[0].view.groundItems.values.min(by: { $0.id < $1.id }) else { return true }
      // Only the killer may take a trophy.
      for player in item.item == DuplicationRun.trophy ? players : [players[item.item % players.count]] {
        player.reach(for: item)
      }
      return false
    }
    for mail in try mails() {
      try players[mail.receiver].collectMail(mail.id, hasZeny: mail.zeny > 0, hasItems: mail.item != 0)
    }
    try stage.loop.wait(for: "empty mailboxes", every: 0.2) { try mails().isEmpty }
    // A mailbox shows only 30 mails.
    try stage.rathena.query("DELETE FROM mail")
  }

  /// After a logout, the char-server's database must hold what the last count found.
  private func checkDatabase() throws {
    try tidy()
    let last = try count()
    let expected = "\(last.zeny.reduce(0, +))\t\(last.tokens.values.joined().count + last.trophies + last.medals)\t0"
    let characters = players.map { "\($0.character)" }.joined(separator: ", ")
    for player in players { stage.dismiss(player) }
    var found: Substring?
    try stage.loop.wait(for: "zeny, items and players online to be \(expected), not \(found ?? "")", every: 1) {
      found = try stage.rathena.query(
        "SELECT SUM(zeny), (SELECT SUM(amount) FROM inventory WHERE nameid <> \(SceneContent.charm)), SUM(online) "
          + "FROM `char` WHERE char_id IN (\(characters))"
      ).first
      return found == expected[...]
    }
  }
}
