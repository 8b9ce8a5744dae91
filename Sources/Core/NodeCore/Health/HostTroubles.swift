import Gossip
package import Wire

/// A warning that only one host can see. Others learn only its code, because its words may name files and players.
package struct HostTrouble: Hashable, Comparable, Sendable {
  package let host: HostID
  /// The number of the error code.
  package let code: UInt16

  package init(_ code: UInt16, at host: HostID) { (self.host, self.code) = (host, code) }

  package static func < (left: HostTrouble, right: HostTrouble) -> Bool {
    (left.host, left.code) < (right.host, right.code)
  }
}

/// What a host with troubles tells its linked hosts every second. Voters add what they have been told, as every host
/// has a link to them.
///
/// Layout: {kind 180, count 1, per trouble: host 8, code 2}.
package struct TroubleReport: Hashable, Sendable {
  package static let limit: Int = 128

  package let troubles: [HostTrouble]

  package init(_ troubles: [HostTrouble]) { self.troubles = Array(troubles.prefix(TroubleReport.limit)) }

  var size: Int { 2 + 10 * troubles.count }

  func write(into writer: inout Writer) {
    writer.u8(StewardMessage.Kind.troubles.rawValue)
    writer.u8(UInt8(troubles.count))
    for trouble in troubles {
      writer.hostID(trouble.host)
      writer.u16(trouble.code)
    }
  }

  /// After the kind.
  init(_ reader: inout Reader) throws(WireError) {
    let count: Int = Int(try reader.u8())
    guard count <= TroubleReport.limit else { throw .tooLarge }
    troubles = try (0..<count).map { _ throws(WireError) in
      let host: HostID = try reader.hostID()
      return HostTrouble(try reader.u16(), at: host)
    }
  }
}

/// The latest `TroubleReport` of each linked host.
package struct HostTroubles: Sendable {
  /// So that one host cannot fill a voter's report.
  package static let limitPerHost: Int = 8
  /// Two reports may be late.
  private static let life: UInt64 = Nanoseconds.seconds(3)

  private var heard: [HostID: (troubles: [HostTrouble], at: UInt64)] = [:]
  private var hasReported: Bool = false

  package init() {}

  /// Only a voter is believed about others.
  package mutating func note(_ report: TroubleReport, from host: HostID, isVoter: Bool, now: Now) {
    heard[host] = (report.troubles.filter { isVoter || $0.host == host }, now.monotonic)
  }

  /// Once a second. Nil if there is nothing to say. One empty report follows the last trouble.
  package mutating func report(_ codes: [UInt16], of own: HostID, isVoter: Bool, now: Now) -> TroubleReport? {
    heard = heard.filter { now.monotonic &- $0.value.at < HostTroubles.life }
    var troubles: [HostTrouble] = codes.prefix(HostTroubles.limitPerHost).map { HostTrouble($0, at: own) }
    // Only first-hand, or the voters would keep each other's reports alive.
    for host in isVoter ? heard.keys.sorted() : [] {
      troubles += (heard[host]?.troubles ?? []).filter { $0.host == host }.prefix(HostTroubles.limitPerHost)
    }
    defer { hasReported = !troubles.isEmpty }
    return hasReported || !troubles.isEmpty ? TroubleReport(troubles) : nil
  }

  /// May include this host's own, as a voter repeats them.
  package var all: [HostTrouble] { Set(heard.values.flatMap(\.troubles)).sorted() }
}

extension Node {
  package var troublesElsewhere: [HostTrouble] { health.troubles.all.filter { $0.host != membership.host } }

  mutating func announce(troubles codes: [UInt16], now: Now, into effects: inout NodeEffects) {
    let isVoter: Bool = stewardship.voters.contains(membership.host)
    guard let report = health.troubles.report(codes, of: membership.host, isVoter: isVoter, now: now) else { return }
    for host in linkQueues.hosts { send(.troubles(report), to: host, now: now, into: &effects) }
  }
}
