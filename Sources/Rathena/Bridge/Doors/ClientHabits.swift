import RathenaProtocol
import Wire

/// Learns which clients can use only the bridge's own door: those that always reuse the login address, that come through
/// a proxy with a list of addresses, or that ignore a change of doors.
///
/// A wrong guess only costs a longer path, because every client can use that door.
struct ClientHabits {
  private enum Subject: Hashable {
    case account(UInt32)
    case source(AddressAlias)
  }

  /// Each new try costs such a client one login.
  private static let memory: UInt64 = Nanoseconds.seconds(24 * 3_600)
  private static let balanceLimit: Int = 20

  /// When each last failed to follow.
  private var strays: NewestEntries<Subject, UInt64> = NewestEntries(atLeast: Presence.limit)
  private var followingSources: NewestEntries<AddressAlias, Bool> = NewestEntries(atLeast: Presence.limit)
  /// Recent clients that have followed, less those that have not.
  private var balance: Int = 0

  /// A client has reached the door on another host to which it was sent.
  mutating func noteFollowed(from source: AddressAlias?) {
    if let source { followingSources.set(true, for: source) }
    balance = min(balance + 1, ClientHabits.balanceLimit)
  }

  /// All clients behind a proxy are alike, so their address counts too, unless one of its clients has followed.
  mutating func noteStrayed(_ account: UInt32, from source: AddressAlias?, at time: UInt64) {
    strays.set(time, for: .account(account))
    if let source, followingSources[source] == nil { strays.set(time, for: .source(source)) }
    balance = max(balance - 1, -ClientHabits.balanceLimit)
  }

  func needsOwnDoor(_ account: UInt32, from source: AddressAlias?, at time: UInt64) -> Bool {
    [strays[.account(account)], source.flatMap { strays[.source($0)] }].contains { failure in
      failure.map { time &- $0 < ClientHabits.memory } ?? false
    }
  }

  /// A failed change of doors disconnects a player, so none is risked for a shorter path until logins have shown that
  /// this game's clients follow.
  func mayChangeDoors(_ account: UInt32, from source: AddressAlias?, at time: UInt64) -> Bool {
    balance > 0 && !needsOwnDoor(account, from: source, at: time)
  }
}
