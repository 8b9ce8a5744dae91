package import Configuration
package import Control
package import EventLoop
import KeyStore
import Logging
import MapShard
package import NodeCore
import RathenaBridge
import RathenaDoor
package import RathenaMapHost
package import RathenaProtocol
import RathenaTree
import SecureChannel
package import Wire
import WorldData

/// What one of the three home hosts is at present.
package enum HomeRole {
  case replica
  /// It owns `@bridge`, and its database or its servers are not ready yet.
  case takingOver
  case serving
}

/// Whether the operator's database is as new as the mesh's state. Only then may that state be written to it.
package enum DatabaseAge { case current, unknown, rolledBack }

/// The shell's side of the rAthena beside this node: its sockets, and what the configuration says of them.
package final class RathenaHost {
  package let sockets: PlainSockets
  /// Where map-servers open their char-links, at 127.0.0.1. `nil` on a host that runs none.
  package let charLinkPort: UInt16?
  /// This host's map-servers, by their char-links.
  package internal(set) var mapServers: [PlainConnectionID: MapServer] = [:]
  package var stockPort: StockMapPort?
  /// Nil if one listener is enough for the char door.
  package var charDoorPorts: CharDoorPorts?
  package let duties: RathenaDuties
  /// The char-server's address; a name is looked up for each connection.
  package let charServer: HostAndPort
  private let lookup: NameLookup
  var sources: PlayerSources
  package let hasOperatorDatabase: Bool
  /// Nil without failover of home.
  package var homeRole: HomeRole?
  /// False on a home host whose database is not the primary yet.
  package var isDatabaseWritable: Bool { homeRole ?? .serving == .serving }
  package var databaseAge: DatabaseAge = .current
  /// With failover, the char door's clients go there instead of to `charServer`.
  private let charClientPort: UInt16?
  /// The file that has ordered a fresh start, until it is removed.
  private var freshStartFile: String?
  private var hasRemovalFailed: Bool = false
  package var notes: BridgeNotes
  /// Connections turned away, as people were told last, and when that was.
  var told: (turnedAway: PlainSockets.TurnedAway, at: UInt64)?

  /// `nil` on a host that has nothing to do with rAthena.
  package init?(_ loop: Loop, _ settings: Settings, _ identity: NodeIdentity, entropy: any Entropy) throws(Fault) {
    let certificate = identity.certificate
    let roles = certificate.roles
    let isBridge = settings.bridge.isEnabled && roles.contains(.bridge)
    let runsMapServers = !settings.supervisor.rathenaDirectory.isEmpty && roles.contains(.host)
    let isDoor = roles.contains(.door)
    guard isBridge || runsMapServers || isDoor else { return nil }
    let hasFailover = isBridge && settings.home.isEnabled && roles.contains(.home)
    let sockets = PlainSockets(loop)
    var duties = RathenaDuties()
    duties.runsMapServers = runsMapServers
    duties.isDoor = isDoor
    duties.doorLimit = settings.network.maximumConnections
    duties.doors.limboLimit = settings.maps.holdLimit.nanoseconds
    duties.addressTrustClass = UInt8(settings.maps.addressTrustClass)
    duties.doorSecret = RathenaHost.secret(from: entropy)
    duties.clientDate = settings.bridge.clientDate
    duties.hasPrivateDatabase = settings.supervisor.databasePort != 0
    let marker = "\(settings.node.dataDirectory)/\(NodeFolder.freshStartFile)"
    duties.freshStart = isBridge && runsMapServers ? try RathenaHost.freshStart(in: marker) : nil
    freshStartFile = duties.freshStart == nil ? nil : marker
    if isBridge {
      duties.bridge = MultiplexerSettings(
        user: settings.bridge.userID, password: try RathenaHost.password(settings.bridge))
      duties.bridge?.hostSecret = RathenaHost.secret(of: identity.roster.identity)
      duties.bridge?.checksSaves = true
      duties.bridge?.isDatabaseReplicated = hasFailover
      let isGuest = SharedLogin.isUsed(by: settings.supervisor.rathenaDirectory)
      duties.bridge?.loginSharing = hasFailover ? .impossible : isGuest ? .certain : .possible
      duties.bridge?.policy = PolicySettings(settings.bridge)
      duties.bridge?.prefersNearDoors = settings.bridge.doorChoice == .nearest
      duties.bridge?.ticketKey = RathenaHost.secret(from: entropy)
      duties.bridge?.startSecret = RathenaHost.secret(from: entropy)
      duties.bridge?.doorAway = duties.doors.limboLimit
      let server = Endpoint(address: settings.bridge.charServer.host, port: settings.bridge.charServer.port)
      if let server, server.reach == .loopback, settings.bridge.charDoor == .everywhere(port: server.port) {
        charDoorPorts = CharDoorPorts(beside: server)
      } else if let door = settings.bridge.charDoor {
        try RathenaHost.listen(
          sockets, on: Endpoint(address: door.host, port: door.port), .charDoor, limit: CharDoorPorts.connectionLimit)
      }
    }
    let doorLimit = settings.network.maximumConnections * (1 + Door.tunnelsPerPlayer)
    if isBridge, isDoor, let second = settings.bridge.mapDoor {
      stockPort = Endpoint(address: second.host, port: second.port).map { StockMapPort($0, limit: doorLimit) }
    }
    if isDoor {
      let port = settings.network.ports.first &+ 1
      let listen = settings.network.listenAddress
      try RathenaHost.listen(sockets, on: Endpoint(address: listen, port: port), .mapDoor, limit: doorLimit)
    }
    if runsMapServers {
      // Each map-server may have a play link too.
      let own = try RathenaHost.listen(
        sockets, on: Endpoint(ipv4: 0x7f00_0001, port: 0), .charLink, limit: 2 * MapServerLinks.limit)
      charLinkPort = own.port
    } else {
      charLinkPort = nil
    }
    hasOperatorDatabase = certificate.trustClass == 0 && roles.contains(.home)
    self.sockets = sockets
    self.duties = duties
    let ports = settings.home.ports
    (homeRole, charClientPort) = hasFailover ? (.replica, ports.charClients) : (nil, nil)
    charServer = hasFailover ? HostAndPort(host: "127.0.0.1", port: ports.bridgeLink) : settings.bridge.charServer
    sources = PlayerSources(root: settings.supervisor.rathenaDirectory, charServerRoot: settings.servedTree)
    lookup = loop.nameLookup()
    notes = BridgeNotes(at: SystemClock.wall)
  }

  /// Ed25519 signatures are deterministic, and this one is never sent.
  private static func secret(of identity: Identity) -> String {
    let signature = Array("secret for kept answers".utf8).withUnsafeBytes { identity.signing.sign($0) }
    return signature.withBytes { $0.suffix(32).map { String($0, radix: 16) }.joined() }
  }

  /// `setup` leaves an empty file, and `restore` one with a backup's state.
  private static func freshStart(in path: String) throws(Fault) -> SavedGame? {
    try PrivateFile.read(path, limit: SavedGame.sizeLimit) { bytes throws(Fault) in
      guard let game = bytes.isEmpty ? SavedGame() : try? SavedGame(bytes) else {
        throw Fault(.fileDamaged, ["file": path, "reason": "this is not the map state of a backup"], at: path)
      }
      return game
    }
  }

  /// With the file left in place, the next start would erase the map state again. Throws only the first failure.
  func endFreshStart() throws(Fault) {
    guard let path = freshStartFile else { return }
    do throws(UVError) {
      do throws(UVError) { try Files.remove(path) } catch { guard error == .notFound else { throw error } }
      try Files.synchronizeDirectory(of: path)
      freshStartFile = nil
    } catch {
      if exchange(&hasRemovalFailed, with: true) { return }
      throw Fault(.cannotWrite, ["file": path, "reason": error.message], at: path)
    }
  }

  private static func secret(from entropy: any Entropy) -> [UInt8] {
    var bytes = [UInt8](repeating: 0, count: SpareDoors.keySize)
    bytes.withUnsafeMutableBytes(entropy.fill)
    return bytes
  }

  @discardableResult
  private static func listen(
    _ sockets: PlainSockets, on endpoint: Endpoint?, _ port: PlainSockets.Port, limit: Int
  ) throws(Fault) -> Endpoint {
    guard let endpoint else { throw Fault(.portInUse, ["address": "\(port)", "reason": "it is no address"]) }
    do throws(UVError) {
      return try sockets.listen(on: endpoint, for: port, limit: limit)
    } catch {
      var fault = Fault(
        .portInUse, ["address": "\(endpoint) (\(port.words))", "reason": error.message], at: "\(endpoint)")
      if error == .addressInUse { fault.notes = ["`ss -lntp 'sport = :\(endpoint.port)'` shows who has it"] }
      if port == .charDoor { fault.help = "mesh-ctl explain bridge.char_door" }
      throw fault
    }
  }

  /// Without a file it is rAthena's own default, which `doctor` warns of.
  private static func password(_ bridge: Settings.Bridge) throws(Fault) -> String {
    guard !bridge.passwordFile.isEmpty else { return "p1" }
    let path = bridge.passwordFile
    let bytes: [UInt8]
    let mode: UInt32
    do throws(UVError) {
      bytes = try Files.read(path, atMost: 256)
      mode = try Files.information(path).mode
    } catch {
      throw Fault(.cannotRead, ["file": path, "reason": error.message], at: path)
    }
    guard mode & 0o077 == 0 else {
      throw Fault(.fileMode, ["file": path, "mode": String(mode & 0o777, radix: 8)], at: path)
    }
    return String(decoding: try SavedText.decoded(bytes, of: path).prefix { $0 != 0x0a }, as: UTF8.self)
  }

  /// Without an alias the connection is the bridge's own link.
  func openCharServer(_ connection: PlainConnectionID, from alias: AddressAlias?) {
    if alias == nil { sources.noteCharServerLink() }
    let open = { [sockets, sources] (endpoint: Endpoint?) in
      sockets.open(
        connection, to: endpoint, from: sources.source(alias, forCharServerAt: endpoint),
        backlog: PlainSockets.charServerBacklog)
    }
    if let charClientPort, alias != nil { return open(.loopback(port: charClientPort)) }
    if let endpoint = Endpoint(address: charServer.host, port: charServer.port) { return open(endpoint) }
    do throws(UVError) {
      try lookup.lookUp(charServer.host, port: charServer.port) { open((try? $0.get())?.first(where: \.isIPv4)) }
    } catch {
      sockets.open(connection, to: nil)
    }
  }

  /// Connects to where the shard's newest map-server listens for players.
  func openMapServer(_ connection: PlainConnectionID, _ shard: ShardID, from alias: AddressAlias?) {
    let port = mapServers.values.filter { $0.shard == shard }.max { $0.process < $1.process }?.port
    sockets.open(
      connection, to: port.map { Endpoint(ipv4: 0x7f00_0001, port: $0) }, from: sources.source(alias, for: shard))
  }
}

extension PlainSockets.Port {
  fileprivate var words: String {
    switch self {
    case .charLink: "char-links of this host's map-servers"
    case .charDoor: "bridge.char_door"
    case .mapDoor: "map door, the second port of network.port_range"
    }
  }
}

extension PolicySettings {
  fileprivate init(_ bridge: Settings.Bridge) {
    self.init()
    for rule in bridge.customFrames.compactMap(CustomFrameRule.init) {
      customFrames[rule.command] = .anywhere(account: rule.account, character: rule.character)
    }
  }
}
