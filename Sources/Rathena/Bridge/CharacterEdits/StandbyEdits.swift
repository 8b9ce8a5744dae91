import RathenaProtocol
import Wire

/// Lets a standby's char door ask the serving bridge before an edit, because only that bridge knows the saves.
///
/// The question is a `request` of {account 4, number 8}, and the permission is a `reply` with the same body.
package struct StandbyEdits {
  private struct Question {
    /// Keeps a late permission from covering the account's next edit.
    let number: UInt64
    var nextTry: UInt64 = 0
    /// The serving bridge, while its link states an older revision.
    var older: (host: HostID, since: UInt64)?
    var isGranted: Bool = false
  }

  private struct Asker {
    let host: HostID
    let number: UInt64
    let until: UInt64
  }

  package static let topic: UInt8 = 201
  /// A message is lost with its link, and a paused bridge ignores it.
  private static let retryTime: UInt64 = Nanoseconds.seconds(1)

  /// Both by account: the first on a standby, the second on the serving bridge.
  private var questions: NewestEntries<UInt32, Question> = NewestEntries(
    atLeast: CharacterEdits.Kind.atCharacterSelect.limit)
  private var askers: [UInt32: Asker] = [:]

  // MARK: The standby

  mutating func noteEdit(of account: UInt32, now: Now) { questions.set(Question(number: now.monotonic), for: account) }

  /// True once the edit may pass.
  mutating func ask(_ bridge: HostID, for account: UInt32, _ mesh: any MeshView, _ effects: inout RathenaEffects)
    -> Bool
  {
    guard var question = questions[account] else { return false }
    if question.isGranted { return true }
    defer { questions.set(question, for: account) }
    let time: UInt64 = mesh.now.monotonic
    let isLinked: Bool = mesh.isLinked(to: bridge)
    if isLinked, mesh.host(bridge).revision < .version030 {
      // An older bridge never answers, and holds no edit at its own door either. Every host looks old until its hello.
      if let older = question.older, older.host == bridge { return time >= older.since &+ HostAdmission.helloTime }
      question.older = (bridge, time)
      return false
    }
    question.older = nil
    guard time >= question.nextTry else { return false }
    question.nextTry = time &+ Self.retryTime
    if isLinked {
      Self.body(account, question.number).withUnsafeBytes { effects.sendToBridge(.request(topic: Self.topic, $0)) }
    } else {
      effects.commands.append(.wantLink(bridge, true, forPlayers: false))
    }
    return false
  }

  mutating func note(permission body: UnsafeRawBufferPointer) {
    guard let (account, number) = Self.read(body), var question = questions[account], question.number == number else {
      return
    }
    question.isGranted = true
    questions.set(question, for: account)
  }

  // MARK: The serving bridge

  /// The account of a new question. A repetition must not restart the wait for a commit.
  mutating func note(question body: UnsafeRawBufferPointer, of host: HostID, now: Now) -> UInt32? {
    guard let (account, number) = Self.read(body) else { return nil }
    if let known = askers[account], known.host == host, known.number == number { return nil }
    // `CharacterEdits` has the same limit, and counts the excess.
    if askers.count < CharacterEdits.Kind.atCharacterSelect.limit || askers[account] != nil {
      askers[account] = Asker(host: host, number: number, until: now.monotonic &+ CharacterEdits.patience)
    }
    return account
  }

  mutating func answer(_ multiplexer: Multiplexer, _ effects: inout RathenaEffects) {
    guard !askers.isEmpty else { return }
    for account in askers.keys.filter({ multiplexer.mayEdit(account: $0) }).sorted() {
      guard let asker = askers.removeValue(forKey: account) else { continue }
      Self.body(account, asker.number).withUnsafeBytes { effects.send(.reply(topic: Self.topic, $0), to: asker.host) }
    }
  }

  mutating func expire(now: Now) { askers = askers.filter { now.monotonic < $0.value.until } }

  private static func body(_ account: UInt32, _ number: UInt64) -> [UInt8] {
    written(12) {
      $0.u32(account)
      $0.u64(number)
    }
  }

  package static func read(_ body: UnsafeRawBufferPointer) -> (UInt32, UInt64)? {
    var reader = Reader(body)
    guard let account = try? reader.u32(), let number = try? reader.u64() else { return nil }
    return (account, number)
  }
}
