import EventLoop
import GameFiles
import Glibc
import NodeRuntime
import RathenaMapHost
import RathenaProtocol
import RathenaTree
import Wire
import WorldData

/// Runs the map-server that loads the game's maps and databases once, and from which this host's others are forked.
/// No map-server depends on it after its fork.
final class MapServerTemplate {
  static let shard: ShardID = ShardID(reserved: "@template")
  /// Between two looks at the tree while there is no template. A start looks at once.
  private static let lookPause: UInt64 = Nanoseconds.seconds(30)
  /// A template that is killed so often while it loads does not fit into the memory, where one shard's maps still may.
  private static let killLimit: Int = 3

  private struct Running {
    let server: MapServer
    let process: MapServerProcess
    let output: MapServerOutput
    var share: ProcessShare
    var isReady: Bool = false
  }

  weak var sql: SQLService?
  weak var witness: MapServerWitness?
  /// `resumeReading` must follow.
  var printed: () -> Void = {}
  /// The template was killed before its waiting forks.
  var wasKilled: () -> Void = {}
  var tell: (SupervisorEvent) -> Void = { _ in }
  let record: TemplateRecord = TemplateRecord()
  private let loop: Loop
  private let place: TemplatePlace
  private let writing: Lane
  private var running: Running?
  /// Map-servers' numbers are far above.
  private var lastNumber: UInt64 = 0
  private var lastLook: (edition: UInt32, at: UInt64)?
  private var killsWhileLoading: Int = 0
  private var toldObstacle: String?
  /// Processes that have not ended yet.
  private var processCount: Int = 0
  private var whenStopped: (() -> Void)?

  init(_ loop: Loop, place: TemplatePlace, writing: Lane) {
    (self.loop, self.place, self.writing) = (loop, place, writing)
    unlink(place.socket)
  }

  var state: StandbyRoom.TemplateState {
    running?.isReady == true ? .ready : toldObstacle == nil ? .missing : .impossible
  }
  /// The one that may still read any file.
  var loading: MapServer? { running.flatMap { $0.isReady ? nil : $0.server } }

  func needsLook(at edition: UInt32) -> Bool {
    guard let lastLook, lastLook.edition == edition else { return true }
    return running == nil && loop.now.monotonic &- lastLook.at >= MapServerTemplate.lookPause
  }

  /// The identity of the next template, if the look finds that one is needed.
  func beginLook(at edition: UInt32) -> MapServer {
    lastLook = (edition, loop.now.monotonic)
    lastNumber += 1
    return MapServer(shard: MapServerTemplate.shard, process: ProcessNumber(lastNumber), port: 0)
  }

  func endLook(of start: MapServerStart, _ outcome: TemplateStart.Outcome) {
    switch outcome {
    case .kept: break
    case .unknown: lastLook = nil
    case .postponed: kill()
    case .none(let obstacle):
      kill()
      report(obstacle)
    case .new(var plan, let folder):
      kill()
      let (server, output) = (start.server, MapServerOutput(folder + "/output", writing))
      witness?.watch(server, named: "template", folder: folder, &plan, output)
      sql?.admit(server, token: start.login.password)
      do throws(UVError) {
        let process = try MapServerProcess(plan, report: nil, output: output, on: loop) {
          self.ended(server, $0, output)
        }
        sql?.started(server, as: process.processID)
        running = Running(
          server: server, process: process, output: output, share: ProcessShare(process: process.processID))
        processCount += 1
        listen(to: output, of: server)
      } catch {
        release(server)
        record.noteEnd(of: server, obstacle: nil)
        report("\(plan.executable): \(error.message)")
      }
    }
  }

  func resumeReading() { running?.output.resume() }

  /// Once a second. The time for which it has waited for a processor or the disk.
  func takeWait(at now: UInt64) -> UInt64 { running?.share.takeWait(at: now) ?? 0 }

  /// Like a standby, it loads at a low priority while no player waits for it.
  func adjustPriority(isAwaited: Bool) {
    let yields: Bool = loading != nil && !isAwaited
    running?.share.yield(yields)
  }

  /// The next start makes a new one.
  func discard() {
    guard let server = running?.server else { return }
    record.noteEnd(of: server, obstacle: nil)
    kill()
  }

  func stop(then done: @escaping () -> Void) {
    discard()
    if processCount == 0 { done() } else { whenStopped = done }
  }

  private func listen(to output: MapServerOutput, of server: MapServer) {
    let (console, began) = (output.heard, loop.now.monotonic)
    output.printed = { [weak self] in self?.printed() }
    output.heard = { [weak self] bytes, stream in
      guard let self, running?.server == server else { return }
      console?(bytes, stream)
      guard running?.isReady == false, RuleText.offset(of: TemplatePlace.readyLine, in: bytes) != nil else { return }
      running?.isReady = true
      (toldObstacle, killsWhileLoading) = (nil, 0)
      tell(.templateLoaded(seconds: (loop.now.monotonic &- began) / 1_000_000_000))
    }
  }

  private func kill() {
    guard let old = running.take() else { return }
    old.process.signal(SIGKILL)
    old.output.cut()
    release(old.server)
  }

  private func release(_ server: MapServer) {
    sql?.dismiss(server)
    // Its end is no crash of the game.
    _ = witness?.ended(server, .code(0), after: nil)
  }

  private func ended(_ server: MapServer, _ exit: ChildExit, _ output: MapServerOutput) {
    processCount -= 1
    if processCount == 0 { whenStopped.take()?() }
    guard let old = running, old.server == server else { return }
    let ending: String = MapServerExit(exit).words
    if !old.isReady, exit == .signal(SIGKILL) { killsWhileLoading += 1 }
    let isKilled: Bool = exit == .signal(SIGKILL) && killsWhileLoading < MapServerTemplate.killLimit
    if old.isReady || isKilled {
      record.noteEnd(of: server, obstacle: nil)
      tell(.templateEnded(ending))
      if !old.isReady { wasKilled() }
    } else {
      let obstacle: String = "the template has ended while it loaded (\(ending); see \(place.folder)/output)"
      // rAthena exits with 1 while its database is away.
      record.noteEnd(of: server, obstacle: exit == .code(1) ? nil : obstacle)
      report(obstacle)
    }
    // Its last words belong in the file.
    (running, output.printed) = (nil, { [unowned output] in output.resume() })
    output.resume()
    release(server)
  }

  private func report(_ obstacle: String) {
    if obstacle != toldObstacle { tell(.noTemplate(obstacle)) }
    toldObstacle = obstacle
  }
}
