import RathenaProtocol
import Wire

/// Decides when the map-servers' output goes to the doors: at once, with a crowd's next batch, or when a full link has room.
struct PlayerOutput {
  private struct Outlet {
    var feed: DoorFeed
    /// Since when due output has been waiting for the link.
    var fullSince: UInt64?
    var recentWait: (length: UInt64, at: UInt64) = (0, 0)
  }

  /// Between two calls of `endBatch`.
  static let batchInterval: UInt64 = batchPeriod / DoorFeed.groups
  private static let batchPeriod: UInt64 = Nanoseconds.milliseconds(50)
  /// Pieces of output in one period from which batches pay off.
  private static let crowd: Int = 200
  /// Bytes under way to one door. A save or a log entry waits behind no more play than this.
  private static let bundleWindow: Int = 256 << 10
  /// Without bundles a crowd needs nearly all of the channel's credit.
  private static let plainWindow: Int = 896 << 10
  /// A shorter wait is a burst, such as a crowd's entry.
  private static let lastingWait: UInt64 = Nanoseconds.milliseconds(500)
  private static let waitMemory: UInt64 = Nanoseconds.seconds(3)

  /// The lengths of the map-server's packets, if they are known.
  var table: FrameTable?
  private var outlets: [Outlet] = []
  private var pieces: (period: UInt64, current: Int, previous: Int) = (0, 0, 0)
  private var hasBatch: Bool = false
  private var group: UInt64 = 0
  private var overrun: Set<PlayerStream> = []

  /// Whether output waits for `endBatch` or for room.
  var isWaiting: Bool { hasBatch || outlets.contains { $0.fullSince != nil } }

  /// For each full link, how long output has waited lately.
  func waits(at now: UInt64) -> [HostID: UInt64] {
    outlets.reduce(into: [:]) { waits, outlet in
      if now &- outlet.recentWait.at < PlayerOutput.waitMemory { waits[outlet.feed.door] = outlet.recentWait.length }
    }
  }

  /// For how long players at this door have had to act less often, or nil. A door cannot slow the players of a more
  /// trusted one.
  func slowdown(of door: HostID, _ mesh: any MeshView) -> UInt64? {
    outlets.lazy.compactMap { outlet -> UInt64? in
      guard let since = outlet.fullSince, mesh.now.monotonic &- since >= PlayerOutput.lastingWait,
        mesh.isAlive(outlet.feed.door), mesh.host(outlet.feed.door).trustClass <= mesh.host(door).trustClass
      else { return nil }
      return mesh.now.monotonic &- since &- PlayerOutput.lastingWait
    }.max()
  }

  mutating func append(_ output: UnsafeRawBufferPointer, to stream: PlayerStream, at now: UInt64) {
    guard !output.isEmpty else { return }
    let period = now / PlayerOutput.batchPeriod
    if period != pieces.period { pieces = (period, 0, period == pieces.period &+ 1 ? pieces.current : 0) }
    pieces.current += 1
    let isCrowded = max(pieces.current, pieces.previous) >= PlayerOutput.crowd
    hasBatch = hasBatch || isCrowded
    let index = outlet(of: stream.door)
    if !outlets[index].feed.append(output, to: stream.number, table: table, mayWait: isCrowded) {
      overrun.insert(stream)
    }
  }

  mutating func noteInput(on stream: PlayerStream) {
    outlets[outlet(of: stream.door)].feed.noteInput(on: stream.number)
  }

  mutating func end(_ stream: PlayerStream, isForced: Bool, _ effects: inout RathenaEffects) {
    outlets[outlet(of: stream.door)].feed.end(stream.number, isForced: isForced, &effects)
  }

  mutating func remove(_ stream: PlayerStream) { outlets[outlet(of: stream.door)].feed.remove(stream.number) }

  /// The door forgets its packet slots too.
  mutating func linkDown(_ door: HostID) { outlets.removeAll { $0.feed.door == door } }

  mutating func endBatch() {
    (hasBatch, group) = (false, (group + 1) % DoorFeed.groups)
    for index in outlets.indices where outlets[index].feed.endBatch(of: group) { hasBatch = true }
  }

  /// The streams that have more output than may wait.
  mutating func takeOverrun() -> [PlayerStream] {
    guard !overrun.isEmpty else { return [] }
    defer { overrun = [] }
    return overrun.sorted()
  }

  mutating func send(_ mesh: any MeshView, _ effects: inout RathenaEffects) {
    for index in outlets.indices {
      if outlets[index].feed.hasDueOutput { PlayerOutput.send(&outlets[index].feed, table: table, mesh, &effects) }
      guard outlets[index].feed.hasDueOutput else {
        outlets[index].fullSince = nil
        continue
      }
      let (now, recent) = (mesh.now.monotonic, outlets[index].recentWait)
      let since = outlets[index].fullSince ?? now
      outlets[index].fullSince = since
      if now &- since >= recent.length || now &- recent.at >= PlayerOutput.waitMemory {
        outlets[index].recentWait = (now &- since, now)
      }
    }
  }

  private static func send(
    _ feed: inout DoorFeed, table: FrameTable?, _ mesh: any MeshView, _ effects: inout RathenaEffects
  ) {
    guard feed.door != mesh.ownHost else { return feed.send(room: .max, inBundles: false, &effects) }
    let window = table == nil ? plainWindow : bundleWindow
    feed.send(room: window - mesh.playUnderWay(to: feed.door), inBundles: table != nil, &effects)
  }

  /// Doors are few, so a search is quicker than a hash.
  private mutating func outlet(of door: HostID) -> Int {
    for index in outlets.indices where outlets[index].feed.door == door { return index }
    outlets.append(Outlet(feed: DoorFeed(door: door)))
    return outlets.count - 1
  }
}
