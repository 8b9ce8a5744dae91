package import Control

/// The console lines that `status` shows: repeated SQL errors, and shops that a mod's value has closed.
package struct ConsoleWarnings {
  private struct Source: Hashable {
    let host: HostName
    let code: ErrorCode
    /// `nil` for all map-servers of the host, so that it cannot fill the table.
    let server: String?
  }

  private struct Series {
    let since: Timestamp
    var last: Timestamp
    var count: UInt64 = 0
    var reason: String = ""
    var command: String = ""
  }

  /// Long enough for a statement that players cause only now and then.
  private static let quietSeconds: Double = 300
  private static let kinds: [ErrorCode: (start: String, count: UInt64)] = [
    .sqlErrorsRepeat: ("[SQL]: DB error - ", 3),
    .shopValueLost: ("[Warning]: athena-mesh: Closed a shop that has lost ", 1),
  ]
  /// An outage has warnings of its own, which end with it.
  private static let outages: [String] = [
    "athena-mesh: ", "Can't connect to ", " has gone away", "Lost connection to ", "--read-only",
    "shutdown in progress",
  ]

  private var series: [Source: Series] = [:]

  package init() {}

  /// - Parameter server: one of home's, and the command that shows its errors. `nil` for map-servers.
  package mutating func add(
    _ lines: [ConsoleEntry], of host: HostName, server: (name: String, command: String)? = nil, at now: Timestamp
  ) {
    series = series.filter { now.seconds(since: $0.value.last) < Self.quietSeconds }
    for line in lines where line.isError {
      guard let (code, kind) = Self.kinds.first(where: { line.text.utf8.starts(with: $0.value.start.utf8) }),
        !Self.outages.contains(where: { line.text.dropFirst(kind.start.count).contains($0) })
      else { continue }
      let source = Source(host: host, code: code, server: server?.name)
      var entry = series[source] ?? Series(since: now, last: now)
      (entry.last, entry.count) = (now, entry.count &+ UInt64(line.count))
      entry.reason = String(line.text.dropFirst(kind.start.count)).printable(limit: 300)
      entry.command = server?.command ?? "mesh-ctl console --errors"
      series[source] = entry
    }
  }

  package var warnings: [Warning] {
    series.filter { $1.count >= Self.kinds[$0.code]?.count ?? 0 }.map { source, entry in
      let server = "\(source.server ?? "map-server") on \(source.host.name ?? source.host.id)"
      return Warning(
        source.code, ["server": server, "reason": entry.reason, "fix": entry.command], subject: source.host,
        since: entry.since)
    }.sorted { $0.sentence < $1.sentence }
  }
}
