import RathenaProtocol
import Wire

/// The only ways in which a presence row begins or changes. `Sessions.remove` ends it.
enum PresenceTransition {
  /// An earlier bridge has stored the row.
  case inherited(PresenceRow.State)
  /// The char-server has handed the character to a map-server, which may have lost its link meanwhile.
  case loaded(isServed: Bool)
  case enteredFromCache
  /// A map-server's list of users shows a stay that the inherited state lacks.
  case listed
  case beganCrossing
  /// A door is bringing the player to this map-server.
  case expected
  case savedFinally
  case lostServer
  /// A save of this stay is kept, and the next bridge would refuse it without a row.
  case keptForSave
  /// The same host has the shard in a later epoch.
  case followedOwner

  func state(of player: PlayerKey, at reign: Reign, after old: PresenceRow?, _ step: inout Step) -> PresenceRow.State {
    switch self {
    case .inherited(let state): return state
    case .loaded(let isServed): return isServed ? .playing : .atDoor
    case .enteredFromCache:
      step.invariant(old?.state == .crossing && old?.reign == reign, "the cache serves only an expected player")
      return .playing
    case .listed:
      step.invariant((old?.player ?? player) == player, "a list of users replaces no other character")
      return .playing
    case .beganCrossing:
      step.invariant(old?.player == player && old?.reign == reign, "the row stays with the host that has the saves")
      return .crossing
    case .expected: return .crossing
    case .savedFinally:
      step.invariant(old?.state != .playing || old?.reign == reign, "a final save ends no stay elsewhere")
      return .leaving
    case .lostServer:
      step.invariant(old?.state != .atDoor, "the player had a map-server")
      return .atDoor
    case .keptForSave: return .atDoor
    case .followedOwner:
      step.invariant(
        old?.reign.shard == reign.shard && old?.reign.host == reign.host && old?.reign.epoch ?? .none < reign.epoch,
        "only the epoch rises")
      return old?.state ?? .playing
    }
  }
}
