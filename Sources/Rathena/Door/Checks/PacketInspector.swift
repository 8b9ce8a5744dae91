import RathenaProtocol
import Wire

/// Checks the packets of one session.
struct PacketInspector {
  /// rAthena disconnects a client for a longer packet.
  private static let lengthLimit: Int = 32_768
  /// rAthena ignores game packets before the login is complete, and clients send none.
  private static let earlyLimit: Int = 16
  private static let essentialRate: Rate = Rate(2)
  private static let hostRate: Rate = Rate(512 << 10)
  /// A map-server refuses a login in fewer bytes.
  private static let proofOfLogin: Int = 256

  var rules: PacketRules
  /// The serving map host, unless it is of class 0.
  var untrustedHost: HostID?
  var findings: [ClientFinding] = []
  /// Packets over the total rate were dropped.
  var isThrottled: Bool = false
  /// There are findings, or `isThrottled` or `isVerified` has been set.
  var hasNews: Bool = false
  /// A map-server has accepted the login, so the client has not merely claimed its account.
  private(set) var isVerified: Bool = false
  /// The session must end.
  private(set) var expels: Bool = false

  private var traffic: [ClientTraffic] = Array(repeating: ClientTraffic(), count: PacketKind.count)
  private var byKind: [Allowance] = Array(repeating: Allowance(), count: PacketKind.count)
  private var total: Allowance = Allowance()
  private var excess: Allowance = Allowance()
  private var essential: Allowance = Allowance()
  private var hostOutput: Allowance = Allowance()
  private var hostBytes: Int = 0
  private var earlyPackets: Int = 0
  private var hasEntered: Bool = false
  private var clock: ClockCheck = ClockCheck()
  private var regularity: RegularityCheck = RegularityCheck()
  private var recent: RecentPackets = RecentPackets()
  private var repeats: RepeatFilter = RepeatFilter()

  init(_ rules: PacketRules) { self.rules = rules }

  /// Moves the traffic so far into `kinds`, and returns its packets.
  mutating func moveTraffic(into kinds: inout [ClientTraffic]) -> UInt64 {
    var packets: UInt64 = 0
    for index in traffic.indices where traffic[index].packets > 0 {
      kinds[index].add(traffic[index])
      packets &+= traffic[index].packets
      traffic[index] = ClientTraffic()
    }
    return packets
  }

  // MARK: The client

  /// Whether a whole packet may go on. `isIn`: the client has been let into the game.
  mutating func passes(_ packet: UnsafeRawBufferPointer, isIn: Bool, at now: UInt64) -> Bool {
    guard !expels, let id = ClientPacket.command(of: packet) else { return false }
    let kind = PacketKind(id: id)
    traffic[Int(kind.rawValue)].add(ClientTraffic(packets: 1, bytes: UInt64(packet.count)))
    recent.note(id: id, length: packet.count, at: now)
    return isWithinTotalRate(id, now) && fitsState(id, isIn: isIn, now) && isWellFormed(packet, id, now)
      && isWithinRate(of: kind, id, now) && behaves(packet, id, kind, now)
  }

  mutating func noteUnreadable(_ count: Int) {
    traffic[Int(PacketKind.unreadable.rawValue)].add(ClientTraffic(packets: 1, bytes: UInt64(count)))
  }

  /// The client's stream cannot be split any further. An unknown id may be a custom packet, so the map-server decides.
  mutating func note(_ fault: FrameFault, at now: UInt64) {
    switch fault {
    case .unknown(let id): _ = find(ClientFinding(.unknownPacket, .log, packet: id), now)
    case .tooShort(let id), .tooLong(let id):
      _ = find(ClientFinding(.length, responseToBadLength, packet: id), now)
    }
  }

  private var responseToBadLength: ClientResponse { rules.isTableMeasured ? .disconnect : .log }

  private mutating func isWithinTotalRate(_ id: UInt16, _ now: UInt64) -> Bool {
    if total.take(of: rules.packets, at: now) { return true }
    if ClientPacket.isEssential(id), essential.take(of: PacketInspector.essentialRate, at: now) { return true }
    let isFlood = !excess.take(of: rules.excess, at: now)
    let response = isFlood ? rules.onFlood : min(rules.onFlood, .throttle)
    if response == .throttle {
      // The faster a client floods, the less reaches the map-server.
      total.fine(rules.packets, at: now)
      (isThrottled, hasNews) = (true, true)
    }
    let limit = (isFlood ? rules.excess : rules.packets).perSecond
    return find(ClientFinding(.packetRate, response, limit: limit, packet: id), now)
  }

