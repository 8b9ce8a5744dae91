package import RathenaProtocol
import Wire

/// The saves of one account or guild that are neither written nor superseded, for the operator.
package struct KeptSaveSight: Hashable, Sendable {
  /// The account, or else the guild whose storage it is.
  package let owner: UInt32
  package let character: UInt32?
  package let reign: Reign
  package let count: Int
  /// Wall time.
  package let since: UInt64
  /// Nil if the bridge cannot tell whether the saves are the newest.
  package let failure: SQLFailure?
  /// Only a volunteer says that the stay has happened.
  package var needsTrust: Bool = false
  /// Why the operator's last order has not written them.
  package var refusal: FrameRefusal?
}

/// What follows for sessions and acknowledgements from rejected saves.
enum SaveKeeping {
  /// True if the frame answers an `SQLMarker` or the reload of a character.
  static func takes(answer: Frame, _ policy: Policy, _ scene: inout Scene, _ step: inout Step) -> Bool {
    if SavePreludes.answersReload(answer) { return true }
    if scene.isActive { scene.backend.upstream.checks.learn(from: answer, step.dialect.fields) }
    guard answer.command == Command.registry, let marker = SQLMarker(answer.bytes) else { return false }
    let changes = scene.backend.upstream.checks.read(
      answer, to: marker, now: step.now, identify: scene.identifier(policy))
    follow(changes, &scene, &step)
    return true
  }

  /// Once a second.
  static func tick(_ policy: Policy, _ scene: inout Scene, _ step: inout Step) {
    let changes = scene.backend.upstream.checks.expire(now: step.now, identify: scene.identifier(policy))
    follow(changes, &scene, &step)
    scene.sessions.reviewUnreported(&scene.backend, &step)
    scene.backend.upstream.retryRejected(presence: scene.presence, &step)
  }

  private static func follow(_ changes: [UnwrittenSaves.Change], _ scene: inout Scene, _ step: inout Step) {
    for change in changes {
      switch change {
      case .written(let target): scene.sessions.noteReport(on: target.owner, &scene.backend, &step)
      case .rejected(let player, let reign):
        guard let player else { continue }
        // The operator may discard the save.
        scene.backend.cache.doubt(player)
        scene.sessions.retain(player, savedIn: reign, shards: scene.backend.shards, &step)
        scene.sessions.noteReport(on: player.character, &scene.backend, &step)
      case .cured(let reigns): scene.backend.upstream.release(reigns, shards: scene.backend.shards, &step)
      }
    }
  }
}

extension Multiplexer {
  /// Empty unless this bridge serves.
  package var keptSaves: [KeptSaveSight] {
    let unwritten = scene.backend.upstream.checks.unwritten
    let rejected = unwritten.rejections.sorted { $0.key < $1.key }.compactMap { target, rejection in
      unwritten.reigns(of: target).last.map {
        KeptSaveSight(
          owner: rejection.player?.account ?? target.owner, character: rejection.player?.character, reign: $0,
          count: unwritten.count(of: target), since: rejection.since, failure: rejection.failure)
      }
    }
    let unjudged = scene.sessions.unjudged.cases.sorted { $0.key < $1.key }.compactMap { owner, entry in
      entry.leading.map {
        KeptSaveSight(
          owner: owner, character: $0.isOfGuild ? nil : $0.player?.character ?? 0, reign: $0.reign,
          count: entry.saves.count, since: entry.since, failure: nil, needsTrust: !$0.isTrusted, refusal: entry.refusal)
      }
    }
    return rejected + unjudged
  }

  package var hasKeptSaves: Bool {
    scene.backend.upstream.checks.hasRejections || !scene.sessions.unjudged.cases.isEmpty
  }

  /// What an acknowledgement for this reign must leave out.
  package func keptTargets(of reign: Reign) -> [SaveTarget] {
    hasKeptSaves ? scene.sessions.keptTargets(of: reign, scene.backend).sorted() : []
  }

  /// The shards with a kept save of an inventory, cart or storage.
  var shardsWithKeptItems: Set<ShardID> {
    let unwritten = scene.backend.upstream.checks.unwritten
    let commands: [UInt16] = [Command.saveStorage, Command.saveGuildStorage]
    let rejected: [Reign] = unwritten.rejections.keys.filter { commands.contains($0.command) }.flatMap(unwritten.reigns)
    let unjudged = scene.sessions.unjudged.cases.values.flatMap(\.saves).filter { commands.contains($0.target.command) }
    return Set(rejected.map(\.shard) + unjudged.map(\.reign.shard))
  }

  package var adjustedSaves: [AdjustedSave] { scene.backend.upstream.checks.watch.adjusted }

  /// Home's servers that have run since before an upgrade, and adjust no values.

  /// Home's servers that cannot report SQL errors.
  package var unwatchedServers: Set<SQLMarker.Server> { scene.backend.upstream.checks.watch.unwatched }

  /// The latest SQL error of home's servers outside a save, with its monotonic time.
  package var strayFailure: (failure: SQLFailure, at: UInt64)? { scene.backend.upstream.checks.watch.strayFailure }
}
