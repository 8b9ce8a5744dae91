package import RathenaProtocol
package import Wire

/// The latest logins that were sent to one address, none of which has reached a map.
package struct MissedArrivals: Hashable, Sendable {
  package enum Step: Sendable { case door, map }

  package let host: HostID
  package let address: LinkAddress
  /// What the last of them has not reached.
  package var step: Step
  package var count: Int
  fileprivate var lastAt: UInt64
}

/// Follows each client from the packet that names a map door to its arrival.
///
/// A failed change of doors disconnects a player, but a failed login does not. Changes for a shorter path therefore
/// begin only when more clients have followed such a packet to another host than have not.
struct Arrivals {
  private struct Way {
    let host: HostID
    let address: LinkAddress
    let since: UInt64
    /// False for a change of doors, which ends at the new door.
    let isLogin: Bool
    var map: LinkMapName?
    /// From the client's arrival at a door.
    var session: DoorID?
    /// Of a login, until it is reported as late.
    var player: PlayerKey?
  }

  /// A client gives up after this time.
  private static let patience: UInt64 = Nanoseconds.seconds(30)
  /// Clients connect at once.
  private static let promptness: UInt64 = Nanoseconds.seconds(2)
  /// One or two players may simply have closed the game.
  private static let tolerance: Int = 2
  private static let memory: UInt64 = Nanoseconds.seconds(15 * 60)

  private var habits: ClientHabits = ClientHabits()
  /// By account, as this host's char door saw them.
  private var sources: NewestEntries<UInt32, AddressAlias?> = NewestEntries(atLeast: Presence.limit)
  private var ways: [UInt32: Way] = [:]
  private var misses: [LinkAddress: MissedArrivals] = [:]

  var missed: [MissedArrivals] {
    misses.values.filter { $0.count > Arrivals.tolerance }.sorted {
      ($0.address.ipv4, $0.address.port) < ($1.address.ipv4, $1.address.port)
    }
  }

  func needsOwnDoor(_ account: UInt32, at time: UInt64) -> Bool {
    habits.needsOwnDoor(account, from: source(of: account), at: time)
  }

  func mayChangeDoors(_ account: UInt32, at time: UInt64) -> Bool {
    habits.mayChangeDoors(account, from: source(of: account), at: time)
  }

  func source(of account: UInt32) -> AddressAlias? { sources[account] ?? nil }

  /// The account has selected a character, so an earlier client is no longer on its way.
  mutating func noteSelection(by account: UInt32, from source: AddressAlias?, _ mesh: any MeshView) {
    if ways[account]?.session == nil { miss(account, mesh) } else { ways[account] = nil }
    sources.set(source, for: account)
  }

  mutating func noteLogin(of player: PlayerKey, on map: LinkMapName?, sentTo door: DoorAddress, at time: UInt64) {
    guard ways.count < Presence.limit else { return }
    ways[player.account] = Way(
      host: door.host, address: door.address, since: time, isLogin: true, map: map, player: player)
  }

  mutating func noteChange(of account: UInt32, to host: HostID, _ address: LinkAddress, at time: UInt64) {
    guard ways.count < Presence.limit else { return }
    ways[account] = Way(host: host, address: address, since: time, isLogin: false)
  }

  /// Must see each report before the multiplexer does.
  mutating func note(_ report: DoorReport, of door: DoorID, _ sessions: DoorTable, _ mesh: any MeshView) {
    switch report {
    case .enter(let player):
      let account = player.key.account
      guard let way = ways[account], way.session == nil else { return }
      if way.host == door.host, way.host != mesh.ownHost { habits.noteFollowed(from: source(of: account)) }
      if way.host != door.host, door.host == mesh.ownHost { stray(account, mesh) }
      if way.isLogin, way.host == door.host { ways[account]?.session = door } else { ways[account] = nil }
    case .holds(let player):
      guard let way = ways[player.key.account], !way.isLogin, way.host != door.host else { return }
      ways[player.key.account] = nil
      stray(player.key.account, mesh)
    case .closed:
      guard let session = sessions[door], ways[session.player.key.account]?.session == door else { return }
      if session.enteredAt == 0 { miss(session.player.key.account, mesh) } else { arrive(session.player.key.account) }
    default: break
    }
  }

  /// Once a second. A login that meets a known outage says nothing about its door.
  ///
  /// - Returns: the players who are late at another host's door. Their client may be unable to get there.
  mutating func tick(_ multiplexer: Multiplexer, hasOutage: Bool, _ mesh: any MeshView) -> [PlayerKey] {
    let (time, sessions) = (mesh.now.monotonic, multiplexer.scene.sessions.doors)
    var late: [PlayerKey] = []
    for (account, way) in ways.sorted(by: { $0.key < $1.key }) {
      let session = way.session.flatMap { sessions[$0] }
      let isMapDown = way.map.map { multiplexer.scene.backend.shards.readyReign(of: $0, at: time) == nil } ?? false
      if let session, session.enteredAt != 0 {
        arrive(account)
      } else if hasOutage || isMapDown || !mesh.isAlive(way.host) || way.session != nil && session == nil {
        ways[account] = nil
      } else if way.session == nil, time &- way.since >= Arrivals.patience {
        miss(account, mesh)
      } else if way.session == nil, way.host != mesh.ownHost, time &- way.since >= Arrivals.promptness,
        let player = ways[account]?.player.take()
      {
        late.append(player)
      }
    }
    misses = misses.filter { time &- $0.value.lastAt < Arrivals.memory }
    return late
  }

  /// Only the serving bridge hears from doors.
  mutating func stopServing() { (ways, misses) = ([:], [:]) }

  private mutating func arrive(_ account: UInt32) {
    if let way = ways.removeValue(forKey: account) { misses[way.address] = nil }
  }

  private mutating func miss(_ account: UInt32, _ mesh: any MeshView) {
    guard let way = ways.removeValue(forKey: account) else { return }
    if way.session == nil, way.host != mesh.ownHost { stray(account, mesh) }
    guard way.isLogin else { return }
    misses[way.address] = MissedArrivals(
      host: way.host, address: way.address, step: way.session == nil ? .door : .map,
      count: (misses[way.address]?.count ?? 0) + 1, lastAt: mesh.now.monotonic)
  }

  private mutating func stray(_ account: UInt32, _ mesh: any MeshView) {
    habits.noteStrayed(account, from: source(of: account), at: mesh.now.monotonic)
  }
}