  private mutating func fitsState(_ id: UInt16, isIn: Bool, _ now: UInt64) -> Bool {
    if id == ClientPacket.enter {
      defer { hasEntered = true }
      return !hasEntered && !isIn || find(ClientFinding(.state, .throttle, packet: id), now)
    }
    guard !isIn, !ClientPacket.isEssential(id) else { return true }
    earlyPackets += 1
    return earlyPackets <= PacketInspector.earlyLimit
      || find(ClientFinding(.state, .throttle, limit: PacketInspector.earlyLimit, packet: id), now)
  }

  private mutating func isWellFormed(_ packet: UnsafeRawBufferPointer, _ id: UInt16, _ now: UInt64) -> Bool {
    let limit = PacketInspector.lengthLimit
    guard packet.count <= limit else {
      return find(ClientFinding(.length, responseToBadLength, measured: packet.count, limit: limit, packet: id), now)
    }
    // Bell and escape act on the terminals of operators who read logs. No keyboard or encoding puts them into chat.
    guard let offset = ClientPacket.textOffset(id),
      let byte = packet.dropFirst(offset).first(where: { $0 == 0 || $0 == 0x07 || $0 == 0x1b }), byte != 0
    else { return true }
    return find(ClientFinding(.text, .throttle, packet: id), now)
  }

  private mutating func isWithinRate(of kind: PacketKind, _ id: UInt16, _ now: UInt64) -> Bool {
    guard let rate = kind.rate, !byKind[Int(kind.rawValue)].take(of: rate, at: now) else { return true }
    return find(ClientFinding(.kindRate, rules.onKindRate, limit: rate.perSecond, packet: id), now)
  }

  private mutating func behaves(_ packet: UnsafeRawBufferPointer, _ id: UInt16, _ kind: PacketKind, _ now: UInt64)
    -> Bool
  {
    if let features = regularity.note(kind, at: now) {
      let (measured, limit) = (Int(features.rawValue), RegularityCheck.featuresNeeded)
      return find(ClientFinding(.regularity, rules.onRegularity, measured: measured, limit: limit), now)
    }
    var reader = Reader(packet)
    guard id == ClientPacket.askTick, (try? reader.u16()) != nil, let tick = try? reader.u32(),
      let speed = clock.note(tick: tick, at: now)
    else { return true }
    let response = speed >= ClockCheck.certainPercent ? rules.onClock : .log
    return find(ClientFinding(.clock, response, measured: speed, limit: ClockCheck.suspectPercent, packet: id), now)
  }

  /// Returns whether the packet may go on all the same.
  private mutating func find(_ finding: ClientFinding, _ now: UInt64) -> Bool {
    if finding.response >= .disconnect { expels = true }
    if repeats.isNew(finding.check, finding.response, at: now) {
      var finding = finding
      finding.kind = PacketKind(id: finding.packet)
      finding.headers = recent.headers(at: now)
      findings.append(finding)
      hasNews = true
    }
    return finding.response == .log
  }

  // MARK: The map host

  mutating func noteHostOutput(_ count: Int, at now: UInt64) {
    if !isVerified {
      hostBytes += count
      if hostBytes > PacketInspector.proofOfLogin { (isVerified, hasNews) = (true, true) }
    }
    guard untrustedHost != nil, !hostOutput.take(count, of: PacketInspector.hostRate, at: now) else { return }
    accuseHost(ClientFinding(.hostRate, .log, limit: PacketInspector.hostRate.perSecond), now)
  }

  /// Whether a packet of the map-server may reach the client.
  mutating func passesFromHost(_ packet: Frame, at now: UInt64) -> Bool {
    if packet.command == ClientPacket.accepted { (isVerified, hasNews) = (true, true) }
    guard untrustedHost != nil,
      packet.command == ClientPacket.otherServer || packet.command == ClientPacket.otherServerBefore2017,
      let address = try? packet.address(at: 22), address.isPublic, !rules.doorAddresses.contains(address.ipv4)
    else { return true }
    accuseHost(ClientFinding(.hostTransfer, .throttle, measured: Int(address.ipv4), packet: packet.command), now)
    return false
  }

  mutating func noteOfHost(_ fault: FrameFault, at now: UInt64) {
    switch fault {
    case .unknown(let id), .tooShort(let id), .tooLong(let id):
      accuseHost(ClientFinding(.hostPacket, .log, packet: id), now)
    }
  }

  private mutating func accuseHost(_ finding: ClientFinding, _ now: UInt64) {
    guard let untrustedHost, repeats.isNew(finding.check, finding.response, at: now) else { return }
    var finding = finding
    finding.host = untrustedHost
    findings.append(finding)
    hasNews = true
  }
}
