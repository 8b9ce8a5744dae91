import Gossip
import MapShard
import RathenaDoor
import RathenaProtocol
package import Wire

/// Planned moves of this host's shards with players: the next owner loads a map-server, players go over one by one, then the
/// shard.
package struct PlannedHandovers: Sendable {
  /// Until one is begun anew. A stock map-server is ready after two to ten seconds, and a small host loads several of them one
  /// after the other; then players have `BridgeStreams.leavingTime`.
  static let limit = Nanoseconds.seconds(300)
  /// How long a map-server is kept ready for a shard that does not come.
  static let preparedFor = Nanoseconds.seconds(90)

  private struct Entry {
    let wish: MoveWish
    let epoch: Epoch
    let token: UInt32
    /// The bridge that serves now knows of it.
    var isTold = true
  }

  private var entries: [ShardID: Entry] = [:]
  /// Never used twice: no timer of an earlier move ends a later one.
  private var lastToken: UInt32 = 0

  package init() {}

  /// Returns the token of its timer; `nil`: it is under way.
  package mutating func begin(_ wish: MoveWish, _ epoch: Epoch) -> UInt32? {
    if let entry = entries[wish.shard], entry.epoch == epoch, entry.wish.to == wish.to, entry.isTold { return nil }
    lastToken &+= 1
    entries[wish.shard] = Entry(wish: wish, epoch: epoch, token: lastToken)
    return lastToken
  }

  /// The next bridge is told when the steward asks again. It may be the same one, which goes on by itself.
  package mutating func bridgeIsLost() {
    for shard in entries.keys { entries[shard]?.isTold = false }
  }

  /// Nobody plays there any more: what is to be done now.
  package mutating func finish(_ shard: ShardID, _ epoch: Epoch) -> MoveWish? {
    guard let entry = entries[shard], entry.epoch == epoch else { return nil }
    entries[shard] = nil
    return entry.wish
  }

  /// The next owner has no map-server ready, or somebody does not leave. Players stay where they are: what they win after the
  /// shard has gone could not be saved. The steward asks again.
  package mutating func giveUp(_ shard: ShardID, token: UInt32) {
    if entries[shard]?.token == token { entries[shard] = nil }
  }

  /// Returns the reign that was to end; `nil`: nothing was under way.
  @discardableResult
  mutating func forget(_ shard: ShardID) -> Epoch? { entries.removeValue(forKey: shard)?.epoch }
}

/// A wait that lasts while saves get on: for players to leave a map-server before it is stopped, for it would send all
/// their saves at once and lose what the kernel has no room for; and for logs to take the saves before their shards are given away.
package struct FinalSaves: Sendable {
  /// Who has not gone by then stays: a shop without a client, or somebody who fights.
  static let patience = Nanoseconds.milliseconds(500)
  /// How often it is looked whether somebody has gone.
  package static let look = Nanoseconds.milliseconds(10)

  private var missing = Int.max
  private var end: UInt64 = 0

  package init() {}

  /// Whether the wait is over. To be asked again until then.
  package mutating func haveCome(missing count: Int, now: Now) -> Bool {
    if count < missing {
      missing = count
      end = now.monotonic &+ FinalSaves.patience
    }
    return count == 0 || now.monotonic >= end
  }
}

extension Node {
  /// The steward wants a shard of this host elsewhere, or here after all.
  mutating func move(_ wish: MoveWish, now: Now, into effects: inout NodeEffects) {
    guard wish.to != membership.host else { return keep(wish.shard, into: &effects) }
    guard rathena.links.serves(wish.shard), let seat = rathena.links.seats[wish.shard] else {
      // Players wait for a standby that is about to be let in, and the next owner may have none. The steward asks again.
      if rathena.links.isBridgeThere, rathena.links.loaded.contains(wish.shard) { return }
      return moveNow(wish, now: now, into: &effects)
    }
    // Without a bridge nobody can take the players over, and what they have won since their last save would be lost. The
    // steward asks again.
    guard rathena.links.isBridgeThere, let token = rathena.moves.begin(wish, seat.reign.epoch) else { return }
    effects.rathena.toHosts.append((wish.to, CharLinkMessage.encoded(.prepare(wish.shard))))
    effects.rathena.toBridge.append(CharLinkMessage.encoded(.moving(wish.shard, seat.reign.epoch, to: wish.to)))
    schedule(
      RathenaJoint.TimerKind.handover, subject: wish.shard.rawValue, token: token,
      at: now.monotonic &+ PlannedHandovers.limit, into: &effects)
  }

