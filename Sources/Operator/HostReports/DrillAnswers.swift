package import Control
package import Wire

/// How long the players of a drill got no answer, as their doors report it to the bridge.
package struct DrillAnswers {
  /// Layout: per player, account 4 and milliseconds since the start of the drill 4.
  package struct Report: Hashable {
    /// A link's request holds this many players.
    package static let limit: Int = 30_000

    package var milliseconds: [UInt32: UInt32] = [:]

    package init() {}

    package init?(_ bytes: [UInt8]) {
      let isComplete: Bool = bytes.withUnsafeBytes { bytes in
        var reader = Reader(bytes)
        while reader.remaining > 0 {
          guard let account = try? reader.u32(), let time = try? reader.u32() else { return false }
          milliseconds[account] = time
        }
        return true
      }
      guard isComplete else { return nil }
    }

    package var bytes: [UInt8] {
      written(8 * milliseconds.count) { writer in
        for (account, time) in milliseconds {
          writer.u32(account)
          writer.u32(time)
        }
      }
    }
  }

  private var waiting: Set<UInt32>
  /// Doors without the role `host` cannot report, so the drill does not wait for their players.
  private var reportingDoors: Set<HostID> = []
  private var seconds: [Double] = []

  package init(accounts: some Sequence<UInt32>) { waiting = Set(accounts) }

  /// - Parameter door: the current door of an account that is in the game.
  package mutating func note(_ report: Report, from host: HostID, door: (UInt32) -> HostID?) {
    reportingDoors.insert(host)
    for (account, time) in report.milliseconds where door(account) == host && waiting.remove(account) != nil {
      seconds.append(Double(time) / 1_000)
    }
  }

  package func silence(door: (UInt32) -> HostID?) -> DrillReport.Silence {
    DrillReport.Silence(
      seconds: seconds, unanswered: waiting.count { door($0).map(reportingDoors.contains) == true })
  }
}
