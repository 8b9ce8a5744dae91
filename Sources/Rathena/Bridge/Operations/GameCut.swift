import RathenaFirewall
package import RathenaProtocol
package import Wire

package enum CutFailure: Error, Hashable, Sendable {
  case underWay
  /// This bridge does not serve, or has lost the char-server.
  case unlinked
  case tooSlow
}

/// What belongs to the database as it was during a cut.
package struct CutContent: Sendable {
  package struct Shard: Hashable, Sendable {
    package let reign: Reign
    /// Its owner has set the map records aside. False until a map-server has committed any.
    package let hasRecords: Bool
    package let authorClass: UInt8
    package let isDistrusted: Bool
  }

  /// Those that have stood still from their marker to the end.
  package fileprivate(set) var shards: [Shard]
  package let variables: [SavedGame.Variable]
  /// An entry of `variables` can hold many.
  package let variableCount: Int
  package fileprivate(set) var answers: [KeptAnswer]
  /// How many accounts and guilds have kept saves, which the database lacks.
  package let keptOwners: Int
  fileprivate var shardsWithKeptItems: Set<ShardID>

  /// The records to back up. While a list of items is not written, the database may still have what a player has dropped.
  package func consistentRecords(_ records: [MapRecordChange], of shard: ShardID) -> [MapRecordChange] {
    shardsWithKeptItems.contains(shard) ? records.compactMap(\.withoutDroppedItems) : records
  }
}

package enum CutEvent: Sendable {
  /// New turns of scripts' SQL are to wait until the end.
  case began
  /// The database matches these shards now. `hasMailInFlight`: a mail's content is in neither.
  case ready(shards: [ShardID], hasMailInFlight: Bool)
  case ended(Result<CutContent, CutFailure>)
}

/// Brings the database and the shards' map state to one moment, for a backup (`docs/design/home.md`).
///
/// Each owner puts a marker among its shard's messages, and holds back what follows. Once the char-server has written
/// everything before the markers, the database stays at that moment until the cut ends.
struct GameCut {
  enum Action {
    /// The multiplexer is to get `MultiplexerInput.sync`. A new cut needs that too.
    case sync
    case report(CutEvent)
  }

  private enum Phase {
    /// Merged saves are written while nothing waits yet.
    case flushing
    case pausingSQL(until: UInt64)
    case marking(until: UInt64)
    case draining
    case ready(CutContent)
  }

  private struct Mark {
    let shard: CutContent.Shard
    let stream: StreamID
    let handled: UInt64
  }

  private static let flushLimit: UInt64 = Nanoseconds.seconds(30)
  /// A running turn ends, and the extension commits what the script has done with the answer.
  private static let sqlLead: UInt64 = Nanoseconds.milliseconds(300)
  private static let markLimit: UInt64 = Nanoseconds.seconds(3)

  let id: UInt64
  private let connection: UInt32?
  private var phase: Phase = .flushing
  private var deadline: UInt64 = 0
  private var asked: [StreamID: HostID] = [:]
  private var marks: [StreamID: Mark] = [:]

  init(id: UInt64, _ multiplexer: Multiplexer, _ mesh: any MeshView, _ effects: inout RathenaEffects) {
    (self.id, connection) = (id, multiplexer.scene.backend.upstream.link.connection)
    deadline = wake(after: GameCut.flushLimit, mesh, &effects)
  }

