import Control
import EventLoop
import Glibc
import HostReports
import NodeRuntime
import RathenaMapHost
import RathenaProtocol
import Wire

/// Reads the consoles of this host's map-servers, reports their crashes, and hands them the measures.
final class MapServerWitness {
  /// After more crashes of a shard within `excuseTime`, measures evidently do not help, and its state may be the cause.
  private static let excuseLimit: Int = 4
  private static let excuseTime: UInt64 = Nanoseconds.seconds(600)

  private struct Watched {
    var tap: ConsoleTap
    let directory: String
    let measuresFile: String
    var written: String?
    var isKilled: Bool = false
  }

  var crashed: (CrashReport) -> Void = { _ in }
  /// Nil until a bridge has spoken. The files of the node's last run hold until then.
  var measures: MeasureList? { didSet { writeMeasures() } }
  private(set) var fault: Fault?
  private let loop: Loop
  private let entropy: any Entropy
  private let cores: CoreFiles
  private let pruning: Lane
  private var watched: [MapServer: Watched] = [:]
  private var linesOfEnded: [ConsoleEntry] = []
  private var excuses: [(shard: ShardID, at: UInt64)] = []

  init(_ loop: Loop, dataFolder: String, entropy: any Entropy) {
    (self.loop, self.entropy) = (loop, entropy)
    (cores, pruning) = (CoreFiles(dataFolder: dataFolder), loop.lane(atOnce: 1, waiting: 1))
  }

  private var now: Timestamp { Timestamp(nanoseconds: loop.now.wall) }
  private var corePattern: String {
    String(ProcFile.text("/proc/sys/kernel/core_pattern")?.prefix { $0 != "\n" } ?? "core")
  }

  /// Before a map-server starts.
  func watch(
    _ server: MapServer, named name: String, folder: String, _ plan: inout ChildPlan, _ output: MapServerOutput
  ) {
    let (mark, file) = (String(entropy.u64(), radix: 16), folder + "/measures")
    plan.environment? += ["ATHENA_MESH_CRASH_MARK=" + mark, "ATHENA_MESH_MEASURES=" + file]
    watched[server] = Watched(
      tap: ConsoleTap(shard: name, mark: mark), directory: plan.directory ?? folder, measuresFile: file)
    output.heard = { [weak self] bytes, stream in
      guard let self else { return }
      let time = now
      watched[server]?.tap.read(bytes, stream: stream, at: time)
    }
    writeMeasures()
  }

  func serves(_ server: MapServer) { watched[server]?.tap.isServing = true }
  func killsOnPurpose(_ server: MapServer) { watched[server]?.isKilled = true }

  /// Of a map-server that has crashed and only writes its core.
  func dump(of server: MapServer) -> (signal: Int32, hasBegun: Bool)? {
    guard let entry = watched[server], let signal = entry.tap.fatalSignal else { return nil }
    return (signal, cores.canCollect(from: entry.directory, pattern: corePattern))
  }

  /// Returns whether the crash counts against a character or a script, and so not against the map state.
  func ended(_ server: MapServer, _ exit: MapServerExit, after stop: MapServerStop?) -> Bool {
    guard var ended = watched.removeValue(forKey: server) else { return false }
    linesOfEnded += ended.tap.takeLines(at: now)
    let hung = stop == .silent || stop == .notLinked
    // The kernel kills when memory runs out.
    let isKilledByOthers = exit == .signal(SIGKILL) && stop == nil && !ended.isKilled
    guard hung || isKilledByOthers || exit.isCrash(after: nil) else { return false }
    let crash = ended.tap.crash(at: now) { crash in
      crash.hung = hung
      switch exit {
      case .code(let code): crash.exitCode = Int(code)
      case .signal(SIGKILL): crash.signal = Int(SIGKILL)
      case .signal(let signal):
        crash.signal = Int(signal)
        (crash.core, crash.coreNote) = cores.collect(
          from: ended.directory, process: server.process.rawValue, pattern: corePattern)
        pruning.run({ [cores] in cores.prune() }) { _ in }
      }
    }
    crashed(crash)
    guard measures != nil, crash.wasServing, crash.suspects != nil else { return false }
    excuses = excuses.filter { loop.now.monotonic &- $0.at < Self.excuseTime } + [(server.shard, loop.now.monotonic)]
    return excuses.count { $0.shard == server.shard } <= Self.excuseLimit
  }

  /// Once a second.
  func takeLines() -> [ConsoleEntry] {
    if fault != nil { writeMeasures() }
    defer { linesOfEnded = [] }
    let time = now
    let lines =
      linesOfEnded
      + watched.keys.sorted { $0.process < $1.process }.flatMap { watched[$0]?.tap.takeLines(at: time) ?? [] }
    return lines.sorted { $0.at < $1.at }
  }

  /// On the loop and without a sync, because a standby may be promoted in the next turn.
  private func writeMeasures() {
    fault = nil
    for (server, entry) in watched {
      guard let text = measures?.file(of: entry.tap.shard), text != entry.written else { continue }
      do throws(UVError) {
        try Self.write(text, to: entry.measuresFile)
        watched[server]?.written = text
      } catch {
        fault = Fault(.measuresNotWritten, ["file": entry.measuresFile, "reason": error.message])
      }
    }
  }

  private static func write(_ text: String, to path: String) throws(UVError) {
    guard !text.isEmpty else { return access(path, F_OK) == 0 ? try Files.remove(path) : () }
    let file = try File.open(path + ".new", [.write, .create, .truncate, .noFollow])
    defer { file.close() }
    try file.write(Array(text.utf8), at: 0)
    try Files.rename(path + ".new", to: path)
  }
}

extension MapServerKeeperEffects {
  func findsHanging(_ server: MapServer) -> Bool {
    events.contains(.stopping(server, .silent)) || events.contains(.stopping(server, .notLinked))
  }
}
