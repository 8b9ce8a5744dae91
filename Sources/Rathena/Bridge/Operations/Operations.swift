import RathenaProtocol
import Wire

/// What the bridge does to whole shards: planned moves, takeovers by a standby, drills and a backup's cut.
///
/// It only reads the multiplexer. The caller runs a returned input before anything else.
struct Operations {
  var moves: PlannedMoves = PlannedMoves()
  var takeovers: StandbyTakeovers = StandbyTakeovers()
  private var drill: Drill?
  private var cut: GameCut?

  var isDrilling: Bool { drill != nil }
  var isCutting: Bool { cut != nil }

  // MARK: Moves

  /// - Parameter planned: the target of the shard's move before its map-server ended, which may have completed the move.
  mutating func askForTakeover(
    of reign: Reign, planned: HostID?, _ multiplexer: Multiplexer, _ mesh: any MeshView, _ effects: inout RathenaEffects
  ) -> MultiplexerInput? {
    guard multiplexer.owner(of: reign.shard) == reign, planned == moves.target(of: reign.shard) else { return nil }
    let standbys = multiplexer.standbys(of: reign.shard)
    guard let next = standbys.first(where: { $0 == planned }) ?? standbys.first else { return nil }
    guard mesh.placement(of: reign.shard)?.pin != reign.host || planned != nil || isDrilling else {
      takeovers.askUnlessRestarted(reign.shard, at: mesh.now.monotonic)
      return nil
    }
    takeovers.ask(reign, toYieldTo: next, at: mesh.now.monotonic, &effects)
    return .ending(reign)
  }

  // MARK: Drills

  mutating func beginDrill(_ reign: Reign, _ multiplexer: Multiplexer, now: Now, _ effects: inout RathenaEffects) {
    guard drill == nil, multiplexer.owner(of: reign.shard) == reign else { return }
    drill = Drill(reign, in: multiplexer, now: now)
    effects.send(.kill(reign.shard, reign.epoch), to: reign.host)
    effects.schedule(BridgeTimer.drill.rawValue, for: .bridge, subject: now.monotonic, at: now.monotonic &+ Drill.limit)
  }

  mutating func followDrill(
    _ output: MultiplexerEffects, _ multiplexer: Multiplexer, now: Now, _ events: inout [BridgeEvent]
  ) {
    if drill?.follow(output.entries, in: multiplexer, now: now) == true { endDrill(&events) }
  }

  /// - Parameter start: nil for any drill.
  mutating func endDrill(begunAt start: UInt64? = nil, _ events: inout [BridgeEvent]) {
    guard start == nil || start == drill?.start.monotonic, let drill = drill.take() else { return }
    events.append(.drilled(drill))
  }

  // MARK: Cuts

  mutating func beginCut(
    _ id: UInt64, _ multiplexer: Multiplexer, _ mesh: any MeshView, _ effects: inout RathenaEffects
  )
    -> MultiplexerInput
  {
    cut = GameCut(id: id, multiplexer, mesh, &effects)
    return .sync
  }

  /// False for the marker of another cut.
  mutating func noteMarker(
    of id: UInt64, on stream: StreamID, from host: MeshHost, hasRecords: Bool, _ multiplexer: Multiplexer
  ) -> Bool {
    guard id == cut?.id else { return false }
    cut?.noteMarker(on: stream, of: host, hasRecords: hasRecords, multiplexer)
    return true
  }

  mutating func advanceCut(
    _ multiplexer: Multiplexer, _ streams: HostStreams, _ mesh: any MeshView, _ effects: inout RathenaEffects,
    _ events: inout [BridgeEvent]
  ) -> MultiplexerInput? {
    switch cut?.advance(multiplexer, streams, mesh, &effects) {
    case .sync: return .sync
    case .report(let event): report(event, &effects, &events)
    case nil: break
    }
    return nil
  }

  mutating func endCut(
    _ id: UInt64, isPaused: Bool, _ multiplexer: Multiplexer, _ mesh: any MeshView, _ effects: inout RathenaEffects,
    _ events: inout [BridgeEvent]
  ) {
    guard let cut, cut.id == id else { return }
    report(.ended(isPaused ? .failure(.unlinked) : cut.outcome(multiplexer, mesh)), &effects, &events)
  }

  private mutating func report(_ event: CutEvent, _ effects: inout RathenaEffects, _ events: inout [BridgeEvent]) {
    guard let id = cut?.id else { return }
    events.append(.cut(id, event))
    if case .ended = event { cut.take()?.releaseHosts(&effects) }
  }
}
