import Configuration
import Control
import EventLoop
import Glibc
import HostReports
import Logging
import NodeCore
import NodeRuntime
import RathenaBridge
import RathenaProtocol
import Wire

/// When the day's drill begins.
package struct DrillClock: Sendable {
  /// Of the day, by the last look; `nil`: the node has just started.
  private var minute: UInt16?

  package init() {}

  /// The minute of the day, in this machine's time zone.
  static var localMinute: UInt16 {
    var seconds = time_t(SystemClock.wall / 1_000_000_000)
    var today = tm()
    localtime_r(&seconds, &today)
    return UInt16(today.tm_hour * 60 + today.tm_min)
  }

  /// Looked at once a second. True when the wanted minute begins: not when the node starts in it, nor when it is wished for
  /// while it lasts.
  package mutating func isDue(_ wanted: UInt16?, at minute: UInt16) -> Bool {
    defer { self.minute = minute }
    return minute == wanted && self.minute != nil && self.minute != minute
  }
}

/// Drills at the control socket and by the clock.
final class DrillService: Service {
  private struct Run {
    let start: UInt64
    var answers: DrillAnswers
    /// The bridge's part, which ends before the players are answered.
    var takeover: Drill?
  }

  unowned let shell: Shell
  private let orders: OrderFile
  private let waits: ControlWaits
  /// At a bridge only.
  private let book: DrillBook?
  private var drillClock = DrillClock()
  private var run: Run?

  init(_ shell: Shell, orders: OrderFile, waits: ControlWaits) throws(Fault) {
    self.shell = shell
    self.orders = orders
    self.waits = waits
    book =
      shell.rathena?.duties.bridge == nil ? nil : try DrillBook(shell.loop, folder: shell.settings.node.dataDirectory)
  }

  func follow(_ event: NodeEvent) {
    switch event {
    case .rathena(.bridge(.drilled(let drill))): run?.takeover = drill
    case .rathena(.bridge(.request(.drill, let host, let bytes))):
      if let report = DrillAnswers.Report(bytes) { run?.answers.note(report, from: host, door: door) }
    default: break
    }
  }

  func answer(_ request: any ServiceRequest, for connection: ControlConnection) throws(Fault) -> ControlAnswer? {
    switch request {
    case let request as DrillRequest: return try beginDrill(request.name, for: connection)
    case let request as DrillScheduleRequest: return try scheduleDrill(request.minute)
    case is DrillHistoryRequest: return .line(drillsReply.line())
    default: return nil
    }
  }

  private var at: Timestamp { Timestamp(nanoseconds: SystemClock.wall) }

  private var drillsReply: DrillsReply {
    DrillsReply(at: at, minute: orders.book.drillMinute.map(Int.init), drills: book?.entries ?? [])
  }

  private func beginDrill(_ name: String?, for connection: ControlConnection) throws(Fault) -> ControlAnswer {
    let shard = try name.map { name throws(Fault) in try place(name).shard }
    try beginDrill(shard)
    let began = at
    return waits.wait(connection, Drill.limit &+ 4_000_000_000) { [weak self] isLast in
      if let drill = self?.book?.entries.last, drill.at >= began { return DrillReply(drill).line() }
      return isLast ? Fault(.drillRefused, ["reason": "this host has ceased to be the bridge meanwhile"]).line() : nil
    }
  }

  private func beginDrill(_ shard: ShardID?) throws(Fault) {
    do throws(Drill.Refusal) {
      let reign = try shell.roles.drillTarget(shard)
      guard run?.takeover == nil else { throw .underWay }
      let players = shell.roles.multiplexer?.players(of: reign.shard).filter { $0.row?.state == .playing } ?? []
      run = Run(start: loop.now.monotonic, answers: DrillAnswers(accounts: players.map(\.player.account)))
      for host in shell.linkedHosts + [identity.host] {
        gather(.rathena(.reply(topic: .drill, to: host, [])))
      }
      gather(.rathena(.drill(reign)))
    } catch {
      throw Fault(.drillRefused, ["reason": error.words])
    }
  }

  private func scheduleDrill(_ minute: Int?) throws(Fault) -> ControlAnswer {
    guard book != nil else { throw Fault(.drillRefused, ["reason": Drill.Refusal.notBridge.words]) }
    orders.give(OrderBook.drill(at: minute.map { UInt16($0) }))
    return .line(drillsReply.line())
  }

  /// Once a second: the day's drill when its minute has come.
  func tick(_ count: UInt64) {
    endRunIfComplete()
    guard drillClock.isDue(orders.book.drillMinute, at: DrillClock.localMinute), shell.isActiveBridge else {
      return
    }
    do throws(Fault) {
      try beginDrill(nil)
    } catch {
      tell(
        Announcement(
          name: .drill, level: .warning, subject: identity.host, text: "today's drill is left out: \(error.sentence)",
          code: .drillRefused))
    }
  }

  private func door(of account: UInt32) -> HostID? {
    shell.isActiveBridge ? shell.roles.multiplexer?.player(account: account)?.door : nil
  }

  private func endRunIfComplete() {
    guard let run, let drill = run.takeover else { return }
    let silence = run.answers.silence(door: door)
    guard silence.unanswered == 0 || loop.now.monotonic &- run.start >= Drill.limit else { return }
    self.run = nil
    noteDrill(drill, silence)
  }

  private func noteDrill(_ drill: Drill, _ silence: DrillReport.Silence) {
    let times = drill.times.sorted().map { Double($0) / 1e9 }
    var report = DrillReport(
      at: at, shard: name(of: drill.reign.shard), host: hostName(drill.reign.host), next: drill.next.map(hostName),
      players: drill.players, returned: times.count, lost: drill.lost,
      medianSeconds: times.isEmpty ? nil : times[times.count / 2], longestSeconds: times.last,
      oldestSaveSeconds: Double(drill.oldestSave) / 1e9)
    report.savesEveryChange = true
    report.silence = silence
    book?.append(report)
    tell(
      Announcement(
        name: .drill, level: report.health == .ok ? .notice : .warning, health: report.health, subject: identity.host,
        text: "drill on \(report.shard): \(report.sentence)"))
  }
}

extension Drill.Refusal {
  fileprivate var words: String {
    switch self {
    case .notBridge: "this host is not the bridge; `mesh-ctl bridge status` names it"
    case .underWay: "another one is under way"
    case .notServed: "no map-server plays for that shard"
    case .noStandby: "no map-server stands by for that shard, so its players would wait until one has started"
    case .noStandbyAnywhere: "no shard has a map-server that stands by (`supervisor.warm_standby`)"
    }
  }
}