  /// After each input of the multiplexer, each marker and each timer.
  mutating func advance(
    _ multiplexer: Multiplexer, _ streams: HostStreams, _ mesh: any MeshView, _ effects: inout RathenaEffects
  ) -> Action? {
    let (now, isSynced) = (mesh.now.monotonic, multiplexer.scene.backend.upstream.isSynced)
    if let failure = failure(multiplexer, at: now) { return .report(.ended(.failure(failure))) }
    switch phase {
    // The second sync then covers the marks of all attachments so far, on which `home undo` relies.
    case .flushing where isSynced && multiplexer.scene.backend.upstream.paid.escrowTicket == nil:
      phase = .pausingSQL(until: wake(after: GameCut.sqlLead, mesh, &effects))
      deadline = wake(after: CutLimits.bridge, mesh, &effects)
      return .report(.began)
    case .pausingSQL(let until) where now >= until:
      askForMarkers(multiplexer, streams, &effects)
      phase = .marking(until: wake(after: GameCut.markLimit, mesh, &effects))
      return advance(multiplexer, streams, mesh, &effects)
    // A claim changes the database by itself, and marked shards begin no further one.
    case .marking(let until) where marks.count == asked.count && multiplexer.guards.paid.claims.isIdle || now >= until:
      phase = .draining
      return .sync
    case .draining where isSynced:
      let shelf: VariableShelf = multiplexer.scene.relay.variables.shelf
      let content = CutContent(
        shards: standing(multiplexer), variables: shelf.entries.compactMap(\.saved), variableCount: shelf.count,
        answers: multiplexer.scene.backend.upstream.paid.kept,
        keptOwners: Set(multiplexer.keptSaves.map(\.owner)).count, shardsWithKeptItems: multiplexer.shardsWithKeptItems)
      phase = .ready(content)
      let reigns = content.shards.map(\.reign)
      return .report(.ready(shards: reigns.map(\.shard), hasMailInFlight: multiplexer.hasMailInFlight(in: reigns)))
    default: return nil
    }
  }

  mutating func noteMarker(on stream: StreamID, of host: MeshHost, hasRecords: Bool, _ multiplexer: Multiplexer) {
    let backend = multiplexer.scene.backend
    guard case .marking = phase, asked[stream] != nil, marks[stream] == nil, let reign = backend.servers[stream]?.reign
    else { return }
    let shard = CutContent.Shard(
      reign: reign, hasRecords: hasRecords, authorClass: host.trustClass,
      isDistrusted: multiplexer.firewall.quarantined[host.id] != nil)
    marks[stream] = Mark(shard: shard, stream: stream, handled: backend.shards[reign.shard].handled)
  }

  /// What the caller has, if it has fixed its view of the database since `ready`.
  func outcome(_ multiplexer: Multiplexer, _ mesh: any MeshView) -> Result<CutContent, CutFailure> {
    if let failure = failure(multiplexer, at: mesh.now.monotonic) { return .failure(failure) }
    guard case .ready(var content) = phase else { return .failure(.tooSlow) }
    // A shard that has not stood still may have saved an answer's value into the caller's view.
    content.answers.removeAll { multiplexer.scene.backend.upstream.paid[$0.number] == nil }
    content.shards = standing(multiplexer)
    content.shardsWithKeptItems.formUnion(multiplexer.shardsWithKeptItems)
    return .success(content)
  }

  func releaseHosts(_ effects: inout RathenaEffects) {
    for host in Set(asked.values).sorted() { effects.send(.endCut(id), to: host) }
  }

  private func failure(_ multiplexer: Multiplexer, at now: UInt64) -> CutFailure? {
    let isLinked =
      multiplexer.isActive && multiplexer.isLinked && multiplexer.scene.backend.upstream.link.connection == connection
    return !isLinked ? .unlinked : now >= deadline ? .tooSlow : nil
  }

  private mutating func askForMarkers(
    _ multiplexer: Multiplexer, _ streams: HostStreams, _ effects: inout RathenaEffects
  ) {
    for stream in multiplexer.scene.backend.servers.serving {
      guard let origin = streams[stream] else { continue }
      asked[stream] = origin.host
      effects.send(.mark(stream: origin.number, cut: id), to: origin.host)
    }
  }

  /// A shard that has failed over, or has sent a frame after its marker, may be ahead of its records.
  private func standing(_ multiplexer: Multiplexer) -> [CutContent.Shard] {
    marks.values.filter { mark in
      let entry = multiplexer.scene.backend.shards[mark.shard.reign.shard]
      return entry.owner == mark.shard.reign && entry.serving == mark.stream && entry.handled == mark.handled
        && !entry.isFull
    }.map(\.shard).sorted { $0.reign.shard < $1.reign.shard }
  }

  private func wake(after span: UInt64, _ mesh: any MeshView, _ effects: inout RathenaEffects) -> UInt64 {
    effects.schedule(BridgeTimer.cut.rawValue, for: .bridge, at: mesh.now.monotonic &+ span)
    return mesh.now.monotonic &+ span
  }
}
