import Control
import EventLoop
import Hashing
import Logging
import MapShard
package import NodeCore
import RathenaMapHost
package import RathenaProtocol
import Wire
import WorldData

/// How the shell serves the rAthena beside it.
extension Shell {
  package func beginRathena() {
    guard let rathena else { return }
    rathena.sockets.client = self
    gather(.rathena(.begin(rathena.duties)))
  }

  /// A map-server has ended, so its successor may speak for the shard.
  package func admitSuccessors() { rathena?.sockets.admitHeldBack() }

  func perform(_ actions: [RathenaEffects.Action], _ buffer: MessageBuffer) {
    guard let rathena else { return }
    for index in actions.indices {
      let next: PlainConnectionID? =
        if index + 1 < actions.count, case .write(let connection, _) = actions[index + 1] { connection } else { nil }
      perform(actions[index], nextWriteTo: next, buffer, rathena)
    }
  }

  private func perform(
    _ action: RathenaEffects.Action, nextWriteTo next: PlainConnectionID?, _ buffer: MessageBuffer,
    _ rathena: RathenaHost
  ) {
    switch action {
    case .open(let connection, .charServer(let alias)): rathena.openCharServer(connection, from: alias)
    case .open(let connection, .mapServer(let shard, let alias)): rathena.openMapServer(connection, shard, from: alias)
    case .write(let connection, let message):
      rathena.sockets.gather(UnsafeRawBufferPointer(buffer.bytes(of: message)), to: connection, isLast: next != connection)
    case .greeted(let connection): rathena.sockets.greeted(connection)
    case .read(let connection, let isWanted): rathena.sockets.read(connection, isWanted)
    case .close(let connection): rathena.sockets.close(connection)
    case .reset(let connection): rathena.sockets.reset(connection)
    case .outdated(let connection):
      note(.outdated, on: connection)
      rathena.sockets.close(connection)
    case .kill(let shard): services?.killMapServer(of: shard)
    case .stop(let shard): services?.stopMapServer(of: shard)
    case .fetch(let connection, let object): fetch(object, for: connection)
    }
  }

  /// Only a char-link reaches the services, so a player's packet stays in this module.
  private func note(_ news: MapServerNews, on connection: PlainConnectionID) {
    if let server = rathena?.mapServers[connection] { services?.note(news, of: server) }
  }

  private func fetch(_ object: ClientObject, for connection: PlainConnectionID) {
    guard object.type == ClientObject.map else {
      let catalogues =
        object.type == ClientObject.catalogue ? node.worlds.store.worlds.compactMap(\.clientCatalogue) : []
      return gather(.rathena(.fetched(connection, object, catalogues.first { $0.root == object.hash }?.bytes)))
    }
    worldDisk.readObject(object.hash) { [weak self] in self?.gather(.rathena(.fetched(connection, object, $0))) }
  }

  /// Once a second.
  func keepPlainSockets(at monotonic: UInt64) {
    guard let rathena else { return }
    rathena.sockets.tick(at: monotonic)
    do throws(Fault) {
      if node.rathena.duties.freshStart == nil { try rathena.endFreshStart() }
    } catch {
      tell(
        Announcement(
          name: .bridgeLimit, level: .error, health: .degraded, subject: identity.host,
          text: "do not restart the node until it could remove this file: \(error.sentence)", code: .stateNotWritten))
    }
    let turnedAway = rathena.sockets.turnedAway
    // A flood of connections must not become one of events.
    guard turnedAway != rathena.told?.turnedAway ?? PlainSockets.TurnedAway(),
      rathena.told.map({ monotonic &- $0.at >= 60_000_000_000 }) ?? true
    else { return }
    rathena.told = (turnedAway, monotonic)
    tell(Announcement(turnedAway, own: identity.host))
  }
}

extension Shell: PlainSocketsClient {
  package func guest(_ connection: PlainConnectionID, saying login: UnsafeRawBufferPointer) -> RathenaGuest? {
    if PlayFrame.isAnnounced(in: login) {
      return services?.mapServer(with: login).map { .playLink($0.shard, $0.process) }
    }
    guard let server = services?.mapServer(with: login) else { return nil }
    rathena?.mapServers[connection] = server
    services?.note(.linked, of: server)
    rathena?.sources.noteLinked(server.shard)
    return .mapServer(server.shard, server.process)
  }

  package func holdsBack(_ login: UnsafeRawBufferPointer) -> Bool {
    guard let services, let server = services.mapServer(with: login), services.awaitsPredecessor(server) else {
      return false
    }
    services.note(.linked, of: server)
    return true
  }

  package func accepted(_ connection: PlainConnectionID, _ guest: RathenaGuest) {
    let peer: Endpoint? = rathena?.sockets.peer(of: connection)
    // The kernel has timed the handshake, unless it has used a SYN cookie.
    if node.wantsPlayerRoundTrips, guest == .player || guest == .charClient, let peer,
      let time = rathena?.sockets.quality(of: connection)?.roundTripMicroseconds, time > 0
    {
      gather(.command(.steward(.playerRoundTrip(1_000 * UInt64(time), from: peer))))
    }
    gather(.rathena(.accepted(connection, guest, from: peer)))
  }
  package func opened(_ connection: PlainConnectionID) { gather(.rathena(.opened(connection))) }

  package func received(_ connection: PlainConnectionID, _ bytes: UnsafeRawBufferPointer) {
    loop.begin("game")
    note(.heard, on: connection)
    gather(.rathena(.received(connection, bytes)))
  }

  package func closed(_ connection: PlainConnectionID) {
    let server = rathena?.mapServers.removeValue(forKey: connection)
    give(.plainClosed(connection))
    if let server { services?.note(.unlinked, of: server) }
  }
}

extension Announcement {
  /// Of all since the node began.
  init(_ turnedAway: PlainSockets.TurnedAway, own: HostID) {
    let seconds = PlainSockets.greetingLimit / 1_000_000_000
    let parts = [
      (turnedAway.silent, "did not say within \(seconds) s who they are"),
      (turnedAway.crowded, "came in a crowd of strangers from one address"),
      (turnedAway.withoutRoom, "found no room"), (turnedAway.overfull, "did not read what they were sent"),
      (turnedAway.strangers, "came to the port of map-servers and are none of this host's"),
    ].filter { $0.0 > 0 }.map { "\($0.0) \($0.1)" }
    self.init(
      name: .doorRefused, level: .warning, health: turnedAway.withoutRoom > 0 ? .degraded : .ok, subject: own,
      text: "connections that were turned away since the node began: " + parts.joined(separator: ", "))
  }
}
