import Control
import EventLoop
import NodeRuntime
import RathenaFirewall
import RathenaProtocol
import Wire

/// Findings and held saves, in memory and on disk.
///
/// `held/ID` is an open held save and `closed/ID` a released or dropped one. `incidents.log` has a line for each finding and
/// each closed save.
final class IncidentBook {
  /// Open held saves of one host.
  static let heldLimit: Int = 4_096
  /// Findings and closed saves that are remembered, and files in `closed`.
  static let closedLimit: Int = 1_000
  private static let logLimit: Int = 8 << 20

  var layout: SaveLayout = .stock
  /// Called when held saves are on disk, with the number of the last write, and with the ones that are new.
  var stored: (_ write: UInt64, _ opened: [Incident]) -> Void = { _, _ in }
  private(set) var incidents: [UInt64: Incident] = [:]
  /// The character of each open held save, by host.
  private(set) var held: [HostID: [UInt64: PlayerKey]] = [:]
  private var damage: [Fault] = []
  private var writeFault: Fault?
  private let path: String
  private let lane: Lane
  private let log: GrowingFile
  private let findings: GrowingFileWriter
  private var lastID: UInt64 = 0
  /// By the firewall's key.
  private var identities: [UInt64: Incident] = [:]
  private var waiting: [UInt64: (save: HeldSave, host: HostName)] = [:]
  private var lastWrite: UInt64 = 0
  private var isWriting: Bool = false

  /// Blocks; for the node's start.
  init(_ loop: Loop, path: String) throws(Fault) {
    self.path = path
    // At most one write each of held saves, findings and an operator's change, and the operators' reads.
    lane = loop.lane(atOnce: 1, waiting: 256)
    log = GrowingFile(path: path + "/incidents.log", limit: IncidentBook.logLimit, isDurable: true)
    findings = GrowingFileWriter(log, lane) { JSONLine.encode(["left_out_bytes": $0]) }
    findings.failed = { [weak self] in self?.noteFailure($0.message) }
    do throws(UVError) {
      for folder in [path, path + "/held", path + "/closed"] {
        do throws(UVError) { try Files.makeDirectory(folder) } catch .exists {}
      }
      try Files.synchronizeDirectory(of: path)
      try Files.synchronizeDirectory(of: path + "/held")
      try readLog()
      for id in try Files.list(path + "/held").compactMap(UInt64.init) { readHeld(id) }
    } catch {
      throw Fault(.cannotRead, ["file": path, "reason": error.message], at: path)
    }
  }

  private func readLog() throws(UVError) {
    let bytes: [UInt8]
    do throws(UVError) { bytes = try Files.read(log.path, atMost: 2 * IncidentBook.logLimit) } catch .notFound {
      return
    }
    for line in bytes.split(separator: 0x0a).suffix(IncidentBook.closedLimit) {
      if let incident = JSONLine.decode(Incident.self, from: line) { incidents[incident.id] = incident }
    }
    lastID = max(incidents.keys.max() ?? 0, try Files.list(path + "/closed").compactMap(UInt64.init).max() ?? 0)
    // The next line must not continue one that a crash cut.
    if let last = bytes.last, last != 0x0a { findings.append([0x0a]) }
  }

  private func readHeld(_ id: UInt64) {
    lastID = max(lastID, id)
    do throws(Fault) { open(try HeldFile(path: "\(path)/held/\(id)")) } catch { damage.append(error) }
  }

  private func open(_ file: HeldFile) {
    incidents[file.incident.id] = file.incident
    held[file.save.host, default: [:]][file.incident.id] = file.save.player
  }

  var faults: [Fault] { damage.prefix(3) + (writeFault.map { [$0] } ?? []) }
  var heldCount: Int { held.values.reduce(0) { $0 + $1.count } }

  /// While the disk lags or fails, what waits for it counts too.
  var fullHosts: Set<HostID> {
    var counts = held.mapValues(\.count)
    for (save, _) in waiting.values { counts[save.host, default: 0] += 1 }
    return Set(counts.filter { $0.value >= IncidentBook.heldLimit }.keys)
  }

  func note(_ finding: FirewallFinding, host: HostName) -> Incident {
    lastID += 1
    var incident = Incident(
      id: lastID, at: Timestamp(nanoseconds: SystemClock.wall), host: host, rule: finding.rule.rawValue,
      response: finding.response.rawValue, state: .noted, evidence: finding.evidence)
    incident.account = finding.player.flatMap { $0.account == 0 ? nil : $0.account }
    incident.character = finding.player?.character
    findings.append(JSONLine.encode(incident))
    remember(incident)
    return incident
  }

