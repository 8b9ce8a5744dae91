import Gossip
import MapShard
import RathenaDoor
import RathenaProtocol
import SecureChannel
import Wire

/// Messages of hosts about their map-servers, and of the bridge about them, on the links between hosts.
extension Node {
  /// What a channel's event means for the char-link; false when it is none of its.
  mutating func followForRathena(_ event: ChannelEvent, now: Now, into effects: inout NodeEffects) -> Bool {
    switch event {
    case .linkUp(let host):
      rathena.linked.insert(host)
      if host == rathena.bridge { bridgeReached(now: now, into: &effects) }
      nameBridge(to: host, into: &effects)
      openWaitingStreams(to: host, now: now, into: &effects)
      return false
    case .linkDown(let host):
      rathena.linked.remove(host)
      for channel in [LinkChannel.charLink, .players] {
        rathena.queues[LinkQueue.Key(host: host, channel: channel)] = nil
      }
      rathena.early[host] = nil
      prepareToInherit(from: host, now: now, into: &effects)
      losePlayerStreams(of: host, now: now, into: &effects)
      if host == rathena.bridge { bridgeLost(now: now, into: &effects) }
      if !rathena.bridges.isEmpty { rathena.bridges[0].lose(host, now: now, into: &effects.rathena) }
      return false
    case .linkFrame(let host, let linkChannel, let body) where linkChannel == .charLink || linkChannel == .players:
      receive(body, on: linkChannel, from: host, now: now, into: &effects)
      channel.handle(.command(.linkCredit(linkChannel, body.count, host)), now: now, into: &effects.channel)
      return true
    case .linkReady(let host, let linkChannel) where linkChannel == .charLink || linkChannel == .players:
      flush(LinkQueue.Key(host: host, channel: linkChannel), now: now, into: &effects)
      return true
    default: return false
    }
  }

  /// From another host, or from this one.
  mutating func receive(
    _ message: [UInt8], on linkChannel: LinkChannel, from host: HostID, now: Now, into effects: inout NodeEffects
  ) {
    message.withUnsafeBytes {
      if linkChannel == .players {
        receivePlayerMessage($0, from: host, now: now, into: &effects)
      } else {
        receiveOnCharLink($0, from: host, now: now, into: &effects)
      }
    }
  }

  private mutating func receiveOnCharLink(
    _ bytes: UnsafeRawBufferPointer, from host: HostID, now: Now, into effects: inout NodeEffects
  ) {
    do throws(WireError) {
      if CharLinkMessage.isOfBridge(bytes) {
        let message = try CharLinkMessage.fromBridge(bytes)
        if case .reign(let reign) = message, reign.shard == BridgeState.shard {
          return bridgeNamed(reign, by: host, now: now, into: &effects)
        }
        // Another bridge than the one that serves has nothing to say here.
        guard host == rathena.bridge else { return }
        switch message {
        case .verdict(let door, let verdict):
          tellMapDoor(door, .verdict(verdict), now: now, into: &effects)
        case .reign(let reign): endReigns(before: reign, now: now, into: &effects)
        case .leave(let reign, let isUrgent): leave(reign, isUrgent: isUrgent, now: now, into: &effects)
        case .empty(let shard, let epoch): finishMove(shard, epoch, now: now, into: &effects)
        case .serving:
          rathena.links.bridgeClosed(into: &effects.rathena)
          bridgeReached(now: now, into: &effects)
        case .kill(let shard, let epoch):
          guard rathena.links.seats[shard]?.reign.epoch == epoch else { return }
          effects.rathena.actions.append(.kill(shard))
        case .stop(let shard, let epoch):
          guard rathena.links.seats[shard]?.reign.epoch == epoch else { return }
          effects.rathena.actions.append(.stop(shard))
        case .successor(let shard, let epoch, let next):
          succeed(shard, epoch, by: next, now: now, into: &effects)
        default: rathena.links.receive(message, into: &effects.rathena)
        }
        return
      }
      let message = try CharLinkMessage.fromHost(bytes)
      if case .prepare(let shard) = message {
        // A map-server takes a good part of a small machine's memory.
        if stewardship.directory[shard]?.owner == host { prepare(shard, now: now) }
        return
      }
      // Until it serves, a bridge hears nobody: what it could not act upon would be lost.
      guard rathena.isActive else { return }
      // Char doors are at bridges only.
      if case .chosen = message, host != membership.host, !otherBridges.contains(host) { throw .invalid }
      if case .begin = message { rathena.early[host] = nil }
      // What came while this host stood still is read before it hears that another bridge serves.
      let mayServe = shards.acts(for: BridgeState.shard, at: now) || otherBridges.isEmpty
      let mayServeAgain = mayServe && rathena.waitsForPromise
      rathena.waitsForPromise = !mayServe
      if mayServeAgain { hearThoseWhoWait(now: now, into: &effects) }
      guard mayServe, rathena.early[host] == nil, isHeardOf(message, from: host, now: now, into: &effects) else {
        return keepForLater(bytes, from: host, now: now, into: &effects)
      }
      rathena.bridges[0].receive(message, from: host, now: now, into: &effects.rathena)
      nameDoors(into: &effects.rathena)
      keepTakenSoon(now: now, into: &effects)
    } catch {
      channel.handle(.command(.report(host, .badMessage)), now: now, into: &effects.channel)
    }
  }

  /// Whether the register, as known here, has the reign that a message speaks of. With several voters its owner may know
  /// of it before this bridge does: the message waits while the register is read.
  private mutating func isHeardOf(
    _ message: CharLinkMessage.FromHost, from host: HostID, now: Now, into effects: inout NodeEffects
  ) -> Bool {
    let (shard, epoch): (ShardID, Epoch)
    switch message {
    case .open(_, let of, let began, _): (shard, epoch) = (of, began)
    case .left(let of, let began, _, _): (shard, epoch) = (of.shard, began)
    case .caughtUp(let of, let began): (shard, epoch) = (of, began)
    default: return true
    }
    let reign = Reign(shard: shard, host: host, epoch: epoch)
    if isKnownToBridge(reign) { return true }
    tellOwner(of: shard, now: now, into: &effects)
    if isKnownToBridge(reign) { return true }
    shards.handle(.command(.refresh(shard)), now: now, into: &effects.shards)
    return false
  }

  /// This reign or a later one. Of the same epoch a voter can have heard of another host first, which was not chosen.
  private func isKnownToBridge(_ reign: Reign) -> Bool {
    guard reign.epoch != .none else { return true }
    guard let owner = rathena.bridges[0].owner(of: reign.shard) else { return false }
    return owner == reign || owner.epoch > reign.epoch
  }

  private mutating func keepForLater(
    _ bytes: UnsafeRawBufferPointer, from host: HostID, now: Now, into effects: inout NodeEffects
  ) {
    guard rathena.early[host, default: LinkQueue()].append([UInt8](bytes)) else {
      return giveUp(host, now: now, into: &effects)
    }
  }

  mutating func hearThoseWhoWait(now: Now, into effects: inout NodeEffects) {
    for host in rathena.early.keys.sorted() {
      guard var waiting = rathena.early.removeValue(forKey: host) else { continue }
      while let message = waiting.next {
        waiting.removeFirst()
        receive(message, on: .charLink, from: host, now: now, into: &effects)
      }
    }
  }

  /// It does not take what is said to it, or says what nobody can know: its map-servers begin anew.
  mutating func giveUp(_ host: HostID, now: Now, into effects: inout NodeEffects) {
    effects.rathena.events.append(.hostTooSlow(host))
    channel.handle(.command(.breakLink(host)), now: now, into: &effects.channel)
  }
}
