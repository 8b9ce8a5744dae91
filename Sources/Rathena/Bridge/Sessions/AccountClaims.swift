import RathenaProtocol
import Wire

/// Whether other games use this game's login-server.
package enum LoginSharing: Sendable {
  case impossible
  /// Another game may announce itself at any time.
  case possible
  /// The login-server is another game's.
  case certain
}

/// An account that was kept out, because another game still has it.
package struct ClaimedAccount: Hashable, Sendable {
  package let account: UInt32
  /// The server account of the other game.
  package let game: String
}

/// Keeps an account in one game at a time, also while the login-server has forgotten a game's players.
///
/// A game claims an account with a `##` variable of its own, and then reads the others' claims. The login-server does both
/// in order, so two games never both succeed.
struct AccountClaims {
  enum Verdict: Equatable {
    case granted, undecided
    case held(by: String)
  }

  /// What a game has written about itself. Both values are seconds of wall time.
  private struct Game {
    /// Claims with a lower value were left by an earlier bridge.
    var generation: UInt64 = 0
    var seenAt: UInt64 = 0
  }

  private struct Claim {
    /// False while it is being given up.
    let isWanted: Bool
    /// Answers to earlier questions do not count.
    let firstTicket: UInt32
    var door: DoorID?
    var askedAt: UInt64?
    /// Nil before the first answer.
    var verdict: Verdict?
  }

  private static let (prefix, suffix): (String, String) = (ScriptVariables.claimPrefix, "]")
  /// The login-server stores variables only for accounts that exist. Each game's server account is among these.
  private static let serverAccounts: ClosedRange<UInt32> = 1...4
  /// The indexes of the variable.
  private static let (generationIndex, seenIndex): (UInt32, UInt32) = (0, 1)
  /// A question has its ticket in place of the character, whose ids are lower.
  private static let lowestTicket: UInt32 = 1 << 31
  /// In seconds. A game that is silent for so long is taken for removed.
  private static let lifetime: UInt64 = 86_400
  private static let renewal: UInt64 = 3_600
  /// The char-server drops a question while it has no login-server.
  private static let answerTime: UInt64 = Nanoseconds.seconds(5)
  /// Between the questions for a player who waits for the other game.
  private static let pause: UInt64 = Nanoseconds.milliseconds(250)
  /// Each costs the login-server four statements.
  private static let questionsPerTick: Int = 128
  private static let noticeTime: UInt64 = Nanoseconds.seconds(600)
  /// A login-server takes five games at a time, and they may change their names.
  private static let gameLimit: Int = 64

  private let sharing: LoginSharing
  private let ownName: String
  private var games: [String: Game] = [:]
  private var unread: Set<UInt32> = Set(AccountClaims.serverAccounts)
  private var nextRead: UInt32 = AccountClaims.serverAccounts.lowerBound
  /// Nil while no other game is known.
  private var generation: UInt64?
  /// By account. There is one for each player and door, until the login-server has confirmed its end.
  private var claims: [UInt32: Claim] = [:]
  private var nextTicket: UInt32 = AccountClaims.lowestTicket
  private var answer: (ticket: UInt32, variables: ScriptVariables)?
  private var lastRefusal: (claimed: ClaimedAccount, at: UInt64)?

  init(settings: MultiplexerSettings) { (sharing, ownName) = (settings.loginSharing, settings.user) }

  var isInUse: Bool { generation != nil }
  var wanted: [UInt32] { claims.filter(\.value.isWanted).keys.sorted() }

  /// The door that has last asked for the account.
  func door(of account: UInt32) -> DoorID? { claims[account]?.door }

  func refusal(at time: UInt64) -> ClaimedAccount? {
    lastRefusal.flatMap { time &- $0.at < AccountClaims.noticeTime ? $0.claimed : nil }
  }

  mutating func noteRefusal(of account: UInt32, heldBy game: String, at time: UInt64) {
    lastRefusal = (ClaimedAccount(account: account, game: game), time)
  }

  // MARK: Claims

  /// For a player at a door, who may enter once this is `granted`.
  mutating func request(_ account: UInt32, at door: DoorID, isLinked: Bool, _ step: inout Step) -> Verdict {
    guard isInUse else { return sharing == .impossible || unread.isEmpty ? .granted : .undecided }
    want(account)
    claims[account]?.door = door
    guard let claim = claims[account], claim.verdict != .granted else { return .granted }
    let wait: UInt64 = claim.verdict == nil ? AccountClaims.answerTime : AccountClaims.pause
    if isLinked, claim.askedAt.map({ step.time &- $0 >= wait }) ?? true { ask(about: account, &step) }
    return claim.verdict ?? .undecided
  }

  /// For a player who is in the game already. The next tick writes the claim.
  mutating func want(_ account: UInt32) {
    if claims[account]?.isWanted != true { claims[account] = Claim(isWanted: true, firstTicket: nextTicket) }
  }

  /// Call once the char-server has all of the account's saves.
  mutating func release(_ account: UInt32, isLinked: Bool, _ step: inout Step) {
    guard claims[account]?.isWanted == true else { return }
    claims[account] = Claim(isWanted: false, firstTicket: nextTicket)
    if isLinked { ask(about: account, &step) }
  }

