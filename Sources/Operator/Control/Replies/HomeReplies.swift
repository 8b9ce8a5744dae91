/// The three hosts that can be home, as one of them sees them.
package struct HomeStatus: Codable, Hashable, Sendable {
  package enum Role: String, Codable, CaseIterable, Sendable {
    case primary, replica, cloning
    /// Its database is starting, or waits for a primary.
    case waiting
    case away
  }

  package struct Host: Codable, Hashable, Sendable {
    package var host: HostName
    package var role: Role
    /// It has rAthena's servers, and could run them.
    package var canServe: Bool
    /// Of a replica: the transactions that it lacks, and the age of the oldest one.
    package var lagWrites: UInt64?
    package var lagSeconds: Double?
    /// Only this host's: how much of the compressed clone has arrived.
    package var clonedBytes: UInt64?
    /// MariaDB's release series, such as `10.11`.
    package var mariadb: String?
    /// Rises with each deploy that this host's copy of rAthena's folder has.
    package var treeStamp: UInt64?

    package init(host: HostName, role: Role, canServe: Bool) {
      (self.host, self.role, self.canServe) = (host, role, canServe)
    }

    fileprivate var series: DatabaseSeries? { mariadb.flatMap { DatabaseSeries($0) } }
  }

  /// From this lag on, a replica would delay a takeover.
  private static let lagLimit: Double = 5

  package var hosts: [Host]
  /// Rises with each takeover.
  package var term: UInt32
  /// The port on 127.0.0.1 that leads to the primary.
  package var sqlPort: UInt16
  /// What fails on this host.
  package var problems: [String]

  package init(hosts: [Host], term: UInt32, sqlPort: UInt16, problems: [String]) {
    (self.hosts, self.term, self.sqlPort, self.problems) = (hosts, term, sqlPort, problems)
  }

  package var primary: HostName? { hosts.first { $0.role == .primary }?.host }

  /// - Parameter own: the host that has made this status.
  /// - Parameter lackingBridge: see `obstacle`.
  package func warnings(own: HostName, lackingBridge: [HostName] = []) -> [Warning] {
    let whole: [Warning] =
      primary == nil ? [Warning(.noHome)] : hosts.contains { $0.role == .replica } ? [] : [Warning(.homeWithoutReplica)]
    // Home goes on without its web-server, so that says nothing about a takeover.
    let ofWeb = primary?.id == own.id ? problems.first { $0.contains("web-server") } : nil
    let web: [Warning] = ofWeb.map { [Warning(.webServerDown, ["reason": $0], subject: own)] } ?? []
    return whole + web
      + hosts.compactMap { entry in
        let problem = entry.host.id == own.id ? problems.first { $0 != ofWeb }.map { "has a problem: \($0)" } : nil
        return (problem ?? obstacle(of: entry, lackingBridge: lackingBridge)).map {
          Warning(.homeHostUnfit, ["host": entry.host.afterNoun, "problem": $0], subject: entry.host)
        }
      }
  }

  /// Why a candidate cannot take over. `home status` warns of it, and `home move` is refused for it.
  ///
  /// - Parameter lackingBridge: the candidates without a replica of `@bridge`.
  package func obstacle(of entry: Host, lackingBridge: [HostName]) -> String? {
    switch entry.role {
    case .away: "does not answer"
    case .cloning: "is copying the database"
    case .waiting: primary == nil ? nil : "does not replicate" + seriesAdvice(for: entry)
    case _ where !entry.canServe: "cannot run rAthena's servers"
    case .replica where lackingBridge.contains(entry.host): "has no replica of @bridge yet"
    default: entry.lagSeconds.flatMap { $0 < HomeStatus.lagLimit ? nil : "is \(Figures.coarse($0)) behind" }
    }
  }

  /// The candidates whose MariaDB is older than home's, and so cannot copy its database. The oldest is first.
  package var olderHosts: [Host] {
    guard let home = hosts.first(where: { $0.role == .primary })?.series else { return [] }
    return hosts.filter { $0.series ?? home < home }.sorted { $0.series ?? home < $1.series ?? home }
  }

  private func seriesAdvice(for entry: Host) -> String {
    olderHosts.contains(entry) ? "; its MariaDB is too old to copy home's database, so upgrade it if this lasts" : ""
  }

  /// For the line of `mesh-ctl status`.
  var parts: [String] {
    hosts.map { entry in
      "\(entry.host.afterNoun) \(entry.role.rawValue)" + (entry.lagSeconds.map { " (lag \(Figures.short($0)))" } ?? "")
    }
  }
}

/// `mesh-ctl home status`
package struct HomeReply: Reply, Hashable {
  package static let schemaName: String = "mesh.home/1"
  package var schema: String = HomeReply.schemaName
  package var at: Timestamp
  /// `nil` unless this host is one of the three.
  package var home: HomeStatus?
  /// This host is home, and its bridge is linked to the char-server.
  package var isServing: Bool
  package var warnings: [Warning]

  package init(at: Timestamp, home: HomeStatus?, isServing: Bool, warnings: [Warning]) {
    (self.at, self.home, self.isServing, self.warnings) = (at, home, isServing, warnings)
  }

  package var health: Health { warnings.map(\.health).max() ?? .ok }
}

/// What a host says of its ability to be home.
package struct HomeSurveyReply: Reply, Hashable {
  package static let schemaName: String = "mesh.home-survey/1"
  package var schema: String = HomeSurveyReply.schemaName
  /// Empty if it can.
  package var problems: [String] = []
  /// MariaDB's release series, such as `10.11`.
  package var mariadb: String?
  package var freeBytes: UInt64 = 0
  /// The stamp of the charter with which its node runs.
  package var charter: UInt64?

  package init() {}
}
