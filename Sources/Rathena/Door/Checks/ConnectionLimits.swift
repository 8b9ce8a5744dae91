import RathenaProtocol
import Wire

package enum ClientPort: Int { case char, map }

/// Counts the connections of each address and subnet.
struct ConnectionLimits {
  /// One connection's share of the counts.
  struct Place {
    let address: ClientAddress
    let port: ClientPort
    /// Set once `identify` has counted it.
    var isPlayer: Bool = false
  }

  private struct Usage {
    /// Both by port.
    var players: SIMD2<Int> = .zero
    var unidentified: SIMD2<Int> = .zero
    var openings: Allowance = Allowance()
    var strikes: Allowance = Allowance()
    var repeats: RepeatFilter = RepeatFilter()

    var isUnused: Bool { players == .zero && unidentified == .zero }
  }

  private enum Scope: Hashable {
    case address(ClientAddress)
    case subnet(ClientAddress)

    static func all(of address: ClientAddress) -> [Scope] { [.address(address), .subnet(address.subnet)] }

    /// A subnet may have as much as four addresses.
    var share: Int { if case .subnet = self { 4 } else { 1 } }
  }

  /// Beyond this, an entry lasts only as long as its connections.
  private static let entryLimit: Int = 65_536
  /// A player who uses `libmeshclient` keeps up to three spare connections.
  private static let sparesPerPlayer: Int = 3

  var playersPerAddress: Int
  private var usage: [Scope: Usage] = [:]

  init(playersPerAddress: Int) { self.playersPerAddress = playersPerAddress }

  /// Counts a new connection, or returns the reason to refuse it.
  mutating func open(_ place: Place, at now: UInt64) -> ClientFinding? {
    let scopes = Scope.all(of: place.address)
    for scope in scopes {
      let players = playersPerAddress * scope.share
      let (limit, count) = (ConnectionLimits.sparesPerPlayer * players, usage[scope]?.unidentified[place.port.rawValue])
      if count ?? 0 >= limit { return ClientFinding(.connections, .disconnect, measured: scope.share, limit: limit) }
      // A login takes a connection to each port, and spares.
      let rate = Rate((players + 1) / 2, burst: 6 * players)
      guard update(scope, { $0.openings.take(of: rate, at: now) }) else {
        return ClientFinding(.connectionRate, .disconnect, measured: scope.share, limit: rate.perSecond)
      }
    }
    for scope in scopes { usage[scope, default: Usage()].unidentified[place.port.rawValue] += 1 }
    return nil
  }

  /// Counts the connection as a player's, or returns the reason to close it.
  mutating func identify(_ place: Place) -> ClientFinding? {
    assert(!place.isPlayer)
    let (scopes, port) = (Scope.all(of: place.address), place.port.rawValue)
    for scope in scopes where usage[scope]?.players[port] ?? 0 >= playersPerAddress * scope.share {
      return ClientFinding(.connections, .disconnect, measured: scope.share, limit: playersPerAddress * scope.share)
    }
    for scope in scopes {
      usage[scope]?.unidentified[port] -= 1
      usage[scope]?.players[port] += 1
    }
    return nil
  }

  mutating func close(_ place: Place) {
    for scope in Scope.all(of: place.address) {
      update(scope) {
        if place.isPlayer { $0.players[place.port.rawValue] -= 1 } else { $0.unidentified[place.port.rawValue] -= 1 }
        assert($0.players.min() >= 0 && $0.unidentified.min() >= 0)
      }
    }
  }

  /// Refused connections a second that amount to a flood. Honest clients retry once or twice a second.
  var floodRate: Rate { Rate(2 * playersPerAddress) }

  /// False once the address has offended more often than `floodRate` allows.
  mutating func tolerates(_ strikes: Int, of address: ClientAddress, at now: UInt64) -> Bool {
    update(.address(address)) { [floodRate] in $0.strikes.take(strikes, of: floodRate, at: now) }
  }

  mutating func isNew(_ finding: ClientFinding, of address: ClientAddress, at now: UInt64) -> Bool {
    update(.address(address)) { $0.repeats.isNew(finding.check, finding.response, at: now) }
  }

  mutating func forgetIdle(at now: UInt64) {
    usage = usage.filter { _, entry in
      !(entry.isUnused && entry.openings.isFull(at: now) && entry.strikes.isFull(at: now)
        && entry.repeats.hasLapsed(at: now))
    }
  }

  private mutating func update<Result>(_ scope: Scope, _ change: (inout Usage) -> Result) -> Result {
    let result = change(&usage[scope, default: Usage()])
    if usage.count > ConnectionLimits.entryLimit, usage[scope]?.isUnused == true { usage[scope] = nil }
    return result
  }
}
