package import Control

/// Everything that the dashboard knows. It takes the node's replies and the time, and returns notices for the hooks.
package struct Monitor: Sendable {
  /// Nil while the node does not answer, so that old figures cannot pass for current ones.
  package private(set) var observation: Observation?
  package private(set) var nodeFault: Fault?
  package private(set) var shards: [ShardRow] = []
  package private(set) var failovers: FailoverTracker = FailoverTracker()
  package private(set) var failoverCounts: FailoverCounts = FailoverCounts()
  package private(set) var journal: Journal
  package private(set) var recent: RecentLoad = RecentLoad()
  package private(set) var history: LoadHistory
  /// Remembered while the node does not answer.
  package private(set) var network: String?
  package var details: Details = Details()
  package var forecast: ForecastReply?
  /// Problems of the dashboard itself.
  package var ownWarnings: [Warning] = []

  private var alerts: AlertTracker = AlertTracker()
  private var hour: HourAverage?

  package init(history: LoadHistory, at now: Timestamp) {
    self.history = history
    journal = Journal(at: now)
  }

  package var verdict: Verdict {
    observation?.verdict ?? Verdict(health: .unhealthy, sentence: nodeFault?.sentence ?? "waiting for the node")
  }

  /// Worst first.
  package var warnings: [Warning] {
    let all = (observation?.warnings ?? []) + nodeWarnings + (forecast?.warnings ?? []) + ownWarnings
    return Health.allCases.reversed().flatMap { health in all.filter { $0.health == health } }
  }

  package var hosts: [HostRow] {
    observation.map { HostRow.rows(of: $0, ring: details.ring, recent: recent) } ?? []
  }

  package mutating func observe(_ observation: Observation, events: [EventReport], at now: Timestamp) -> [Notice] {
    self.observation = observation
    nodeFault = nil
    network = observation.status.network.name
    journal.append(events)
    shards = ShardRow.rows(of: observation)
    if recent.sample(observation) { average(observation, at: now) }
    let home = ShardRow.home(in: observation.status).map { [$0] } ?? []
    let complete = failovers.observe(shards + home, at: now)
    // The metrics, and the alert rule on them, are about shards.
    for failover in complete where failover.shard != Failover.homeName { failoverCounts.add(failover) }
    return announce(complete.filter { $0.kind != .move }.map { Notice($0, at: now) }, at: now)
  }

  package mutating func loseNode(_ fault: Fault, at now: Timestamp) -> [Notice] {
    observation = nil
    nodeFault = fault
    shards = []
    details = Details()
    failovers.interrupt(at: now)
    return announce([], at: now)
  }

  /// Adds the hour in progress to the history, as is done before the dashboard stops.
  package mutating func closeHour() {
    if let record = hour?.record { history.insert(record) }
    hour = nil
  }

  private var nodeWarnings: [Warning] {
    guard let nodeFault else { return [] }
    var warning = Warning(nodeFault)
    warning.health = .unhealthy
    return [warning]
  }

  private mutating func average(_ observation: Observation, at now: Timestamp) {
    if hour?.hour != now.hour {
      closeHour()
      hour = HourAverage(hour: now.hour)
    }
    hour?.add(observation)
  }

  private mutating func announce(_ news: [Notice], at now: Timestamp) -> [Notice] {
    // A notice about a failing hook would only fail again.
    let watched = warnings.filter { $0.code != ErrorCode.hookFailed.rawValue }
    let notices = news + alerts.observe(watched, isComplete: observation != nil, at: now)
    journal.append(notices.map(\.report))
    return notices
  }
}
