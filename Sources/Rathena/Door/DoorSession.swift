import RathenaProtocol
import Wire

/// A client at the map door, with its stream to the owner of its map.
struct DoorSession {
  struct Stream {
    let number: UInt64
    let reign: Reign
    /// The link to the owner is not up yet.
    var isWaiting: Bool
    /// The owner keeps the stream for another door.
    var isKept: Bool = false
  }

  var door: MapDoor
  let client: PlainConnectionID
  var origin: ClientOrigin
  var stream: Stream?
  var tunnel: TunnelSession?

  /// Asks the owner for a new stream, or for the old one of a session that is being resumed.
  mutating func openStream(_ number: UInt64, to reign: Reign, _ mesh: any MeshView, _ effects: inout RathenaEffects) {
    let isReachable = reign.host == mesh.ownHost || mesh.isLinked(to: reign.host)
    stream = Stream(number: number, reign: reign, isWaiting: !isReachable)
    door.inspector?.untrustedHost = mesh.host(reign.host).trustClass == 0 ? nil : reign.host
    if door.isResuming, let ticket = tunnel?.resumption?.ticket {
      let old = PlayerStream(door: ticket.session.door.host, number: ticket.stream)
      effects.send(.takeOver(number, from: old, token: ticket.token, offset: ticket.serverOffset), to: reign.host)
    } else if isReachable {
      effects.send(.open(number, reign.shard, reign.epoch), to: reign.host)
    }
  }

  /// Tells the owner of a new stream what it must know before the first packet.
  mutating func introduce(to owner: MeshHost, addressTrustClass: UInt8, _ effects: inout RathenaEffects) {
    guard let number = stream?.number else { return }
    if let address = origin.address, owner.trustClass <= addressTrustClass {
      effects.send(.address(number, address), to: owner.id)
    }
    tunnel?.beginStream()
    guard let token = tunnel?.token else { return }
    stream?.isKept = true
    effects.send(.keep(number, token: token), to: owner.id)
  }

  /// Sends the client's part of `output`, and tells the owner where the map-server's part ends.
  mutating func sendThroughTunnel(_ output: MapDoorEffects, keys: TicketKeys, now: Now, _ effects: inout RathenaEffects)
  {
    if !output.toServer.isEmpty, let stream, stream.isKept, let offset = tunnel?.clientOffset(of: door) {
      effects.send(.mark(stream.number, offset: offset), to: stream.reign.host)
    }
    tunnel?.send(output, of: door, stream: stream?.number, keys: keys, to: client, now: now, &effects)
  }
}
