import RathenaProtocol
import Wire

/// The checks of a door that go beyond one session: it limits connections and reads, applies blocks and informs the bridge.
///
/// When `admit` or `meter` returns false, the guard has ended the connection. `release` follows as for any other.
struct ClientGuard {
  /// The subject is a connection whose reading is paused.
  static let resumeTimer: UInt8 = 32
  /// Turns a stream of tiny segments into ten reads a second. A tunnel takes ten times as much silence for a dead door.
  private static let pause: UInt64 = Nanoseconds.milliseconds(100)

  private struct Connection {
    let address: ClientAddress?
    /// Nil for an address without limits.
    var place: ConnectionLimits.Place?
    var account: UInt32?
    var isVerified: Bool = false
    var isPaused: Bool = false
    var isClosed: Bool = false
    var meter: ReadMeter = ReadMeter()
    var repeats: RepeatFilter = RepeatFilter()
    var traffic: ClientTraffic = ClientTraffic()
  }

  /// For the inspector of each session.
  private(set) var packetRules: PacketRules = PacketRules(ClientRules())
  private var rules: ClientRules = ClientRules()
  private var readLimits: ReadMeter.Limits = ReadMeter.Limits(packetRate: ClientRules().packetRate)
  private var limits: ConnectionLimits = ConnectionLimits(playersPerAddress: ClientRules().playersPerAddress)
  private var connections: [PlainConnectionID: Connection] = [:]
  private var blocks: DoorBlocks = DoorBlocks()
  private var reporter: ClientReporter = ClientReporter()

  mutating func adopt(_ rules: ClientRules, isTableMeasured: Bool) {
    self.rules = rules
    readLimits = ReadMeter.Limits(packetRate: rules.packetRate)
    limits.playersPerAddress = rules.playersPerAddress
    let doorAddresses = packetRules.doorAddresses
    packetRules = PacketRules(rules)
    (packetRules.isTableMeasured, packetRules.doorAddresses) = (isTableMeasured, doorAddresses)
  }

  mutating func adopt(_ list: BlockList, at now: UInt64) { blocks.adopt(list, at: now) }
  mutating func bridgeOpened() { blocks.reportAgain() }
  func isBlocked(account: UInt32, at now: UInt64) -> Bool { blocks.contains(.account(account), at: now) }

  mutating func takeEvents() -> [ClientFinding] {
    defer { reporter.events = [] }
    return reporter.events
  }

  // MARK: Connections

  /// - Parameter isRelay: the peer is this host's router, which may stand for any number of players.
  mutating func admit(
    _ id: PlainConnectionID, to port: ClientPort, from peer: Endpoint?, isRelay: Bool, at now: UInt64,
    _ effects: inout RathenaEffects
  ) -> Bool {
    var connection = Connection(address: peer.map(ClientAddress.init))
    let verdict = peer.map(rules.addressRules.verdict)
    guard verdict != .refused else {
      reporter.count(.blocked)
      // A reset could make the bridge's probe take this door for closed.
      effects.actions.append(.close(id))
      return false
    }
    if let peer, let address = connection.address, !isRelay, !rules.allows(peer),
      verdict != .exempt || blocks.isOrdered(.address(address), at: now)
    {
      let place = ConnectionLimits.Place(address: address, port: port)
      if blocks.contains(.address(address), at: now) {
        reporter.count(.blocked)
      } else if let finding = limits.open(place, at: now) {
        refuse(address, finding, now)
      } else {
        connection.place = place
      }
      guard connection.place != nil else {
        effects.actions.append(.reset(id))
        return false
      }
    }
    connections[id] = connection
    return true
  }

  /// The connection claims to be this account's. False when the caller must close it.
  mutating func identify(_ id: PlainConnectionID, as account: UInt32, at now: UInt64) -> Bool {
    if isBlocked(account: account, at: now) {
      reporter.count(.blocked)
      return false
    }
    if let place = connections[id]?.place, !place.isPlayer, let finding = limits.identify(place) {
      refuse(place.address, finding, now)
      return false
    }
    connections[id]?.place?.isPlayer = true
    connections[id]?.account = account
    return true
  }

  /// Ignores connections that were not admitted.
  mutating func release(_ id: PlainConnectionID) {
    guard let connection = connections.removeValue(forKey: id) else { return }
    if let place = connection.place { limits.close(place) }
    reporter.note(connection.traffic, connections: 0, from: connection.address)
  }

  /// Whether the bytes of a read may go on. True for connections that were not admitted, such as those to servers.
  mutating func meter(_ count: Int, on id: PlainConnectionID, at now: UInt64, _ effects: inout RathenaEffects) -> Bool {
    guard let index = connections.index(forKey: id) else { return true }
    guard !connections.values[index].isClosed else { return false }
    connections.values[index].traffic.bytes &+= UInt64(count)
    guard let finding = connections.values[index].meter.note(count, readLimits, onFlood: rules.onFlood, at: now) else {
      return true
    }
    if connections.values[index].repeats.isNew(finding.check, finding.response, at: now) { record(finding, id, now) }
    if finding.response >= .disconnect {
      connections[id]?.isClosed = true
      effects.actions.append(.reset(id))
      return false
    }
    if finding.response == .throttle { pause(id, now, &effects) }
    return true
  }

