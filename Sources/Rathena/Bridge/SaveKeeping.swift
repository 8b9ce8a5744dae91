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
}

/// The operator's decision about the saves of `KeptSaveSight.owner`.
package enum KeptSaveOrder: Hashable, Sendable {
  case write(owner: UInt32)
  case discard(owner: UInt32)
}

/// What follows for sessions and acknowledgements from rejected and unjudged saves.
enum SaveKeeping {
  /// True if the frame answers an `SQLMarker`.
  static func takes(answer: Frame, _ parts: inout BridgeParts, _ step: inout Step) -> Bool {
    guard answer.command == Command.registry, let marker = SQLMarker(answer.bytes) else { return false }
    let changes = parts.backend.upstream.checks.read(answer, to: marker, now: step.now, identify: parts.identifier)
    follow(changes, &parts, &step)
    return true
  }

  /// Once a second.
  static func tick(_ parts: inout BridgeParts, _ step: inout Step) {
    let changes = parts.backend.upstream.checks.expire(now: step.now, identify: parts.identifier)
    follow(changes, &parts, &step)
    parts.sessions.reviewUnreported(&parts.backend, &step)
    parts.backend.upstream.retryRejected(presence: parts.presence, &step)
  }

  private static func follow(_ changes: [UnwrittenSaves.Change], _ parts: inout BridgeParts, _ step: inout Step) {
    for change in changes {
      switch change {
      case .written(let target): parts.sessions.noteReport(on: target.owner, &parts.backend, &step)
      case .rejected(let player, let reign):
        guard let player else { continue }
        parts.sessions.retain(player, savedIn: reign, shards: parts.backend.shards, &step)
        parts.sessions.noteReport(on: player.character, &parts.backend, &step)
      case .cured(let reigns): parts.backend.upstream.release(reigns, shards: parts.backend.shards, &step)
      }
    }
  }

  static func dropSuperseded(_ parts: inout BridgeParts, _ step: inout Step) {
    for account in parts.sessions.unjudged.superseded(by: parts.presence, parts.backend.shards) {
      releaseUnjudged(of: account, &parts, &step)
    }
  }

  private static func releaseUnjudged(of account: UInt32, _ parts: inout BridgeParts, _ step: inout Step) {
    guard let saves = parts.sessions.unjudged.take(account)?.saves else { return }
    step.leftShards += saves.map(\.reign.shard)
    var reigns: Set<Reign> = []
    parts.backend.upstream.release(
      saves.map(\.reign).filter { reigns.insert($0).inserted }, shards: parts.backend.shards, &step)
  }

  static func obey(_ order: KeptSaveOrder, _ hosts: inout HostFrames, _ parts: inout BridgeParts, _ step: inout Step) {
    switch order {
    case .write(let account):
      guard let entry = parts.sessions.unjudged.cases[account], let last = entry.leading else { return }
      parts.sessions.recognize(last.player, at: last.reign, shards: parts.backend.shards, &step)
      for save in entry.saves where save.reign.shard == last.reign.shard {
        guard hosts.handIn(save.frame, of: last.reign, &parts, &step) else { return }
      }
      releaseUnjudged(of: account, &parts, &step)
    case .discard(let owner):
      releaseUnjudged(of: owner, &parts, &step)
      let unwritten = parts.backend.upstream.checks.unwritten
      for target in unwritten.rejections.filter({ $1.player?.account ?? $0.owner == owner }).keys.sorted() {
        parts.backend.upstream.checks.discard(target)
        parts.backend.upstream.release(unwritten.reigns(of: target), shards: parts.backend.shards, &step)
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
    let unjudged = parts.sessions.unjudged.cases.sorted { $0.key < $1.key }.compactMap { account, entry in
      entry.leading.map {
        KeptSaveSight(
          owner: account, character: $0.player.character, reign: $0.reign, count: entry.saves.count,
          since: entry.since, failure: nil, needsTrust: !$0.isTrusted)
      }
    }
    return rejected + unjudged
  }

  package var hasKeptSaves: Bool {
    parts.backend.upstream.checks.hasRejections || !parts.sessions.unjudged.cases.isEmpty
  }

  /// What an acknowledgement for this reign must leave out.
  package func keptTargets(of reign: Reign) -> [SaveTarget] {
    guard hasKeptSaves else { return [] }
    let unwritten = parts.backend.upstream.checks.unwritten
    let rejected = unwritten.rejectedTargets(of: reign)
    let unjudged = parts.sessions.unjudged.cases.values.flatMap(\.saves).filter { $0.reign == reign }.map(\.target)
    return rejected.union(unjudged).sorted()
  }

  /// Home's servers that cannot report SQL errors.
  package var unwatchedServers: Set<SQLMarker.Server> { parts.backend.upstream.checks.watch.unwatched }

  /// The latest SQL error of home's servers outside a save, with its monotonic time.
  package var strayFailure: (failure: SQLFailure, at: UInt64)? { parts.backend.upstream.checks.watch.strayFailure }
}
