import Configuration
import Database
import EventLoop
import Glibc
import HomeFailover
import HomeHost
import Wire

/// The ports that lead to home's servers. At the primary, all replies wait for the gate; elsewhere, a tunnel leads there.
final class Doors {
  /// Where connections go at present.
  enum Route {
    case nowhere, here
    case there(HostID, term: UInt32)
  }

  private final class Port: ListenerClient {
    private let admits: (_ peer: Endpoint) -> Bool
    private let take: (SocketConduit, _ address: UInt32) -> Void

    init(admits: @escaping (Endpoint) -> Bool, _ take: @escaping (SocketConduit, UInt32) -> Void) {
      (self.admits, self.take) = (admits, take)
    }

    func accepted(_ stream: EventLoop.Stream, by listener: Listener) -> (any StreamClient)? {
      guard let peer = stream.peer, admits(peer) else { return nil }
      let conduit = SocketConduit(accepted: stream)
      take(conduit, peer.ipv4)
      return conduit
    }

    func acceptFailed(_ error: UVError, by listener: Listener) {}
  }

  private static let connectionLimit: Int = 4_096
  /// From there, `mesh-sockets.so` expects the player's address first.
  private static let doorSource: UInt32 = 0x7f00_0002

  var route: () -> Route = { .nowhere }
  /// The host from which this one replicates.
  var source: (host: HostID, term: UInt32)?
  private let around: Surroundings
  private let tunnels: Tunnels
  private let servers: ServerRunner
  private let gate: HeldReplies
  private let lobbies: [TunnelService: Lobby]
  private var listeners: [String: (Endpoint, Listener)] = [:]
  private let (toLogin, toWeb): (SpliceGroup, SpliceGroup) = (SpliceGroup(), SpliceGroup())
  private let (toDatabase, toChar, bridgeLink, toOthers, replication):
    (SpliceGroup, SpliceGroup, SpliceGroup, SpliceGroup, SpliceGroup) =
      (SpliceGroup(), SpliceGroup(), SpliceGroup(), SpliceGroup(), SpliceGroup())
  /// The bridge's connection that waits for its predecessor to end.
  private var nextLink: SocketConduit?

  init(_ around: Surroundings, _ tunnels: Tunnels, _ servers: ServerRunner, gate: HeldReplies) {
    (self.around, self.tunnels, self.servers, self.gate) = (around, tunnels, servers, gate)
    // A login is a few short packets, and repeating it does no harm.
    lobbies = [
      .login: Lobby(around, for: "logins", repeatLimit: 4_096), .web: Lobby(around, for: "the web-server"),
      .sql: Lobby(around, for: "SQL"),
    ]
  }

  /// Opens the ports that are not open yet.
  func listen(for game: HomeGame?) {
    let ports = around.site.ports
    keep("SQL", at: .loopback(port: ports.sqlDoor), isPublic: true) { [unowned self] in lead($0, to: .sql, from: $1) }
    keep("the bridge", at: .loopback(port: ports.bridgeLink)) { [unowned self] client, _ in link(client) }
    keep("the char door", at: .loopback(port: ports.charClients)) { [unowned self] client, alias in
      let server = servers.readyGame.flatMap { SocketConduit(around.loop, to: $0.charServer, from: alias) }
      toChar.join(client, server, gate: gate)
    }
    listenForReplication()
    guard let game else { return }
    keep("logins", at: game.login, isPublic: true) { [unowned self] in lead($0, to: .login, from: $1) }
    keep("the web-server", at: game.web, isPublic: true) { [unowned self] in lead($0, to: .web, from: $1) }
  }

  func listenForReplication() {
    keep("replication", at: .loopback(port: around.site.ports.source)) { [unowned self] client, _ in
      replication.join(client, source.flatMap { tunnels.open(.replication, at: $0.host, term: $0.term) })
    }
  }

  /// For a tunnel of another host.
  func serve(_ client: any Conduit, _ service: TunnelService, from address: UInt32) {
    switch (service, route()) {
    case (.replication, _): toOthers.join(client, SocketConduit(around.loop, port: around.site.ports.database))
    case (.clone, .here): toOthers.join(client, Cloning.sender(around))
    case _ where around.site.isDatabaseOnly: client.reset()
    case (.files, .here): toOthers.join(client, FileMirror.sender(around))
    case (.sql, .here), (.login, .here), (.web, .here):
      lobbies[service]?.admit(client) { [unowned self] in joinHere($0, service, from: address) }
    default: client.reset()
    }
  }

