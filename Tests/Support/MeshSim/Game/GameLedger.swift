import NodeCore
import RathenaBridge
import RathenaDoor
import RathenaMapHost
import RathenaProtocol
import SimKernel
import StandIn
import Wire

/// What players and the char-server have seen, kept outside of the nodes.
struct GameLedger {
  struct Player {
    /// The machine of the door that has his socket.
    var door: Int?
    /// Why a door closed it.
    var doorEnd: MapDoorEnd?
    /// When the game has answered him last.
    var servedAt: UInt64 = 0
    /// What he had, and since when.
    var wealth: [(at: UInt64, zeny: UInt32)] = []
    var zeny: UInt32 = 0
    /// By a second login or a ban.
    var expelledAt: UInt64?
  }

  var players: ContiguousArray<Player>
  /// By character: what is in the database never falls, because nobody spends anything.
  var saved: [UInt32: (zeny: UInt32, items: UInt16, counter: UInt32)] = [:]
  /// Characters whose variable counts again from an earlier number: the number before, and since when.
  var recounts: [UInt32: (counter: UInt32, since: UInt64)] = [:]
  /// Nothing is wrong since then, or will be.
  var isCalmFrom: UInt64 = 0
  /// A map-server that was hit by something may have lost what it had not saved.
  var isLossyUntil: UInt64 = 0
  /// Of a map-server, which saves nobody meanwhile.
  var longestFreeze: UInt64 = 0
  /// A frozen node passes on neither saves nor what its players have gained.
  var nodeFreezes: [Range<UInt64>] = []
  /// By machine.
  var troubles: [Int: UInt64] = [:]

  /// What happened last, for people.
  private(set) var diary: [String] = []
  /// Of whom a check has something to say.
  var suspect: Int?

  mutating func note(_ text: String, at time: UInt64) {
    if diary.count >= 20_000 { diary.removeFirst(10_000) }
    diary.append("\(seconds(time)) s  \(text)")
  }

  /// The end of it, and before that the suspect's last doings with what map-servers and bridges did meanwhile.
  var story: [String] {
    let last = diary.suffix(40)
    guard let suspect else { return Array(last) }
    let others = (0..<players.count).filter { $0 != suspect }.map { "\(Game.firstAccount + UInt32($0))" }
    // Who is not let in tries twice a second.
    let names =
      others + (0..<players.count).filter { $0 != suspect }.map { "player \($0):" } + [
        "\"refused", "reconnecting", "kickWithoutServer",
      ]
    return diary.dropLast(40).filter { line in !names.contains { line.contains($0) } }.suffix(60) + last
  }

  // Figures of the run.
  var disconnects = 0
  var entries = 0
  var redirects: Int = 0
  var mapChanges = 0
  var gains = 0
  var losses = 0
  var longestLoss: UInt64 = 0
  var longestGap: UInt64 = 0
  /// At the doors that must serve.
  var longestWaitInCut: UInt64 = 0
  var saves = 0
  var bridgeStops: Int = 0
  var reentries: [LimboCause: Int] = [:]
  /// Also those that ended at another door.
  var limbos: [LimboCause: Int] = [:]

  init(players: Int) { self.players = ContiguousArray(repeating: Player(), count: players) }

  /// Something is wrong until then.
  mutating func unrest(until end: UInt64) { isCalmFrom = max(isCalmFrom, end) }

  /// Map-servers are hit until then; those of one machine with its doors.
  mutating func trouble(until end: UInt64, at machine: Int? = nil) {
    unrest(until: end)
    // What has just been said is still on its way to the players.
    isLossyUntil = max(isLossyUntil, end + Nanoseconds.milliseconds(100))
    if let machine { troubles[machine] = max(troubles[machine] ?? 0, end) }
  }
}

/// The checks of games; their numbers follow on those of whole nodes.
enum GameRule: Int {
  case nobodyStuck = 41
  case socketsKept = 42
  case savesKept = 43
  case noStaleSave = 44
  case nobodyDoubled = 45
  case nobodyLeft = 46
  case standbysReady = 47
  case roomForSaves = 48
  case honestPlayPasses = 49
  case protocolKept = 50
  case nothingDuplicated = 51
  case batchesWhole = 52
  case acknowledgedSavesCount = 53
  case answersGiven = 54
  case transcriptHolds = 55
  case slowIsNotFailed = 56
  case eventsPair = 57
  case cutsAreBypassed = 58
  case verdictTrue = 60
  case playersCounted = 61
  case valuesSealed = 62

