import RathenaProtocol
import Wire

/// When a deploy joins two shards, the heir's map-server is admitted only once it has the other shard's records.
extension MapServerLinks {
  struct Joining {
    var joins: [ShardJoin] = []
    /// Map-servers of heirs that the bridge must not admit yet.
    var withheld: Set<PlainConnectionID> = []
    var awaited: [ShardJoin] = []
    /// This host has written their marks, which the log may not show yet.
    var marked: Set<ShardJoin> = []
    /// Their heirs have asked this host for the records.
    var asked: [ShardJoin] = []
  }

  /// The joins whose records a map-server of this host is waiting for.
  package var awaitedJoins: [ShardJoin] { joining.awaited }

  mutating func use(_ new: [ShardJoin], _ effects: inout RathenaEffects) {
    for join in joining.joins where !new.contains(join) { states[join.shard]?.forgetRecords(&effects) }
    joining.joins = new
    joining.marked.formIntersection(new)
    joining.asked.removeAll { !new.contains($0) }
  }

  /// The heir asks for the records. The event `marked` has them once the shard's map-server has ended.
  mutating func handOver(_ shard: ShardID) {
    joining.asked += joining.joins.filter { $0.shard == shard && !joining.asked.contains($0) }
  }

  mutating func inherit(
    _ records: [MapRecordChange], by join: ShardJoin, _ mesh: any MeshView, _ effects: inout RathenaEffects
  ) {
    guard joining.awaited.contains(join), seats[join.heir]?.mayAct == true, servingProcess(of: join.heir) == nil else {
      return
    }
    states[join.heir]?.join(records, of: join.shard, now: mesh.now, &effects)
    mark(join, &effects)
    takeEvents(of: join.heir)
  }

  private mutating func inheritFromBackup(_ join: ShardJoin, _ mesh: any MeshView, _ effects: inout RathenaEffects) {
    if let saved = restored[join.shard] {
      states[join.heir]?.join(saved.records, of: join.shard, now: mesh.now, &effects)
      let own: SavedGame.Shard? = restored[join.heir]
      restored[join.heir] = SavedGame.Shard(
        id: join.heir, authorClass: max(saved.authorClass, own?.authorClass ?? 0),
        isDistrusted: saved.isDistrusted || own?.isDistrusted == true, records: own?.records ?? [])
    }
    mark(join, &effects)
  }

  private mutating func mark(_ join: ShardJoin, _ effects: inout RathenaEffects) {
    effects.writes.append((join.heir, join.mark.key, join.mark.value))
    joining.marked.insert(join)
    joining.awaited.removeAll { $0 == join }
  }

  mutating func advanceJoins(_ mesh: any MeshView, _ effects: inout RathenaEffects) {
    guard !joining.withheld.isEmpty || !joining.asked.isEmpty || !joining.awaited.isEmpty else { return }
    for join in joining.asked {
      // The bridge gets the shard's last saves before the records, as it does before the admission of a successor.
      guard let seat = seats[join.shard], seat.mayAct, links(of: join.shard).isEmpty, unlinked[join.shard] == nil,
        isBridgeThere, !outbox.handsIn(seat.reign), let records = states[join.shard]?.legacy
      else { continue }
      events.append(.marked(join.shard, cut: join.version, records: records))
      joining.asked.removeAll { $0 == join }
    }
    var awaited: [ShardJoin] = []
    for id in joining.withheld.sorted() {
      guard let shard = entries[id]?.link.reign.shard else {
        joining.withheld.remove(id)
        continue
      }
      guard seats[shard]?.mayAct == true, let maps = entries[id]?.link.loadedMaps, !maps.isEmpty else { continue }
      let open = joining.joins.filter {
        $0.heir == shard && maps.contains($0.map) && !joining.marked.contains($0) && !$0.isDone(mesh)
      }
      // A fresh start takes the state of all shards from its backup, if any.
      guard open.isEmpty || erased != nil else {
        awaited += open
        continue
      }
      for join in open { inheritFromBackup(join, mesh, &effects) }
      joining.withheld.remove(id)
      if isBridgeThere, let entry = entries[id] { sendLogState(of: entry, &effects) }
    }
    if awaited != joining.awaited { events.append(.awaitsJoins) }
    joining.awaited = awaited
  }
}
