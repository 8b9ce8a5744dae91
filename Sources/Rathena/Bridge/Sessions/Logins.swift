import RathenaProtocol
import Wire

/// What lets the players who are in the game or at a door enter a map-server again, and where they will.
struct Logins {
  private let doorAway: UInt64
  private var known: KnownLogins = KnownLogins()
  /// The map that the char-server has sent each player to. The player's map door does not know it.
  private(set) var chosen: NewestEntries<PlayerKey, LinkMapName> = NewestEntries(atLeast: Presence.limit / 2 + 1)
  /// By account, from a crossing until the arrival. The door does not know it if the map-server fails in between.
  private(set) var destinations: [UInt32: DoorPlace] = [:]
  /// Where accounts will enter by the bridge's own word.
  var vouched: [UInt32: DoorPlace] = [:]
  /// Accounts that the char-server has banned or changed during their stay.
  private var dismissed: Set<UInt32> = []

  init(settings: MultiplexerSettings) { doorAway = settings.doorAway }

  subscript(account: UInt32) -> KnownLogin? { known[account] }

  var sorted: [KnownLogin] { known.sorted }
  var players: [PlayerKey] { known.players }

  /// Nil unless this login may re-enter.
  func returning(_ player: DoorPlayer) -> KnownLogin? {
    guard let login = known[player.key.account], login.player == player, !dismissed.contains(player.key.account)
    else { return nil }
    return login
  }

  /// For the login of an earlier bridge. False when the table is full.
  mutating func restore(_ login: KnownLogin, _ step: inout Step) -> Bool {
    guard known.set(login) else { return false }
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
    guard known[login.player.key.account] != login else { return }
    guard known.set(login) else { return step.hitLimit(.players) }
    step.effects.logins.append(.set(login))
  }

  mutating func choose(_ map: LinkMapName, for player: PlayerKey) {
    chosen.set(map, for: player)
    if destinations[player.account]?.map != map { destinations[player.account] = nil }
  }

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

  /// The account's door is out of reach, and may still hold the player.
  mutating func keep(_ account: UInt32, _ step: inout Step) {
    known.keep(account: account)
    step.schedule(.doorAway, after: doorAway, subject: UInt64(account))
  }

  mutating func endKeeping(_ account: UInt32) { known.endKeeping(account: account) }

  /// Nil for a login that is kept, or not known.
  mutating func remove(_ account: UInt32, _ step: inout Step) -> KnownLogin? {
    guard let login = known.remove(account: account) else { return nil }
    (vouched[account], destinations[account]) = (nil, nil)
    dismissed.remove(account)
    step.effects.logins.append(.removed(account: account))
    return login
  }
}
