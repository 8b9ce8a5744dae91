import Wire

extension ShardHost {
  /// This process has stood still, so it has not seen what others have done in that time. Their deadlines move by as
  /// much. The leases that this host holds do not.
  mutating func excuseOthers(for span: UInt64) {
    let (time, give) = (now, settings.give)
    // 0 stands for never.
    func shift(_ moment: inout UInt64) { if moment > 0 { moment = min(moment &+ span, time) } }
    peers.updateAll { peer in
      shift(&peer.lastHeard)
      shift(&peer.answeredAt)
      shift(&peer.unansweredSince)
      if let given = peer.given, given.until < time &+ give {
        peer.given = (given.life, min(given.until &+ span, time &+ give))
      }
    }
    for index in replicas.indices {
      shift(&replicas[index].reignSince)
      replicas[index].heldSince = replicas[index].heldSince.map { min($0 &+ span, time) }
      for place in replicas[index].others.indices {
        var progress: Progress = replicas[index].others[place]
        shift(&progress.progressAt)
        shift(&progress.durableAt)
        shift(&progress.goalAt)
        shift(&progress.memberSince)
        progress.unpromisedSince = progress.unpromisedSince.map { min($0 &+ span, time) }
        replicas[index].others[place] = progress
      }
    }
  }
}
