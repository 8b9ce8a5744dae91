import RathenaProtocol
import Wire

/// What lets the players who are in the game or at a door enter a map-server again, and where they will.
struct Logins {
  private let doorAway: UInt64
  /// By account.
  private var known: [UInt32: KnownLogin] = [:]
  /// Accounts whose doors are out of reach, and may still hold the player.
  private var kept: Set<UInt32> = []
  /// The map that the char-server has sent each player to. The player's map door does not know it.
  private(set) var chosen: NewestEntries<PlayerKey, LinkMapName> = NewestEntries(atLeast: Presence.limit / 2 + 1)
  /// By account: whether the char-server has admitted a login that no door has routed yet.
  private(set) var isUnrouted: NewestEntries<UInt32, Bool> = NewestEntries(atLeast: Presence.limit / 2 + 1)
  /// By account, from a crossing until the arrival. The door does not know it if the map-server fails in between.
  private(set) var destinations: [UInt32: DoorPlace] = [:]
  /// Where accounts will enter by the bridge's own word.
  var vouched: [UInt32: DoorPlace] = [:]
  /// Accounts that the char-server has banned or changed during their stay.
  private var dismissed: Set<UInt32> = []
  /// Accounts that a map-server has logged out since their last entry.
  private var loggedOut: Set<UInt32> = []

  init(settings: MultiplexerSettings) { doorAway = settings.doorAway }

  subscript(account: UInt32) -> KnownLogin? { known[account] }

  var sorted: [KnownLogin] { known.values.sorted { $0.player.key.account < $1.player.key.account } }
  var players: [PlayerKey] { sorted.map(\.player.key) }

  /// Nil unless this login may re-enter.
  func returning(_ player: DoorPlayer) -> KnownLogin? {
    guard let login = known[player.key.account], login.player == player, !dismissed.contains(player.key.account)
    else { return nil }
    return login
  }

  /// Nil for a shop, and after the logout.
  func withSession(_ player: PlayerKey) -> KnownLogin? {
    known[player.account].flatMap {
      $0.player.key == player && !$0.isShop && !loggedOut.contains(player.account) ? $0 : nil
    }
  }

  mutating func note(isLoggedOut: Bool, _ account: UInt32) {
    if isLoggedOut, known[account] != nil { loggedOut.insert(account) } else { loggedOut.remove(account) }
  }

  /// For the login of an earlier bridge. False when the table is full.
  mutating func restore(_ login: KnownLogin, _ step: inout Step) -> Bool {
    guard known[login.player.key.account] != nil || known.count < Presence.limit else { return false }
    known[login.player.key.account] = login
    keep(login.player.key.account, &step)
    return true
  }

  mutating func begin(_ login: KnownLogin, _ step: inout Step) {
    dismissed.remove(login.player.key.account)
    remember(login, &step)
  }

  mutating func note(savePoint: DoorPlace, of player: PlayerKey, _ step: inout Step) {
    guard var login = known[player.account], login.player.key == player else { return }
    login.savePoint = savePoint
    remember(login, &step)
  }

  private mutating func remember(_ login: KnownLogin, _ step: inout Step) {
    let account: UInt32 = login.player.key.account
    // Such a player plays, but cannot re-enter.
    guard known[account] != nil || known.count < Presence.limit else { return step.hitLimit(.players) }
    if known.updateValue(login, forKey: account) != login {
      step.effects.entries.append(.login(account: account, login))
    }
  }

  mutating func choose(_ map: LinkMapName, for player: PlayerKey) {
    chosen.set(map, for: player)
    isUnrouted.set(true, for: player.account)
    if destinations[player.account]?.map != map { destinations[player.account] = nil }
  }

  mutating func noteRouted(_ account: UInt32) { isUnrouted.set(false, for: account) }

  /// Nil at the arrival.
  mutating func note(destination: DoorPlace?, of account: UInt32) {
    if known[account] != nil || destination == nil { destinations[account] = destination }
  }

  /// On these frames a map-server closes the player's connection without a word, which a door takes for a crash.
  mutating func noteDismissal(by frame: Frame, _ presence: Presence) {
    guard frame.command == Command.banned || frame.command == Command.sexChanged, let id = try? frame.u32(at: 2) else {
      return
    }
    let isCharacter = frame.command == Command.banned && (try? frame.u8(at: 6)) == 2
    guard let account = isCharacter ? presence.row(character: id)?.player.account : id, known[account] != nil else {
      return
    }
    dismissed.insert(account)
  }

  mutating func keep(_ account: UInt32, _ step: inout Step) {
    if known[account] != nil { kept.insert(account) }
    step.schedule(.doorAway, after: doorAway, subject: UInt64(account))
  }

  func isKept(_ account: UInt32) -> Bool { kept.contains(account) }

  mutating func endKeeping(_ account: UInt32) { kept.remove(account) }

  /// Nil for a login that is kept, or not known.
  mutating func remove(_ account: UInt32, _ step: inout Step) -> KnownLogin? {
    guard !kept.contains(account), let login = known.removeValue(forKey: account) else { return nil }
    (vouched[account], destinations[account]) = (nil, nil)
    dismissed.remove(account)
    loggedOut.remove(account)
    step.effects.entries.append(.login(account: account, nil))
    return login
  }
}
