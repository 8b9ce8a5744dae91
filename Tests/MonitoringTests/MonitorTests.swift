import Control
import Monitoring
import Testing

struct FailoverTests {
  private var monitor = Monitor()
  private var scene = Scene()

  init() { monitor.see(scene, at: 0) }

  @Test mutating func isTimedAndReportedOnceAlthoughTheDirectoryLags() {
    scene.serving = nil
    #expect(monitor.see(scene, at: 1).isEmpty)
    #expect(monitor.failovers.all.map(\.endedAt) == [nil])
    scene.serving = (3, 2)
    #expect(monitor.see(scene, at: 2.5).isEmpty)
    (scene.owner, scene.epoch, scene.failedOver) = (3, 2, true)
    #expect(
      monitor.see(scene, at: 4).map(\.text) == [
        "prontera failed over from h2 to h3 after 1.5 s without service, with 12 players"
      ])
    #expect(monitor.see(scene, at: 20).isEmpty)
    #expect(monitor.failovers.all.map(\.outageSeconds) == [1.5])
  }

  @Test func aHostThatIsNotTheBridgeShowsTheSameShards() {
    var elsewhere = scene.observation(at: monday)
    elsewhere.bridge?.view.role = .none
    elsewhere.bridge?.servers = []
    #expect(ShardRow.rows(of: elsewhere) == monitor.shards)
    #expect(monitor.shards.map(\.players) == [12] && monitor.shards.map(\.standbys) == [[host(3)]])
  }

  @Test mutating func isFoundBetweenTwoPolls() {
    (scene.owner, scene.epoch, scene.failedOver, scene.serving) = (3, 2, true, (3, 2))
    #expect(monitor.see(scene, at: 1).map(\.event) == [.failover])
    #expect(monitor.failovers.all.map(\.outageSeconds) == [nil])
  }

  @Test mutating func aPlannedMoveIsListedButNotAnnounced() {
    (scene.owner, scene.epoch) = (3, 2)
    monitor.see(scene, at: 1)
    scene.serving = (3, 2)
    #expect(monitor.see(scene, at: 2).isEmpty)
    #expect(monitor.failovers.all.map(\.kind) == [.move])
  }

  @Test mutating func anEndThatNobodySawHasNoDuration() {
    scene.serving = nil
    monitor.see(scene, at: 1)
    _ = monitor.loseNode(Fault(.noNode), at: moment(2))
    monitor.see(Scene(), at: 100)
    #expect(monitor.failovers.all.map(\.outageSeconds) == [nil])
    #expect(monitor.failovers.all[0].endedAt != nil)
  }

  @Test mutating func onlyTheNewestAreKept() {
    for epoch in 2...300 as ClosedRange<UInt64> {
      (scene.epoch, scene.failedOver, scene.serving) = (epoch, true, (2, epoch))
      monitor.see(scene, at: Double(epoch))
    }
    #expect(monitor.failovers.all.count == FailoverTracker.limit)
    #expect(monitor.failovers.all[0].startedAt == moment(300))
    #expect(
      MeshMetrics(monitor, counts: DashboardCounts()).text.contains("mesh_failovers_total{kind=\"failover\"} 299\n"))
  }
}

struct AlertTests {
  private let well = Scene()
  private let ill = Scene(warnings: [Warning(.hostDead, ["host": "h3", "address": "192.0.2.3:7000"], subject: host(3))])

  @Test func aShortProblemIsNotAnnouncedAndAFlappingOneOnlyOnce() {
    var monitor = Monitor()
    let script = [
      (0, ill), (4, ill), (5, well), (10, ill), (15, ill), (16, well), (25, ill), (26, well), (39, well), (40, well),
    ]
    let told = script.flatMap { seconds, scene in
      monitor.see(scene, at: Double(seconds)).map { "\(seconds) \($0.event) \($0.code!)" }
    }
    #expect(told == ["15 raised \(ErrorCode.hostDead.rawValue)", "40 resolved \(ErrorCode.hostDead.rawValue)"])
  }

