import Configuration
import Control
import EventLoop
import GameFiles
import SecureChannel
import Wire

/// This host's part in the distribution of the game's files (docs/internals/distribution.md).
final class GameFileHost {
  /// Hosts repeat an unchanged report this often, and the bridge forgets one after three periods.
  private static let reportPeriod: UInt64 = Nanoseconds.seconds(5)
  /// Each host has one question at a time, and repeats a dropped one.
  private static let waitingQuestions: Int = 256

  /// Unless `supervisor.receive` is `nothing`.
  let receiver: ReleaseReceiver?
  /// The version of the release after whose activation map-servers with an older program are replaced.
  var programCheck: UInt64?
  /// The newest world for which the tree was read again.
  var readWorld: UInt64 = 0
  private let store: ReleaseStore
  private let source: ReleaseSource
  private let lane: Lane
  private let settings: Settings
  private var reports: [HostID: (progress: FileProgress, at: UInt64)] = [:]
  private var sent: (progress: FileProgress, at: UInt64)?
  /// The release that `mesh-ctl deploy` announced last.
  private var loadedVersion: UInt64?
  /// Once true, it stays so: later differences are handled like those of any other tree.
  private(set) var isTreeReady: Bool

  init(_ loop: Loop, _ settings: Settings, network: Network, runsMapServers: Bool, node: any ReleaseReceiverNode) {
    self.settings = settings
    let keys = network.operators
    store = ReleaseStore(dataFolder: settings.node.dataDirectory, network: network.id) { id, signature, body in
      keys.contains { $0.id == id && $0.verify(signature, domain: SignedRelease.domain, body) }
    }
    source = ReleaseSource(store)
    lane = loop.lane(atOnce: 1, waiting: GameFileHost.waitingQuestions)
    receiver =
      runsMapServers && settings.supervisor.receives != .nothing
      ? ReleaseReceiver(loop, settings.supervisor, store: store, node: node) : nil
    isTreeReady = receiver == nil
    if receiver?.installed ?? 0 > 0 { noteMatchingTree() }
  }

  /// Map-servers also need the program and the tables of the private database.
  func noteMatchingTree() {
    guard !isTreeReady, settings.supervisor.receives == .rules || receiver?.installed ?? 0 > 0 else { return }
    isTreeReady = settings.supervisor.databasePort == 0 || DatabaseFolder(settings).hasSchema
  }

  /// Whether the tree will match that world without the operator's help.
  func expectsFiles(ofWorld version: UInt64) -> Bool { receiver != nil || loadedVersion == version }

  /// Returns false if the disk is too busy.
  func load(_ version: UInt64, then done: @escaping (Result<Release, Fault>) -> Void) -> Bool {
    loadedVersion = version
    let read: @Sendable () throws(Fault) -> Release = { [store] () throws(Fault) in
      guard let signed = try store.release(version) else {
        throw Fault(.releaseRefused, ["reason": "there is no release \(version)"], at: store.folder)
      }
      return signed.release
    }
    return lane.run({ Result(catching: read) }) { if let result = $0 { done(result) } }
  }

  /// At the serving bridge.
  func received(_ message: FileMessage, from host: HostID, now: UInt64, reply: @escaping (FileMessage) -> Void) {
    if case .progress(let progress) = message {
      reports[host] = (progress, now)
    } else {
      lane.run({ [source] in source.answer(message) }) { if let answer = $0 ?? nil { reply(answer) } }
    }
  }

  func currentReports(now: UInt64) -> [HostID: FileProgress] {
    reports = reports.filter { now &- $0.value.at < 3 * GameFileHost.reportPeriod }
    return reports.mapValues(\.progress)
  }

  /// - Parameter send: returns whether the report has left.
  func report(_ progress: FileProgress, now: UInt64, send: (FileMessage) -> Bool) {
    if let sent, sent.progress == progress, now &- sent.at < GameFileHost.reportPeriod { return }
    if send(.progress(progress)) { sent = (progress, now) }
  }
}
