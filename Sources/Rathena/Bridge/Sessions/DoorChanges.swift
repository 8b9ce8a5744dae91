import RathenaProtocol
import Wire

/// A player who is about to re-enter, and could do so through another door.
package struct DoorQuestion: Hashable, Sendable {
  let door: DoorID
  let account: UInt32
  let side: PlayerSide
  /// The host that will serve the player.
  let owner: HostID
  /// The host that has served the player, unless it has let the player go in good order. It may have failed unnoticed.
  let doubted: HostID?
}

/// Decides through which door a re-entry goes, and follows the players who have been sent to another door until they
/// are in the game again (`docs/design/bridge.md`).
///
/// The session at the old door stays in the `DoorTable` until the client arrives, so the player counts as waiting at a door
/// throughout. That also limits the number of changes.
struct DoorChanges {
  /// Kept with each session at a door.
  struct Notes {
    /// Nil for a client that cannot be sent to another door.
    fileprivate(set) var side: PlayerSide?
    /// The request for which a `DoorQuestion` was put, and the answer.
    fileprivate var way: (request: UInt64, way: Way)?
  }

  /// What `Sessions` has to do about a door's report.
  enum Reception {
    /// The report is not about a change of doors.
    case unrelated
    case handled
    /// The client has arrived, and its new door now has this request for a re-entry.
    case arrived(DoorTable.Request)
    case refused
  }

  enum Passage {
    case undecided, sameDoor
    case otherDoor(DoorAddress)
  }

  fileprivate enum Way {
    case asked
    case chosen(DoorAddress?)
  }

  private struct Change {
    let player: DoorPlayer
    let from: DoorID
    let to: HostID
    /// What the old door was told.
    let verdict: DoorVerdict
    /// Where the player was served and stood.
    let reign: Reign
    let place: DoorPlace
    let isDead: Bool
    let until: UInt64
    /// The player was kicked on the way.
    var isRefused: Bool = false
  }

  /// By account.
  private var changes: [UInt32: Change] = [:]

  var count: Int { changes.count }

  func count(fromOrTo host: HostID) -> Int { changes.values.count { $0.from.host == host || $0.to == host } }

  func isUnderWay(_ player: DoorPlayer) -> Bool { change(of: player) != nil }

  func target(of player: DoorPlayer) -> HostID? { change(of: player)?.to }

  private func change(of player: DoorPlayer) -> Change? {
    changes[player.key.account].flatMap { $0.player == player ? $0 : nil }
  }

  // MARK: Leaving

  /// For a re-entry that is ready to be announced. The first call puts the `DoorQuestion`.
  func passage(of door: DoorID, to owner: HostID, _ doors: inout DoorTable, _ step: inout Step) -> Passage {
    guard let session = doors[door], let request = session.request,
      case .reenter(let player, let from, _, _, let cause) = request.question
    else { preconditionFailure("no re-entry is requested") }
    if let (number, way) = session.change.way, number == request.number {
      guard case .chosen(let next) = way else { return .undecided }
      return next.map(Passage.otherDoor) ?? .sameDoor
    }
    guard let side = session.change.side else { return .sameDoor }
    doors.update(door) { $0.change.way = (request.number, .asked) }
    step.effects.doorQuestions.append(
      DoorQuestion(
        door: door, account: player.key.account, side: side, owner: owner,
        doubted: cause == .crossing || from.host == owner ? nil : from.host))
    return .undecided
  }

  /// Takes the answer to a `DoorQuestion`. False when the door no longer waits for it.
  func choose(_ next: DoorAddress?, for door: DoorID, _ doors: inout DoorTable) -> Bool {
    guard let session = doors[door], case (let number, .asked)? = session.change.way, number == session.request?.number
    else { return false }
    doors.update(door) { $0.change.way = (number, .chosen(next)) }
    return true
  }