  @Test func aSilentNodeResolvesNothingAndLeavesNoOldFigures() {
    var monitor = Monitor()
    monitor.see(ill, at: 0)
    monitor.see(ill, at: 5)
    let told = [6.0, 11, 60].flatMap { monitor.loseNode(Fault(.noNode), at: moment($0)) }
    #expect(told.map(\.code) == [ErrorCode.noNode.rawValue])
    #expect(monitor.verdict.health == .unhealthy && monitor.hosts.isEmpty)
    #expect(PublicStatus(monitor, at: monday).state == .unknown)
    let metrics = MeshMetrics(monitor, counts: DashboardCounts()).text
    #expect(metrics.contains("\nmesh_node_up 0\n") && !metrics.contains("\nmesh_host_up{"))
    #expect(monitor.see(ill, at: 61).isEmpty)
  }

  @Test func theVerdictIsThatOfStatus() {
    var monitor = Monitor()
    monitor.see(Scene(warnings: [Warning(.loginServerDown)]), at: 0)
    #expect(monitor.verdict.health == .unhealthy)
    #expect(monitor.warnings.map(\.code) == ["M402"])
    #expect(PublicStatus(monitor, at: monday).state == .partial)
  }

  @Test func thePublicStatusNamesNoHostOrAddress() {
    var monitor = Monitor()
    monitor.see(ill, at: 0)
    #expect(
      json(PublicStatus(monitor, at: monday)) == """
        {"at":"\(monday)","network":"izlude","schema":"mesh.public-status/1",\
        "shards":[{"name":"prontera","players":12,"up":true}],"state":"up"}

        """)
  }
}

struct RecordingTests {
  @Test func anHourOfSamplesBecomesOneRecord() throws {
    var monitor = Monitor()
    var scene = Scene()
    for step in 0...800 {
      scene.members[1].cpuRatio = step < 360 ? 0.2 : 0.6
      scene.members[2].state = step < 60 ? .alive : .dead
      scene.sentBytes += 5_000
      monitor.see(scene, at: Double(step * 5))
    }
    // The second hour has too few samples.
    monitor.closeHour()
    let record = try #require(monitor.history.hours.first)
    #expect(monitor.history.hours.count == 1)
    #expect(record.hosts.map(\.cpu) == [0.2, 0.4, nil])
    // 0.8 of h1, 1.6 of h2, and 0.8 of h3 for five minutes.
    let cores = try #require(record.cores)
    #expect(cores > 2.466 && cores < 2.467)
    #expect(monitor.recent.points(of: host(1).id)?.count == RecentLoad.length)
    #expect(monitor.hosts.map(\.load.traffic) == [1_000, nil, nil])
    #expect(monitor.hosts.map(\.load.cpu) == [0.2, 0.6, nil])
  }

  @Test func aReaderOfTheJournalLearnsOfGaps() {
    var journal = Journal(at: monday)
    let start = journal.lastSequence
    journal.append([EventReport(sequence: 1, at: monday, name: .memberDead, health: .degraded, text: "dead")])
    #expect(journal.events(after: start).events.map(\.text) == ["dead"] && !journal.events(after: start).hasGap)
    #expect(journal.events(after: start + 1).events.isEmpty)
    #expect(journal.events(after: .max).hasGap && journal.events(after: 0).hasGap)
    journal.append(
      Array(repeating: EventReport(sequence: 1, at: monday, name: .peerLinkUp, text: ""), count: Journal.limit))
    #expect(journal.events(after: start).hasGap && journal.events(after: start).events.count == Journal.limit)
    #expect(journal.notable.map(\.text) == ["dead"])
  }

  @Test func connectionsAreGradedByRoundTripAndLoss() throws {
    #expect(PlayerConnections([]) == nil)
    let quality = try #require(
      PlayerConnections([
        (0.02, 1_000, 0), (0.03, 10, 1), (0.15, 990, 0), (0.04, 1_000, 20), (0.3, 1_000, 0), (0.05, 1_000, 79),
      ]))
    #expect([quality.good, quality.fair, quality.poor] == [2, 2, 2])
    #expect([quality.rttMedianSeconds, quality.rttHighSeconds, quality.resentRatio] == [0.04, 0.3, 0.02])
  }
}
