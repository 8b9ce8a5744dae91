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

  /// True if the answer loads something that is older than a rejected save.
  static func postpones(load answer: Frame, _ route: AnswerRoute, _ parts: inout BridgeParts, _ step: inout Step)
    -> Bool
  {
    guard case .account(let offset) = route, let account = try? answer.u32(at: offset),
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
    for load in parts.postponedLoads.takeDue(parts.backend.upstream.checks) {
      load.request.asFrame(.toCharServer) { request in
        guard let reign = parts.backend.servers[load.stream]?.reign, let ids = try? request.subject(),
          parts.presence.isHere(ids, at: reign)
        else { return }
        _ = parts.take(request, stream: load.stream, reign: reign, &step)
      }
    }
  }

  /// Once a second.
  static func tick(_ parts: inout BridgeParts, _ step: inout Step) {
    let changes = parts.backend.upstream.checks.expire(now: step.now, identify: parts.identifier)
    follow(changes, &parts, &step)
    parts.sessions.reviewUnreported(&parts.backend, &step)
    repairVolunteersTexts(&parts, &step)
    parts.backend.upstream.retryRejected(presence: parts.presence, &step)
  }

  /// A volunteer could otherwise lock any visitor out. The operator finds the original in `refused-saves.log`.
  private static func repairVolunteersTexts(_ parts: inout BridgeParts, _ step: inout Step) {
    parts.backend.upstream.checks.repairTexts { [policy = parts.policy] save, reign in
      guard policy.isVolunteer(reign.host) else { return nil }
      return try? save.unpacked(table: .toCharServer) { frame -> PackedFrame? in
        guard let repaired = UnfitText.removed(from: frame, step.dialect.fields) else { return nil }
        Refusals().journal(frame, of: reign, from: nil, .unauthorised(.badValue), &step)
        return repaired
      }
    }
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

  /// The holder has made this save under the present bridge, so it is the newest.
  static func dropSuperseded(byStorage save: Frame, _ parts: inout BridgeParts, _ step: inout Step) {
    guard let target = SaveTarget(save), let saves = parts.sessions.unjudged.cases[target.owner]?.saves else { return }
    releaseUnjudged(of: target.owner, except: saves.filter { $0.target != target }, &parts, &step)
  }

  /// Keeps a refused save unless it is superseded or forged. False if there is no room, and the host must send it again.
  static func mayRefuse(
    _ frame: Frame, _ sequence: UInt64, from sender: Sender, for refusal: FrameRefusal, _ parts: inout BridgeParts,
    _ step: inout Step
  ) -> Bool {
    guard let target = SaveTarget(frame) else { return true }
    let reign = sender.reign
    var isWitnessed = false
    switch refusal {
    // These rest on the bridge's state, which is complete only for its own time.
    case .notHere, .unauthorised(.notVisitor), .unauthorised(.notOwner), .unauthorised(.storageNotOpen):
      isWitnessed = parts.backend.shards.isWitnessed(sequence, of: reign)
    // These say nothing about the age of a recovered save.
    case .staleReign, .otherBuild, .unauthorised(.trustClass): guard sender.stream == nil else { return true }
    default: return true
    }
    let player = (try? frame.subject()).flatMap(parts.identifier)
    let owner = player?.account ?? target.owner
    guard parts.sessions.unjudged.isInDoubt(sequence, of: reign, owner: owner, isWitnessed: isWitnessed) else {
      return true
    }
    step.wakesDoors = true
    let isTrusted = !parts.policy.isVolunteer(sender.host) && !parts.policy.isVolunteer(reign.host)
    if parts.sessions.unjudged.keep(frame, to: target, of: player, in: reign, isTrusted: isTrusted, at: step.now.wall) {
      return true
    }
    step.hitLimit(.waitingFrames)
    // A volunteer that sends more than an outbox holds must not stop the shard's next owner.
    return !isTrusted
  }

  private static func releaseUnjudged(
    of owner: UInt32, except rest: [UnjudgedSaves.Save] = [], refusal: FrameRefusal? = nil, _ parts: inout BridgeParts,
    _ step: inout Step
  ) {
    let reigns = parts.sessions.unjudged.reduce(owner, to: rest, refusal: refusal)
    guard !reigns.isEmpty else { return }
    step.leftShards += reigns.map(\.shard)
    step.effects.calledAnew += parts.backend.shards.callFullHosts()
    parts.backend.upstream.release(reigns, shards: parts.backend.shards, &step)
  }

  /// Writes the saves of the listed shard. Those of another stay need a decision of their own.
  private static func write(_ owner: UInt32, _ hosts: inout HostFrames, _ parts: inout BridgeParts, _ step: inout Step)
  {
    guard let entry = parts.sessions.unjudged.cases[owner], let leading = entry.leading else { return }
    var rest: [UnjudgedSaves.Save] = []
    var (cause, refused): (FrameRefusal?, Set<SaveTarget>) = (nil, [])
    for save in entry.saves {
      // The saves of one target must stay in order.
      if save.reign.shard == leading.reign.shard, save.isTrusted == leading.isTrusted, !refused.contains(save.target) {
        let refusal =
          recognize(save, &parts, &step) ? hosts.handIn(save.frame, of: save.reign, &parts, &step) : .notHere
        guard let refusal else { continue }
        cause = cause ?? refusal
        refused.insert(save.target)
      }
      rest.append(save)
    }
    releaseUnjudged(of: owner, except: rest, refusal: cause, &parts, &step)
  }

  /// Enters the save's stay or loan in the bridge's state. False while another shard has the guild's storage open.
  private static func recognize(_ save: UnjudgedSaves.Save, _ parts: inout BridgeParts, _ step: inout Step) -> Bool {
    if let player = save.player {
      parts.sessions.recognize(player, at: save.reign, shards: parts.backend.shards, &step)
      // The char-server can drop an autosave of an offline character.
      if save.target.command == Command.saveCharacter { parts.backend.upstream.link.setOnline(player, &step) }
    }
    guard save.isOfGuild else { return true }
    return parts.guildStorages.recognize(save.target.owner, at: save.reign.shard, parts.backend, &step)
  }

  static func obey(_ order: KeptSaveOrder, _ hosts: inout HostFrames, _ parts: inout BridgeParts, _ step: inout Step) {
    switch order {
    case .write(let owner): write(owner, &hosts, &parts, &step)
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
    guard hasKeptSaves else { return [] }
    let rejected = parts.backend.upstream.checks.unwritten.rejectedTargets(of: reign)
    return rejected.union(parts.sessions.unjudged.targets(of: reign)).sorted()
  }

  /// Home's servers that cannot report SQL errors.
  package var unwatchedServers: Set<SQLMarker.Server> { parts.backend.upstream.checks.watch.unwatched }

  /// The latest SQL error of home's servers outside a save, with its monotonic time.
  package var strayFailure: (failure: SQLFailure, at: UInt64)? { parts.backend.upstream.checks.watch.strayFailure }
}
