import RathenaProtocol
import Wire

/// What doors have seen of each login: the client's recent requests, and who else may know the login's number.
///
/// That number is all a client needs at a map door, and every map-server that serves the player learns it. A volunteer
/// could therefore connect as a visiting GM. Once a known number shows up at a second door, the login loses its powers.
struct DoorEvidence {
  struct Login: Hashable {
    let account: UInt32
    let number: UInt32

    init(_ player: DoorPlayer) { (account, number) = (player.key.account, player.loginID1) }
  }

  private struct Entry {
    var door: DoorID?
    var exposure: AccountRecord.Exposure = .secret
    var isUnreadable: Bool = false
    var requests: [(intent: ClientIntent, at: UInt64)] = []
  }

  /// A map-server acts on a request within its next tick, unless it lags.
  private static let requestLife: UInt64 = Nanoseconds.seconds(10)
  private static let requestLimit: Int = 16

  private var entries: NewestEntries<Login, Entry> = NewestEntries(atLeast: Presence.limit)
  /// Whether the char door has sent the player to a volunteer's door.
  private var sentToVolunteer: NewestEntries<PlayerKey, Bool> = NewestEntries(atLeast: Presence.limit)

  func exposure(of login: Login) -> AccountRecord.Exposure { entries[login]?.exposure ?? .secret }

  func isUnreadable(_ login: Login) -> Bool { entries[login]?.isUnreadable ?? false }

  mutating func noteChoice(for player: PlayerKey, isExposed: Bool) { sentToVolunteer.set(isExposed, for: player) }

  mutating func expose(_ login: Login, _ exposure: AccountRecord.Exposure) {
    update(login) { $0.exposure = max($0.exposure, exposure) }
  }

  mutating func noteEntry(of player: DoorPlayer, at door: DoorID) {
    let isExposed = sentToVolunteer[player.key] ?? false
    update(Login(player)) {
      if isExposed || $0.exposure == .known && $0.door != door { $0.exposure = .compromised }
      if $0.door != door { ($0.door, $0.isUnreadable) = (door, false) }
    }
  }

  mutating func note(_ intent: ClientIntent, of login: Login, at time: UInt64) {
    update(login) {
      if intent == .unreadable { $0.isUnreadable = true }
      $0.requests = ($0.requests + [(intent, time)]).suffix(DoorEvidence.requestLimit)
    }
  }

  func request(of login: Login, at time: UInt64, where matches: (ClientIntent) -> Bool) -> ClientIntent? {
    entries[login]?.requests.first { time &- $0.at <= DoorEvidence.requestLife && matches($0.intent) }?.intent
  }

  /// Each request justifies one frame.
  mutating func consume(_ intent: ClientIntent, of login: Login) {
    update(login) { entry in
      if let place = entry.requests.lastIndex(where: { $0.intent == intent }) { entry.requests.remove(at: place) }
    }
  }

  private mutating func update(_ login: Login, _ body: (inout Entry) -> Void) {
    var entry = entries[login] ?? Entry()
    body(&entry)
    entries.set(entry, for: login)
  }
}
