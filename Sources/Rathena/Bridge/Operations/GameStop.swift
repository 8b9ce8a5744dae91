import RathenaProtocol
package import Wire

/// How far `mesh-ctl stop` has come.
package enum StopPhase: Hashable, Sendable {
  /// The doors are closed. Map-servers run, and failed ones are replaced, until every session has logged out.
  case loggingOut
  /// Only characters without a client are left. Their map-servers save them and end, which keeps their shops.
  case endingServers
}

/// A reason why the database may still change after `mesh-ctl stop`.
package enum StopObstacle: Hashable, Sendable {
  /// Its logout events have not run.
  case session(PresenceRow)
  /// Its last saves are not written.
  case unsaved(PresenceRow)
  case keptSaves(KeptSaveSight)
  /// Its owner has not said that the map-server has ended, and that all saves are sent.
  case shard(ShardID, owner: HostID?)
  /// The char-server has not confirmed everything that it was sent.
  case unconfirmed
  /// The replicas of `@bridge` do not know which saves are written, so another bridge could repeat them.
  case unsettled
}

/// Proves that the database has everything of a stopped game, and that no save will be written again.
///
/// A host reports the end of a map-server behind that shard's last saves, so the bridge needs no view of the outboxes.
struct GameStop {
  private struct Proof {
    let connection: UInt32?
    /// Nil in a game without shards.
    let ticket: UInt64?
  }

  /// Those who were left when the map-servers began to end, and the char-server's link at that time.
  private var remaining: (rows: [PresenceRow], connection: UInt32?)?
  private var proof: Proof?

  mutating func advance(to phase: StopPhase?, _ guards: Safeguards, _ scene: inout Scene, _ step: inout Step) {
    scene.backend.shards.stopPhase = phase
    guard scene.isActive, phase != nil else {
      self = GameStop()
      return
    }
    // No door takes these clients any more.
    for row in scene.presence.sorted where row.state == .crossing {
      scene.sessions.abandonCrossing(of: row.player.account, &scene.backend, &step)
    }
    guard phase == .endingServers else { return }
    remaining = remaining ?? (scene.presence.sorted, GameStop.readyConnection(scene))
    guard GameStop.lacks(in: scene).isEmpty, GameStop.isIdle(guards, scene) else {
      proof = nil
      return
    }
    if validProof(scene) == nil { askForProof(&scene, &step) }
  }

  /// Empty only when the game has stopped.
  func obstacles(keeping kept: [KeptSaveSight], _ guards: Safeguards, _ scene: Scene) -> [StopObstacle] {
    let owners: Set<UInt32> = Set(kept.map(\.owner))
    let isEnding: Bool = scene.backend.shards.stopPhase == .endingServers
    let lacks: [StopObstacle] = isEnding ? GameStop.lacks(in: scene) : scene.openSessions.map(StopObstacle.session)
    let named: [StopObstacle] =
      kept.map(StopObstacle.keptSaves)
      + lacks.filter { if case .unsaved(let row) = $0 { !owners.contains(row.player.account) } else { true } }
    guard named.isEmpty else { return named }
    guard isEnding, GameStop.isIdle(guards, scene), let proof = validProof(scene), scene.backend.upstream.isSynced
    else { return [.unconfirmed] }
    return proof.ticket.map(scene.backend.tickets.isCommitted) ?? true ? [] : [.unsettled]
  }

  private static func lacks(in scene: Scene) -> [StopObstacle] {
    let open: [(key: ShardID, value: ShardTable.Entry)] = scene.backend.shards.entries.filter { _, shard in
      !shard.maps.isEmpty && !(shard.isGone && shard.isCaughtUp && !shard.isFull && shard.serving == nil)
    }.sorted { $0.key < $1.key }
    return scene.presence.sorted.map(StopObstacle.unsaved) + open.map { .shard($0.key, owner: $0.value.owner?.host) }
  }

  private static func isIdle(_ guards: Safeguards, _ scene: Scene) -> Bool {
    scene.isActive && scene.backend.upstream.isIdle && !scene.backend.upstream.checks.hasRejections
      && scene.sessions.unjudged.cases.isEmpty && !guards.gate.isEditing
  }

  private static func readyConnection(_ scene: Scene) -> UInt32? {
    scene.isLinked ? scene.backend.upstream.link.connection : nil
  }

  private func validProof(_ scene: Scene) -> Proof? {
    guard let proof, proof.connection == GameStop.readyConnection(scene),
      proof.ticket.map(scene.backend.tickets.isValid) ?? true
    else { return nil }
    return proof
  }

  private mutating func askForProof(_ scene: inout Scene, _ step: inout Step) {
    let connection: UInt32? = GameStop.readyConnection(scene)
    // A lost link may have taken their logouts with it. The char-server would then keep its copies of these characters,
    // and hand them out instead of the edited rows.
    for row in remaining?.rows ?? [] where remaining?.connection != connection {
      scene.backend.upstream.setOffline(row.player, of: row.reign, &step)
    }
    scene.backend.upstream.sync(&step)
    proof = Proof(connection: connection, ticket: SaveSettlement.storeAll(&scene.backend, &step))
  }
}

extension Scene {
  /// The players whose logout events have yet to run. The session of a shop has ended when it began to trade alone.
  var openSessions: [PresenceRow] {
    presence.sorted.filter {
      $0.state != .leaving && sessions.logins.withSession($0.player) != nil && !relay.isTradingAlone($0.player.account)
    }
  }
}
