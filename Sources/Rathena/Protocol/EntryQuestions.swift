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

  private var questions: [Question] = []

  package init() {}

  package mutating func note(_ frame: Frame, of asker: Asker) {
    guard EntryQuestion.all.contains(frame.command), questions.count < EntryQuestion.limit,
      let ids = try? frame.subject()
    else { return }
    questions.append(
      Question(
        bytes: [UInt8](frame.bytes), asker: asker, command: frame.command, account: ids.account,
        character: ids.character))
  }

  /// False when nobody has asked, or has been answered already.
  @discardableResult
  package mutating func end(by answer: Frame) -> Bool {
    guard let command = EntryQuestion.answers[answer.command], let route = FrameCatalogue.route(of: answer.command)
    else {
      return false
    }
    let table = command == Command.askStorage ? try? answer.u8(at: 4) : nil
    let place = questions.firstIndex {
      guard $0.command == command, table == nil || $0.bytes[2] == table else { return false }
      switch route {
      case .account(let offset): return $0.account == (try? answer.u32(at: offset))
      case .character(let offset): return $0.character == (try? answer.u32(at: offset))
      default: return false
      }
    }
    guard let place else { return false }
    if command == Command.askRegistry {
      questions[place].bytes.withdrawRegistry(toldBy: answer)
      // The login-server is asked for one of the three: it answers later.
      guard questions[place].bytes[10...].allSatisfy({ $0 == 0 }) else { return true }
    }
    questions.remove(at: place)
    return true
  }

  package func isOpen(_ command: UInt16, of account: UInt32) -> Bool {
    questions.contains { $0.command == command && $0.account == account }
  }

  /// He is not there any more: an answer would meet him when he has come again, and has played.
  package mutating func forget(_ player: PlayerKey) {
    questions.removeAll { $0.account == player.account || $0.character == player.character }
  }

  /// Ends all before the first that is open still.
  package mutating func end(until isOpen: (Asker) -> Bool) {
    let rest = questions.firstIndex { isOpen($0.asker) } ?? questions.count
    if rest > 0 { questions.removeFirst(rest) }
  }

  package mutating func takeAll() -> [Question] {
    defer { questions = [] }
    return questions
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
