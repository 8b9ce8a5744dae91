package import MapShard
package import RathenaProtocol
package import Wire

/// What hosts and the steward say to each other on the link's register channel, beside the register's own messages, whose
/// kinds are below 128.
package enum StewardMessage: Sendable {
  package enum Kind: UInt8, Sendable {
    case report = 128
    case directory = 129
    case move = 130
    case order = 131
    case look = 132
    case sight = 133
    case quarantined = 134
    case games = 135
    case recalled = 139
    case play = 160
    case closeDoor = 161
    case clearance = 162
    case queries = 163
    case site = 164
    case whereabouts = 165
    case pulse = 170
    case health = 171
    case echo = 172
    case troubles = 180
    case keyRequest = 190
    case keyGrant = 191
  }

  case report(HostReport)
  case directory(DirectoryPart)
  case move(MoveWish)
  /// {kind 131, `UncleanOrder` 88}: the operator's order, carried to the host that it names. Whoever brings it, only the
  /// operator's signature counts.
  case order([UInt8])
  /// {kind 132}: a host asks the steward what it sees, because a person asks that host.
  case look
  case sight(StewardSight)
  /// {kind 134, count 2, hosts 8 each}: from the serving bridge.
  case quarantined([HostID])
  /// {kind 139}: the same for volunteers that are near a limit.
  case recalled([HostID])
  case games(GameReport)
  case play(PlayReport)
  /// {kind 161}: from the steward to a host that it drains.
  case closeDoor
  /// {kind 162, moving 2, staying 2}: the answer.
  case clearance(DoorClearance)
  case queries(QueryReport)
  case site(SiteReport)
  case whereabouts(Whereabouts)
  case pulse(HostPulse)
  case health(GameHealth)
  case troubles(TroubleReport)
  /// {kind 172, is answer 1}: a door tests its link to a host that serves some of its players.
  case echo(isAnswer: Bool)
  case keyRequest(KeyRequest)
  case keyGrant(KeyGrant)

  /// Shard and host of an unclean order, whether or not it is signed; `nil`: it is none.
  static func target(of order: [UInt8]) -> (ShardID, HostID)? {
    guard order.count == UncleanOrder.size else { return nil }
    return order.withUnsafeBytes { bytes in
      var reader = Reader(bytes)
      guard let shard = try? reader.shardID(), (try? reader.u64()) != nil, let host = try? reader.hostID() else {
        return nil
      }
      return (shard, host)
    }
  }

  /// Whether a frame of the register channel is one of these.
  static func isMeant(by bytes: UnsafeRawBufferPointer) -> Bool { bytes.first.map { $0 >= 128 } ?? false }

  package init(_ bytes: UnsafeRawBufferPointer) throws(WireError) {
    var reader = Reader(bytes)
    switch Kind(rawValue: try reader.u8()) {
    case .report: self = .report(try HostReport(&reader))
    case .directory: self = .directory(try DirectoryPart(&reader))
    case .move: self = .move(try MoveWish(&reader))
    case .order: self = .order(Array(try reader.take(UncleanOrder.size)))
    case .look: self = .look
    case .sight: self = .sight(try StewardSight(&reader))
    case .quarantined: self = .quarantined(try StewardMessage.hosts(&reader))
    case .recalled: self = .recalled(try StewardMessage.hosts(&reader))
    case .games: self = .games(try GameReport(&reader))
    case .play: self = .play(try PlayReport(&reader))
    case .queries: self = .queries(try QueryReport(&reader))
    case .site: self = .site(try SiteReport(&reader))
    case .whereabouts: self = .whereabouts(try Whereabouts(&reader))
    case .pulse: self = .pulse(try HostPulse(&reader))
    case .health: self = .health(try GameHealth(&reader))
    case .troubles: self = .troubles(try TroubleReport(&reader))
    case .echo: self = .echo(isAnswer: try reader.u8() != 0)
    case .keyRequest: self = .keyRequest(try KeyRequest(&reader))
    case .keyGrant: self = .keyGrant(try KeyGrant(&reader))
    case .closeDoor: self = .closeDoor
    case .clearance: self = try .clearance(DoorClearance(moving: Int(reader.u16()), staying: Int(reader.u16())))
    case nil: throw .invalid
    }
    try reader.expectEnd()
  }

  private static func hosts(_ reader: inout Reader) throws(WireError) -> [HostID] {
    let count = Int(try reader.u16())
    guard count <= PlacementView.hostsLimit else { throw .tooLarge }
    return try (0..<count).map { _ throws(WireError) in try reader.hostID() }
  }

  private static func write(_ hosts: [HostID], as kind: Kind, into writer: inout Writer) {
    writer.u8(kind.rawValue)
    writer.u16(UInt16(min(hosts.count, PlacementView.hostsLimit)))
    for host in hosts.prefix(PlacementView.hostsLimit) { writer.hostID(host) }
  }

  /// As a frame's body; `nil` for what would not fit into one.
  package func encoded() -> [UInt8]? {
    let size =
      switch self {
      case .report(let report): HostReport.size + report.loads.count * HostReport.loadSize
      case .directory(let part): part.sizeLimit
      case .move: MoveWish.size
      case .order(let order): 1 + order.count
      case .look, .closeDoor: 1
      case .clearance: 5
      case .sight(let sight): sight.size
      case .quarantined(let hosts), .recalled(let hosts): 3 + 8 * hosts.count
      case .games(let report): report.size
      case .play(let report): report.size
      case .queries(let report): report.size
      case .site(let report): report.size
      case .whereabouts(let count): count.size
      case .pulse(let pulse): pulse.size
      case .health(let report): report.size
      case .troubles(let report): report.size
      case .echo: 2
      case .keyRequest(let request): request.size
      case .keyGrant(let grant): grant.size
      }
    let body = [UInt8](unsafeUninitializedCapacity: size) { buffer, count in
      var writer = Writer(UnsafeMutableRawBufferPointer(buffer))
      switch self {
      case .report(let report): report.write(into: &writer)
      case .directory(let part): part.write(into: &writer)
      case .move(let wish): wish.write(into: &writer)
      case .order(let order):
        writer.u8(Kind.order.rawValue)
        writer.append(order)
      case .look: writer.u8(Kind.look.rawValue)
      case .sight(let sight): sight.write(into: &writer)
      case .games(let report): report.write(into: &writer)
      case .play(let report): report.write(into: &writer)
      case .queries(let report): report.write(into: &writer)
      case .site(let report): report.write(into: &writer)
      case .whereabouts(let players): players.write(into: &writer)
      case .pulse(let pulse): pulse.write(into: &writer)
      case .health(let report): report.write(into: &writer)
      case .troubles(let report): report.write(into: &writer)
      case .echo(let isAnswer): writer.append([Kind.echo.rawValue, isAnswer ? 1 : 0])
      case .keyRequest(let request): request.write(into: &writer)
      case .keyGrant(let grant): grant.write(into: &writer)
      case .closeDoor: writer.u8(Kind.closeDoor.rawValue)
      case .clearance(let clearance):
        writer.u8(Kind.clearance.rawValue)
        for count in [clearance.moving, clearance.staying] { writer.u16(UInt16(clamping: count)) }
      case .quarantined(let hosts): StewardMessage.write(hosts, as: .quarantined, into: &writer)
      case .recalled(let hosts): StewardMessage.write(hosts, as: .recalled, into: &writer)
      }
      count = writer.overflowed ? 0 : writer.count
    }
    return body.isEmpty ? nil : body
  }
}

/// The steward asks an owner to give a shard to another member. {kind 130, shard 8, host 8, reason 1, plan 8}
package struct MoveWish: Hashable, Sendable {
  package var shard: ShardID
  package var to: HostID
  package var reason: ChangeReason
  package var plan: UInt64

  static let size = 26

  package init(shard: ShardID, to: HostID, reason: ChangeReason, plan: UInt64) {
    self.shard = shard
    self.to = to
    self.reason = reason
    self.plan = plan
  }

  func write(into writer: inout Writer) {
    writer.u8(StewardMessage.Kind.move.rawValue)
    writer.shardID(shard)
    writer.hostID(to)
    writer.u8(reason.rawValue)
    writer.u64(plan)
  }

  init(_ reader: inout Reader) throws(WireError) {
    shard = try reader.shardID()
    to = try reader.hostID()
    guard let reason = ChangeReason(rawValue: try reader.u8()) else { throw .invalid }
    self.reason = reason
    plan = try reader.u64()
  }
}
