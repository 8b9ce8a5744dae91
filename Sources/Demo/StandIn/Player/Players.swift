package import RathenaProtocol
import Wire

/// A number of players who play at once, and what they have seen.
package struct Players: Part {
  package enum Script: String, CaseIterable, Sendable {
    /// To and fro.
    case walk
    /// Asks for the time only.
    case idle
    /// Has the map-server ask the char-server something.
    case ask
  }

  package struct Settings: Sendable {
    package var charServer: LinkAddress?
    /// Nil: they come with made-up ids, which only the stand-in of a char-server takes.
    package var loginServer: LinkAddress?
    /// What their accounts are called there, followed by 1, 2 and so on.
    package var user = "player"
    package var password = ""
    /// Of the first; the others count up.
    package var account: UInt32
    /// Nil: the first that is offered.
    package var character: UInt32?
    package var count = 1
    /// Lengths of the servers' packets.
    package var packets: FrameTable = ClientPacket.toClient
    package var script = Script.walk
    /// Between two steps.
    package var interval = Nanoseconds.milliseconds(500)
    /// Copies of each step's packet. Many make a flood.
    package var packetsPerStep: Int = 1
    /// Before the next login after a disconnect or a refusal.
    package var pause = Nanoseconds.milliseconds(500)
    /// Nil: until they are stopped.
    package var time: UInt64?
    /// Said one after the other by each of them, each in place of a step.
    package var words: [String] = []
    /// Say them again and again, with a step after each.
    package var repeatsWords = false
    package var reportsMoves = true
    /// Makes login ids that no earlier run had.
    package var seed: UInt64 = 0

    package init(charServer: LinkAddress?, account: UInt32) {
      self.charServer = charServer
      self.account = account
    }
  }

  private static let startSpread = Nanoseconds.milliseconds(5)
  /// With a silent server, as clients have it.
  private static let patience = Nanoseconds.seconds(40)
  /// Who hears nothing asks for the time, as clients do.
  private static let silence = Nanoseconds.seconds(5)

  package private(set) var settings: Settings
  var players: [Player] = []
  private var wakeTimes: WakeTimes
  private var said: [Int] = []
  private var owners: [ConnectionID: Int] = [:]
  private var nextConnection: UInt64 = 1
  private var logins: UInt64 = 0
  private var started: UInt64?
  private var isOver = false
  private var counts = (entered: 0, disconnects: 0, refusals: 0, mapChanges: 0)

  package init(settings: Settings) {
    self.settings = settings
    wakeTimes = WakeTimes(count: settings.count)
  }

  package var playingCount: Int { players.count { $0.state == .playing } }
  package var entries: Int { counts.entered }
  package var refusals: Int { counts.refusals }
  /// In microseconds, ascending.
  package var answerTimes: [UInt32] { players.flatMap(\.answerTimes).sorted() }
  package var disconnects: Int { counts.disconnects }
  package var mapChanges: Int { counts.mapChanges }
  package func zeny(of index: Int) -> UInt32 { players.indices.contains(index) ? players[index].zeny : 0 }
  /// What each of them sees of himself.
  package var characters: [GameCharacter] { players.map(\.owned) }

  package var deadline: UInt64? {
    if isOver { return nil }
    guard let started else { return 0 }
    return min(settings.time.map { started + $0 } ?? .max, wakeTimes.earliest)
  }

  private mutating func updateWakeTime(of index: Int) {
    let time: UInt64 =
      switch players[index].state {
      case .offline: players[index].nextTry
      case .playing: min(players[index].nextMove, players[index].heard + Players.patience)
      case .loggingIn, .choosing, .entering: players[index].heard + Players.patience
      case .gone: .max
      }
    wakeTimes.set(time, for: index)
  }

  /// Forgets the answer times so far, and spreads the players' steps evenly over a new interval.
  package mutating func beginMeasurement(interval: UInt64, now: UInt64) {
    settings.interval = interval
    for index in players.indices {
      players[index].forgetAnswerTimes()
      players[index].nextMove = now + interval * UInt64(index) / UInt64(players.count)
      updateWakeTime(of: index)
    }
  }

  package mutating func handle(_ input: PartInput, now: UInt64, into effects: inout PartEffects) {
    if started == nil { start(now) }
    switch input {
    case .opened(let connection):
      if let index = owner(of: connection) { players[index].opened(now, &effects) }
    case .received(let connection, let bytes):
      guard let index = owner(of: connection) else { return }
      let next = ConnectionID.own(nextConnection)
      let events = players[index].receive(bytes, now, next: next, &effects)
      if players[index].connection == next { claimNext(for: index) }
      for event in events { tell(event, index, now, into: &effects) }
      updateWakeTime(of: index)
    case .closed(let connection):
      let index = owner(of: connection)
      owners[connection] = nil
      guard let index else { return }
      tell(players[index].disconnected(now), index, now, into: &effects)
      updateWakeTime(of: index)
    case .due: passTime(now, into: &effects)
    case .stop: end(now, into: &effects)
    }
  }

  /// They only walk from now on.
  package mutating func stopTalking() { settings.words = [] }

  /// Has one of them say something now.
  package mutating func say(_ words: String, player index: Int, into effects: inout PartEffects) {
    if players.indices.contains(index) { players[index].say(words, &effects) }
  }

  /// Closes one player's connection, in any state. The player logs in again after `Settings.pause`.
  package mutating func logOut(player index: Int, now: UInt64, into effects: inout PartEffects) {
    guard players.indices.contains(index), let connection = players[index].connection else { return }
    effects.steps.append(.close(connection))
    _ = players[index].disconnected(now)
    players[index].nextTry = now + settings.pause
    updateWakeTime(of: index)
    report("logged out", index, nil, into: &effects)
  }

  private mutating func start(_ now: UInt64) {
    started = now
    for index in 0..<settings.count {
      let offset = UInt32(truncatingIfNeeded: index)
      players.append(
        Player(
          account: settings.account &+ offset, character: settings.character.map { $0 &+ offset },
          charServer: settings.charServer,
          login: settings.loginServer.map {
            Player.Login(server: $0, user: "\(settings.user)\(index + 1)", password: settings.password)
          }, packets: settings.packets, firstTry: now + UInt64(index) * Players.startSpread))
      said.append(0)
      updateWakeTime(of: index)
    }
  }

  private func owner(of connection: ConnectionID) -> Int? {
    owners[connection].flatMap { players[$0].connection == connection ? $0 : nil }
  }

  private mutating func claimNext(for index: Int) {
    owners[.own(nextConnection)] = index
    nextConnection += 1
  }

  private mutating func passTime(_ now: UInt64, into effects: inout PartEffects) {
    guard !isOver, let started else { return }
    if let time = settings.time, now >= started + time { return end(now, into: &effects) }
    for index in wakeTimes.indices(dueBy: now) {
      defer { updateWakeTime(of: index) }
      if let connection = players[index].connection, players[index].heard + Players.patience <= now {
        effects.steps.append(.close(connection))
        tell(players[index].disconnected(now), index, now, into: &effects)
      }
      if players[index].state == .offline, players[index].nextTry <= now {
        if players[index].hasPlayed { tell(.reconnecting, index, now, into: &effects) }
        logins += 1
        var login = settings.seed &+ logins &* 0x9e37_79b9_7f4a_7c15
        login = (login ^ login >> 29) &* 0xbf58_476d_1ce4_e5b9
        players[index].logIn(
          .own(nextConnection), loginID1: UInt32(truncatingIfNeeded: login >> 32), now, &effects)
        claimNext(for: index)
      }
      if players[index].state == .playing, players[index].nextMove <= now {
        // By its own clock: counted from now, those whom one turn finds late would go in step from then on.
        players[index].nextMove = max(players[index].nextMove + settings.interval, now)
        let isHeard = players[index].heard + Players.silence > now
        guard !players[index].isLoading else {
          if !isHeard { players[index].askTick(now, &effects) }
          continue
        }
        if let words = nextWords(of: index) {
          players[index].say(words, &effects)
        } else {
          players[index].move(isHeard ? settings.script : .idle, times: settings.packetsPerStep, now, &effects)
        }
      }
    }
  }

  private mutating func nextWords(of index: Int) -> String? {
    let turn = said[index]
    guard settings.repeatsWords, !settings.words.isEmpty else {
      guard turn < settings.words.count else { return nil }
      said[index] += 1
      return settings.words[turn]
    }
    said[index] += 1
    return turn.isMultiple(of: 2) ? settings.words[turn / 2 % settings.words.count] : nil
  }

  // MARK: Telling

  private mutating func tell(_ event: Player.Event, _ index: Int, _ now: UInt64, into effects: inout PartEffects) {
    switch event {
    case .entered(let place, let owned):
      counts.entered += 1
      players[index].nextMove = now + settings.interval
      report("entered", index, place, ["zeny": .number(owned.zeny), "items": .number(owned.items)], into: &effects)
    case .mapChanged(let place):
      counts.mapChanges += 1
      report("map changed", index, place, ["zeny": .number(players[index].zeny)], into: &effects)
    case .moved(let place): if settings.reportsMoves { report("position", index, place, into: &effects) }
    case .said(let words): report("heard", index, nil, ["words": .text(words)], into: &effects)
    case .disconnected(let code):
      counts.disconnects += 1
      players[index].nextTry = now + settings.pause
      report("disconnected", index, players[index].place, ["code": .number(code)], into: &effects)
    case .refused(let code):
      counts.refusals += 1
      players[index].nextTry = now + settings.pause
      report("refused", index, nil, ["code": .number(code)], into: &effects)
    case .reconnecting: report("reconnecting", index, nil, into: &effects)
    case .redirected: report("redirected", index, nil, into: &effects)
    case .repeatedEntry: report("repeated entry", index, nil, into: &effects)
    }
  }

  private func report(
    _ event: String, _ index: Int, _ place: Place?, _ more: KeyValuePairs<String, FlatValue> = [:],
    into effects: inout PartEffects
  ) {
    var object = FlatObject(event: event, ["account": .number(players[index].account)])
    if let place {
      object.append(["map": .text(place.map.description), "x": .number(place.x), "y": .number(place.y)])
    }
    object.append(more)
    effects.steps.append(.report(object))
  }

  private mutating func end(_ now: UInt64, into effects: inout PartEffects) {
    guard !isOver else { return }
    isOver = true
    let playing = playingCount
    for index in players.indices { players[index].quit(now, &effects) }
    let gap = players.map(\.longestGap).max() ?? 0
    let times = answerTimes
    func quantile(_ share: Double) -> UInt32 { times.isEmpty ? 0 : times[Int(Double(times.count - 1) * share)] }
    effects.steps.append(
      .report(
        FlatObject([
          "players": .number(players.count), "entered": .number(players.count(where: \.hasPlayed)),
          "logins": .number(counts.entered), "disconnects": .number(counts.disconnects),
          "refusals": .number(counts.refusals), "map_changes": .number(counts.mapChanges),
          "longest_gap_ms": .number(gap / 1_000_000), "answers": .number(times.count),
          "answer_p50_us": .number(quantile(0.5)), "answer_p99_us": .number(quantile(0.99)),
          "playing": .number(playing),
          "zeny": .number(players.reduce(0) { $0 + UInt64($1.zeny) }),
          "zeny_lost": .number(players.reduce(0) { $0 + $1.zenyLost }),
        ])))
    effects.steps.append(.end(playing == players.count ? 0 : 1))
  }
}
