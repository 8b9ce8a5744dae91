/// `mesh-ctl bridge logs`: all hosts at the bridge, and only the host itself elsewhere.
package struct GameLogsReply: Reply, Hashable {
  package enum State: String, Codable, Sendable, CaseIterable {
    case current, behind, limited, failed, silent, shared, off

    package var isProblem: Bool { ![.current, .shared, .off].contains(self) }
  }

  package struct Host: Codable, Hashable, Sendable {
    package var host: HostName
    package var state: State
    package var reason: String?
    package var reportedAt: Timestamp?
    /// As the host reports them.
    package var waitingRows: UInt64
    package var lagSeconds: UInt64
    /// As the operator's database has counted them.
    package var storedRows: UInt64
    package var rejectedRows: UInt64
    package var alteredValues: UInt64

    package init(
      host: HostName, state: State, reason: String?, reportedAt: Timestamp?, waitingRows: UInt64, lagSeconds: UInt64,
      storedRows: UInt64, rejectedRows: UInt64, alteredValues: UInt64
    ) {
      (self.host, self.state, self.reason, self.reportedAt) = (host, state, reason, reportedAt)
      (self.waitingRows, self.lagSeconds) = (waitingRows, lagSeconds)
      (self.storedRows, self.rejectedRows, self.alteredValues) = (storedRows, rejectedRows, alteredValues)
    }

    package var sentence: String {
      guard state.isProblem else { return "the game logs of \(host.shown) are no longer delayed" }
      return "the game logs of \(host.shown) are delayed: " + (reason ?? "the oldest row has waited \(lagSeconds) s")
    }
  }

  package static let schemaName: String = "mesh.game-logs/1"
  package var schema: String = GameLogsReply.schemaName
  package var at: Timestamp
  /// Sorted by name.
  package var hosts: [Host]
  /// Uploads that were malformed or too frequent, since the node started.
  package var refusedUploads: UInt64

  package init(at: Timestamp, hosts: [Host], refusedUploads: UInt64) {
    self.at = at
    self.hosts = hosts.sorted { $0.host.shown < $1.host.shown }
    self.refusedUploads = refusedUploads
  }

  package var health: Health { hosts.contains(where: \.state.isProblem) ? .degraded : .ok }
}
