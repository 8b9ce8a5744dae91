import Configuration
import Control
import EventLoop
import Glibc
import HostReports
import Logging
import NodeCore
import NodeRuntime
import RathenaBridge
import RathenaFirewall
import RathenaProtocol
import SecureChannel
import Wire
import WorldData

/// Keeps the reports of crashes. At the serving bridge, it decides on measures and tells all hosts.
final class CrashService: Service {
  /// A report may arrive after its shard has failed over.
  private static let ownerGrace: UInt64 = Nanoseconds.seconds(60)

  private struct Tenure: Hashable {
    let host: HostID
    let shard: ShardID
  }

  unowned let shell: Shell
  private let witness: MapServerWitness
  private let messenger: MessengerService
  private let file: BookFile<CrashBook>
  private var book: CrashBook = CrashBook()
  private var repeater: HomeRepeater = HomeRepeater()
  /// When each was last seen.
  private var tenures: [Tenure: UInt64] = [:]

  init(_ shell: Shell, witness: MapServerWitness, messenger: MessengerService) {
    (self.shell, self.messenger) = (shell, messenger)
    let path = shell.settings.node.dataDirectory + "/crashes.json"
    (self.witness, file) = (witness, BookFile(shell.loop, path: path, unwritten: .measuresNotWritten))
  }

  private var now: Timestamp { Timestamp(nanoseconds: loop.now.wall) }
  private var isBridge: Bool { shell.isActiveBridge }

  func start() {
    do throws(Fault) {
      book = try file.load() ?? CrashBook()
    } catch {
      announce("crash.forgotten", .degraded, "earlier crashes and measures are forgotten: \(error.sentence)")
    }
  }

  func tick(_ count: UInt64) {
    guard shell.ending.phase != .closing else { return }
    file.flush()
    guard isBridge else { return repeater.restart() }
    noteOwners()
    let ended = book.expire(at: now) { UInt64($0.id, radix: 16).map { isBelieved(HostID(rawValue: $0)) } ?? false }
    ended.forEach(lifted)
    publish()
  }

  func follow(_ event: NodeEvent) {
    guard case .rathena(.reply(.crashes, let bytes)) = event,
      let list = JSONLine.decode(MeasureList.self, from: bytes)
    else { return }
    witness.measures = list
  }

  func take(_ report: CrashReport, of host: HostID) {
    let crash = book.add(report, of: hostName(host), trusted: identity.roster.certificate(of: host)?.trustClass == 0)
    defer { file.store(book) }
    guard isBridge else { return }
    let details = [crash.cause, crash.suspects].compactMap(\.self).joined(separator: ", ")
    announce(
      "crash.reported", .degraded,
      "\(name(of: host)) reports a crash of \(crash.shard): \(details); see mesh-ctl crashes \(crash.id)", about: host)
    let evidence = evidence(for: crash, of: host)
    guard let measure = book.judge(crash, evidence, at: now) else { return }
    announce("crash.contained", .degraded, "after two crashes, \(measure.sentence)", code: .crashContained)
    publish()
  }

  private func noteOwners() {
    let (time, bridge) = (loop.now.monotonic, shell.roles.multiplexer)
    tenures = tenures.filter { time &- $0.value < Self.ownerGrace }
    for shard in activeWorld()?.world.shards ?? [] {
      if let owner = bridge?.owner(of: shard.id) { tenures[Tenure(host: owner.host, shard: shard.id)] = time }
    }
  }

  private func isBelieved(_ host: HostID) -> Bool {
    !identity.roster.isRevoked(host) && shell.roles.multiplexer?.firewall.quarantined[host] == nil
  }

  private func evidence(for crash: CrashReport, of host: HostID) -> CrashBook.Evidence {
    guard isBelieved(host), let shard = activeWorld()?.world.shards.first(where: { $0.name.text == crash.shard })?.id
    else { return CrashBook.Evidence(isOwner: false, hasPlayer: false) }
    noteOwners()
    let ids = crash.player.map { PlayerIDs(account: $0.account, character: $0.character) }
    return CrashBook.Evidence(
      isOwner: tenures[Tenure(host: host, shard: shard)] != nil,
      hasPlayer: ids.flatMap { shell.roles.multiplexer?.isVisitor($0, of: shard, now: loop.now) } ?? false)
  }

  /// A new list leaves in this turn, so it is on the successor's link before the first player's entry.
  private func publish() {
    let list = MeasureList(book.measures)
    if list != witness.measures {
      witness.measures = list
      repeater.restart()
    }
    let due = repeater.due(among: shell.linkedHosts.filter(mayOwnShards), at: loop.now.monotonic)
    guard !due.isEmpty else { return }
    let bytes = JSONLine.encode(list)
    for host in due { gather(.rathena(.reply(topic: .crashes, to: host, bytes))) }
  }

  private func lifted(_ measure: CrashMeasure) {
    announce("crash.lifted", .ok, "measure \(measure.id) has ended (\(measure.sentence))")
    file.store(book)
  }

  private func announce(
    _ name: String, _ health: Health, _ text: String, about host: HostID? = nil, code: ErrorCode? = nil
  ) {
    tell(
      Announcement(
        name: EventName(rawValue: name), level: health == .ok ? .notice : .warning, health: health,
        subject: host ?? identity.host, text: text, code: code))
  }

  func answer(_ request: any ServiceRequest, for connection: ControlConnection) throws(Fault) -> ControlAnswer? {
    var crashes: [CrashReport] = []
    switch request {
    case let request as CrashesRequest:
      crashes = book.crashes.filter { $0.id == request.id ?? $0.id }.suffix(request.limit).reversed()
      if let id = request.id, crashes.isEmpty { throw Fault(.crashUnknown, ["what": "crash", "id": "\(id)"]) }
    case let request as LiftRequest:
      guard isBridge, let measure = book.lift(request.id) else {
        throw Fault(.crashUnknown, ["what": "measure", "id": "\(request.id)"])
      }
      lifted(measure)
      publish()
    default: return nil
    }
    let measures = isBridge ? book.measures : []
    let reply = CrashesReply(at: now, coversAllHosts: messenger.hearsAllHosts, crashes: crashes, measures: measures)
    return .line(reply.line())
  }

  var warnings: [Warning] {
    let measures = (isBridge ? book.measures : []).map {
      Warning(.crashContained, ["measure": $0.sentence, "id": "\($0.id)"], since: $0.since)
    }
    let recent = book.crashes.filter { now.seconds(since: $0.at) < 600 && ($0.hung || $0.signal != Int(SIGKILL)) }
    let repeated = Dictionary(grouping: recent, by: \.shard).filter { $0.value.count > 1 }.sorted { $0.key < $1.key }
    let notices = repeated.map {
      Warning(.crashesRepeat, ["shard": $0, "count": "\($1.count)", "id": "\($1[$1.count - 1].id)"])
    }
    let faults = [witness.fault, file.fault].compactMap(\.self).map { Warning($0, subject: hostName(identity.host)) }
    return [measures, faults, notices].flatMap { $0.prefix(StatusService.warningsOfAKind) }
  }
}
