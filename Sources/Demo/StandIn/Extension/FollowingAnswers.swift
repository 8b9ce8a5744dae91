import RathenaProtocol

/// The fake extension's side of "Paid requests" in `docs/design/bridge.md`: each number is given once.
struct FollowingAnswers {
  private var waiting: [KeptAnswer] = []
  private var given: [KeptAnswer] = []

  static func receipt(for answer: KeptAnswer) -> [UInt8] {
    VariableMark.answer.frame(for: answer.player, value: answer.number)
  }

  mutating func hold(_ answer: KeptAnswer) {
    if !(waiting + given).contains(where: { $0.number == answer.number }) { waiting.append(answer) }
  }

  /// The bridge repeats these answers after the next entry. Another map-server may have given them by then.
  mutating func forgetWaiting(of account: UInt32? = nil) {
    waiting.removeAll { account == nil || $0.player.account == account }
  }

  /// The caller gives these answers now, and sends their receipts.
  mutating func take(where isReady: (PlayerKey) -> Bool) -> [KeptAnswer] {
    guard !waiting.isEmpty else { return [] }
    let ready: [KeptAnswer] = waiting.filter { isReady($0.player) }
    waiting.removeAll { isReady($0.player) }
    given += ready
    return ready
  }

  /// For a new link, because the old one may have lost them.
  func receipts(of player: PlayerKey) -> [UInt8] {
    given.filter { $0.player == player }.flatMap(FollowingAnswers.receipt)
  }
}
