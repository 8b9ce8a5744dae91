import Gossip
import RathenaBridge
import RathenaDoor
import RathenaProtocol
package import Wire

/// The char door of a bridge: one `CharDoor` for each client, and where it sends players.
struct CharDoors {
  /// Clients choose a character within seconds.
  static let limit = 4_096

  struct Client {
    var door: CharDoor
    let alias: AddressAlias?
    var server: PlainConnectionID?
  }

  var clients: [PlainConnectionID: Client] = [:]
  var effects = CharDoorEffects(buffer: MessageBuffer(capacity: 4 << 10))
  /// Beyond the limit.
  var refused: UInt64 = 0
}

extension Node {
  mutating func openCharDoor(_ client: PlainConnectionID, alias: AddressAlias?, into effects: inout NodeEffects) {
    // The char-server would send him to a town for good: it knows of no map-server that has his map.
    guard rathena.multiplexer?.areMapsAnnounced ?? true else {
      effects.rathena.actions.append(.close(client))
      return
    }
    guard rathena.charDoors.clients.count < CharDoors.limit else {
      rathena.charDoors.refused &+= 1
      effects.rathena.actions.append(.close(client))
      return
    }
    let door = CharDoor(mapServers: rathena.duties.bridge?.address ?? .virtual)
    rathena.charDoors.clients[client] = CharDoors.Client(door: door, alias: alias)
  }

  mutating func tellCharDoor(
    _ client: PlainConnectionID, _ input: CharDoorInput, now: Now, into effects: inout NodeEffects
  ) {
    guard rathena.charDoors.clients[client] != nil else { return }
    rathena.charDoors.clients[client]?.door.handle(input, into: &rathena.charDoors.effects)
    let said = rathena.charDoors.effects
    func bytes(_ message: MessageRange) -> [UInt8] { [UInt8](said.buffer.bytes(of: message)) }
    if said.opensServer {
      effects.rathena.actions.append(.greeted(client))
      let target = RathenaEffects.Target.charServer(from: rathena.charDoors.clients[client]?.alias)
      let server = rathena.open(target, as: .charClientServer(client: client), into: &effects.rathena)
      rathena.charDoors.clients[client]?.server = server
    }
    if let server = rathena.charDoors.clients[client]?.server {
      for message in said.toServer { effects.rathena.actions.append(.write(server, bytes(message))) }
    }
    for message in said.toClient { effects.rathena.actions.append(.write(client, bytes(message))) }
    rathena.charDoors.effects.removeAll()
    if let reason = said.closes {
      let server = rathena.charDoors.clients.removeValue(forKey: client)?.server
      for connection in [client, server] { if let connection { effects.rathena.actions.append(.close(connection)) } }
      if reason != .clientClosed, reason != .serverClosed { effects.rathena.events.append(.charDoor(reason)) }
    } else if let question = said.asksForDoor {
      if let map = question.map {
        effects.rathena.toBridge.append(CharLinkMessage.encoded(.chosen(question.player, map)))
      }
      let door = door(for: question.player.account, on: question.map)
      tellCharDoor(client, .door(door), now: now, into: &effects)
    }
  }

  /// Where a player finds the door that keeps his socket.
  private func door(for account: UInt32, on map: LinkMapName?) -> LinkAddress? {
    let owner = map.flatMap { rathena.multiplexer?.owner(of: $0) }?.host
    let all = doorHosts
    let open = all.filter { !rathena.closedDoors.contains($0.host) }
    let doors = open.isEmpty ? all : open
    // On another host than the map's owner, so that his death costs no socket.
    let others = doors.filter { $0.host != owner }
    return (others.isEmpty ? doors : others).max {
      (mix(account, $0.host), $0.host) < (mix(account, $1.host), $1.host)
    }?.address
  }

  /// Map doors of other hosts, for the shell to try. Few routers let their own network in by its public address.
  package var otherDoors: [(host: HostID, endpoint: Endpoint)] {
    let own = membership.endpoint.flatMap(LinkAddress.init)?.ipv4
    return doorHosts.filter { $0.host != membership.host && ($0.address.ipv4 != own || own == 0x7f00_0001) }.map {
      ($0.host, Endpoint(ipv4: $0.address.ipv4, port: $0.address.port))
    }
  }

  mutating func noteDoor(of host: HostID, isOpen: Bool, into effects: inout NodeEffects) {
    let isNews = isOpen ? rathena.closedDoors.remove(host) != nil : rathena.closedDoors.insert(host).inserted
    if isNews { effects.rathena.events.append(.doorPort(host, isOpen: isOpen)) }
  }

  /// A map-server sends a player who crosses to the address of its 2b06. Doors do not let him hear of it; one that cannot read
  /// his packets does, and then he comes to a door like a newcomer.
  mutating func nameDoors(into effects: inout RathenaEffects) {
    guard !effects.changeAnswers.isEmpty else { return }
    for (origin, answer) in effects.changeAnswers {
      let frame = answer.frame(door(for: answer.account, on: answer.map))
      frame.withUnsafeBytes {
        rathena.bridges[0].tell(origin.host, .frame(stream: origin.number, $0), into: &effects)
      }
    }
    effects.changeAnswers.removeAll(keepingCapacity: true)
  }

  private func mix(_ account: UInt32, _ host: HostID) -> UInt64 { mix64(host.rawValue ^ UInt64(account) << 16) }

  /// Hosts whose certificate makes them doors and that are alive: by convention the door is the port behind the mesh port.
  private var doorHosts: [(host: HostID, address: LinkAddress)] {
    guard let hosts else { return [] }
    return hosts.admitted.compactMap { host in
      guard hosts.certified(host)?.roles.contains(.door) ?? false else { return nil }
      let isOwn = host == membership.host
      guard isOwn || membership.status(of: host) == .alive,
        let endpoint = isOwn ? membership.endpoint : membership.member(host)?.endpoint
      else { return nil }
      return LinkAddress(endpoint).map { (host, LinkAddress(ipv4: $0.ipv4, port: $0.port &+ 1)) }
    }
  }
}

/// 2b06: a player may go to the map-server of another map.
struct ChangeAnswer {
  let account: UInt32
  let map: LinkMapName
  private let bytes: [UInt8]

  /// `nil` for another frame.
  init?(_ bytes: UnsafeRawBufferPointer) {
    guard bytes.count > 2, bytes[0] == UInt8(truncatingIfNeeded: Command.changeServerAnswer),
      bytes[1] == UInt8(Command.changeServerAnswer >> 8), let frame = try? Frame(bytes, table: .toMapServer),
      let answer = try? ChangeServerFrame(frame)
    else { return nil }
    account = answer.player.account
    map = answer.map
    self.bytes = [UInt8](bytes)
  }

  /// With the address of a door, if there is one.
  func frame(_ door: LinkAddress?) -> [UInt8] {
    guard let door else { return bytes }
    var bytes = bytes
    bytes.withUnsafeMutableBytes {
      let place = ChangeServerFrame.addressOffset
      var writer = Writer(UnsafeMutableRawBufferPointer(rebasing: $0[place..<(place + 6)]))
      writer.linkAddress(door)
    }
    return bytes
  }
}