  private mutating func pause(_ id: PlainConnectionID, _ now: UInt64, _ effects: inout RathenaEffects) {
    guard connections[id]?.isPaused == false else { return }
    connections[id]?.isPaused = true
    effects.actions.append(.read(id, false))
    effects.schedule(ClientGuard.resumeTimer, for: .door, subject: id.rawValue, at: now &+ ClientGuard.pause)
  }

  mutating func resume(_ id: PlainConnectionID, _ effects: inout RathenaEffects) {
    guard connections[id]?.isPaused == true else { return }
    connections[id]?.isPaused = false
    effects.actions.append(.read(id, true))
  }

  // MARK: Sessions

  /// Takes the inspector's findings and traffic, and gives it the current rules.
  mutating func collect(
    from inspector: inout PacketInspector?, of id: PlainConnectionID, at now: UInt64, _ effects: inout RathenaEffects
  ) {
    guard var current = inspector.take() else { return }
    let packets = reporter.takeTraffic(from: &current)
    connections[id]?.traffic.packets &+= packets
    connections[id]?.isVerified = current.isVerified
    for finding in current.findings { record(finding, id, now) }
    if current.isThrottled { pause(id, now, &effects) }
    (current.findings, current.isThrottled, current.hasNews, current.rules) = ([], false, false, packetRules)
    inspector = current
  }

  /// Counts what the session itself has enforced.
  mutating func note(_ end: MapDoorEnd, of id: PlainConnectionID, at now: UInt64, _ effects: inout RathenaEffects) {
    switch end {
    case .silent: reporter.count(.idle)
    case .refused where connections[id]?.isVerified == false: record(ClientFinding(.login, .disconnect), id, now)
    case .tooMuch: record(ClientFinding(.state, .disconnect, limit: MapDoor.earlyLimit), id, now)
    // An orderly close would read the rest of the flood.
    case .expelled where connections[id]?.isClosed == true: effects.actions.append(.reset(id))
    default: break
    }
  }

  /// A failed file check is a finding, which only the operator can judge.
  mutating func note(_ report: ClientReport, after earlier: ClientReport?, of id: PlainConnectionID, at now: UInt64) {
    guard report.fileCheck == .failed, earlier?.fileCheck != .failed,
      connections[id]?.repeats.isNew(.files, .log, at: now) == true
    else { return }
    record(ClientFinding(.files, .log, measured: Int(report.differingFiles)), id, now)
  }

  mutating func note(_ end: CharDoorEnd, of id: PlainConnectionID, at now: UInt64) {
    if end == .wrongFirstPacket { record(ClientFinding(.state, .disconnect), id, now) }
  }

  /// Called once a second. Without `canReport`, findings and traffic reach this node's log only.
  mutating func tick(canReport: Bool, tally: ReportTally, _ mesh: any MeshView, _ effects: inout RathenaEffects) {
    let now = mesh.now.monotonic
    guard reporter.isDue(hasBlocks: canReport && blocks.hasUnreported, at: now) else { return }
    blocks.forgetExpired(at: now)
    limits.forgetIdle(at: now)
    packetRules.doorAddresses = Set(
      mesh.hosts(withRole: .door).compactMap { mesh.endpoint(of: $0.id).flatMap(LinkAddress.init)?.ipv4 })
    for index in connections.values.indices {
      reporter.note(connections.values[index].traffic, connections: 1, from: connections.values[index].address)
      connections.values[index].traffic = ClientTraffic()
    }
    let unreported = canReport ? blocks.takeUnreported(for: reporter.nextNumber, at: now) : []
    if let report = reporter.finish(blocks: unreported, tally: tally, at: now), canReport {
      effects.sendToBridge(.clients(report))
    }
  }

  // MARK: Responses

  private mutating func record(_ finding: ClientFinding, _ id: PlainConnectionID, _ now: UInt64) {
    var finding = finding
    let connection = connections[id]
    if finding.check == .packetRate, finding.response >= .disconnect { connections[id]?.isClosed = true }
    finding.address = connection?.address
    // Anybody can claim an account, and must not get its owner blocked or accused.
    finding.account = connection?.isVerified == true ? connection?.account : nil
    if finding.response == .block, !(finding.account.map { block(.account($0), finding.check, now) } ?? false) {
      finding.response = .disconnect
      // Ten such floods in a row block the address.
      if let place = connection?.place { strike(place.address, limits.floodRate.perSecond, now) }
    }
    reporter.count(finding.check)
    if finding.account == nil, let address = finding.address, !limits.isNew(finding, of: address, at: now) { return }
    reporter.list(finding, at: now)
  }

  private mutating func refuse(_ address: ClientAddress, _ finding: ClientFinding, _ now: UInt64) {
    var finding = finding
    finding.address = address
    reporter.count(finding.check)
    if limits.isNew(finding, of: address, at: now) { reporter.list(finding, at: now) }
    strike(address, 1, now)
  }

  private mutating func strike(_ address: ClientAddress, _ count: Int, _ now: UInt64) {
    guard rules.onFlood == .block, !limits.tolerates(count, of: address, at: now),
      !blocks.contains(.address(address), at: now), block(.address(address), .connectionRate, now)
    else { return }
    var finding = ClientFinding(.connectionRate, .block, measured: 1, limit: limits.floodRate.perSecond)
    finding.address = address
    reporter.list(finding, at: now)
  }

  private mutating func block(_ subject: BlockSubject, _ cause: ClientCheck, _ now: UInt64) -> Bool {
    blocks.add(ClientBlock(subject, seconds: rules.blockSeconds, cause: cause), at: now)
  }
}
