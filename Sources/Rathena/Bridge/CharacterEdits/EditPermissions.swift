import RathenaFirewall
import RathenaProtocol
import Wire

/// Decides when a client at the char door may rename, move or delete a character: when no save can undo that any more.
struct EditPermissions {
  private struct Request {
    let until: UInt64
    var ticket: UInt64?
  }

  /// As many as the char door has clients.
  static let limit: Int = 4_096
  /// Longer than the char door lets a client wait.
  static let patience: UInt64 = Nanoseconds.seconds(25)

  /// Both by account.
  private var requests: [UInt32: Request] = [:]
  private var answers: NewestEntries<UInt32, Bool> = NewestEntries(atLeast: EditPermissions.limit)

  /// The answer to the account's latest request.
  func isGranted(to account: UInt32) -> Bool { answers[account] == true }

  mutating func ask(for account: UInt32, _ step: inout Step) {
    answers.set(false, for: account)
    guard requests.count < EditPermissions.limit || requests[account] != nil else { return step.hitLimit(.players) }
    requests[account] = Request(until: step.time &+ EditPermissions.patience, ticket: nil)
  }

  /// The clients wait on, but the writes behind their tickets may be lost.
  mutating func stopServing() { requests = requests.mapValues { Request(until: $0.until, ticket: nil) } }

  mutating func advance(
    _ sessions: Sessions, _ policy: Policy, _ gate: FirewallGate, _ backend: inout Backend, _ step: inout Step
  ) {
    guard !requests.isEmpty else { return }
    requests = requests.filter { [time = step.time] in time < $0.value.until }
    guard backend.shards.isActive, !gate.firewall.isAwaitingDisk, !gate.isEditing else { return }
    for (account, request) in requests.sorted(by: { $0.key < $1.key }) {
      let row = sessions.presence.row(account: account)
      // Character 0 has no holder, so an unknown account waits for the orphaned saves of all shards.
      let player: PlayerKey =
        row?.player ?? policy.accounts[account]?.player ?? PlayerKey(account: account, character: 0)
      // An inherited row stays `leaving` if the previous bridge has acknowledged the final save.
      let hasLeft: Bool = row.map { $0.state == .leaving } ?? true
      var ticket: UInt64? = request.ticket
      if SaveSettlement.advance(&ticket, for: player, hasLeft: hasLeft, sessions, &backend, &step) {
        requests[account] = nil
        answers.set(true, for: account)
      } else {
        requests[account]?.ticket = ticket
      }
    }
  }
}
