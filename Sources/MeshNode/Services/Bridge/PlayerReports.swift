package import Control
import NodeCore
import NodeRuntime
import RathenaBridge
package import RathenaDoor
import RathenaProtocol
package import Wire

/// Players, as people are told. The bridge knows all; another host those at its door, whose names it does not hear.
extension BridgeReporter {
  /// Where somebody wants to know who is there.
  package struct Place {
    package var shard: ShardID
    /// Of its maps; `nil`: any of them.
    package var map: String?

    package init(shard: ShardID, map: String?) {
      self.shard = shard
      self.map = map
    }
  }

  /// At most `limit` players whose account is above `account`.
  package func players(
    at place: Place?, after account: UInt32, limit: Int, guests: [DoorGuest]
  ) -> PlayersReply {
    let total = bridge?.presence.count ?? guests.count
    guard let place else {
      let (players, more) = slice(after: account, limit: limit, guests)
      return PlayersReply(at: at, view: view, total: total, players: players, more: more)
    }
    let all =
      bridge?.players(of: place.shard).map(report) ?? guests.filter { $0.reign?.shard == place.shard }.map(report)
    // Whose map nobody knows may be there.
    let there = all.filter { place.map == nil || $0.map == nil || $0.map == place.map }
    let left = there.filter { $0.account > account }
    return PlayersReply(
      at: at, view: view, total: total, map: place.map, shard: shards(place.shard).name,
      elsewhere: all.count - there.count, players: Array(left.prefix(limit)), more: left.count > limit)
  }

  private func slice(
    after account: UInt32, limit: Int, _ guests: [DoorGuest]
  ) -> (players: [PlayerReport], more: Bool) {
    if let bridge {
      let found = bridge.players(after: account, limit: limit)
      return (found.players.map(report), found.more)
    }
    let left = guests.filter { $0.player.account > account }
    return (left.prefix(limit).map(report), left.count > limit)
  }

  private func report(_ sight: PlayerSight) -> PlayerReport {
    let state = sight.row.map { PlayerState($0.state) } ?? .away
    let reign = sight.row?.reign
    return PlayerReport(
      account: sight.player.account, character: sight.player.character, name: sight.character?.name, state: state,
      shard: reign.map { shards($0.shard).name }, epoch: reign?.epoch.rawValue,
      host: state == .limbo ? nil : reign.map { hosts($0.host) }, door: sight.door.map(hosts),
      map: sight.character?.map.description,
      since: sight.row == nil ? nil : sight.character?.since.map(Timestamp.init(nanoseconds:)))
  }

  private func report(_ guest: DoorGuest) -> PlayerReport {
    PlayerReport(
      account: guest.player.account, character: guest.player.character, state: guest.isServed ? .playing : .limbo,
      shard: guest.reign.map { shards($0.shard).name }, epoch: guest.reign?.epoch.rawValue,
      host: guest.isServed ? guest.reign.map { hosts($0.host) } : nil, door: hosts(own),
      map: guest.place?.map.description)
  }

  // MARK: One player

  /// By the name of his character, his account, or his character's number; `nil`: not known here.
  package func player(_ name: String, guests: [DoorGuest]) -> PlayerReply? {
    let number = UInt32(name)
    if let bridge {
      let found =
        bridge.player(named: name) ?? number.flatMap { bridge.player(account: $0) ?? bridge.player(character: $0) }
      return found.map { sight in
        reply(report(sight), guests.first { $0.player == sight.player }, bridge.diary)
      }
    }
    let guest = guests.first { $0.player.account == number } ?? guests.first { $0.player.character == number }
    return guest.map { reply(report($0), $0, notes.diary) }
  }

  /// His door knows better than the bridge where he stands.
  private func reply(_ player: PlayerReport, _ guest: DoorGuest?, _ diary: PlayerDiary) -> PlayerReply {
    var player = player
    if let map = guest?.place?.map { player.map = map.description }
    return PlayerReply(
      at: at, view: view, player: player, x: guest?.place.map { Int($0.x) }, y: guest?.place.map { Int($0.y) },
      events: diary.entries(of: player.account).suffix(PlayerReply.eventsLimit).map(event))
  }

  private func event(_ entry: PlayerDiary.Entry) -> PlayerReply.Event {
    func made(_ kind: PlayerReply.Event.Kind, _ reign: Reign?, _ cause: LimboCause? = nil) -> PlayerReply.Event {
      PlayerReply.Event(
        at: Timestamp(nanoseconds: entry.at), kind: kind, shard: reign.map { shards($0.shard).name },
        host: reign.map { hosts($0.host) }, cause: cause.map(PlayerReply.Event.Cause.init))
    }
    return switch entry.news {
    case .entered(let reign): made(.entered, reign)
    case .limbo(let cause, let reign): made(.limbo, reign, cause)
    case .served(let reign): made(.served, reign)
    case .takenOver(let reign): made(.takenOver, reign)
    case .left: made(.left, nil)
    }
  }
}

extension PlayerState {
  init(_ state: PresenceRow.State) {
    self =
      switch state {
      case .playing: .playing
      case .crossing: .crossing
      case .leaving: .leaving
      case .atDoor: .limbo
      }
  }
}

extension PlayerReply.Event.Cause {
  init(_ cause: LimboCause) {
    self =
      switch cause {
      case .lost: .lost
      case .moved: .moved
      case .crossing: .crossing
      case .dismissed: .dismissed
      }
  }
}
