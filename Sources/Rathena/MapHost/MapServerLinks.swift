package import RathenaProtocol
import Wire

/// The char-links of this host's map-servers, and the saves that wait for the char-server. Each map-server speaks with a
/// `HostLink`; what it has to say goes to the bridge.
///
/// A frame goes out only while its shard may act. The bytes of a map-server whose shard is held wait here.
package struct MapServerLinks {
  /// One map-server for each shard, and links of theirs that are just being replaced.
  package static let limit: Int = 1_024

  private struct Entry {
    var link: HostLink
    let process: ProcessNumber
    /// Of its stream at the bridge.
    let number: UInt32
    /// Came while its shard was held. The shell stops reading then, so that this is one read or two.
    var waiting: [[UInt8]] = []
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
  package private(set) var outbox: SaveOutbox = SaveOutbox()
  private let host: HostID
  private var entries: [PlainConnectionID: Entry] = [:]
  private(set) var seats: [ShardID: Seat] = [:]
  package private(set) var isBridgeThere: Bool = false
  /// Of map-servers that have lost their link, and may make a new one.
  private var unlinked: [ShardID: (process: ProcessNumber, open: OpenGuildStorages, placement: EntryPlacement)] = [:]
  private var dialect: LinkDialect = .stock
  private var lastNumber: UInt32 = 0
  /// The outbox has more to send than fits into one turn.
  private var hasMoreSaves: Bool = false

  init(host: HostID) { self.host = host }

  package var sights: [LinkSight] {
    entries.sorted { ($0.value.link.reign.shard, $0.key) < ($1.value.link.reign.shard, $1.key) }.map(\.value.link).map {
      LinkSight(
        reign: $0.reign, state: $0.state, isOwner: seats[$0.reign.shard] != nil, users: $0.userCount,
        counters: $0.counters)
    }
  }

  /// Reigns of this host without a linked map-server.
  package var unserved: [Reign] {
    let served = Set(entries.values.filter { $0.link.state != .gone }.map(\.link.reign.shard))
    return seats.values.map(\.reign).filter { !served.contains($0.shard) }.sorted { $0.shard < $1.shard }
  }

  // MARK: Map-servers

  mutating func use(_ dialect: LinkDialect) {
    self.dialect = dialect
    for id in entries.keys.sorted() { entries[id]?.link.dialect = dialect }
  }

  mutating func open(
    _ id: PlainConnectionID, _ shard: ShardID, _ process: ProcessNumber, into effects: inout RathenaEffects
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
    link.dialect = dialect
    if let left = unlinked.removeValue(forKey: shard), left.process == process {
      link.inherit(left.open)
      link.placement = left.placement
    }
    entries[id] = Entry(link: link, process: process, number: lastNumber)
    if isBridgeThere { openStream(id, into: &effects) }
  }

  /// False when the connection is no char-link.
  mutating func handle(_ input: SocketInput, on id: PlainConnectionID, into effects: inout RathenaEffects) -> Bool {
    guard entries[id] != nil else { return false }
    if case .received(let bytes) = input { receive(id, bytes, into: &effects) }
    if case .closed = input { close(id, into: &effects) }
    return true
  }

  private mutating func receive(
    _ id: PlainConnectionID, _ bytes: UnsafeRawBufferPointer, into effects: inout RathenaEffects
  ) {
    guard mayPass(id) else {
      if entries[id]?.waiting.isEmpty ?? false { effects.actions.append(.read(id, false)) }
      entries[id]?.waiting.append([UInt8](bytes))
      return
    }
    handle(.mapServer(bytes), id, into: &effects)
  }

  private mutating func close(_ id: PlainConnectionID, into effects: inout RathenaEffects) {
    guard let number = entries[id]?.number else { return }
    if let link = entries[id]?.link, link.isResending { handle(.stopped(link.reign), into: &effects) }
    handle(.mapServerClosed, id, into: &effects)
    if let entry = entries[id], seats[entry.link.reign.shard] != nil {
      unlinked[entry.link.reign.shard] = (entry.process, entry.link.guildStorages, entry.link.placement)
    }
    if let link = entries.removeValue(forKey: id)?.link, let seat = seats[link.reign.shard], seat.reign == link.reign {
      seats[link.reign.shard]?.sequence = max(seat.sequence, link.sequence)
    }
    if isBridgeThere { effects.sendToBridge(.close(stream: number)) }
  }

  mutating func mapServerEnded(_ shard: ShardID, into effects: inout RathenaEffects) {
    guard let reign = seats[shard]?.reign else { return }
    handle(.ended(reign), into: &effects)
    seats[shard]?.isGone = true
    if isBridgeThere, !outbox.handsIn(reign) { effects.sendToBridge(.gone(shard, reign.epoch)) }
  }

  /// A standby speaks of nobody; who serves does so while its shard may act.
  private func mayPass(_ id: PlainConnectionID) -> Bool {
    guard entries[id]?.link.state == .serving, let shard = entries[id]?.link.reign.shard else { return true }
    return seats[shard]?.mayAct ?? false
  }

  // MARK: Shards

  /// This host owns the shard in this reign and may act. `saves`: what the shard's state has under `SaveKey.prefix`.
  mutating func begin(_ reign: Reign, saves: [(key: [UInt8], value: [UInt8])], into effects: inout RathenaEffects) {
    seats[reign.shard] = Seat(reign: reign, mayAct: true)
    for save in saves {
      save.key.withUnsafeBytes { key in
        save.value.withUnsafeBytes { handle(.logged(reign.shard, key: key, value: $0), into: &effects) }
      }
    }
    for id in links(of: reign.shard) { handle(.reign(reign), id, into: &effects) }
    handle(.owner(reign), into: &effects)
    resume(reign.shard, into: &effects)
  }

  mutating func hold(_ shard: ShardID) { seats[shard]?.mayAct = false }

  mutating func resume(_ shard: ShardID, into effects: inout RathenaEffects) {
    guard seats[shard] != nil else { return }
    seats[shard]?.mayAct = true
    for id in links(of: shard) {
      guard let waiting = entries[id]?.waiting, !waiting.isEmpty else { continue }
      entries[id]?.waiting = []
      for bytes in waiting { bytes.withUnsafeBytes { handle(.mapServer($0), id, into: &effects) } }
      effects.actions.append(.read(id, true))
    }
  }

  /// Another host has the shard: whoever played for it here has no say any more.
  mutating func lose(_ shard: ShardID, into effects: inout RathenaEffects) {
    guard seats.removeValue(forKey: shard) != nil else { return }
    unlinked[shard] = nil
    handle(.lost(shard), into: &effects)
    for id in links(of: shard) {
      entries[id]?.waiting = []
      if entries[id]?.link.state == .serving { effects.actions.append(.close(id)) }
    }
  }

  /// Shards that this host could serve at once.
  var loaded: Set<ShardID> {
    Set(entries.values.lazy.filter { $0.link.state == .standby || $0.link.state == .serving }.map(\.link.reign.shard))
  }

  /// Its map-server is in, and may act.
  func serves(_ shard: ShardID) -> Bool {
    seats[shard]?.mayAct ?? false
      && entries.values.contains { $0.link.reign.shard == shard && $0.link.state == .serving }
  }

  func isCrowded(_ shard: ShardID) -> Bool {
    entries.values.contains { $0.link.reign.shard == shard && $0.link.isCrowded }
  }

  func playerCount(of shard: ShardID) -> Int {
    links(of: shard).reduce(0) { $0 + (entries[$1]?.link.userCount ?? 0) }
  }

  /// Those that serve are asked for a sign of life. A frozen one is not: it would have a heap to answer.
  mutating func ping(into effects: inout RathenaEffects) {
    for id in entries.keys.sorted() where mayPass(id) { handle(.ping, id, into: &effects) }
  }

  private func links(of shard: ShardID) -> [PlainConnectionID] {
    entries.filter { $0.value.link.reign.shard == shard }.keys.sorted()
  }

  // MARK: The bridge

  mutating func bridgeOpened(into effects: inout RathenaEffects) {
    guard !isBridgeThere else { return }
    isBridgeThere = true
    effects.sendToBridge(.begin)
    handle(.bridgeOpened, into: &effects)
    for id in entries.keys.sorted() { openStream(id, into: &effects) }
  }

  mutating func bridgeClosed(into effects: inout RathenaEffects) {
    guard isBridgeThere else { return }
    isBridgeThere = false
    for id in entries.keys.sorted() { handle(.bridgeClosed, id, into: &effects) }
    handle(.bridgeClosed, into: &effects)
  }

  private mutating func openStream(_ id: PlainConnectionID, into effects: inout RathenaEffects) {
    guard let (reign, process, number) = entries[id].map({ ($0.link.reign, $0.process, $0.number) }),
      entries[id]?.link.state != .gone
    else { return }
    effects.sendToBridge(.open(stream: number, reign.shard, reign.epoch, process))
    handle(.bridgeOpened, id, into: &effects)
  }

  mutating func receive(_ message: CharLinkMessage.FromBridge, into effects: inout RathenaEffects) {
    switch message {
    case .frame(let stream, let bytes):
      if let id = connection(stream) { handle(.bridge(bytes), id, into: &effects) }
    case .comeAlong(let stream, let save):
      if let id = connection(stream) { handle(.comeAlong(save), id, into: &effects) }
    case .taken(let reign, let sequence):
      for id in links(of: reign.shard) where entries[id]?.link.reign == reign {
        handle(.taken(sequence), id, into: &effects)
      }
      handle(.taken(reign, sequence: sequence), into: &effects)
    case .close(let stream, let isOutdated):
      guard let id = connection(stream) else { return }
      effects.actions.append(isOutdated ? .outdated(id) : .close(id))
    case .verdict, .reign, .leave, .empty, .kill, .stop, .serving, .successor, .reply: break  // of doors and moves
    }
  }

  private func connection(_ stream: UInt32) -> PlainConnectionID? { entries.first { $0.value.number == stream }?.key }

  // MARK: Cores

  private mutating func handle(_ input: HostLinkInput, _ id: PlainConnectionID, into effects: inout RathenaEffects) {
    var said = HostLinkEffects(buffer: effects.buffer)
    entries[id]?.link.handle(input, into: &said)
    // Not the entry itself: a second reference would copy its tables at the next change.
    guard let reign = entries[id]?.link.reign, let number = entries[id]?.number else { return }
    for frame in said.toBridge {
      effects.sendToBridge(
        .frame(stream: number, reign.epoch, sequence: frame.sequence, effects.bytes(of: frame.message)))
    }
    for message in said.toMapServer { effects.actions.append(.write(id, message)) }
    for event in said.events { events.append(.mapServer(reign.shard, event)) }
    if said.closesMapServer { effects.actions.append(.close(id)) }
    for save in said.saves {
      handle(
        .frame(effects.bytes(of: save.message), reign, sequence: save.sequence, isSent: save.isSent), into: &effects)
    }
    if said.asksForSaves { handle(.resend(reign), into: &effects) }
  }

  mutating func takeWishToSendMore() -> Bool {
    defer { hasMoreSaves = false }
    return hasMoreSaves
  }

  /// More was to be sent than fits into one turn.
  mutating func sendMore(into effects: inout RathenaEffects) { handle(.more, into: &effects) }

  private mutating func handle(_ input: SaveOutboxInput, into effects: inout RathenaEffects) {
    var said = SaveOutboxEffects(buffer: effects.buffer)
    outbox.handle(input, into: &said)
    var resent: [Reign] = []
    effects.writes += said.log
    for message in said.toBridge {
      switch message {
      case .left(let reign, let epoch, let sequence, let frame):
        effects.sendToBridge(.left(reign, by: epoch, sequence: sequence, effects.bytes(of: frame)))
      case .caughtUp(let reign):
        effects.sendToBridge(.caughtUp(reign.shard, reign.epoch))
        if seats[reign.shard]?.isGone == true { effects.sendToBridge(.gone(reign.shard, reign.epoch)) }
      case .kept(let reign, let sequence, let frame):
        guard let stream = resending(reign) else { continue }
        effects.sendToBridge(.frame(stream: stream.number, reign.epoch, sequence: sequence, effects.bytes(of: frame)))
      case .resent(let reign): resent.append(reign)
      }
    }
    if said.isFull { events.append(.outboxFull) }
    if said.hasMore { hasMoreSaves = true }
    for reign in resent {
      if let stream = resending(reign) { handle(.resent, stream.id, into: &effects) }
    }
  }

  /// The link of the map-server that waits for the saves of its reign to go first.
  private func resending(_ reign: Reign) -> (id: PlainConnectionID, number: UInt32)? {
    entries.filter { $0.value.link.reign == reign && $0.value.link.isResending }
      .max { $0.value.process < $1.value.process }.map { ($0.key, $0.value.number) }
  }
}

/// The char-link of one map-server, for status reports.
package struct LinkSight: Hashable, Sendable {
  package var reign: Reign
  package var state: HostLink.State
  /// This host owns the shard. Otherwise the map-server stands by.
  package var isOwner: Bool
  package var users: Int
  package var counters: HostLinkCounters

  package init(reign: Reign, state: HostLink.State, isOwner: Bool, users: Int, counters: HostLinkCounters) {
    self.reign = reign
    self.state = state
    self.isOwner = isOwner
    self.users = users
    self.counters = counters
  }
}
