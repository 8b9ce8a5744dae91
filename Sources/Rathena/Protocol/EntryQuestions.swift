import Wire

/// What map-servers have asked about players who come in (storages, variables, effects), until it is answered: when an answer is
/// lost with a link, its player would stand before a black screen for ever. Answered twice, a storage would be again as it was
/// before he played; so each answer ends its question.
package struct EntryQuestions<Asker> {
  package struct Question {
    package fileprivate(set) var bytes: [UInt8]
    package let asker: Asker
    fileprivate let command: UInt16
    fileprivate let account: UInt32?
    fileprivate let character: UInt32?
  }

  /// By number, which rises with each question.
  private var questions: [Int: Question] = [:]
  /// The numbers of each player's questions, ascending. Some are never answered, so their total grows with the players.
  private var ofAccount: [UInt32: [Int]] = [:]
  private var ofCharacter: [UInt32: [Int]] = [:]
  /// Includes the numbers of all open questions.
  private var numbers: Range<Int> = 0..<0

  package init() {}

  package mutating func note(_ frame: Frame, of asker: Asker) {
    guard EntryQuestion.all.contains(frame.command), questions.count < EntryQuestion.limit,
      let ids = try? frame.subject()
    else { return }
    let number = numbers.upperBound
    numbers = numbers.lowerBound..<number + 1
    questions[number] = Question(
      bytes: [UInt8](frame.bytes), asker: asker, command: frame.command, account: ids.account, character: ids.character)
    if let account = ids.account { ofAccount[account, default: []].append(number) }
    if let character = ids.character { ofCharacter[character, default: []].append(number) }
  }

  /// The request that gets this answer again. Nil for all but the last frame of a kind of variables.
  package func request(repeating answer: Frame) -> [UInt8]? {
    guard answer.command == Command.registry else { return number(answeredBy: answer).flatMap { questions[$0]?.bytes } }
    // The login-server can answer after its question has ended.
    guard let scope = (try? answer.u8(at: 12)).flatMap(ScriptVariables.Scope.init) else { return nil }
    var request = written(2) { $0.command(Command.askRegistry) } + answer.bytes[4..<12] + [0, 0, 0]
    request[scope.wish] = 1
    return request
  }

  private func number(answeredBy answer: Frame) -> Int? {
    guard let command = EntryQuestion.answers[answer.command], let route = FrameCatalogue.route(of: answer.command)
    else {
      return nil
    }
    let table = command == Command.askStorage ? try? answer.u8(at: 4) : nil
    let candidates: [Int]? =
      switch route {
      case .account(let offset): (try? answer.u32(at: offset)).flatMap { ofAccount[$0] }
      case .character(let offset): (try? answer.u32(at: offset)).flatMap { ofCharacter[$0] }
      default: nil
      }
    return candidates?.first {
      questions[$0].map { $0.command == command && (table == nil || $0.bytes[2] == table) } == true
    }
  }

  /// False when nobody has asked, or has been answered already.
  @discardableResult
  package mutating func end(by answer: Frame) -> Bool {
    guard let number = number(answeredBy: answer) else { return false }
    if answer.command == Command.registry {
      questions[number]?.bytes.withdrawRegistry(toldBy: answer)
      // The login-server is asked for one of the three: it answers later.
      guard questions[number]?.bytes[10...].allSatisfy({ $0 == 0 }) == true else { return true }
    }
    remove(number)
    return true
  }

  package func isOpen(_ command: UInt16, of account: UInt32) -> Bool {
    ofAccount[account]?.contains { questions[$0]?.command == command } ?? false
  }

  /// He is not there any more: an answer would meet him when he has come again, and has played.
  package mutating func forget(_ player: PlayerKey) {
    for number in ofAccount[player.account, default: []] + ofCharacter[player.character, default: []] { remove(number) }
  }

  /// Ends all before the first that is open still.
  package mutating func end(until isOpen: (Asker) -> Bool) {
    while let number = numbers.first, questions[number].map({ isOpen($0.asker) }) != true {
      remove(number)
      numbers.removeFirst()
    }
  }

  package mutating func takeAll() -> [Question] {
    defer { self = EntryQuestions() }
    return questions.sorted { $0.key < $1.key }.map(\.value)
  }

  private mutating func remove(_ number: Int) {
    guard let question = questions.removeValue(forKey: number) else { return }
    if let account = question.account { ofAccount.remove(number, of: account) }
    if let character = question.character { ofCharacter.remove(number, of: character) }
  }
}

extension [UInt32: [Int]] {
  fileprivate mutating func remove(_ number: Int, of key: UInt32) {
    self[key]?.removeAll { $0 == number }
    if self[key]?.isEmpty == true { self[key] = nil }
  }
}

extension [UInt8] {
  /// 3005 asks for each scope by a byte of its own; the last 3804 of a scope names it.
  fileprivate mutating func withdrawRegistry(toldBy answer: Frame) {
    guard let ended = try? answer.u8(at: 12), let scope = ScriptVariables.Scope(rawValue: ended) else { return }
    self[scope.wish] = 0
  }
}

package enum EntryQuestion {
  /// As many as are expected otherwise: a tenth of all players enter at once.
  package static let limit = 65_536

  /// Their questions.
  static let answers: [UInt16: UInt16] = [
    0x2b1d: 0x2afc, 0x2b0b: 0x2b0a, 0x2b2f: 0x2b2d, 0x3804: 0x3005, 0x388a: 0x308a, 0x3848: 0x3048, 0x3860: 0x3060,
    0x3862: 0x3062,
  ]
  package static let all = Set(answers.values)
}