  var name: String {
    switch self {
    case .nobodyStuck: "nobody is stuck"
    case .socketsKept: "doors keep sockets"
    case .savesKept: "no more is lost than was not saved yet"
    case .noStaleSave: "no save overtakes a later one"
    case .nobodyDoubled: "everybody is in the game once"
    case .nobodyLeft: "who has left is nowhere, and saved as he was"
    case .standbysReady: "every map-server has another one that is loaded"
    case .roomForSaves: "links and logs take the saves of a town"
    case .honestPlayPasses: "the bridge refuses honest hosts only because of a fault"
    case .protocolKept: "clients and servers receive only what stock rAthena would send"
    case .nothingDuplicated: "no item or zeny is duplicated"
    case .verdictTrue: "the verdict is OK only while players can play"
    case .valuesSealed: "only a shard's owner and class 0 can read it"
    case .playersCounted: "every host counts all players"
    case .acknowledgedSavesCount: "an acknowledged save is written or superseded"
    case .answersGiven: "a kept answer reaches its player"
    case .transcriptHolds: "a transcript gets what it expects"
    case .slowIsNotFailed: "a stall causes no recovery"
    case .eventsPair: "one logout event follows each login event"
    case .cutsAreBypassed: "players play whenever some host could serve them"
    case .batchesWhole: "a trade, drop or kill counts whole or not at all"
    }
  }
}

extension Simulation {
  /// In the game, when nothing has been wrong for so long.
  private var patience: UInt64 { Nanoseconds.seconds(30) }
  /// The extension commits a gain within 100 ms, but an owner that is cut off plays on until its lease ends.
  private var longestLoss: UInt64 { Nanoseconds.seconds(2) }
  /// A client waits 40 s for a door that is gone.
  private var clientPatience: UInt64 { Nanoseconds.seconds(45) }

  func fail(_ rule: GameRule, _ text: String, machine: Int? = nil) { fail(rule.rawValue, rule.name, text, machine) }

  /// A player says what happened to him.
  func heard(_ report: FlatObject, of index: Int, _ game: Game) {
    if report.text("event") != "position", report.text("event") != "heard" {
      game.ledger.note("player \(index): \(report.line)", at: time)
    }
    switch report.text("event") {
    case "position": break
    case "entered": game.ledger.entries += 1
    case "redirected":
      game.ledger.redirects += 1
      return
    case "map changed": game.ledger.mapChanges += 1
    case "disconnected":
      game.ledger.disconnects += 1
      let player = game.ledger.players[index]
      let isExcused = player.door.flatMap { game.ledger.troubles[$0] }.map { $0 + clientPatience > time } ?? false
      let isExpelled = player.expelledAt.map { $0 + clientPatience > time } ?? false
      if !isExcused, !isExpelled, game.settings.scenario?.doorKnowsClient != false {
        let reason = player.doorEnd.map { "\($0)" } ?? "nothing that a door has said"
        game.ledger.suspect = index
        fail(.socketsKept, "player \(index) is disconnected because of \(reason)", machine: player.door)
      }
      return
    default: return
    }
    checkWait(of: index, game)
    let gap = time - game.ledger.players[index].servedAt
    if game.ledger.players[index].servedAt > 0 { game.ledger.longestGap = max(game.ledger.longestGap, gap) }
    game.ledger.players[index].servedAt = time
  }

