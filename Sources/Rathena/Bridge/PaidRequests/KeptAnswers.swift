import RathenaProtocol
import Wire

/// Answers of the char-server that carry value, from their request until a map-server's receipt. See "Answers with value" in
/// `docs/internals/rathena-link.md`.
struct KeptAnswers {
  /// Beyond these, an answer goes only to the map-server that has its player at that moment.
  private static let (limitPerPlayer, byteLimit): (Int, Int) = (64, 16 << 20)
  /// Keeps the number of entries in the bridge's state at 16,384.
  private static let leastCost: Int = 1 << 10
  /// With a number for the mail or the auction, these return nothing.
  private static let confirmations: [UInt16] = [0x384d, 0x3851]

  /// By account: the answers that an extension has announced.
  private var awaited: NewestEntries<UInt32, [(command: UInt16, player: PlayerKey)]> = NewestEntries(
    atLeast: Presence.limit)
  /// The accounts of those characters.
  private var accounts: NewestEntries<UInt32, UInt32> = NewestEntries(atLeast: Presence.limit)
  /// By character, in the order of their numbers.
  private var answers: [UInt32: [KeptAnswer]] = [:]
  /// The characters of stored answers that only their writer can give. A receipt must erase those too. The size of the
  /// bridge's state limits them.
  private var unverified: [UInt64: UInt32] = [:]
  /// The kept answers that no map-server may get before their commit.
  private var held: Gate<KeptAnswer> = Gate()
  private var cost: Int = 0
  private var lastNumber: UInt64 = 0

  var all: [KeptAnswer] { answers.values.joined().sorted { $0.number < $1.number } }
  var characters: [UInt32] { Set(answers.keys).union(unverified.values).sorted() }
  var hasHeld: Bool { !held.isEmpty }

  func waiting(for character: UInt32) -> [KeptAnswer] { answers[character] ?? [] }

  func answer(_ number: UInt64, of character: UInt32) -> KeptAnswer? {
    waiting(for: character).first { $0.number == number }
  }

  func contains(_ number: UInt64, of character: UInt32) -> Bool { answer(number, of: character) != nil }

  func contains(_ answer: KeptAnswer) -> Bool { waiting(for: answer.player.character).contains(answer) }

  mutating func restore(_ answer: KeptAnswer) {
    let others = waiting(for: answer.player.character)
    guard !others.contains(where: { $0.number == answer.number }) else { return }
    answers[answer.player.character] = (others + [answer]).sorted { $0.number < $1.number }
    cost += max(answer.frame.count, KeptAnswers.leastCost)
    lastNumber = max(lastNumber, answer.number)
  }

  mutating func noteUnverified(_ number: UInt64, of character: UInt32) { unverified[number] = character }

  mutating func expect(_ command: UInt16, for player: PlayerKey) {
    guard FrameCatalogue.beneficiary(of: command) != nil else { return }
    let earlier = (awaited[player.account] ?? []).suffix(KeptAnswers.limitPerPlayer - 1)
    awaited.set(earlier + [(command, player)], for: player.account)
    accounts.set(player.account, for: player.character)
  }

  /// The char-server has let the account in, so it will not answer earlier requests. An entry's loads use the same frames.
  mutating func forgetRequests(of account: UInt32) { if awaited[account] != nil { awaited.set([], for: account) } }

  /// Nil unless the frame is an announced answer, which is kept from now on.
  mutating func keep(_ frame: Frame, _ step: inout Step) -> KeptAnswer? {
    guard let ids = frame.beneficiary, let player = takeAnnouncement(of: frame.command, for: ids),
      !KeptAnswers.confirmations.contains(frame.command) || (try? frame.u32(at: 4)) == 0
    else { return nil }
    return add(Array(frame.bytes), for: player, &step)
  }

  /// Under a new number. Nil without room.
  mutating func add(_ frame: [UInt8], for player: PlayerKey, _ step: inout Step) -> KeptAnswer? {
    // A map-server remembers the numbers of earlier bridges too.
    let answer = KeptAnswer(number: max(lastNumber + 1, step.now.wall), player: player, frame: frame)
    return add(answer, &step) ? answer : nil
  }

  /// False without room.
  mutating func add(_ answer: KeptAnswer, _ step: inout Step) -> Bool {
    guard cost < KeptAnswers.byteLimit, waiting(for: answer.player.character).count < KeptAnswers.limitPerPlayer,
      answer.frame.count <= KeptAnswer.frameLimit
    else {
      step.hitLimit(.keptAnswers)
      return false
    }
    restore(answer)
    step.effects.answers.append((answer.number, answer))
    return true
  }

  mutating func hold(_ answer: KeptAnswer, until ticket: UInt64) {
    held.discard { $0.number == answer.number }
    held.hold(answer, until: ticket)
  }

  func isHeld(_ answer: KeptAnswer) -> Bool { held.entries.contains { $0.item.number == answer.number } }

  func awaitsCommit(in tickets: CommitTickets) -> Bool { held.holdsAny(beyond: tickets.committed) }

  mutating func release(committedIn tickets: CommitTickets) -> [KeptAnswer] {
    held.release(through: tickets.committed).sorted { $0.number < $1.number }
  }

  /// Puts the answer in its request's place. Nil if an earlier answer has been kept or given.
  mutating func complete(_ request: KeptAnswer, with frame: [UInt8], _ step: inout Step) -> KeptAnswer? {
    guard contains(request), remove(request.number, of: request.player.character) else { return nil }
    let answer = KeptAnswer(number: request.number, player: request.player, frame: frame)
    restore(answer)
    step.effects.answers.append((answer.number, answer))
    return answer
  }

  /// Erases a request that gets no answer. False if it has been answered.
  @discardableResult
  mutating func withdraw(_ request: KeptAnswer, _ step: inout Step) -> Bool {
    contains(request) && noteReceipt(request.number, of: request.player.character, &step)
  }

  /// Repeats the entry's last write, which may be its erasure.
  func storeAgain(_ number: UInt64, of character: UInt32, _ step: inout Step) {
    guard step.effects.answers.last?.number != number else { return }
    step.effects.answers.append((number, answer(number, of: character)))
  }

  mutating func takeAnnouncement(of command: UInt16, for ids: PlayerIDs) -> PlayerKey? {
    guard let account = ids.account ?? ids.character.flatMap({ accounts[$0] }), var requests = awaited[account],
      let index = requests.firstIndex(where: { $0.command == command && ids.names($0.player) })
    else { return nil }
    defer { awaited.set(requests, for: account) }
    return requests.remove(at: index).player
  }

  mutating func noteSent(_ answer: KeptAnswer, to host: HostID, _ step: inout Step) {
    guard let index = answers[answer.player.character]?.firstIndex(where: { $0.number == answer.number }) else {
      return
    }
    answers[answer.player.character]?[index].host = host
    step.effects.answers.append((answer.number, answers[answer.player.character]?[index]))
  }

  /// False for a repeated receipt.
  mutating func noteReceipt(_ number: UInt64, of character: UInt32, _ step: inout Step) -> Bool {
    guard remove(number, of: character) || unverified[number] == character else { return false }
    unverified[number] = nil
    step.effects.answers.append((number, nil))
    return true
  }

  private mutating func remove(_ number: UInt64, of character: UInt32) -> Bool {
    var rest = waiting(for: character)
    guard let index = rest.firstIndex(where: { $0.number == number }) else { return false }
    cost -= max(rest.remove(at: index).frame.count, KeptAnswers.leastCost)
    answers[character] = rest.isEmpty ? nil : rest
    held.discard { $0.number == number }
    return true
  }
}
