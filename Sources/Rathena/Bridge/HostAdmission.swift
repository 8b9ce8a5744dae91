import RathenaProtocol
import Wire

/// Decides whether a host's message counts, and keeps it until the bridge can act on it.
struct HostAdmission {
  private var histories: [HostID: SaveHistory] = [:]
  /// What the multiplexer was last told of each host.
  private var classes: [HostID: UInt8] = [:]
  /// Messages that wait until this bridge has heard of their reign or their sender's certificate, or has a lease again.
  private var deferred: [HostID: MessageQueue] = [:]

  func hasDeferred(_ host: HostID) -> Bool { deferred[host] != nil }
  var deferredHosts: [HostID] { deferred.keys.sorted() }

  mutating func postpone(_ bytes: UnsafeRawBufferPointer, from id: HostID, _ effects: inout RathenaEffects) {
    if !deferred[id, default: MessageQueue()].append(bytes) { effects.commands.append(.breakLink(id)) }
  }

  @discardableResult
  mutating func removeDeferred(of host: HostID) -> MessageQueue? { deferred.removeValue(forKey: host) }

  mutating func linkDown(_ host: HostID) { (deferred[host], histories[host]) = (nil, nil) }

  mutating func stopServing() { (deferred, histories) = ([:], [:]) }

  /// The whole save. Nil when the update does not fit the host's earlier saves.
  mutating func decode(_ update: SaveUpdate, from id: HostID) -> [UInt8]? {
    try? histories[id, default: SaveHistory()].decode(update)
  }

  /// False when the host's class has not changed since the last call.
  mutating func noteClass(of host: MeshHost) -> Bool {
    classes.updateValue(host.trustClass, forKey: host.id) != host.trustClass
  }

  /// Checks the sender's roles. The multiplexer checks class and ownership. Releasing a stream or a door needs no role.
  static func missingRole(for message: CharLinkMessage.FromHost, from host: MeshHost, _ mesh: any MeshView) -> Roles? {
    switch message {
    case .begin, .close, .door(_, .closed), .prepare, .hello, .home: nil
    case .chosen: host.id == mesh.ownHost || host.roles.contains(.bridge) ? nil : .bridge
    // A bridge's char door reports too.
    case .clients: host.roles.contains(.door) || host.roles.contains(.bridge) ? nil : .door
    case .offer, .door: host.roles.contains(.door) ? nil : .door
    // A host whose certificate has changed may still hand its shards over.
    case .gone, .moving, .leaving: nil
    case .open, .frame, .update, .extended, .relay, .marker, .left, .caughtUp, .request:
      host.roles.contains(.host) ? nil : .host
    }
  }

  /// The reign that a message claims, unless the multiplexer knows it or a later one.
  static func unknownReign(in message: CharLinkMessage.FromHost, from host: HostID, _ multiplexer: Multiplexer)
    -> Reign?
  {
    let reign: Reign
    switch message {
    case .open(_, let shard, let epoch, _), .caughtUp(let shard, let epoch):
      reign = Reign(shard: shard, host: host, epoch: epoch)
    case .left(let earlier, let epoch, _, _): reign = Reign(shard: earlier.shard, host: host, epoch: epoch)
    default: return nil
    }
    // For the same epoch, a voter may first have heard of a candidate that was not chosen.
    let isKnown =
      reign.epoch == .none || multiplexer.owner(of: reign.shard).map { $0 == reign || $0.epoch > reign.epoch } ?? false
    return isKnown ? nil : reign
  }
}
