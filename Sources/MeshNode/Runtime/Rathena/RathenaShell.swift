import Control
import EventLoop
import Hashing
import Logging
import MapShard
import NodeCore
import RathenaMapHost
import RathenaProtocol
import Wire
import WorldData

/// How the shell serves the rAthena beside it.
extension Shell {
  func beginRathena() {
    guard let rathena else { return }
    rathena.sockets.client = self
    gather(.rathena(.begin(rathena.duties)))
  }

  func perform(_ actions: [RathenaEffects.Action], _ buffer: MessageBuffer) {
    guard let rathena else { return }
    for action in actions { perform(action, buffer, rathena) }
    rathena.sockets.writeGathered()
  }

  private func perform(_ action: RathenaEffects.Action, _ buffer: MessageBuffer, _ rathena: RathenaHost) {
    if case .write = action {} else { rathena.sockets.writeGathered() }
    switch action {
    case .open(let connection, .charServer(let alias)): rathena.openCharServer(connection, from: alias)
    case .open(let connection, .mapServer(let shard, let alias)):
      rathena.openMapServer(connection, shard, at: services?.mapServers.port(of: shard), from: alias)
    case .write(let connection, let message):
      rathena.sockets.gather(UnsafeRawBufferPointer(buffer.bytes(of: message)), to: connection)
    case .greeted(let connection): rathena.sockets.greeted(connection)
    case .read(let connection, let isWanted): rathena.sockets.read(connection, isWanted)
    case .close(let connection): rathena.sockets.close(connection)
    case .reset(let connection): rathena.sockets.reset(connection)
    case .outdated(let connection):
      services?.mapServers.note(.outdated, on: connection)
      rathena.sockets.close(connection)
    case .kill(let shard): services?.mapServers.kill(shard)
    case .stop(let shard): services?.mapServers.stop(shard)
    case .fetch(let connection, let object): fetch(object, for: connection)
    }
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
          text: "remove this file before the node restarts: \(error.sentence)", code: .stateNotWritten))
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
  func guest(_ connection: PlainConnectionID, saying login: UnsafeRawBufferPointer) -> RathenaGuest? {
    if PlayFrame.isAnnounced(in: login) {
      return services?.mapServers.server(with: login).map { .playLink($0.shard, $0.process) }
    }
    guard let server = services?.mapServers.identify(login, on: connection) else { return nil }
    rathena?.sources.noteLinked(server.shard)
    return .mapServer(server.shard, server.process)
  }

  func accepted(_ connection: PlainConnectionID, _ guest: RathenaGuest) {
    gather(.rathena(.accepted(connection, guest, from: rathena?.sockets.peer(of: connection))))
  }
  func opened(_ connection: PlainConnectionID) { gather(.rathena(.opened(connection))) }

  func received(_ connection: PlainConnectionID, _ bytes: UnsafeRawBufferPointer) {
    services?.mapServers.note(.heard, on: connection)
    gather(.rathena(.received(connection, bytes)))
  }

  func closed(_ connection: PlainConnectionID) {
    let server = services?.mapServers.forget(connection)
    give(.plainClosed(connection))
    if let server { services?.mapServers.unlinked(server) }
  }
}
