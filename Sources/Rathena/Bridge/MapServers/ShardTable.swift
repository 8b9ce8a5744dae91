import RathenaProtocol
import Wire

/// What world and register say of the shards.
struct ShardTable {
  /// The map-server that serves a shard, or did so last.
  struct LastServer {
    let host: HostID
    /// The shard's log has that map-server's state.
    var isLogged: Bool
  }

  struct Entry {
    var maps: [LinkMapName] = []
    /// The shard that takes over from this one, which has left the world. It has done so once `maps` is empty.
    var heir: ShardID?
    var owner: Reign?
    /// The owner's map-server is gone; the reign counts for nothing until another one is let in.
    var isGone = false
    /// Its maps are in `union`. Without a map-server, players wait at their doors.
    var takesPlayers: Bool { owner != nil && !maps.isEmpty }
    /// This bridge knows of players of the shard, or has had a list of them: a further list adopts nobody.
    var isKnown = false
    /// Its players are those of another bridge's table, or of a process before (its host was away for a moment), and no
    /// map-server has said yet who of them is there.
    var isUnlisted = false
    /// The latest epoch in which another bridge has placed players here, until the host has resent the saves that it keeps.
    var unresent: Epoch?
    /// Last sequence that was handled, of `owner`.
    var handled: UInt64 = 0
    /// A save of `owner` had no room: until its host begins anew nothing more is taken of it, so that none is left out.
    var isFull = false
    /// The map-server that speaks for `owner`.
    var serving: StreamID?
    /// Since when.
    var servingSince: UInt64 = 0
    /// That one has said that it stops (2b18).
    var isStopping = false
    /// The process that has served last.
    var lastProcess: ProcessNumber?
    /// Nil until this bridge has admitted one.
    var lastServer: LastServer?
    /// The host of the map-server before that one.
    var formerHost: HostID?
    /// For the latest reigns, the sequence from which on no other bridge can have received a frame.
    fileprivate var witnessed: [(reign: Reign, from: UInt64)] = []
    /// A planned move takes this reign's last players away, or another host is to go on for its map-server that is gone: until
    /// when nobody else is let in.
    var ending: (reign: Reign, until: UInt64)?
    /// Final saves of its map-servers so far.
    var finalSaves: UInt64 = 0
    /// When the char-server has answered one last, monotonic.
    var finalSaveAnsweredAt: UInt64?
    /// Of each host, the youngest map-server that has begun a link for the shard.
    var youngest: [HostID: ProcessNumber] = [:]
    /// The owner's host has handed in all that was left of earlier reigns.
    var isCaughtUp = false
    /// Earlier reigns, rising by epoch: what was handled of them.
    fileprivate(set) var past: [(reign: Reign, handled: UInt64)] = []

    func isEnding(_ reign: Reign, at time: UInt64) -> Bool {
      ending.map { $0.reign == reign && time < $0.until } ?? false
    }
  }

  /// This bridge serves. A standby bridge keeps its slot at the char-server with an equal list of maps.
  var isActive: Bool = false
  /// Nil unless the operator has stopped the game.
  var stopPhase: StopPhase?
  private(set) var entries: [ShardID: Entry] = [:]
  private var shardOfMap: [LinkMapName: ShardID] = [:]
  private var templates: Set<LinkMapName> = []
  private var called: Set<HostID> = []
  /// Changes with everything that `union` depends on.
  private(set) var version: UInt64 = 1

  subscript(shard: ShardID) -> Entry { entries[shard] ?? Entry() }

  mutating func update(_ shard: ShardID, _ body: (inout Entry) -> Void) {
    body(&entries[shard, default: Entry()])
  }

  /// The reign may speak for its shard now.
  func isCurrent(_ reign: Reign) -> Bool {
    guard isActive, let entry = entries[reign.shard] else { return false }
    return entry.owner == reign && !entry.isGone
  }

  /// A map-server follows its host from reign to reign: a standby into the first one, an owner into the next.
  func reignToday(_ reign: Reign) -> Reign {
    guard let owner = entries[reign.shard]?.owner, owner.host == reign.host, owner.epoch > reign.epoch else {
      return reign
    }
    return owner
  }

  func servingStream(of reign: Reign) -> StreamID? {
    entries[reign.shard].flatMap { $0.owner == reign ? $0.serving : nil }
  }

  /// The register names the reign, and no earlier save can come that its players would enter without. A map-server is not
  /// let in while the shard goes to another host, because players would lose what they gain there.
  func awaitsMapServer(of reign: Reign, at time: UInt64) -> Bool {
    let entry = self[reign.shard]
    // Its host has not heard of the stop yet, and it would reopen shops.
    if entry.isGone, stopPhase == .endingServers { return false }
    return isActive && entry.owner == reign && entry.isCaughtUp && !(entry.isGone && entry.isEnding(reign, at: time))
  }