  /// What he owns may only grow, but for what died with a map-server.
  func watch(_ index: Int, _ part: GamePart, _ game: Game) {
    guard !game.settings.isEconomy, let zeny = (part.part as? Players)?.zeny(of: 0),
      zeny != game.ledger.players[index].zeny
    else { return }
    let before = game.ledger.players[index].zeny
    game.ledger.players[index].zeny = zeny
    if zeny > before {
      game.ledger.gains += 1
      game.ledger.players[index].wealth.append((time, zeny))
      if game.ledger.players[index].wealth.count > 200 { game.ledger.players[index].wealth.removeFirst(100) }
      return
    }
    let lost = game.ledger.players[index].wealth.filter { $0.zeny > zeny }
    game.ledger.players[index].wealth.removeAll { $0.zeny > zeny }
    guard let first = lost.first, let last = lost.last else { return }
    game.ledger.losses += 1
    game.ledger.longestLoss = max(game.ledger.longestLoss, last.at - first.at)
    // What waits for the bridge is kept by the copies of its shard, and goes when all of them are down at once.
    guard !(whole?.ledger.shards.contains { $0.allDownAt ?? 0 >= first.at } ?? false) else { return }
    let frozen = game.ledger.nodeFreezes.map { UInt64($0.clamped(to: first.at..<last.at).count) }.max() ?? 0
    if last.at - first.at > longestLoss + game.ledger.longestFreeze + frozen || game.ledger.isLossyUntil < first.at {
      game.ledger.suspect = index
      fail(
        .savesKept,
        "player \(index) has \(zeny) of \(before) zeny: what he won from \(seconds(first.at)) to \(seconds(last.at)) s is gone"
      )
    }
  }

  /// The char-server has written a character.
  func saved(_ record: FlatObject, _ game: Game) {
    guard let character = GameCharacter(record) else { return }
    game.ledger.saves += 1
    game.ledger.note("char-server has: \(record.line)", at: time)
    let now = (zeny: character.zeny, items: character.items, counter: character.counter)
    if let before = game.ledger.saved[character.player.character], !game.settings.isEconomy {
      if now.zeny < before.zeny || now.items < before.items {
        game.ledger.suspect = Int(character.player.account - Game.firstAccount)
        fail(.noStaleSave, "character \(character.player.character) has \(now) after \(before)")
      }
      // What a new bridge does not know to have arrived goes once more, and of variables each change: the last one at once after.
      if now.counter < before.counter {
        game.ledger.recounts[character.player.character] =
          game.ledger.recounts[character.player.character] ?? (before.counter, time)
      }
    }
    if let before = game.ledger.recounts[character.player.character], now.counter >= before.counter {
      game.ledger.recounts[character.player.character] = nil
    }
    game.ledger.saved[character.player.character] = now
  }

  /// What a node says of its doors and its bridge.
  func noted(_ event: RathenaEvent, by machine: Int, _ game: Game) {
    // The firewall reports each save, which would crowd everything else out of the diary.
    if case .bridge(.firewall) = event { return }
    checkRecovery(event, by: machine, game)
    if case .bridge(.requestSucceeded(let request)) = event { return game.economy.withdraw(request) }
    if case .bridge(.refusedSave(let save)) = event {
      game.saves.note(save)
      game.economy.note(save)
      let command = String(save.frame.withUnsafeBytes(Command.of), radix: 16)
      let stamp = GameCharacter.stamp(ofSave: save.frame).map { " with stamp \($0)" } ?? " (\(command))"
      return game.ledger.note(
        "node \(machine): save of \(save.account ?? 0)\(stamp) from \(save.reign) is refused: \(save.refusal)", at: time
      )
    }
    game.ledger.note("node \(machine): \(event)", at: time)
    switch event {
    case .hostTooSlow, .notKept, .mapHost(.outboxFull), .mapHost(.outputOverrun):
      if game.settings.kind == .crowd { fail(.roomForSaves, "\(event)", machine: machine) }
    case .bridge(.multiplexer(.refused(_, let refusal, let command))):
      checkRefusal(refusal, of: "frame \(String(command, radix: 16))", machine)
    case .bridge(.multiplexer(.leftSaveRefused(_, let refusal, _))):
      if !game.economy.isLastRecordUnprovenMail { checkRefusal(refusal, of: "a recovered save", machine) }
    case .bridge(.active(false)): game.ledger.bridgeStops += 1
    case .mapHost(.mapState(_, .reduced(let reason, _))): game.economy.excuse = "\(reason)"
    case .door(.mapDoor(_, .limbo(let cause, _))): game.ledger.limbos[cause, default: 0] += 1
    case .door(.mapDoor(_, .reentered(let cause, _))): game.ledger.reentries[cause, default: 0] += 1
    default: break
    }
    if case .door(.mapDoorEnded(let account, let end)) = event, account >= Game.firstAccount,
      Int(account - Game.firstAccount) < game.players.count
    {
      game.ledger.players[Int(account - Game.firstAccount)].doorEnd = end
    }
  }

