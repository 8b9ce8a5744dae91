import EventLoop
import GameFiles
import RathenaMapHost
import RathenaProtocol
import Wire
import WorldData

/// Decides when the template is compared with the tree, and which map-servers are forked from it.
final class TemplateScheduler {
  /// What map-servers are started from now.
  struct Source {
    let edition: UInt32
    let maps: [WorldMap]
    let plan: ReloadPlan?
    let makeStart: (MapServer, MapServerWish) -> MapServerStart
  }

  /// This host may be given a shard at any time, so it keeps its template even without map-servers.
  var mayGetShards: Bool = false
  var hasRoom: Bool = false
  /// Of the active world.
  var hasSeveralShards: Bool = false
  /// `nil` if the settings want none.
  private let template: MapServerTemplate?
  private let preparing: Lane
  /// Their last fork has crashed while it loaded, so they start once without the template.
  private var unforkable: Set<ShardID> = []
  private var isStopping: Bool = false
  private var isInterrupted: Bool = false

  init(_ template: MapServerTemplate?, preparing: Lane) { (self.template, self.preparing) = (template, preparing) }

  var state: StandbyRoom.TemplateState { template?.state ?? .impossible }
  var isLoading: Bool { template?.loading != nil }

  func noteCrashedFork(of shard: ShardID) { unforkable.insert(shard) }
  func stop() { isStopping = true }

  /// No template reads the tree until `resume`. One that has loaded and is idle stays.
  ///
  /// - Parameter isForking: before a fork, the template reloads the databases of earlier deploys.
  func interrupt(isForking: Bool) {
    isInterrupted = true
    if isLoading || isForking { template?.discard() }
  }

  func resume() { isInterrupted = false }

  /// Prepares a map-server's start, and before it the template. Returns false if the lane is full.
  ///
  /// - Parameter hasLoadedServers: they would share nothing with a new template, and one shard's maps may fit beside
  ///   them where all maps do not.
  func prepare(
    _ start: MapServerStart, from source: Source, hasLoadedServers: Bool,
    then done: @escaping (MapServerStart.Outcome?) -> Void
  ) -> Bool {
    let forks: Bool = unforkable.remove(start.server.shard) == nil
    let look: TemplateStart? = forks ? beginLook(source, mayStart: hasRoom || !hasLoadedServers) : nil
    let work: @Sendable () -> (template: TemplateStart.Outcome?, server: MapServerStart.Outcome) = {
      let template = look?.prepare()
      return (template, start.prepare(forks: template?.allowsForks == true))
    }
    return preparing.run(work) { [weak self] outcome in
      if let look, let found = outcome?.template { self?.endLook(look, found) }
      done(outcome?.server)
    }
  }

  /// So that the template follows each deploy, and is there before a shard needs it.
  func keepCurrent(with source: Source, hasMapServers: @autoclosure () -> Bool) {
    guard let template, !isStopping else { return }
    guard mayGetShards || hasMapServers() else { return template.discard() }
    guard template.needsLook(at: source.edition), let look = beginLook(source, mayStart: hasRoom) else { return }
    preparing.run({ look.prepare() }) { [weak self] outcome in
      if let outcome, self?.isStopping == false { self?.endLook(look, outcome) }
    }
  }

  private func endLook(_ look: TemplateStart, _ outcome: TemplateStart.Outcome) {
    if isInterrupted, case .new = outcome {
      look.record.noteEnd(of: look.start.server, obstacle: nil)
      template?.endLook(of: look.start, .postponed)
    } else {
      template?.endLook(of: look.start, outcome)
    }
  }

  private func beginLook(_ source: Source, mayStart: Bool) -> TemplateStart? {
    guard let template, !source.maps.isEmpty else { return nil }
    let server: MapServer = template.beginLook(at: source.edition)
    let wish = MapServerWish(
      shard: server.shard, name: "the world", maps: source.maps.map(\.name.text), isOwner: false, isHeld: false)
    return TemplateStart(
      start: source.makeStart(server, wish), hasShards: hasSeveralShards, plan: source.plan, mayStart: mayStart,
      record: template.record)
  }
}