  private mutating func keep(_ shard: ShardID, into effects: inout NodeEffects) {
    rathena.waitingWrites[shard]?.move = nil
    guard let epoch = rathena.moves.forget(shard) else { return }
    effects.rathena.toBridge.append(CharLinkMessage.encoded(.moving(shard, epoch, to: membership.host)))
  }

  mutating func moveNow(_ wish: MoveWish, now: Now, into effects: inout NodeEffects) {
    guard rathena.waitingWrites[wish.shard] == nil else {
      rathena.waitingWrites[wish.shard]?.move = wish
      return
    }
    shards.handle(
      .command(.move(wish.shard, to: wish.to, reason: wish.reason, plan: wish.plan, request: 0)), now: now,
      into: &effects.shards)
  }

  /// Nobody plays here any more.
  mutating func finishMove(_ shard: ShardID, _ epoch: Epoch, now: Now, into effects: inout NodeEffects) {
    if let wish = rathena.moves.finish(shard, epoch) { moveNow(wish, now: now, into: &effects) }
  }

  /// Its own map-server has ended, and another host has one that waits: quicker than a new start here.
  mutating func succeed(
    _ shard: ShardID, _ epoch: Epoch, by next: HostID, now: Now, into effects: inout NodeEffects
  ) {
    guard rathena.links.seats[shard]?.reign.epoch == epoch, !rathena.links.serves(shard) else { return }
    rathena.moves.forget(shard)
    moveNow(MoveWish(shard: shard, to: next, reason: .mapServer, plan: 0), now: now, into: &effects)
  }

  /// The owner of a shard is about to give it to this host.
  mutating func prepare(_ shard: ShardID, now: Now) {
    rathena.prepared = rathena.prepared.filter { $0.value > now.monotonic }
    guard rathena.duties.runsMapServers, shards.holds(shard) else { return }
    rathena.prepared[shard] = now.monotonic &+ PlannedHandovers.preparedFor
  }

  /// The map-server of a shard is to be replaced. At the first word another host with a copy gets one ready; the keeper asks
  /// again, and then players leave. They go on there, or wait at their doors until this host has loaded the next one.
  mutating func empty(_ shard: ShardID, now: Now, into effects: inout NodeEffects) {
    guard rathena.links.isBridgeThere, rathena.links.serves(shard), let epoch = rathena.links.seats[shard]?.reign.epoch
    else { return }
    let heirs = stewardship.directory[shard]?.heirs(of: membership.host)
    if rathena.successors[shard] != epoch, let next = heirs?.first(where: { membership.status(of: $0) == .alive }) {
      rathena.successors[shard] = epoch
      effects.rathena.toHosts.append((next, CharLinkMessage.encoded(.prepare(shard))))
      return
    }
    rathena.successors[shard] = nil
    effects.rathena.toBridge.append(CharLinkMessage.encoded(.leaving(shard, epoch)))
    rathena.emptying[shard] = FinalSaves()
    stopWhenEmpty(shard, now: now, into: &effects)
  }

  mutating func stopWhenEmpty(_ shard: ShardID, now: Now, into effects: inout NodeEffects) {
    guard var saves = rathena.emptying.removeValue(forKey: shard) else { return }
    if saves.haveCome(missing: rathena.links.playerCount(of: shard), now: now) {
      effects.rathena.actions.append(.stop(shard))
    } else {
      rathena.emptying[shard] = saves
      schedule(
        RathenaJoint.TimerKind.emptying, subject: shard.rawValue, at: now.monotonic &+ FinalSaves.look, into: &effects)
    }
  }

  /// Doors of this host: the players of this reign go when they can, or at once.
  mutating func leave(_ reign: Reign, isUrgent: Bool, now: Now, into effects: inout NodeEffects) {
    for door in rathena.mapDoors.all where rathena.mapDoors.entries[door]?.door.reign == reign {
      tellMapDoor(door, .move(atOnce: isUrgent), now: now, into: &effects)
    }
  }
}