  /// The reign whose map-server plays this map, and is not known to stop.
  func readyReign(of map: LinkMapName, at time: UInt64) -> Reign? {
    shard(of: map).flatMap { readyReign(of: $0, at: time) }
  }

  func readyReign(of shard: ShardID, at time: UInt64) -> Reign? {
    guard let reign = entries[shard]?.owner, isCurrent(reign) else { return nil }
    let entry = self[reign.shard]
    return entry.serving != nil && !entry.isStopping && !entry.isEnding(reign, at: time) ? reign : nil
  }

  /// Where a player who has lost a map-server of `shard` enters again.
  ///
  /// If the shard has left the world, dead players and players in an instance return to the save point, as after a logout.
  /// The client knows an instance by the name of its template.
  func destination(from place: DoorPlace, in shard: ShardID, isDead: Bool, _ savePoint: DoorPlace?)
    -> (place: DoorPlace, shard: ShardID?)
  {
    let shard: ShardID = successor(of: shard)
    let isRestored = !self[shard].maps.isEmpty
    if !isDead || isRestored, hasMap(place.map) {
      guard isTemplate(place.map) else { return (place, self.shard(of: place.map)) }
      if isRestored { return (place, shard) }
    }
    let goal = savePoint ?? place
    return (goal, self.shard(of: goal.map))
  }

  /// The shard that has this one's state now.
  func successor(of shard: ShardID) -> ShardID { self[shard].maps.isEmpty ? self[shard].heir ?? shard : shard }

  /// False for an owner that is known already, or older than the known one.
  mutating func setOwner(of shard: ShardID, to reign: Reign?) -> Bool {
    let (old, handled) = (self[shard].owner, self[shard].handled)
    guard old != reign, reign.map({ $0.epoch >= old?.epoch ?? .none }) ?? true else { return false }
    // An earlier bridge may have told how far this reign has got.
    let known = reign.flatMap { takePast($0) } ?? 0
    version &+= 1
    update(shard) {
      $0.owner = reign
      $0.handled = known
      guard old?.host != reign?.host else { return }
      ($0.isGone, $0.isCaughtUp, $0.isFull) = (false, false, false)
      if old != nil { $0.serving = nil }
    }
    if let old { setHandled(handled, of: old) }
    return true
  }

  /// Twice as many as a register holds. Hosts may name any shard.
  static let limit = 16_384

  func hasRoom(for shard: ShardID) -> Bool { entries[shard] != nil || entries.count < ShardTable.limit }

  /// More owners than a shard has while saves of the first are still on their way.
  static let pastLimit = 16

  /// What is known of a reign's sequence.
  enum Handled: Equatable {
    case through(UInt64)
    /// Too long ago: it is not remembered.
    case forgotten
    /// The register has not named it yet, as far as this bridge knows.
    case unheardOf
  }

  func handled(of reign: Reign) -> Handled {
    guard let entry = entries[reign.shard] else { return .unheardOf }
    if entry.owner == reign { return .through(entry.handled) }
    if let known = entry.past.first(where: { $0.reign == reign }) { return .through(known.handled) }
    guard let latest = entry.owner ?? entry.past.last?.reign, reign.epoch < latest.epoch else { return .unheardOf }
    // One of which this bridge has not heard in its time: it began later.
    let isFull = entry.past.count >= ShardTable.pastLimit
    return isFull && reign.epoch < (entry.past.first?.reign.epoch ?? .none) ? .forgotten : .through(0)
  }

  mutating func setHandled(_ sequence: UInt64, of reign: Reign) {
    update(reign.shard) { entry in
      if entry.owner == reign { return entry.handled = max(entry.handled, sequence) }
      if let place = entry.past.firstIndex(where: { $0.reign == reign }) {
        return entry.past[place].handled = max(entry.past[place].handled, sequence)
      }
      let place = entry.past.firstIndex { $0.reign.epoch > reign.epoch } ?? entry.past.count
      entry.past.insert((reign, sequence), at: place)
      if entry.past.count > ShardTable.pastLimit { entry.past.removeFirst() }
    }
  }

  /// A host resends its saves before any other frame. So this frame, which is no save, and all later ones are new.
  mutating func witness(_ sequence: UInt64, of reign: Reign) {
    guard entries[reign.shard]?.witnessed.last?.reign != reign else { return }
    update(reign.shard) { $0.witnessed = $0.witnessed.suffix(ShardTable.pastLimit) + [(reign, sequence)] }
  }