  /// Once a second while the char-server is linked, after `want` and `release` for all players.
  mutating func tick(_ step: inout Step) {
    guard sharing != .impossible else { return }
    let due: [UInt32: Claim] = claims.filter { _, claim in
      (claim.verdict ?? .undecided) == .undecided
        && claim.askedAt.map { step.time &- $0 >= AccountClaims.answerTime } ?? true
    }
    let oldestFirst: [UInt32] = due.sorted { ($0.value.askedAt ?? 0, $0.key) < ($1.value.askedAt ?? 0, $1.key) }.map(
      \.key)
    for account in oldestFirst.prefix(AccountClaims.questionsPerTick) { ask(about: account, &step) }
    let isAnnounced: Bool = announce(&step)
    for account in AccountClaims.serverAccounts where isAnnounced || unread.contains(account) || account == nextRead {
      read(account, &step)
    }
    nextRead = nextRead % AccountClaims.serverAccounts.upperBound + 1
  }

  /// A new generation voids this game's earlier claims, so it waits until those that still count are written again.
  private func announce(_ step: inout Step) -> Bool {
    guard let generation else { return false }
    let (own, now): (Game, UInt64) = (games[ownName] ?? Game(), AccountClaims.seconds(step))
    let isDue: Bool =
      own.generation < generation
      ? !claims.values.contains { $0.isWanted && $0.verdict == nil }
      : now - min(now, own.seenAt) >= AccountClaims.renewal
    guard isDue else { return false }
    let entries: [[UInt8]] = [
      VariableChange.assignment(of: generation, to: variable, index: AccountClaims.generationIndex),
      VariableChange.assignment(of: now, to: variable, index: AccountClaims.seenIndex),
    ]
    for account in AccountClaims.serverAccounts { write(entries, of: account, &step) }
    return true
  }

  private mutating func ask(about account: UInt32, _ step: inout Step) {
    guard let generation, let isWanted = claims[account]?.isWanted else { return }
    claims[account]?.askedAt = step.time
    let entry: [UInt8] =
      isWanted
      ? VariableChange.assignment(of: generation, to: variable, index: AccountClaims.generationIndex)
      : VariableChange.deletion(of: variable, index: AccountClaims.generationIndex)
    write([entry], of: account, &step)
    read(account, &step)
  }

  // MARK: Frames

  private var variable: [UInt8] { Array((AccountClaims.prefix + ownName + AccountClaims.suffix).utf8) + [0] }

  private static func seconds(_ step: Step) -> UInt64 { step.now.wall / Nanoseconds.seconds(1) }

  private func write(_ entries: [[UInt8]], of account: UInt32, _ step: inout Step) {
    step.sendUp(VariableChange.frame(entries, for: PlayerKey(account: account, character: 0)))
  }

  private mutating func read(_ account: UInt32, _ step: inout Step) {
    step.sendUp(.frame(Command.askRegistry, account, nextTicket) + [1, 0, 0])
    nextTicket = (nextTicket &+ 1) | AccountClaims.lowestTicket
  }

  /// True if the frame answers one of this type's questions.
  mutating func takes(_ frame: Frame, _ step: inout Step) -> Bool {
    guard sharing != .impossible, frame.command == Command.registry, let account = try? frame.u32(at: 4),
      let ticket = try? frame.u32(at: 8), ticket >= AccountClaims.lowestTicket
    else { return false }
    var variables: ScriptVariables =
      answer.take().flatMap { $0.ticket == ticket ? $0.variables : nil } ?? ScriptVariables()
    guard (try? variables.learn(frame)) != nil else { return true }
    guard variables.isComplete(.allServers) else {
      answer = (ticket, variables)
      return true
    }
    var written: [String: Game] = [:]
    for (name, index, value) in variables.numbers(beginningWith: AccountClaims.prefix) {
      let game: String = String(name.dropFirst(AccountClaims.prefix.count).dropLast(AccountClaims.suffix.count))
      if index == AccountClaims.generationIndex { written[game, default: Game()].generation = value }
      if index == AccountClaims.seenIndex { written[game, default: Game()].seenAt = value }
    }
    if AccountClaims.serverAccounts.contains(account) {
      learn(written, from: account, &step)
    } else if let claim = claims[account], ticket >= claim.firstTicket {
      judge(claim, of: account, among: written.mapValues(\.generation), &step)
    }
    return true
  }

  /// A failed query looks like an empty answer, so nothing is forgotten.
  private mutating func learn(_ written: [String: Game], from account: UInt32, _ step: inout Step) {
    for (name, game) in written.sorted(by: { $0.key < $1.key })
    where games[name] != nil || games.count < AccountClaims.gameLimit {
      let known: Game = games[name] ?? Game()
      games[name] = Game(generation: max(known.generation, game.generation), seenAt: max(known.seenAt, game.seenAt))
    }
    if unread.remove(account) != nil { step.wakesDoors = true }
    guard unread.isEmpty, !isInUse, sharing == .certain || games.keys.contains(where: { rival($0, step) != nil }) else {
      return
    }
    generation = max(AccountClaims.seconds(step), (games[ownName]?.generation ?? 0) &+ 1)
  }

  /// Nil for this game, and for one that is taken for removed.
  private func rival(_ name: String, _ step: Step) -> Game? {
    let now: UInt64 = AccountClaims.seconds(step)
    guard name != ownName, let game = games[name], now - min(now, game.seenAt) < AccountClaims.lifetime else {
      return nil
    }
    return game
  }

  private mutating func judge(_ claim: Claim, of account: UInt32, among written: [String: UInt64], _ step: inout Step) {
    guard claim.isWanted else {
      if written[ownName] == nil { claims[account] = nil }
      return
    }
    let holder: String? = written.filter { name, value in rival(name, step).map { value >= $0.generation } ?? false }
      .keys.min()
    claims[account]?.verdict = written[ownName] != generation ? .undecided : holder.map { .held(by: $0) } ?? .granted
    if claim.door != nil { step.wakesDoors = true }
  }
}
