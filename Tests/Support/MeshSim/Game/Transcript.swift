import NodeCore
import RathenaBridge
import RathenaProtocol
import StandIn
import Wire

/// One order of events in the world `mail`, written as text. The patterns in `step` are the commands, one per line, and
/// `two bridges` changes the set-up. A `#` begins a comment. `expect` and `wait for` give up after 25 s.
///
/// A mail to an unknown name is refunded. Each `@collect` takes one step: it loads the inbox, takes an attachment, or
/// deletes an empty mail. `@cart 1` puts an item into the cart, `@cart -1` takes it out, and `@vend` loads the cart
/// again.
///
/// The players say only what the text says. All checks of a soak apply.
package struct Transcript: Sendable {
  package struct Mistake: Error, CustomStringConvertible {
    package let description: String
  }

  fileprivate enum Step: Sendable {
    case fault(GameFault)
    case say(player: Int, String)
    case warp(player: Int, toShard: Int)
    case wait(UInt64)
    /// Unlike after a logout, the players do not come back.
    case leave
    /// Until the char-server has carried out the request of each late answer.
    case awaitLateAnswers
    case awaitBridge
    /// Until the map-server has the character, and has yet to load the rest.
    case awaitEntry(Int, onShard: Int)
    case expect(RareBranch)
    case expectPlayer(Int, onShard: Int)
  }

  /// Player N starts on shard N, which runs on host N + 1. Host 0 is home, and has no map door.
  static let (hosts, shards, players): (Int, Int, Int) = (3, 2, 2)

  private var bridges: Int = 1
  private var steps: [Step] = []

  package init(_ text: String) throws(Mistake) {
    for (index, line) in text.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline).enumerated() {
      let words: [String] = line.prefix { $0 != "#" }.split { $0.isWhitespace || $0 == "\u{feff}" }.map(String.init)
      if words == ["two", "bridges"] {
        bridges = 2
      } else if let step = Transcript.step(words) {
        steps.append(step)
      } else if !words.isEmpty {
        throw Mistake(description: "line \(index + 1): \(words.joined(separator: " ").debugDescription) is no command")
      }
    }
    guard !steps.isEmpty else { throw Mistake(description: "the transcript has no command") }
  }

  private static func step(_ words: [String]) -> Step? {
    var values: [String] = []
    /// `_` stands for one value.
    func matches(_ pattern: String) -> Bool {
      let expected: [Substring] = pattern.split(separator: " ")
      values = zip(expected, words).filter { $0.0 == "_" }.map { $0.1 }
      return expected.count == words.count && zip(expected, words).allSatisfy { $0 == "_" || $0 == $1 }
    }
    func number(_ place: Int, below limit: Int) -> Int? { Int(values[place]).flatMap { 0..<limit ~= $0 ? $0 : nil } }
    func time(_ place: Int) -> UInt64? { number(place, below: 300_001).map { Nanoseconds.milliseconds(UInt64($0)) } }
    var player: Int? { number(0, below: players) }
    var host: Int? { number(0, below: hosts) }
    var shard: Int? { number(0, below: shards) }

    if matches("wait _ ms"), let span = time(0) { return .wait(span) }
    if matches("all players leave") { return .leave }
    if matches("wait for the request") { return .awaitLateAnswers }
    if matches("wait for the bridge") { return .awaitBridge }
    if matches("wait for the entry of player _ on shard _"), let player, let goal = number(1, below: shards) {
      return .awaitEntry(player, onShard: goal)
    }
    if matches("expect _") { return RareBranch(rawValue: values[0]).map(Step.expect) }
    if matches("expect player _ on shard _"), let player, let goal = number(1, below: shards) {
      return .expectPlayer(player, onShard: goal)
    }
    if matches("player _ mails _"), let player { return .say(player: player, "@mail \(values[1])") }
    if matches("player _ warps to shard _"), let player, let goal = number(1, below: shards) {
      return .warp(player: player, toShard: goal)
    }
    if matches("player _ says _") || matches("player _ says _ _"), let player {
      return .say(player: player, values.dropFirst().joined(separator: " "))
    }
    if matches("player _ logs out"), let player { return .fault(.logOut(player: player)) }
    if matches("player _ is expelled"), let player { return .fault(.expel(player: player)) }
    if matches("reject saves of player _ for _ ms"), let player, let span = time(1) {
      return .fault(.rejectSaves(player: player, for: span))
    }
    if matches("delay answer _ by _ ms"), let command = UInt16(values[0], radix: 16), let span = time(1) {
      return .fault(.late(LateAnswer(command: command, delay: span)))
    }
    if matches("kill char-server for _ ms"), let span = time(0) { return .fault(.killCharServer(for: span)) }
    if matches("kill map-server of shard _"), let shard { return .fault(.killMapServer(shard: shard)) }
    if matches("move shard _ to host _"), let shard, let goal = number(1, below: hosts) {
      return .fault(.pin(shard: shard, on: goal, for: Nanoseconds.seconds(600)))
    }
    if matches("break links of host _"), let host { return .fault(.breakLinks(host)) }
    if matches("kill host _ for _ ms"), let host, let span = time(1) {
      return .fault(.killHost(host, for: span, losesPower: false))
    }
    if matches("stop host _ for _ ms"), let host, let span = time(1) { return .fault(.stopHost(host, for: span)) }
    if matches("stall host _ for _ ms"), let host, let span = time(1) { return .fault(.stallHost(host, for: span)) }
    if matches("slow disks to _ ms for _ ms"), let latency = time(0), let span = time(1) {
      return .fault(.slowDisks(latency, for: span))
    }
    return nil
  }

  /// The seed decides the delays of the network and the disks.
  package func run(seed: UInt64, replay: String) -> GameSoakResult {
    var chance: Chance = Chance(seed: seed)
    let (world, game) = SecureSimulation.playing(worldSettings(seed: seed), &chance)
    world.run(until: Nanoseconds.seconds(4))
    for shard in 0..<Transcript.shards { world.apply(.pin(shard: shard, on: shard + 1)) }
    world.run(until: game.ledger.isCalmFrom)
    for step in steps where world.violation == nil { world.play(step, game) }
    if steps.contains(where: { if case .leave = $0 { true } else { false } }) {
      world.run(until: world.time + GameSoak.leaving + LinkLimits.limbo) { world.isAtRest(game) }
      world.expectNobodyLeft(game, isSaved: false)
    } else {
      world.finishBriefly(game)
    }
    return GameSoakResult(of: world, game, seed: seed, faults: [], replay: replay)
  }

  private func worldSettings(seed: UInt64) -> WorldSettings {
    var game: GameSettings = GameSettings()
    (game.kind, game.bridges, game.hasVolunteers, game.isTranscribed) = (.mail, bridges, false, true)
    var whole: WholeSettings = WholeSettings()
    (whole.shards, whole.clients, whole.voters, whole.game) = (Transcript.shards, 0, 3, game)
    (whole.replicationFactor, whole.minimum) = (3, 2)
    var settings: WorldSettings = WorldSettings(seed: mix64(seed), hosts: Transcript.hosts)
    (settings.profile, settings.whole) = (.lanFast, whole)
    return settings
  }
}