  /// Every host is honest, so only the refusals that a fault explains are allowed.
  private func checkRefusal(_ refusal: FrameRefusal, of subject: String, _ machine: Int) {
    guard ![.staleReign, .notServing, .notHere, .noRoom].contains(refusal) else { return }
    fail(.honestPlayPasses, "\(subject) was refused: \(refusal)", machine: machine)
  }

  /// Scripted runs fail when a fake reports input that would break or confuse the real program.
  func checkReport(_ report: FlatObject, of part: GamePart, _ game: Game) {
    if report.text("event") == "login without a logout", let account = report.number("account", as: UInt32.self) {
      failPairing(of: Int(account - Game.firstAccount), game)
    }
    guard let scenario = game.settings.scenario else { return }
    switch report.text("event") {
    case "redirected" where !scenario.doorKnowsClient || scenario.hasDoorsEverywhere: break
    case "bad frame", "link dropped", "died", "all offline", "repeated storage", "repeated entry",
      "redirected":
      fail(.protocolKept, "process \(part.number) reports \(report.line)", machine: part.machine)
    default: break
    }
  }

  /// A session is lost only with its shard's state.
  private func failPairing(of player: Int, _ game: Game) {
    guard game.economy.excuse == nil, whole?.ledger.shards.contains(where: { $0.allDownAt != nil }) != true else { return }
    game.ledger.suspect = player
    fail(.eventsPair, "a login of player \(player) has ended without its logout event")
  }

  /// Once a second.
  func checkGame(_ game: Game) {
    for (character, before) in game.ledger.recounts.sorted(by: { $0.key < $1.key })
    where game.charServer != nil && time > max(before.since, game.ledger.isCalmFrom) + Nanoseconds.seconds(2) {
      fail(
        .noStaleSave, "character \(character) counts again since \(seconds(before.since)) s, and had \(before.counter)")
    }
    for (index, player) in game.ledger.players.enumerated() {
      checkWait(of: index, game)
      let since = max(player.servedAt, game.ledger.isCalmFrom)
      if time > since + patience {
        game.ledger.suspect = index
        fail(.nobodyStuck, "player \(index) is not served since \(seconds(player.servedAt)) s", machine: player.door)
      }
    }
  }

  /// For people: what each node knows of the game.
  func situation(_ game: Game) -> [String] {
    let suspects = game.players.indices.map { Game.firstAccount + UInt32($0) }.filter { account in
      game.ledger.suspect == Int(account - Game.firstAccount)
        || !game.parts.values.contains { ($0.part as? StockMapServer)?.playing[account] != nil }
    }
    return game.parts.values.sorted { $0.number < $1.number }.flatMap { part in
      suspects.compactMap { suspect in
        if let server = part.part as? StockMapServer {
          return server.situation(of: suspect).map { "process \(part.number): \(suspect) is \($0)" }
        }
        return (part.part as? StockCharServer)?.situation(of: suspect).map { "char-server: \(suspect) is \($0)" }
      }
    }
      + running.flatMap { machine -> [String] in
        guard let joint = machines[machine].process?.node.rathena else { return [] }
        let sight = joint.sight
        var lines = [
          "node \(machine): bridge \(sight.bridge.flatMap { directory.index(of: $0) }.map { "\($0)" } ?? "none")"
        ]
        if !sight.isBridgeReached { lines[0] += ", out of reach" }
        lines += sight.links.map { "  link of \($0.reign): \($0.state), \($0.users) users, \($0.counters)" }
        lines += sight.saves.map { "  \($0.count) saves of \($0.reign)" }
        lines += joint.guests.map { "  guest \($0)" }
        for suspect in suspects { lines += joint.situation(of: suspect).map { "  \(suspect): \($0)" } }
        if joint.isActive, let multiplexer = joint.multiplexer {
          lines.append("  bridge: \(multiplexer.counters)")
          lines += multiplexer.mapServers.map {
            "  map-server of \($0.reign): \($0.state), waits for \($0.waitsFor as Any)"
          }
        }
        return lines
      }
  }

  // MARK: In the end

  /// Everybody is in the game, at one map-server, which is that of a host that acts.
  func expectEverybodyIn(_ game: Game) {
    // Somebody may be on his way from one map-server to another: not all the time.
    for _ in 0..<20 where violation == nil && astray(game) != nil { run(for: Nanoseconds.milliseconds(100)) }
    if violation == nil, let astray = astray(game) { fail(.nobodyDoubled, astray) }
  }

