package import RathenaProtocol
import ScriptPermits
package import Wire

/// The char-links of this host's map-servers, and the saves that wait for the char-server. Each map-server speaks with a
/// `HostLink`; what it has to say goes to the bridge.
///
/// A frame goes out only while its shard may act. The bytes of a map-server whose shard is held wait here, until `end`.
package struct MapServerLinks {
  /// One map-server for each shard, and links of theirs that are just being replaced.
  package static let limit: Int = 1_024

  struct Entry {
    var link: HostLink
    var extensionLink: ExtensionLink = ExtensionLink()
    var refunds: HostRefunds = HostRefunds()
    let process: ProcessNumber
    /// Of its stream at the bridge.
    let number: UInt32
    /// Came while its shard was held. The shell stops reading then, so that this is one read or two.
    var waiting: [[UInt8]] = []
    /// The bridge has said that the shard's map state cannot be relied on.
    var isDistrusted: Bool = false
    /// Of the shard's last map-server, if the bridge knows it.
    var authorClass: UInt8?
    var restore: MapState.Restore?
    /// What the extension gets after the restore.
    var afterRestore: [UInt8] = []
  }

  /// What this host has of a shard.
  struct Seat: Hashable {
    var reign: Reign
    /// The register names it, and all promises are there.
    var mayAct: Bool = false
    /// Last number that a frame of this reign got from a map-server that has gone: the next one goes on from there.
    var sequence: UInt64 = 0
    /// Its map-server has ended, and no other one has linked. A bridge hears it behind the saves that are left.
    var isGone: Bool = false
  }

  var events: [MapHostEvent] = []
  /// See `HostLinkEffects.abandoned`. The owner of this type empties the list.
  var abandoned: [(account: UInt32, shard: ShardID)] = []
  var hasPrivateDatabase: Bool = false
  var limits: HostQueueLimits = HostQueueLimits() { didSet { outbox.slice = limits.resentAtOnce } }
  /// During a fresh start, the shards whose earlier state is gone.
  private(set) var erased: Set<ShardID>?
  /// What a fresh start takes from a backup, until the shard's first map-server has it.
  var restored: [ShardID: SavedGame.Shard] = [:]
  package private(set) var outbox: SaveOutbox = SaveOutbox()
  private let host: HostID
  var entries: [PlainConnectionID: Entry] = [:]
  private(set) var seats: [ShardID: Seat] = [:]
  /// One for each seat.
  var states: [ShardID: MapState] = [:]
  /// Shards that this host owns, and whose journal it is still reading.
  private var replays: [ShardID: (reign: Reign, replay: MapJournal.Replay)] = [:]
  private var outlet: BridgeOutlet = BridgeOutlet()
  private var carried: CarriedSessions = CarriedSessions()
  /// What the latest login of a map-server has said.
  package private(set) var extensionState: ExtensionState?
  package private(set) var isBridgeThere: Bool = false
  /// Of map-servers that have lost their link, and may make a new one.
  var unlinked: [ShardID: (process: ProcessNumber, link: HostLink)] = [:]
  private var dialect: LinkDialect = .stock
  var permits: PermitTable?
  private var templates: Set<LinkMapName> = []
  var joining: Joining = Joining()
  private var lastNumber: UInt32 = 0
  private var isEnding: Bool = false
  private var isGameStopped: Bool = false
  /// The outbox has more to send than fits into one turn.
  private var hasMoreSaves: Bool = false
  /// A replay or a restore has further slices, and no timer for them yet.
  private var hasMoreSlices: Bool = false
  /// Everything but what open links have received, which they count themselves.
  private var counted: FrameCounts = FrameCounts()

  init(host: HostID) { self.host = host }

  package var sights: [LinkSight] {
    entries.sorted { ($0.value.link.reign.shard, $0.key) < ($1.value.link.reign.shard, $1.key) }.map(\.value).map {
      LinkSight(
        reign: $0.link.reign, state: $0.link.state, isOwner: seats[$0.link.reign.shard] != nil,
        users: $0.link.userCount, counters: $0.link.counters, answeredPings: $0.link.answeredPings)
    }
  }

  package func hasUser(_ account: UInt32) -> Bool { entries.values.contains { $0.link.users.contains(account) } }

  /// Includes links that have ended.
  package var frameCounts: FrameCounts { entries.values.reduce(into: counted) { $0.add($1.link.frameCounts) } }

  /// Nil unless this host owns the shard.
  package func mapState(of shard: ShardID, now: Now) -> MapStateSight? { states[shard]?.sight(now: now) }

  /// Reigns of this host without a linked map-server.
  package var unserved: [Reign] {
    let served = Set(entries.values.filter { $0.link.state != .gone }.map(\.link.reign.shard) + joining.joins.map(\.shard))
    return seats.values.map(\.reign).filter { !served.contains($0.shard) }.sorted { $0.shard < $1.shard }
  }

  // MARK: Map-servers

  mutating func use(_ dialect: LinkDialect) {
    self.dialect = dialect
    for id in entries.keys.sorted() { entries[id]?.link.dialect = dialect }
  }

  mutating func use(templates: Set<LinkMapName>) {
    self.templates = templates
    for id in entries.keys.sorted() { entries[id]?.link.templates = templates }
  }

  mutating func open(
    _ id: PlainConnectionID, _ shard: ShardID, _ process: ProcessNumber, _ mesh: any MeshView,
    _ effects: inout RathenaEffects
  ) {
    guard entries.count < MapServerLinks.limit, entries[id] == nil else {
      effects.actions.append(.close(id))
      return
    }
    lastNumber &+= 1
    seats[shard]?.isGone = false
    // A standby speaks for the reign that this host would have; the bridge lets it in when there is one.
    let reign = seats[shard]?.reign ?? Reign(shard: shard, host: host, epoch: .none)
    let sequence = links(of: shard).compactMap { entries[$0]?.link }.filter { $0.reign == reign }.map(\.sequence).max()
    var link = HostLink(reign: reign, after: max(sequence ?? 0, seats[shard]?.sequence ?? 0))
    (link.dialect, link.templates) = (dialect, templates)
    if let left = unlinked.removeValue(forKey: shard), left.process == process { link.succeed(left.link) }
    entries[id] = Entry(link: link, process: process, number: lastNumber)
    if isBridgeThere { openStream(id, mesh, &effects) }
  }

  /// False when the connection is no char-link.
  mutating func handle(
    _ input: SocketInput, on id: PlainConnectionID, _ mesh: any MeshView, _ effects: inout RathenaEffects
  ) -> Bool {
    guard entries.keys.contains(id) else { return false }
    switch input {
    case .received(let bytes) where mayPass(id) && entries[id]?.waiting.isEmpty == true: read(bytes, id, mesh, &effects)
    case .received(let bytes):
      if entries[id]?.waiting.isEmpty ?? false { effects.actions.append(.read(id, false)) }
      entries[id]?.waiting.append([UInt8](bytes))
    case .closed: close(id, mesh, &effects)
    case .opened: break
    }
    return true
  }

  private mutating func read(
    _ bytes: UnsafeRawBufferPointer, _ id: PlainConnectionID, _ mesh: any MeshView, _ effects: inout RathenaEffects
  ) {
    guard let shard = entries[id]?.link.reign.shard else { return }
    for output in entries[id]?.extensionLink.receive(bytes) ?? [] {
      switch output {
      case .announced(let state):
        extensionState = state
        guard state != .active else {
          describeLog(of: id, &effects)
          continue
        }
        events.append(.mapState(shard, .refused(state)))
        effects.actions.append(.close(id))
      case .batch(let received):
        guard let batch = refundRequests(in: received, id, mesh, &effects) else { continue }
        batch.link.withUnsafeBytes { handle(.mapServer($0), id, batch: batch, mesh, &effects) }
      case .restored(let applied, let dropped, let microseconds):
        states[shard]?.noteRestored(applied: applied, dropped: dropped, microseconds: microseconds, now: mesh.now)
      case .report(let text): states[shard]?.noteReport(text)
      case .reloaded(let answer): events.append(.reloaded(shard, answer))
      case .fault(let error):
        events.append(.mapState(shard, .fault(error)))
        effects.actions.append(.close(id))
      }
    }
    takeEvents(of: shard)
  }

  /// Returns the batch that counts now, or nil while it waits for its refunds.
  private mutating func refundRequests(
    in batch: ExtensionLink.Batch, _ id: PlainConnectionID, _ mesh: any MeshView, _ effects: inout RathenaEffects
  ) -> ExtensionLink.Batch? {
    let isAlone: Bool = entries[id]?.link.state == .serving && entries[id]?.link.bridge != .there
    guard isAlone && !batch.relays.isEmpty || entries[id]?.refunds.isIdle == false, let link = entries[id]?.link,
      let refunds = entries[id]?.refunds.receive(batch, on: link, now: mesh.now)
    else { return batch }
    for refund in refunds {
      counted.toMapServer[refund.command, default: 0] &+= 1
      write(.relay(refund.message), to: id, &effects)
    }
    if !refunds.isEmpty { handle(.probe, id, mesh, &effects) }
    return entries[id]?.refunds.takeBatch()
  }

  private mutating func close(_ id: PlainConnectionID, _ mesh: any MeshView, _ effects: inout RathenaEffects) {
    guard let number = entries[id]?.number, let shard = entries[id]?.link.reign.shard else { return }
    if let link = entries[id]?.link, link.isResending { handle(.stopped(link.reign), mesh, &effects) }
    handle(.mapServerClosed, id, mesh, &effects)
    if let entry = entries[id], seats[shard]?.isGone == false {
      unlinked[shard] = (entry.process, entry.link)
    }
    if let counts = entries[id]?.link.frameCounts { counted.add(counts) }
    if let link = entries.removeValue(forKey: id)?.link, let seat = seats[shard], seat.reign == link.reign {
      seats[shard]?.sequence = max(seat.sequence, link.sequence)
    }
    if isBridgeThere { send(.close(stream: number), of: shard, &effects) }
  }

  mutating func mapServerEnded(
    _ shard: ShardID, hasCrashed: Bool, _ mesh: any MeshView, _ effects: inout RathenaEffects
  ) {
    guard let reign = seats[shard]?.reign else { return }
    states[shard]?.mapServerEnded(hasCrashed: hasCrashed, now: mesh.now, &effects)
    if isGameStopped { states[shard]?.forgetCharacters(now: mesh.now, &effects) }
    handle(.ended(reign), mesh, &effects)
    seats[shard]?.isGone = true
    unlinked[shard] = nil
    if isBridgeThere, !outbox.handsIn(reign) { send(.gone(shard, reign.epoch), of: shard, &effects) }
  }

  /// A stop waits until each owner has reported the end of its map-server, so an owner without one reports too.
  mutating func noteGame(isStopped: Bool, _ mesh: any MeshView, _ effects: inout RathenaEffects) {
    let hasJustStopped: Bool = isStopped && !isGameStopped
    isGameStopped = isStopped
    guard isStopped else { return }
    for (shard, seat) in seats.sorted(by: { $0.key < $1.key }) where hasJustStopped || !seat.isGone {
      if links(of: shard).isEmpty, unlinked[shard] == nil { mapServerEnded(shard, hasCrashed: false, mesh, &effects) }
    }
  }

  /// A standby speaks of nobody; who serves does so while its shard may act, and its log keeps up.
  private func mayPass(_ id: PlainConnectionID) -> Bool {
    guard entries[id]?.link.state == .serving, let shard = entries[id]?.link.reign.shard else { return true }
    if isEnding { return seats[shard] != nil }
    return seats[shard]?.mayAct ?? false && !outlet.isFull(shard, limit: limits.waitingForLog)
  }

  /// Tells the shard's extension which player connects from an alias.
  func tell(address: UInt32, of alias: AddressAlias, to shard: ShardID, _ effects: inout RathenaEffects) {
    for id in links(of: shard) where entries[id]?.link.state == .serving {
      effects.write(ExtensionMessage.address(alias: alias.endpoint.ipv4, real: address), to: id)
    }
  }

  /// Without an answer, the node replaces the map-server.
  func send(_ request: ReloadRequest, to shard: ShardID, _ effects: inout RathenaEffects) {
    guard let message = request.relayed else { return }
    for id in links(of: shard) where entries[id]?.link.state == .serving {
      effects.write(ExtensionMessage.relay(message), to: id)
    }
  }

  // MARK: Shards

  /// Nil ends the fresh start.
  mutating func startFresh(from game: SavedGame?) {
    erased = game == nil ? nil : []
    restored = Dictionary((game?.shards ?? []).map { ($0.id, $0) }) { first, _ in first }
  }

  /// This host owns the shard in this reign and may act.
  mutating func begin(_ reign: Reign, _ mesh: any MeshView, _ effects: inout RathenaEffects) {
    let shard = reign.shard
    var replayed: (journal: MapJournal, recovery: MapJournal.Recovery)?
    if states[shard] == nil, erased?.contains(shard) ?? true {
      replayed = advanceReplay(for: reign, mesh)
      guard replayed != nil else { return }
    }
    seats[shard] = Seat(reign: reign, mayAct: true)
    if let replayed {
      states[shard] = MapState(reign)
      for save in states[shard]?.recover(replayed.journal, replayed.recovery, mesh, &effects) ?? [] {
        save.key.withUnsafeBytes { key in
          save.value.withUnsafeBytes { handle(.logged(shard, key: key, value: $0), mesh, &effects) }
        }
      }
    } else if states[shard] != nil {
      rewrite(shard, mesh, &effects)
    } else {
      erased?.insert(shard)
      states[shard] = MapState(reign)
      MapState.erase(shard, mesh, &effects)
      if let saved = restored[shard] { states[shard]?.adopt(saved.records, now: mesh.now, &effects) }
    }
    for id in links(of: shard) { handle(.reign(reign), id, mesh, &effects) }
    handle(.owner(reign), mesh, &effects)
    resume(shard, mesh, &effects)
  }

  /// Nil while slices remain.
  private mutating func advanceReplay(for reign: Reign, _ mesh: any MeshView)
    -> (journal: MapJournal, recovery: MapJournal.Recovery)?
  {
    var replay =
      replays.removeValue(forKey: reign.shard).flatMap { $0.reign == reign ? $0.replay : nil }
      ?? MapJournal.Replay(mesh.entries(of: reign.shard, prefix: JournalEntry.prefix))
    replay.advance()
    if let result = replay.result { return result }
    (replays[reign.shard], hasMoreSlices) = ((reign, replay), true)
    return nil
  }

  mutating func takeWishForSlices() -> Bool {
    defer { hasMoreSlices = false }
    return hasMoreSlices
  }

  /// One slice of each replay and restore. The replay of a paused shard goes on with its next `begin`.
  mutating func advanceSlices(_ mesh: any MeshView, _ effects: inout RathenaEffects) {
    for reign in replays.values.map(\.reign).sorted(by: { $0.shard < $1.shard }) where mesh.mayAct(for: reign.shard) {
      begin(reign, mesh, &effects)
    }
    for id in entries.keys.sorted() { advanceRestore(id, mesh, &effects) }
  }

  /// The shard's log may lack the latest writes.
  mutating func rewrite(_ shard: ShardID, _ mesh: any MeshView, _ effects: inout RathenaEffects) {
    if let reign = seats[shard]?.reign { states[shard]?.rewrite(in: reign, now: mesh.now, &effects) }
  }

  mutating func hold(_ shard: ShardID) { seats[shard]?.mayAct = false }

  mutating func resume(_ shard: ShardID, _ mesh: any MeshView, _ effects: inout RathenaEffects) {
    seats[shard]?.mayAct = true
    readWaiting(of: shard, mesh, &effects)
  }

  private mutating func readWaiting(of shard: ShardID, _ mesh: any MeshView, _ effects: inout RathenaEffects) {
    guard seats[shard] != nil else { return }
    for id in links(of: shard) where mayPass(id) {
      guard let waiting = entries[id]?.waiting, !waiting.isEmpty else { continue }
      entries[id]?.waiting = []
      for bytes in waiting { bytes.withUnsafeBytes { read($0, id, mesh, &effects) } }
      effects.actions.append(.read(id, true))
    }
  }

  /// The map-servers are about to stop. The last saves of a paused shard are read now, and wait for its log instead.
  mutating func end(_ mesh: any MeshView, _ effects: inout RathenaEffects) {
    isEnding = true
    for shard in seats.keys.sorted() { readWaiting(of: shard, mesh, &effects) }
  }

  /// Another host has the shard: whoever played for it here has no say any more.
  mutating func lose(_ shard: ShardID, _ mesh: any MeshView, _ effects: inout RathenaEffects) {
    replays[shard] = nil
    guard seats.removeValue(forKey: shard) != nil else { return }
    (unlinked[shard], states[shard]) = (nil, nil)
    joining.marked = joining.marked.filter { $0.heir != shard }
    outlet.abandon(shard, into: &effects)
    handle(.lost(shard), mesh, &effects)
    for id in links(of: shard) {
      entries[id]?.waiting = []
      entries[id]?.restore = nil
      if entries[id]?.link.state == .serving { effects.actions.append(.close(id)) }
    }
  }

  /// The shard's replicas have everything up to the barrier. Nil: the log has refused a write.
  mutating func logged(
    _ shard: ShardID, through barrier: UInt64?, _ mesh: any MeshView, _ effects: inout RathenaEffects
  ) {
    guard let wasLogged = states[shard]?.isLogged else { return }
    if let barrier { states[shard]?.acknowledge(barrier, now: mesh.now) } else { states[shard]?.writeFailed(&effects) }
    // Characters matter more than map state, so their saves go on. The bridge hears first that the state is outdated.
    if states[shard]?.isLogged != wasLogged { for id in links(of: shard) { describeLog(of: id, &effects) } }
    outlet.release(shard, through: barrier ?? .max, into: &effects)
    takeEvents(of: shard)
    readWaiting(of: shard, mesh, &effects)
  }

  mutating func takeEvents(of shard: ShardID) {
    guard let taken = states[shard]?.events, !taken.isEmpty else { return }
    events += taken.map { .mapState(shard, $0) }
    states[shard]?.events = []
  }

  /// Shards that this host could serve at once.
  var loaded: Set<ShardID> {
    Set(entries.values.lazy.filter { $0.link.state == .standby || $0.link.state == .serving }.map(\.link.reign.shard))
  }

  /// Its map-server is in, and may act.
  func serves(_ shard: ShardID) -> Bool {
    seats[shard]?.mayAct ?? false && servingProcess(of: shard) != nil
  }

  func servingProcess(of shard: ShardID) -> ProcessNumber? {
    entries.values.lazy.filter { $0.link.reign.shard == shard && $0.link.state == .serving }.map(\.process).max()
  }

  /// Nil unless a map-server serves the shard, and its link is being read.
  func pings(of shard: ShardID) -> PingCount? {
    guard
      let id = entries.keys.filter({ entries[$0]?.link.reign.shard == shard && entries[$0]?.link.state == .serving })
        .max(),
      mayPass(id), let link = entries[id]?.link
    else { return nil }
    return PingCount(link: id, sent: link.pings, answered: link.answeredPings)
  }

  func isCrowded(_ shard: ShardID) -> Bool {
    entries.values.contains { $0.link.reign.shard == shard && $0.link.isCrowded }
  }

  /// The shard's map-server has lost its link with players inside. It saves those who quit only over its next link.
  func hasUnlinkedPlayers(_ shard: ShardID) -> Bool {
    unlinked[shard]?.link.userCount ?? 0 > 0 && links(of: shard).isEmpty
  }

  /// Those that serve are asked for a sign of life. A frozen one is not: it would have a heap to answer.
  mutating func ping(_ mesh: any MeshView, _ effects: inout RathenaEffects, as input: HostLinkInput = .ping) {
    for id in entries.keys.sorted() where mayPass(id) { handle(input, id, mesh, &effects) }
    for shard in seats.keys.sorted() where seats[shard]?.mayAct == true { states[shard]?.tick(now: mesh.now, &effects) }
  }

  func links(of shard: ShardID) -> [PlainConnectionID] {
    entries.keys.filter { entries[$0]?.link.reign.shard == shard }.sorted()
  }

  // MARK: The bridge

  mutating func bridgeOpened(_ bridge: HostID, _ mesh: any MeshView, _ effects: inout RathenaEffects) {
    guard !isBridgeThere else { return }
    isBridgeThere = true
    outlet.reset(isRemote: bridge != host)
    effects.sendToBridge(.begin)
    handle(.bridgeOpened, mesh, &effects)
    for id in entries.keys.sorted() { openStream(id, mesh, &effects) }
  }

  mutating func bridgeClosed(_ mesh: any MeshView, _ effects: inout RathenaEffects) {
    guard isBridgeThere else { return }
    isBridgeThere = false
    outlet.reset()
    for id in entries.keys.sorted() { handle(.bridgeClosed, id, mesh, &effects) }
    handle(.bridgeClosed, mesh, &effects)
    for shard in seats.keys.sorted() { readWaiting(of: shard, mesh, &effects) }
  }

  private mutating func openStream(_ id: PlainConnectionID, _ mesh: any MeshView, _ effects: inout RathenaEffects) {
    guard let (reign, process, number) = entries[id].map({ ($0.link.reign, $0.process, $0.number) }),
      entries[id]?.link.state != .gone
    else { return }
    effects.sendToBridge(.open(stream: number, reign.shard, reign.epoch, process))
    describeLog(of: id, &effects)
    handle(.bridgeOpened, id, mesh, &effects)
  }

  /// The bridge admits no map-server before it has heard this.
  private mutating func describeLog(of id: PlainConnectionID, _ effects: inout RathenaEffects) {
    guard isBridgeThere, let entry = entries[id], entry.extensionLink.isAnnounced else { return }
    if entry.link.state != .serving, joining.joins.contains(where: { $0.heir == entry.link.reign.shard }) {
      joining.withheld.insert(id)
    } else {
      sendLogState(of: entry, &effects)
    }
  }

  func sendLogState(of entry: Entry, _ effects: inout RathenaEffects) {
    effects.sendToBridge(.extended(stream: entry.number, isLogged: states[entry.link.reign.shard]?.isLogged ?? true))
  }

  private mutating func send(_ message: CharLinkMessage.FromHost, of shard: ShardID, _ effects: inout RathenaEffects) {
    outlet.send(message, of: shard, after: states[shard]?.barrier, into: &effects)
  }

  /// Sets the shard's records aside, and holds back what its map-server says from now on. False unless the bridge will
  /// have every save that belongs to those records.
  mutating func mark(_ stream: UInt32, cut: UInt64, _ effects: inout RathenaEffects) -> Bool {
    guard let entry = connection(stream).flatMap({ entries[$0] }), entry.link.bridge == .there else { return false }
    let shard = entry.link.reign.shard
    guard entry.link.state == .serving, seats[shard]?.mayAct == true, !outlet.isHeld(shard),
      states[shard]?.isRestored(into: entry.process) == true
    else { return false }
    let records = states[shard]?.records
    if let records { events.append(.marked(shard, cut: cut, records: records)) }
    send(.marker(stream: stream, cut: cut, hasRecords: records != nil), of: shard, &effects)
    outlet.hold(shard, for: cut)
    return true
  }

  mutating func endCut(_ cut: UInt64, _ mesh: any MeshView, _ effects: inout RathenaEffects) {
    for shard in outlet.endHolds(for: cut) {
      outlet.release(shard, through: states[shard]?.acknowledged ?? .max, into: &effects)
      readWaiting(of: shard, mesh, &effects)
    }
  }

  mutating func receive(_ message: CharLinkMessage.FromBridge, _ mesh: any MeshView, _ effects: inout RathenaEffects) {
    switch message {
    case .frame(let stream, let bytes):
      guard let id = connection(stream) else { return }
      forgetMail(answeredBy: bytes, on: id, mesh, &effects)
      handle(.bridge(bytes), id, mesh, &effects)
    case .comeAlong(let stream, let save):
      if let id = connection(stream) { handle(.comeAlong(save), id, mesh, &effects) }
    case .taken(let reign, let sequence, let targets):
      for id in links(of: reign.shard) where entries[id]?.link.reign == reign {
        handle(.taken(sequence), id, mesh, &effects)
      }
      handle(.taken(reign, sequence: sequence, except: targets), mesh, &effects)
    case .close(let stream, let isOutdated):
      guard let id = connection(stream) else { return }
      effects.actions.append(isOutdated ? .outdated(id) : .close(id))
    case .relay(let stream, let message) where message.topic == RelayTopic.stateAuthor.rawValue:
      if let id = connection(stream) { entries[id]?.authorClass = message.trustClass }
    case .relay(let stream, let message):
      guard let id = connection(stream), entries[id]?.link.state == .serving else { return }
      KeptAnswer.frame(in: message)?.withUnsafeBytes {
        counted.toMapServer[Command.of($0), default: 0] &+= 1
        forgetMail(answeredBy: $0, on: id, mesh, &effects)
      }
      write(.relay(message), to: id, &effects)
    case .distrust(let stream): if let id = connection(stream) { entries[id]?.isDistrusted = true }
    case .endCut(let cut): endCut(cut, mesh, &effects)
    case .verdict, .order, .blocks, .reign, .empty, .kill, .stop, .serving, .successor, .reply, .mark:
      break  // of doors and moves
    }
  }

  private mutating func forgetMail(
    answeredBy frame: UnsafeRawBufferPointer, on id: PlainConnectionID, _ mesh: any MeshView,
    _ effects: inout RathenaEffects
  ) {
    guard let mail = MailStamp(answer: frame, layout: dialect.mail), let shard = entries[id]?.link.reign.shard else {
      return
    }
    handle(.answered(mail, shard, dialect.mail), mesh, &effects)
  }

  private func connection(_ stream: UInt32) -> PlainConnectionID? { entries.keys.first { entries[$0]?.number == stream } }

  // MARK: Cores

  /// - Parameter batch: the extension's batch that the input's bytes belong to.
  private mutating func handle(
    _ input: HostLinkInput, _ id: PlainConnectionID, batch: ExtensionLink.Batch? = nil, _ mesh: any MeshView,
    _ effects: inout RathenaEffects
  ) {
    var said = HostLinkEffects(buffer: effects.buffer)
    let sequenceBefore = entries[id]?.link.sequence ?? 0
    entries[id]?.link.announcements = (batch?.relays ?? []).filter { $0.topic == RelayTopic.answer.rawValue }
    entries[id]?.link.handle(input, into: &said)
    // Not the entry itself: a second reference would copy its tables at the next change.
    guard let reign = entries[id]?.link.reign, let number = entries[id]?.number, let process = entries[id]?.process
    else { return }
    let shard = reign.shard
    if said.events.contains(.serving) { promote(id, mesh, &effects) }
    let isRestored = entries[id]?.link.state == .serving && states[shard]?.isRestored(into: process) == true
    log(said, of: reign, batch: isRestored ? batch : nil, after: sequenceBefore, mesh, &effects)
    for message in batch?.relays ?? [] {
      if message.route == .carry { carried.keep(message) } else { relay(message, from: id, &effects) }
    }
    for frame in said.toBridge {
      if let message = carried.message(before: effects.bytes(of: frame.message), dialect) { relay(message, from: id, &effects) }
      send(
        .frame(stream: number, reign.epoch, sequence: frame.sequence, effects.bytes(of: frame.message)), of: shard,
        &effects)
    }
    for message in said.toMapServer {
      counted.toMapServer[Command.of(effects.bytes(of: message)), default: 0] &+= 1
      carried.note(answer: effects.bytes(of: message), dialect)
      write(.link(effects.bytes(of: message)), to: id, &effects)
    }
    for account in said.abandoned { abandoned.append((account, shard)) }
    for event in said.events { events.append(.mapServer(shard, event)) }
    // A takeover may be waiting for this standby.
    if said.events.contains(.loggedIn) { effects.commands.append(.ready(loaded)) }
    if said.closesMapServer { effects.actions.append(.close(id)) }
    if said.asksForSaves { handle(.resend(reign), mesh, &effects) }
  }

  /// No relay message but a `carry` is kept or repeated, so none can take effect twice.
  private mutating func relay(_ message: RelayMessage, from id: PlainConnectionID, _ effects: inout RathenaEffects) {
    guard let (number, shard) = entries[id].map({ ($0.number, $0.link.reign.shard) }) else { return }
    if isBridgeThere, entries[id]?.link.state == .serving {
      send(.relay(stream: number, message), of: shard, &effects)
    } else if let receipt = message.receiptWithoutBridge {
      write(.relay(receipt), to: id, &effects)
    }
  }

  private mutating func write(_ message: ExtensionMessage, to id: PlainConnectionID, _ effects: inout RathenaEffects) {
    guard entries[id]?.restore != nil else { return effects.write(message, to: id) }
    entries[id]?.afterRestore += written(message.sizeLimit) { message.write(into: &$0) }
  }

  private mutating func advanceRestore(_ id: PlainConnectionID, _ mesh: any MeshView, _ effects: inout RathenaEffects) {
    guard var restore = entries[id]?.restore.take(), let shard = entries[id]?.link.reign.shard,
      let messages = states[shard]?.advance(&restore, now: mesh.now, &effects)
    else { return }
    for message in messages { effects.write(message, to: id) }
    guard case .restore? = messages.last else {
      entries[id]?.restore = restore
      hasMoreSlices = true
      return
    }
    if let rest = entries[id]?.afterRestore, !rest.isEmpty { rest.withUnsafeBytes { effects.write($0, to: id) } }
    entries[id]?.afterRestore = []
  }

  /// The map-server is about to be admitted.
  private mutating func promote(_ id: PlainConnectionID, _ mesh: any MeshView, _ effects: inout RathenaEffects) {
    guard let entry = entries[id] else { return }
    let shard = entry.link.reign.shard
    let areTablesCurrent = ShopTableMark.claim(shard, isPrivate: hasPrivateDatabase, mesh, &effects)
    let saved = restored.removeValue(forKey: shard)
    let screen = StateScreen(permits, shard: shard, authorClass: saved?.authorClass ?? entry.authorClass, mesh)
    let isDistrusted = saved?.isDistrusted ?? entry.isDistrusted
    let restore = states[shard]?.beginRestore(
      into: entry.process, isDistrusted: isDistrusted, screen: screen, now: mesh.now, &effects)
    if restore == nil, states[shard] != nil {
      effects.write(ExtensionMessage.restore(hasState: true, isReduced: false), to: id)
    }
    let hasShopRecords = restore == nil ? states[shard] != nil : states[shard]?.isRestoredWhole == true
    entries[id]?.restore = restore
    advanceRestore(id, mesh, &effects)
    // During a fresh start, `setup` has just filled this host's tables.
    entries[id]?.link.refusesShops = !areTablesCurrent && !hasShopRecords && erased == nil
    takeEvents(of: shard)
  }

  private mutating func log(
    _ said: HostLinkEffects, of reign: Reign, batch: ExtensionLink.Batch?, after sequence: UInt64, _ mesh: any MeshView,
    _ effects: inout RathenaEffects
  ) {
    guard !said.saves.isEmpty || !said.paid.isEmpty || batch != nil else { return }
    // A batch has the payment, so the request must outlive this host as well.
    let paid = batch != nil ? said.paid : []
    var kept = SaveOutboxEffects(buffer: effects.buffer)
    for save in paid.isEmpty ? said.saves : (said.saves + paid).sorted(by: { $0.sequence < $1.sequence }) {
      let frame = effects.bytes(of: save.message)
      outbox.handle(
        .frame(frame, reign, sequence: save.sequence, isSent: save.isSent, isMerged: batch != nil), into: &kept)
    }
    if kept.isFull { events.append(.outboxFull) }
    if let batch {
      states[reign.shard]?.log(batch, outbox: kept.log, savesAfter: sequence, now: mesh.now, &effects)
    } else {
      states[reign.shard]?.log(kept.log, &effects)
    }
  }

  mutating func takeWishToSendMore() -> Bool {
    defer { hasMoreSaves = false }
    return hasMoreSaves
  }

  /// Messages wait for a log, so more saves would only pile up behind them.
  var isWaitingForLog: Bool { outlet.isWaiting }

  /// More was to be sent than fits into one turn.
  mutating func sendMore(_ mesh: any MeshView, _ effects: inout RathenaEffects) { handle(.more, mesh, &effects) }

  private mutating func handle(_ input: SaveOutboxInput, _ mesh: any MeshView, _ effects: inout RathenaEffects) {
    var said = SaveOutboxEffects(buffer: effects.buffer)
    outbox.handle(input, into: &said)
    var resent: [Reign] = []
    for write in said.log { states[write.shard]?.log([write], &effects) }
    for message in said.toBridge {
      switch message {
      case .left(let reign, let epoch, let sequence, let frame):
        send(.left(reign, by: epoch, sequence: sequence, effects.bytes(of: frame)), of: reign.shard, &effects)
      case .caughtUp(let reign):
        send(.caughtUp(reign.shard, reign.epoch), of: reign.shard, &effects)
        if seats[reign.shard]?.isGone == true { send(.gone(reign.shard, reign.epoch), of: reign.shard, &effects) }
      case .kept(let reign, let sequence, let frame):
        guard let stream = resending(reign) else { continue }
        send(
          .frame(stream: stream.number, reign.epoch, sequence: sequence, effects.bytes(of: frame)), of: reign.shard,
          &effects)
      case .resent(let reign): resent.append(reign)
      }
    }
    if said.hasMore { hasMoreSaves = true }
    for reign in resent {
      if let stream = resending(reign) { handle(.resent, stream.id, mesh, &effects) }
    }
  }

  /// The link of the map-server that waits for the saves of its reign to go first.
  private func resending(_ reign: Reign) -> (id: PlainConnectionID, number: UInt32)? {
    entries.filter { $0.value.link.reign == reign && $0.value.link.isResending }
      .max { ($0.value.process, $0.key) < ($1.value.process, $1.key) }.map { ($0.key, $0.value.number) }
  }
}