extension Simulation {
  fileprivate func play(_ step: Transcript.Step, _ game: Game) {
    game.ledger.note("transcript: \(step)", at: time)
    switch step {
    case .fault(let fault): apply(fault, game)
    case .wait(let span): run(for: span)
    case .leave: endPlay(game)
    case .say(let player, let words):
      direct(game.players[player], game) { (client: inout Players, effects) in
        client.say(words, player: 0, into: &effects)
      }
    case .warp(let player, let shard): play(.say(player: player, "@warp \(maps(ofShard: shard)[0]) 20 20"), game)
    case .awaitLateAnswers:
      expect("the char-server gets no such request", every: 100_000) { game.lateAnswers.isEmpty }
    case .awaitBridge: expect("no bridge serves", every: 100_000) { servingBridge != nil }
    case .expect(let branch):
      expect("the bridge does not reach \(branch)") { reachedBranches(game).contains(branch) }
    case .awaitEntry(let player, let shard): expect(player, on: shard, every: 20_000)
    case .expectPlayer(let player, let shard): expect(player, on: shard, every: 100_000_000)
    }
  }

  private func expect(_ player: Int, on shard: Int, every interval: UInt64) {
    expect("player \(player) does not arrive on shard \(shard)", every: interval) {
      (mapServer(playing: shard)?.part as? StockMapServer)?.playing[Game.firstAccount + UInt32(player)] != nil
    }
  }

  private func expect(_ failure: String, every interval: UInt64 = 100_000_000, _ isTrue: () -> Bool) {
    let deadline: UInt64 = time + Nanoseconds.seconds(25)
    while violation == nil, !isTrue() {
      guard time < deadline else { return fail(.transcriptHolds, failure) }
      run(for: interval)
    }
  }
}
