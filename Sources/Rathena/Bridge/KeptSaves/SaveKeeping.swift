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
  static func takes(answer: Frame, _ parts: inout BridgeParts, _ step: inout Step) -> Bool {
    if SavePreludes.answersReload(answer) { return true }
    if parts.isActive { parts.backend.upstream.checks.learn(from: answer, step.dialect.fields) }
    guard answer.command == Command.registry, let marker = SQLMarker(answer.bytes) else { return false }
    let changes = parts.backend.upstream.checks.read(answer, to: marker, now: step.now, identify: parts.identifier)
    follow(changes, &parts, &step)
    return true
  }

  /// True if the answer loads something that is older than a rejected save.
  static func postpones(load answer: Frame, _ route: AnswerRoute, _ parts: inout BridgeParts, _ step: inout Step)
    -> Bool
  {
    guard parts.backend.upstream.checks.hasRejections, case .account(let offset) = route,
      let account = try? answer.u32(at: offset),
      let row = parts.presence.row(account: account), let target = PostponedLoads.target(of: answer, for: row.player),
      parts.backend.upstream.checks.isRejected(target)
    else { return false }
    // A host asks again on each new stream.
    if let request = parts.backend.upstream.requests.question(repeating: answer),
      let stream = parts.backend.shards.servingStream(of: row.reign)
    {
      parts.postponedLoads.postpone(PostponedLoads.Load(request: request, stream: stream), for: target, &step)
    }
    return true
  }

  static func resumeLoads(_ parts: inout BridgeParts, _ step: inout Step) {
    for (target, load) in parts.postponedLoads.takeDue(parts.backend.upstream.checks) {
      load.request.asFrame(.toCharServer) { request in
        guard let reign = parts.backend.servers[load.stream]?.reign, let ids = try? request.subject(),
          parts.presence.isHere(ids, at: reign)
        else { return }
        // The host has been told that the request is handled, so only the next tick can repeat it.
        if parts.take(request, stream: load.stream, reign: reign, &step) == .noRoom {
          parts.postponedLoads.postpone(load, for: target, &step)
        }
      }
    }
  }

  /// Once a second.
  static func tick(_ parts: inout BridgeParts, _ step: inout Step) {
    let changes = parts.backend.upstream.checks.expire(now: step.now, identify: parts.identifier)
    follow(changes, &parts, &step)
    parts.sessions.reviewUnreported(&parts.backend, &step)
    parts.backend.upstream.retryRejected(presence: parts.presence, &step)
    resumeLoads(&parts, &step)
  }

  private static func follow(_ changes: [UnwrittenSaves.Change], _ parts: inout BridgeParts, _ step: inout Step) {
    for change in changes {
      switch change {
      case .written(let target): parts.sessions.noteReport(on: target.owner, &parts.backend, &step)
      case .rejected(let player, let reign):
        guard let player else { continue }
        // The operator may discard the save.
        parts.backend.cache.doubt(player)
        parts.sessions.retain(player, savedIn: reign, shards: parts.backend.shards, &step)
        parts.sessions.noteReport(on: player.character, &parts.backend, &step)
      case .cured(let reigns): parts.backend.upstream.release(reigns, shards: parts.backend.shards, &step)
      }
    }
  }
}

extension Multiplexer {
  /// Empty unless this bridge serves.
  package var keptSaves: [KeptSaveSight] {
    let unwritten = parts.backend.upstream.checks.unwritten
    let rejected = unwritten.rejections.sorted { $0.key < $1.key }.compactMap { target, rejection in
      unwritten.reigns(of: target).last.map {
        KeptSaveSight(
          owner: rejection.player?.account ?? target.owner, character: rejection.player?.character, reign: $0,
          count: unwritten.count(of: target), since: rejection.since, failure: rejection.failure)
      }
    }
    let unjudged = parts.sessions.unjudged.cases.sorted { $0.key < $1.key }.compactMap { owner, entry in
      entry.leading.map {
        KeptSaveSight(
          owner: owner, character: $0.isOfGuild ? nil : $0.player?.character ?? 0, reign: $0.reign,
          count: entry.saves.count, since: entry.since, failure: nil, needsTrust: !$0.isTrusted, refusal: entry.refusal)
      }
    }
    return rejected + unjudged
  }

  package var hasKeptSaves: Bool {
    parts.backend.upstream.checks.hasRejections || !parts.sessions.unjudged.cases.isEmpty
  }

  /// What an acknowledgement for this reign must leave out.
  package func keptTargets(of reign: Reign) -> [SaveTarget] {
    hasKeptSaves ? parts.sessions.keptTargets(of: reign, parts.backend).sorted() : []
  }

  /// The shards with a kept save of an inventory, cart or storage.
  var shardsWithKeptItems: Set<ShardID> {
    let unwritten = parts.backend.upstream.checks.unwritten
    let commands: [UInt16] = [Command.saveStorage, Command.saveGuildStorage]
    let rejected: [Reign] = unwritten.rejections.keys.filter { commands.contains($0.command) }.flatMap(unwritten.reigns)
    let unjudged = parts.sessions.unjudged.cases.values.flatMap(\.saves).filter { commands.contains($0.target.command) }
    return Set(rejected.map(\.shard) + unjudged.map(\.reign.shard))
  }

  package var adjustedSaves: [AdjustedSave] { parts.backend.upstream.checks.watch.adjusted }

  /// Home's servers that have run since before an upgrade, and adjust no values.
  package var outdatedServers: Set<SQLMarker.Server> { parts.backend.upstream.checks.watch.outdated }

  /// Home's servers that cannot report SQL errors.
  package var unwatchedServers: Set<SQLMarker.Server> { parts.backend.upstream.checks.watch.unwatched }

  /// The latest SQL error of home's servers outside a save, with its monotonic time.
  package var strayFailure: (failure: SQLFailure, at: UInt64)? { parts.backend.upstream.checks.watch.strayFailure }
}
