import Configuration
import Control
import Gossip
import KeyStore
import MeshNode
import NodeCore
import NodeRuntime
import RathenaBridge
import RathenaProtocol
import SecureChannel
import SharedBook
import Wire
import WorldData

/// One life of a node: the real services, and what stands in for the shell around them.
final class SimulatedNode: ServiceShell {
  struct Peer: MemberStatus {
    let host: HostID
    let status: Status
  }

  unowned let world: ServiceWorld
  unowned let machine: SimulatedMachine
  let loop: SimulatedLoop
  private(set) var settings: Settings
  var services: PortableServices?
  /// These two are what the services have told the node last.
  private(set) var phase: StopPhase?
  private(set) var aliasSecret: [UInt8]?
  /// The last bridge that this node has heard of.
  unowned var namedBridge: SimulatedMachine?
  var hasFinishedVariables = false
  private var bookWrittenAt: UInt64 = 0

  init(on machine: SimulatedMachine, in world: ServiceWorld) throws {
    self.machine = machine
    self.world = world
    loop = SimulatedLoop(machine, world.time)
    let options = ["supervisor.rathena_dir=\(NodeSetup.quoted(machine.tree))", "supervisor.receive=everything"]
    let setup = NodeSetup.load(directory: machine.folder, configuration: nil, options: options, environment: [:])
    let loaded = try setup.get().settings
    var book = try Book(machine.storedBook)
    book.recover(loaded.sharedValues)
    settings = loaded.sharing(book.sharedValues)
    machine.worlds.tree = nil
    let tree = SimulatedTree(self)
    tree.readTree {}
    services = PortableServices(
      self, book: book, game: self, backupMaker: SimulatedBackupMaker(self), tree: tree,
      entropy: SeededEntropy(seed: world.time.chance.next()))
  }

  var isRunning: Bool { !loop.hasEnded }
  var all: [any Service] { isRunning ? services?.all ?? [] : [] }
  var book: Book { services?.book ?? Book() }
  var warnings: [Warning] { all.flatMap(\.warnings) }

  func start() {
    for service in all { service.start() }
    later(1...1_000) { [self] in tick(1) }
  }

  func follow(_ event: NodeEvent) { for service in all { service.follow(event) } }
  func later(_ milliseconds: ClosedRange<UInt64>, _ action: @escaping () -> Void) { loop.later(milliseconds, action) }

  func answer(_ request: any ServiceRequest, for connection: ControlConnection) {
    do throws(Fault) {
      for service in all {
        guard let answer = try service.answer(request, for: connection) else { continue }
        if case .line(let line) = answer { connection.send(line) }
        return
      }
    } catch {
      connection.send(error.line())
    }
  }

  private func tick(_ count: UInt64) {
    for service in all { service.tick(count) }
    later(1_000...1_005) { [self] in tick(count + 1) }
  }

  private func reaches(_ host: HostID) -> Bool { host == machine.id || linkedHosts.contains(host) }

  // MARK: ServiceShell

  var identity: NodeIdentity { machine.identity }
  var isEnding: Bool { false }
  var isClosing: Bool { false }
  var hasGame: Bool { true }
  var isActiveBridge: Bool { world.home.bridge === self }
  var bridgeHost: HostID? { isActiveBridge ? machine.id : namedBridge === machine ? nil : namedBridge?.id }
  var canSendRequest: Bool { bridgeHost.map(reaches) ?? false }
  var memberViews: [Peer] { world.machines.map { Peer(host: $0.id, status: reaches($0.id) ? .alive : .dead) } }
  var linkedHosts: [HostID] { world.links.peers(of: self).map(\.id) }
  var worldStore: WorldStore { machine.worlds }
  var newestOfferedWorld: UInt64? { nil }
  var awaitedJoinCount: Int { 0 }
  var isAtWar: Bool { false }
  var planted: ServiceBugs { world.planted }

  func gather(_ input: NodeInput) {
    if case .world(.tree(let tree)) = input { return machine.worlds.tree = tree }
    guard case .rathena(let input) = input else { preconditionFailure("the simulated node cannot take \(input)") }
    let own = machine
    switch input {
    case .maintenance(let phase, _): self.phase = phase
    case .aliasSecret(let secret): aliasSecret = secret
    case .announce(let text): world.time.note("players read: \(text)")
    case .toHome(let host, let bytes):
      world.links.send(from: self, to: host) {
        if own.isOperators, $0.machine.isOperators { $0.follow(.rathena(.fromHome(own.id, bytes))) }
      }
    case .request(let topic, let bytes):
      guard let bridgeHost else { return }
      world.links.send(from: self, to: bridgeHost) {
        if $0.isActiveBridge { $0.follow(.rathena(.bridge(.request(topic: topic, from: own.id, bytes)))) }
      }
    case .reply(let topic, let host, let bytes):
      world.links.send(from: self, to: host) {
        if $0.bridgeHost == own.id { $0.follow(.rathena(.reply(topic: topic, bytes))) }
      }
    default: preconditionFailure("the simulated node cannot take \(input)")
    }
  }

  func tell(_ announcement: Announcement) { world.time.note("\(machine.name): \(announcement.text)") }
  func name(of host: HostID) -> String { identity.roster.certificate(of: host)?.name ?? host.description }
  func hostName(_ host: HostID) -> HostName { HostName(id: host.description, name: name(of: host)) }
  func memberState(of host: HostID) -> MemberState { reaches(host) ? .alive : .dead }

  func share(_ values: [String: String]) throws(Fault) -> ReloadReply {
    settings.adopt(settings.sharing(values))
    for service in all { service.settingsChanged() }
    return ReloadReply(
      at: Timestamp(nanoseconds: loop.now.wall), origin: "", changed: [], afterRestart: [], withNextWorld: [],
      warnings: [])
  }

  func store(book: [UInt8], then done: @escaping () -> Void) {
    bookWrittenAt = max(bookWrittenAt, world.time.now + world.time.span(machine.diskDelay))
    world.time.schedule(at: bookWrittenAt) { [self] in
      guard isRunning else { return }
      machine.storedBook = book
      done()
    }
  }
}