  /// Whether an unhandled frame has certainly not reached the char-server through another bridge.
  func isWitnessed(_ sequence: UInt64, of reign: Reign) -> Bool {
    self[reign.shard].witnessed.contains { $0.reign == reign && $0.from < sequence }
  }

  /// What was told of a reign before the register named it.
  private mutating func takePast(_ reign: Reign) -> UInt64? {
    guard let place = entries[reign.shard]?.past.firstIndex(where: { $0.reign == reign }) else { return nil }
    return entries[reign.shard]?.past.remove(at: place).handled
  }

  /// Hosts whose saves had no room, each once until it begins anew.
  mutating func callFullHosts() -> [HostID] {
    let hosts = Set(entries.values.lazy.filter(\.isFull).compactMap(\.owner?.host)).subtracting(called)
    called.formUnion(hosts)
    return hosts.sorted()
  }

  mutating func makeRoom(for host: HostID) {
    called.remove(host)
    for (shard, entry) in entries where entry.isFull && entry.owner?.host == host { entries[shard]?.isFull = false }
  }

  /// Another bridge goes on counting.
  mutating func forgetHandled() {
    called = []
    for shard in entries.keys {
      entries[shard]?.handled = 0
      entries[shard]?.past = []
      entries[shard]?.witnessed = []
      entries[shard]?.lastServer = nil
      entries[shard]?.formerHost = nil
      entries[shard]?.isCaughtUp = false
      entries[shard]?.isGone = false
      entries[shard]?.isFull = false
    }
  }

  /// Shards that are in the world no more keep their owner, but have no maps. An heir precedes the shards that it joins.
  mutating func adopt(_ world: [ServedShard]) {
    let joined = Set(entries.keys.filter { successor(of: $0) != $0 })
    for shard in entries.keys { update(shard) { ($0.maps, $0.heir) = ([], nil) } }
    shardOfMap = [:]
    templates = Set(world.flatMap(\.templates))
    version &+= 1
    for served in world {
      let maps: [LinkMapName] = served.heir != nil && joined.contains(served.shard) ? [] : served.maps
      update(served.shard) { ($0.maps, $0.heir) = (maps, served.heir) }
      for map in maps { shardOfMap[map] = served.shard }
    }
  }

  /// The shards that end when this map-server of their heir is admitted.
  func predecessors(of stream: Downstream) -> [ShardID] {
    entries.filter { $1.heir == stream.reign.shard && $1.maps.first.map(stream.maps.contains) == true }.keys.sorted()
  }

  mutating func passMapsToHeir(of shard: ShardID) {
    for map in self[shard].maps { shardOfMap[map] = self[shard].heir }
    update(shard) { $0.maps = [] }
    version &+= 1
  }

  /// There is a shard whose owner is not known, or not there, or has not handed in everything of the reigns before.
  var oweSaves: Bool {
    entries.values.contains {
      !$0.maps.isEmpty && ($0.owner == nil || $0.serving == nil || !$0.isCaughtUp || $0.unresent != nil)
    }
  }

  /// The owners that may have a running map-server.
  var playingHosts: [HostID] { entries.values.compactMap { $0.takesPlayers && !$0.isGone ? $0.owner?.host : nil } }

  /// Some owner has yet to hand in the saves of its predecessors.
  var isCatchingUp: Bool { entries.values.contains { $0.takesPlayers && !$0.isCaughtUp } }

  /// Whether the shard's log may have saves of this reign that its owner has yet to hand to this bridge.
  func mayHoldSaves(of reign: Reign) -> Bool {
    guard let entry = entries[reign.shard], !entry.maps.isEmpty || entry.heir != nil else { return false }
    guard let owner = entry.owner, entry.isCaughtUp else { return true }
    guard let epoch = entry.unresent, owner.host == reign.host else { return false }
    // After a restart, the host has handed in all saves of earlier epochs before its map-server has loaded.
    return owner.epoch == epoch || entry.serving != nil
  }

  mutating func awaitResending(of reign: Reign) {
    update(reign.shard) { $0.unresent = max($0.unresent ?? reign.epoch, reign.epoch) }
  }

  var mapCount: Int { shardOfMap.count }
  func hasMap(_ map: LinkMapName) -> Bool { shard(of: map) != nil }

  func isTemplate(_ map: LinkMapName) -> Bool { map.isTemplate || templates.contains(map) }

  func shard(of map: LinkMapName) -> ShardID? { shardOfMap[map] }

  func owner(of map: LinkMapName) -> Reign? { shard(of: map).flatMap { entries[$0]?.owner } }

  /// Maps that players can be sent to: those of all shards with an owner.
  var union: [LinkMapName] {
    entries.sorted { $0.key < $1.key }.flatMap { $0.value.takesPlayers && $0.value.heir == nil ? $0.value.maps : [] }
  }
}
