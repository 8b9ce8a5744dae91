import Wire

/// Finds out whether peers can open TCP connections to this host, by asking one at a time to dial back with a token.
/// Peers on the internet and in private networks are judged separately, because a NAT stands between only some.
struct Reachability {
  enum Side: Int, CaseIterable {
    case internet, local

    /// Nil for loopback, which no NAT separates. A relayed peer is elsewhere on the internet.
    init?(_ path: Endpoint) {
      switch path.reach {
      case .global: self = .internet
      case .privateRange, .linkLocal: self = .local
      case .loopback, .unusable: return nil
      }
    }
  }

  private struct Verdict {
    var isReachable: Bool?
    /// In a row.
    var failures: Int = 0
    var nextCheckAt: UInt64 = 0
  }

  private struct Check {
    let peer: Int
    let side: Side
    let token: UInt64
    var startedAt: UInt64
    /// When the peer said that it dials. Silence before that says nothing about this host.
    var dialledAt: UInt64?
  }

  /// Allows for one lost SYN.
  static let dialTime: UInt64 = Nanoseconds.seconds(2)
  private static let askTime: UInt64 = Nanoseconds.seconds(3)
  private static let interval: UInt64 = Nanoseconds.seconds(300)
  /// After a failure, until `confirmations` checks in a row have failed.
  private static let retry: UInt64 = Nanoseconds.seconds(5)
  private static let confirmations: Int = 3

  private var verdicts: [Verdict] = Side.allCases.map { _ in Verdict() }
  private var check: Check?

  /// Nil until a peer has tried.
  var isReachable: Bool? {
    verdicts.contains { $0.isReachable == false } ? false : verdicts.contains { $0.isReachable == true } ? true : nil
  }

  /// True unless a check from that side has failed.
  func mayBeReached(from path: Endpoint) -> Bool { Side(path).flatMap { verdicts[$0.rawValue].isReachable } ?? true }

  func wantsCheck(from side: Side, at now: UInt64) -> Bool {
    check == nil && now >= verdicts[side.rawValue].nextCheckAt
  }

  /// The request to send, again until it is answered.
  var request: (peer: Int, token: UInt64)? { check.flatMap { $0.dialledAt == nil ? ($0.peer, $0.token) : nil } }

  mutating func begin(with peer: Int, from side: Side, token: UInt64, at now: UInt64) {
    check = Check(peer: peer, side: side, token: token, startedAt: now)
  }

  mutating func dials(_ peer: Int, token: UInt64, at now: UInt64) {
    if let request, request == (peer, token) { check?.dialledAt = now }
  }

  /// Returns whether the token is that of the current check.
  mutating func arrived(_ token: UInt64, at now: UInt64) -> Bool {
    guard let check, check.token == token else { return false }
    verdicts[check.side.rawValue] = Verdict(isReachable: true, nextCheckAt: now + Reachability.interval)
    self.check = nil
    return true
  }

  mutating func expire(at now: UInt64) {
    guard let check else { return }
    var verdict = verdicts[check.side.rawValue]
    if let dialledAt = check.dialledAt {
      guard now &- dialledAt >= Reachability.dialTime else { return }
      verdict.failures += 1
      // One peer, which may lie or be cut off, does not overturn a success.
      if verdict.isReachable == nil || verdict.failures >= Reachability.confirmations { verdict.isReachable = false }
    } else if now &- check.startedAt < Reachability.askTime {
      return
    }
    verdict.nextCheckAt =
      now + (verdict.failures < Reachability.confirmations ? Reachability.retry : Reachability.interval)
    verdicts[check.side.rawValue] = verdict
    self.check = nil
  }

  /// After a stall of the loop, the answer may be waiting in a socket.
  mutating func abandonCheck() { check = nil }
}

/// The connections that this host opens for the checks of its peers.
struct DialBacks {
  private struct Dial {
    let connection: ConnectionID
    let peer: Int
    let token: UInt64
    let since: UInt64
    var isOpen: Bool = true
  }

  private static let limit: Int = 16

  /// An entry outlives its connection, which limits each peer to one dial in `Reachability.dialTime`.
  private var dials: [Dial] = []

  func has(_ token: UInt64, of peer: Int) -> Bool { dials.contains { $0.peer == peer && $0.token == token } }
  func hasRoom(for peer: Int) -> Bool { dials.count < DialBacks.limit && !dials.contains { $0.peer == peer } }

  mutating func add(_ connection: ConnectionID, for peer: Int, token: UInt64, at now: UInt64) {
    dials.append(Dial(connection: connection, peer: peer, token: token, since: now))
  }

  /// Returns the token if the connection is one of these.
  @discardableResult mutating func finish(_ connection: ConnectionID) -> UInt64? {
    guard let index = dials.firstIndex(where: { $0.connection == connection && $0.isOpen }) else { return nil }
    dials[index].isOpen = false
    return dials[index].token
  }

  /// Returns the connections to close.
  mutating func expire(at now: UInt64) -> [ConnectionID] {
    let expired = dials.prefix { now &- $0.since >= Reachability.dialTime }
    dials.removeFirst(expired.count)
    return expired.filter(\.isOpen).map(\.connection)
  }
}