  private func remember(_ incident: Incident) {
    incidents[incident.id] = incident
    guard incidents.count - heldCount > IncidentBook.closedLimit,
      let oldest = incidents.values.lazy.filter({ $0.state != .held }).min(by: {
        ($0.closedAt ?? $0.at) < ($1.closedAt ?? $1.at)
      })
    else { return }
    incidents[oldest.id] = nil
  }

  func hold(_ save: HeldSave, key: UInt64, write: UInt64, host: HostName) {
    waiting[key] = (save, host)
    lastWrite = write
    if writeFault == nil { flush() }
  }

  /// Also once a second, which repeats a failed write.
  func flush() {
    guard !isWriting, !waiting.isEmpty else { return }
    let (batch, write) = (waiting, lastWrite)
    let drafts = batch.sorted { $0.key < $1.key }.map {
      (incident: identity(of: $0.key, $0.value.save, $0.value.host), save: $0.value.save)
    }
    waiting = [:]
    isWriting = true
    lane.run(
      in: path,
      { [path, layout] in
        try drafts.map { draft in
          let file = HeldFile(draft.incident, draft.save, layout)
          try Files.replace("\(path)/held/\(file.incident.id)", with: file.encoded)
          return file
        }
      }
    ) { [weak self] result in
      guard let self else { return }
      isWriting = false
      switch result {
      case .success(let files):
        writeFault = nil
        let opened = files.map(\.incident).filter { self.incidents[$0.id] == nil }
        files.forEach(open)
        stored(write, opened)
        flush()
      case .failure(let fault):
        noteFailure(fault.sentence)
        waiting.merge(batch) { newer, _ in newer }
      }
    }
  }

  private func noteFailure(_ reason: String) { writeFault = Fault(.stateNotWritten, ["file": path, "reason": reason]) }

  private func identity(of key: UInt64, _ save: HeldSave, _ host: HostName) -> Incident {
    if let known = identities[key] { return known }
    lastID += 1
    let incident = Incident(
      id: lastID, at: Timestamp(nanoseconds: SystemClock.wall), host: host, rule: save.rule.rawValue,
      response: Response.hold.rawValue, state: .held, evidence: [])
    identities[key] = incident
    return incident
  }

  /// An open held save, as last written.
  func read(_ id: UInt64, then done: @escaping (Result<HeldFile, Fault>) -> Void) {
    guard incidents[id]?.state == .held else { return done(.failure(unknown(id))) }
    flush()
    lane.run(in: path, { [path] in try HeldFile(path: "\(path)/held/\(id)") }, then: done)
  }

  /// Whether a newer form of this held save has yet to reach the disk.
  func isChanging(_ id: UInt64) -> Bool { waiting.keys.contains { identities[$0]?.id == id } }

  func unknown(_ id: UInt64) -> Fault {
    Fault(
      .incidentUnknown,
      ["id": "\(id)", "problem": incidents[id].map { "is \($0.state.rawValue), not held" } ?? "is unknown"])
  }

  /// If the character's session goes on, its next save opens a new incident.
  func close(_ file: HeldFile, as state: IncidentState, reason: String?, then done: @escaping (Fault?) -> Void) {
    var incident = file.incident
    (incident.state, incident.reason, incident.closedAt) = (state, reason, Timestamp(nanoseconds: SystemClock.wall))
    identities = identities.filter { $0.value.id != incident.id }
    lane.run(
      in: path,
      { [path, log, incident] in
        try log.append(JSONLine.encode(incident))
        try Files.rename("\(path)/held/\(incident.id)", to: "\(path)/closed/\(incident.id)")
        try Files.synchronizeDirectory(of: "\(path)/held/\(incident.id)")
        for id in try Files.list(path + "/closed").compactMap(UInt64.init).sorted().dropLast(IncidentBook.closedLimit) {
          try Files.remove("\(path)/closed/\(id)")
        }
      }
    ) { [weak self, incident] result in
      if case .failure(let fault) = result { return done(fault) }
      self?.held[file.save.host]?[incident.id] = nil
      self?.remember(incident)
      done(nil)
    }
  }
}