  /// Returns the verdict for the old door, whose request is `question`.
  mutating func begin(
    _ question: DoorReport, from door: DoorID, to next: DoorAddress, goal: DoorPlace, within span: UInt64,
    _ step: inout Step
  ) -> DoorVerdict {
    guard case .reenter(let player, let reign, let place, let isDead, _) = question else {
      preconditionFailure("no re-entry is requested")
    }
    let verdict = DoorVerdict.redirect(next.address, goal)
    changes[player.key.account] = Change(
      player: player, from: door, to: next.host, verdict: verdict, reign: reign, place: place, isDead: isDead,
      until: step.time &+ span)
    step.schedule(.doorChange, after: span, subject: UInt64(player.key.account))
    return verdict
  }

  // MARK: On the way

  mutating func receive(_ report: DoorReport, of door: DoorID, _ doors: inout DoorTable, _ step: inout Step)
    -> Reception
  {
    switch report {
    case .enter(let player):
      // Some clients keep the address that they know, and take only the port.
      guard let change = change(of: player), [change.to, change.from.host].contains(door.host) else {
        return .unrelated
      }
      return arrive(change, at: door, &doors, &step)
    case .reenter(let player, _, _, _, _):
      // The door has asked again before the answer reached it.
      guard let change = change(of: player), change.from == door else { return .unrelated }
      step.effects.doors.append(DoorAnswer(door: door, verdict: change.verdict))
    // A client that is changing doors is reported again once it is in the game.
    case .movable(let side): doors.update(door) { if !isUnderWay($0.player) { $0.change.side = side } }
    case .intent(.unreadable): doors.update(door) { $0.change.side = nil }
    case .holds(let player):
      // The client has ignored the change, so its door will ask again.
      guard change(of: player)?.from == door else { return .unrelated }
      let isRefused = changes.removeValue(forKey: player.key.account)?.isRefused == true
      doors.update(door) { $0.change.side = nil }
      return isRefused ? .refused : .handled
    case .intent, .closed, .claim, .tookOver: return .unrelated
    }
    return .handled
  }

  /// The new door takes the client for a login, and the bridge makes a re-entry of that.
  private func arrive(_ change: Change, at door: DoorID, _ doors: inout DoorTable, _ step: inout Step) -> Reception {
    let question = DoorReport.reenter(
      change.player, from: change.reign, place: change.place, isDead: change.isDead, cause: .lost)
    guard doors.open(door, change.player), let request = doors.ask(door, question, finalSaves: 0, now: step.now) else {
      step.hitLimit(.doors)
      return .refused
    }
    if doors.close(change.from)?.isOnHisWay == true { doors.update(door) { $0.isOnHisWay = true } }
    guard !change.isRefused else { return .refused }
    step.effects.doors.append(
      DoorAnswer(door: door, verdict: .resume(from: change.reign, change.place, isDead: change.isDead)))
    return .arrived(request)
  }

  mutating func refuse(_ player: DoorPlayer) {
    if isUnderWay(player) { changes[player.key.account]?.isRefused = true }
  }

  // MARK: Ending

  /// The player is in the game, or gone. That ends a change only if the client has reached its new door.
  mutating func finish(_ player: DoorPlayer, _ doors: DoorTable) {
    if let change = change(of: player), doors[change.from] == nil { changes[player.key.account] = nil }
  }

  /// A client has left this door. False when its session must stay, because the client is on its way to another door.
  mutating func release(_ door: DoorID, _ doors: DoorTable) -> Bool {
    guard let player = doors[door]?.player else { return true }
    guard change(of: player)?.from != door else { return false }
    finish(player, doors)
    return true
  }

  /// Ends the account's change if it is due by `time`, and returns the old door, whose session must be closed.
  mutating func abandon(_ account: UInt32, dueBy time: UInt64 = .max) -> DoorID? {
    guard let change = changes[account], change.until <= time else { return nil }
    changes[account] = nil
    return change.from
  }
}