  func serversStopped() {
    nextLink.take()?.reset()
    for group in [toLogin, toWeb, toChar, bridgeLink] { group.reset() }
  }

  func dismissLogins() { dismiss(toLogin, "closed the login-server's connections: one may have made it fail") }
  func dismissWebClients() { dismiss(toWeb, "closed the web-server's connections: they may keep it from answering") }

  /// When the database changes its role.
  func resetDatabase() {
    source = nil
    for group in [toDatabase, replication] { group.reset() }
  }

  private func dismiss(_ group: SpliceGroup, _ problem: String) {
    if !group.isEmpty { around.count(problem) }
    group.dismiss()
  }

  private func lead(_ client: SocketConduit, to service: TunnelService, from address: UInt32) {
    lobbies[service]?.admit(client) { [unowned self] client in
      guard case .there(let host, let term) = route() else { return joinHere(client, service, from: address) }
      toOthers.join(client, tunnels.open(service, at: host, term: term, address: address))
      return true
    }
  }

  /// False unless that server is ready on this host.
  private func joinHere(_ client: any Conduit, _ service: TunnelService, from address: UInt32) -> Bool {
    let (loop, ports) = (around.loop, around.site.ports)
    switch (service, route()) {
    case (.sql, .here): toDatabase.join(client, SocketConduit(loop, port: ports.database), gate: gate)
    case (.login, .here) where servers.readyGame != nil, (.web, .here) where servers.web.takesClients:
      let (group, port) = service == .login ? (toLogin, ports.loginServer) : (toWeb, ports.webServer)
      let server = SocketConduit(loop, port: port, from: Doors.doorSource)
      server?.write(withUnsafeBytes(of: address.bigEndian, Array.init))
      group.join(client, server, gate: gate)
    default: return false
    }
    return true
  }

  /// The char-server must have finished with the previous link before its mail is counted.
  private func link(_ client: SocketConduit) {
    nextLink?.reset()
    (nextLink, client.isPaused) = (client, true)
    bridgeLink.dropClients()
    connectLink(client)
  }

  private func connectLink(_ client: SocketConduit) {
    guard client === nextLink else { return }
    guard let game = servers.readyGame else { return nextLink.take()?.reset() ?? () }
    guard bridgeLink.isEmpty else { return around.after(20) { [unowned self] in connectLink(client) } }
    servers.useTables(of: game, { tables throws(DatabaseFailure) in try tables.reconcileMail() }) {
      [unowned self] mail in
      guard client === nextLink else { return }
      nextLink = nil
      around.tell(.storedMail(mail))
      bridgeLink.join(client, SocketConduit(around.loop, to: game.charServer), gate: gate, awaitsServer: true)
    }
  }

  /// - Parameter isPublic: the server behind the port checks its clients. The other ports are for this user only.
  private func keep(
    _ purpose: String, at endpoint: Endpoint?, isPublic: Bool = false, _ take: @escaping (SocketConduit, UInt32) -> Void
  ) {
    guard listeners[purpose]?.0 != endpoint else { return }
    listeners.removeValue(forKey: purpose)?.1.close()
    guard let endpoint else { return }
    let admits = { [around] (peer: Endpoint) -> Bool in
      if isPublic || LocalSockets.user(at: peer, connectedTo: endpoint.port) == geteuid() { return true }
      around.count("closed a connection for \(purpose): the kernel does not list it as this user's")
      return false
    }
    do throws(UVError) {
      listeners[purpose] = (
        endpoint, try around.loop.listen(on: endpoint, limit: Doors.connectionLimit, client: Port(admits: admits, take))
      )
      if isPublic { around.log("listening on \(endpoint) for \(purpose)") }
      around.setProblem(of: "port for " + purpose, nil)
    } catch {
      around.setProblem(of: "port for " + purpose, "cannot listen on \(endpoint) for \(purpose): \(error.message)")
    }
  }
}
