import DequeModule
package import RathenaProtocol
package import Wire

package enum BlockOrder: Hashable, Sendable {
  case add(BlockSubject, seconds: UInt32)
  case lift(BlockSubject)
}

/// What the doors have reported about their clients since this bridge began to serve.
package struct ClientLedger {
  package struct Finding: Hashable, Sendable {
    package let number: UInt64
    package let wall: UInt64
    package let door: HostID
    /// The door is of class 0.
    package let isTrusted: Bool
    package let finding: ClientFinding
  }

  private struct DoorRecord {
    /// Without its findings and blocks.
    var latest: (report: CheckReport, at: UInt64)?
    var findings: Deque<Finding> = []
    var acknowledged: UInt32 = 0
    /// The version of the blocks that the door has. Nil when it needs a list.
    var sentVersion: UInt64?
  }

  /// For each door, so that no door can push out the findings of another.
  private static let findingLimit: Int = 100

  /// By `PacketKind`.
  package private(set) var traffic: [ClientTraffic] = Array(repeating: ClientTraffic(), count: PacketKind.count)
  /// By `ClientCheck`.
  package private(set) var counts: [UInt64] = Array(repeating: 0, count: ClientCheck.allCases.count)
  private var doors: [HostID: DoorRecord] = [:]
  private var table: BlockTable = BlockTable()
  private var lastFinding: UInt64 = 0
  /// Until the first block, doors need no lists.
  private var hasBlocked: Bool = false

  package init() {}

  /// Newest first.
  package var findings: [Finding] { doors.values.flatMap(\.findings).sorted { $0.number > $1.number } }

  package func blocks(at now: UInt64) -> [BlockSight] { table.sights(at: now) }

  /// The latest report of each door that has clients.
  package func currentReports(at now: UInt64) -> [(door: HostID, report: CheckReport)] {
    doors.sorted { $0.key < $1.key }.compactMap { door, record in
      record.latest.flatMap { now &- $0.at < 2 * CheckReport.period ? (door, $0.report) : nil }
    }
  }

  package mutating func note(_ report: CheckReport, of door: MeshHost, now: Now) {
    var record = doors.removeValue(forKey: door.id) ?? DoorRecord()
    for index in traffic.indices { traffic[index].add(report.kinds[index]) }
    for index in counts.indices { counts[index] &+= UInt64(report.counts[index]) }
    for finding in report.findings {
      lastFinding += 1
      if record.findings.count == ClientLedger.findingLimit { record.findings.removeFirst() }
      record.findings.append(
        Finding(number: lastFinding, wall: now.wall, door: door.id, isTrusted: door.trustClass == 0, finding: finding))
    }
    for block in report.blocks { table.note(block, of: door, at: now.monotonic) }
    if !report.blocks.isEmpty { (record.sentVersion, hasBlocked) = (nil, true) }
    record.acknowledged = report.number
    var figures = report
    (figures.findings, figures.blocks) = ([], [])
    record.latest = (figures, now.monotonic)
    doors[door.id] = record
  }

  /// False when the table is full, or there is no block to lift.
  package mutating func obey(_ order: BlockOrder, at now: UInt64) -> Bool {
    hasBlocked = true
    return switch order {
    case .add(let subject, let seconds): table.add(ClientBlock(subject, seconds: seconds, cause: nil), at: now)
    case .lift(let subject): table.lift(subject, at: now)
    }
  }

  /// The door may restart, and number its reports from 1 again.
  package mutating func linkDown(_ host: HostID) {
    doors[host]?.acknowledged = 0
    doors[host]?.sentVersion = nil
  }

  /// Called once a second. Sends the blocks to each door whose list is out of date.
  package mutating func distribute(_ mesh: any MeshView, _ effects: inout RathenaEffects) {
    let now = mesh.now.monotonic
    table.forgetExpired(at: now)
    guard hasBlocked else { return }
    // A bridge has a char door.
    let outdated = mesh.hosts(withRole: []).filter {
      ($0.roles.contains(.door) || $0.roles.contains(.bridge)) && mesh.reaches($0.id)
        && doors[$0.id]?.sentVersion != table.version && !mesh.isCongested($0.id)
    }
    guard !outdated.isEmpty else { return }
    let shared = table.blocks(for: nil, at: now)
    for host in outdated.map(\.id) {
      doors[host, default: DoorRecord()].sentVersion = table.version
      let list = BlockList(
        acknowledged: doors[host]?.acknowledged ?? 0, blocks: shared + table.blocks(for: host, at: now))
      effects.send(.blocks(list), to: host)
    }
  }
}
