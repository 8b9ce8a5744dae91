import RathenaProtocol
import Wire

/// The operator's decision about the saves of `KeptSaveSight.owner`.
package enum KeptSaveOrder: Hashable, Sendable {
  case write(owner: UInt32)
  case discard(owner: UInt32)
}

/// Decides which refused saves are kept, and ends their wait when a newer save or the operator has decided.
enum SaveDecisions {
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
    parts.backend.upstream.noteLateSaves()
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