  func astray(_ game: Game) -> String? {
    let rightful = whole?.shards.indices.compactMap { mapServer(playing: $0)?.number } ?? []
    let servers = game.parts.values.compactMap { part in (part.part as? StockMapServer).map { (part.number, $0.playing) } }
    for index in game.players.indices {
      let account = Game.firstAccount + UInt32(index)
      let places = servers.filter { $0.1[account] != nil }.map(\.0)
      if places.count != 1 || !rightful.contains(places[0]) {
        game.ledger.suspect = index
        return "player \(index) is at processes \(places.sorted()), those that play are \(rightful)"
      }
    }
    return nil
  }

  /// All players leave.
  func endPlay(_ game: Game) {
    game.ledger.isCalmFrom = .max / 2
    for player in game.players { handle(.stop, player, game) }
  }

  /// Some time later.
  ///
  /// - Parameter isSaved: false if a crash may have lost the last gains.
  func expectNobodyLeft(_ game: Game, isSaved: Bool = true) {
    guard violation == nil else { return }
    guard let server = game.charServer?.part as? StockCharServer else {
      return fail(.nobodyLeft, "there is no char-server")
    }
    if let (character, stamp) = game.saves.firstLoss(written: server.characters) {
      game.ledger.suspect = server.characters[character].map { Int($0.player.account - Game.firstAccount) }
      return fail(.acknowledgedSavesCount, "character \(character) lacks its refused save with stamp \(stamp)")
    }
    for (index, player) in game.ledger.players.enumerated() {
      let account = Game.firstAccount + UInt32(index)
      let character = server.characters.values.first { $0.player.account == account }
      if character?.savePoint != game.savePoints[index] {
        return fail(.nobodyLeft, "the save point of player \(index) has changed")
      }
      let saved = character?.zeny ?? 0
      // Something that he won on his way out he has not seen.
      if isSaved && saved < player.zeny || saved > player.zeny + Game.largestGain && !game.settings.isEconomy {
        return fail(.nobodyLeft, "player \(index) had \(player.zeny) zeny, and \(saved) are saved")
      }
      if server.isPlaying(account: account) { return fail(.nobodyLeft, "player \(index) is online for ever") }
      if character?.isLoggedIn == true { failPairing(of: index, game) }
    }
    for part in game.parts.values.sorted(by: { $0.number < $1.number }) {
      if let server = part.part as? StockMapServer, !server.playing.isEmpty {
        return fail(
          .nobodyLeft, "process \(part.number) still has \(server.playing.keys.sorted())", machine: part.machine)
      }
    }
    for machine in running {
      guard let joint = machines[machine].process?.node.rathena else { continue }
      if let saves = joint.sight.saves.first {
        return fail(.nobodyLeft, "\(saves.count) saves of \(saves.reign) are kept for ever", machine: machine)
      }
      if !joint.guests.isEmpty { return fail(.nobodyLeft, "a door still has \(joint.guests)", machine: machine) }
      if joint.isActive, let known = joint.multiplexer?.presence.count, known > 0 {
        return fail(.nobodyLeft, "the bridge knows \(known) players", machine: machine)
      }
    }
  }

  /// Some time after the last fault.
  func expectStandbys(_ game: Game) {
    guard violation == nil, let whole else { return }
    let bridges = running.compactMap { machines[$0].process?.node.rathena }.filter(\.isActive)
    guard let servers = bridges.first?.multiplexer?.mapServers, bridges.count == 1 else {
      return fail(.standbysReady, "\(bridges.count) bridges serve")
    }
    for shard in whole.shards {
      let states = servers.filter { $0.reign.shard == shard }
      guard states.count(where: { $0.state == .serving }) == 1, states.contains(where: { $0.state == .standby }),
        states.allSatisfy({ $0.state == .serving || $0.state == .standby })
      else {
        let texts = states.map { "\($0.state) at \(directory.index(of: $0.reign.host) ?? -1)" }
        return fail(.standbysReady, "map-servers of \(shard) are \(texts)")
      }
    }
    if game.parts.values.contains(where: { $0.machine != nil && $0.edition != game.edition }) {
      fail(.standbysReady, "a map-server still has the old files")
    }
  }
}
