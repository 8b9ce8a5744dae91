import RathenaProtocol
import Wire

/// The operator's decision about the saves of `KeptSaveSight.owner`.
package enum KeptSaveOrder: Hashable, Sendable {
  case write(owner: UInt32)
  case discard(owner: UInt32)
}

/// Decides which refused saves are kept, and ends their wait when a newer save or the operator has decided.
enum SaveDecisions {
  /// Takes a save through the policy and the firewall.
  typealias HandIn = (UnjudgedSaves.Save, inout Scene, inout Step) -> FrameRefusal?

  static func dropSuperseded(_ scene: inout Scene, _ step: inout Step) {
    for account in scene.sessions.unjudged.superseded(by: scene.presence, scene.backend.shards) {
      drop(of: account, &scene, &step) { !$0.isOfKnownStay }
    }
  }

  /// The holder has made this save under the present bridge, so it is the newest.
  static func dropSuperseded(byStorage save: Frame, _ scene: inout Scene, _ step: inout Step) {
    guard let target = SaveTarget(save) else { return }
    drop(of: target.owner, &scene, &step) { $0.target == target }
  }

  /// A save that has passed replaces the earlier ones of its host and shard.
  static func dropSuperseded(
    by save: Frame, of reign: Reign, _ policy: Policy, _ scene: inout Scene, _ step: inout Step
  ) {
    guard !scene.sessions.unjudged.cases.isEmpty, let target = SaveTarget(save), let kind = SaveKind(save)?.replaced
    else { return }
    let player = (try? save.subject()).flatMap(scene.identifier(policy))
    drop(of: player?.account ?? target.owner, &scene, &step) {
      $0.isOfKnownStay && $0.kind == kind && $0.reign.shard == reign.shard && $0.reign.host == reign.host
        && $0.reign.epoch <= reign.epoch
    }
  }

  private static func drop(
    of owner: UInt32, _ scene: inout Scene, _ step: inout Step, where isSuperseded: (UnjudgedSaves.Save) -> Bool
  ) {
    guard let saves = scene.sessions.unjudged.cases[owner]?.saves, saves.contains(where: isSuperseded) else { return }
    releaseUnjudged(of: owner, except: saves.filter { !isSuperseded($0) }, &scene, &step)
  }

  /// Keeps a refused save unless it is superseded or forged. False if there is no room, and the host must send it again.
  static func mayRefuse(
    _ frame: Frame, _ sequence: UInt64, from sender: Sender, for refusal: FrameRefusal, _ policy: Policy,
    _ scene: inout Scene, _ step: inout Step
  ) -> Bool {
    guard let target = SaveTarget(frame) else { return true }
    let reign = sender.reign
    let isTrusted = !policy.isVolunteer(sender.host) && !policy.isVolunteer(reign.host)
    var (isWitnessed, isOfKnownStay) = (false, false)
    switch refusal {
    // These rest on the bridge's state, which is complete only for its own time.
    case .notHere, .unauthorised(.notVisitor), .unauthorised(.notOwner), .unauthorised(.storageNotOpen):
      isWitnessed = scene.backend.shards.isWitnessed(sequence, of: reign)
    // Only a recovered save of a forgotten reign gets here, and nothing tells its age.
    case .staleReign: break
    // Any other refusal is about the save's content or its sender, and does not show that there is a newer save.
    case _ where isTrusted:
      isOfKnownStay = belongsToKnownStay(frame, target, from: sender, scene)
      isWitnessed = !isOfKnownStay && scene.backend.shards.isWitnessed(sequence, of: reign)
    case .otherBuild, .unauthorised(.trustClass): guard sender.stream == nil else { return true }
    default: guard !policy.isVolunteer(reign.host) else { return true }
    }
    let player = (try? frame.subject()).flatMap(scene.identifier(policy))
    let owner = player?.account ?? target.owner
    guard scene.sessions.unjudged.isInDoubt(sequence, of: reign, owner: owner, isWitnessed: isWitnessed) else {
      return true
    }
    step.wakesDoors = true
    let isKept = scene.sessions.unjudged.keep(
      frame, to: target, of: player, in: reign, isTrusted: isTrusted, isOfKnownStay: isOfKnownStay, at: step.now.wall)
    if isKept { return true }
    step.hitLimit(.waitingFrames)
    // A volunteer that sends more than an outbox holds must not stop the shard's next owner.
    return !isTrusted
  }

  private static func belongsToKnownStay(
    _ save: Frame, _ target: SaveTarget, from sender: Sender, _ scene: Scene
  ) -> Bool {
    if target.command == Command.saveGuildStorage {
      return (scene.guildStorages.holder(of: target.owner) ?? sender.reign.shard) == sender.reign.shard
    }
    return save.rule.flatMap { try? PresenceFence(scene: scene, sender: sender).admits(save, $0) } ?? false
  }

  private static func releaseUnjudged(
    of owner: UInt32, except rest: [UnjudgedSaves.Save] = [], refusal: FrameRefusal? = nil, _ scene: inout Scene,
    _ step: inout Step
  ) {
    let reigns = scene.sessions.unjudged.reduce(owner, to: rest, refusal: refusal)
    guard !reigns.isEmpty else { return }
    step.leftShards += reigns.map(\.shard)
    step.effects.calledAnew += scene.backend.shards.callFullHosts()
    scene.backend.upstream.release(reigns, shards: scene.backend.shards, &step)
  }

  /// Writes the saves of the listed shard. Those of another stay need a decision of their own.
  private static func write(_ owner: UInt32, _ scene: inout Scene, _ step: inout Step, handIn: HandIn) {
    guard let entry = scene.sessions.unjudged.cases[owner], let leading = entry.leading else { return }
    var rest: [UnjudgedSaves.Save] = []
    var (cause, refused): (FrameRefusal?, Set<SaveTarget>) = (nil, [])
    for save in entry.saves {
      // The saves of one target must stay in order.
      if save.reign.shard == leading.reign.shard, save.isTrusted == leading.isTrusted, !refused.contains(save.target) {
        let refusal = recognize(save, &scene, &step) ? handIn(save, &scene, &step) : .notHere
        guard let refusal else { continue }
        cause = cause ?? refusal
        refused.insert(save.target)
      }
      rest.append(save)
    }
    scene.backend.upstream.noteLateSaves()
    releaseUnjudged(of: owner, except: rest, refusal: cause, &scene, &step)
  }

  /// Enters the save's stay or loan in the bridge's state. False while another shard has the guild's storage open.
  private static func recognize(_ save: UnjudgedSaves.Save, _ scene: inout Scene, _ step: inout Step) -> Bool {
    // A stay that still goes on must keep its row.
    if let player = save.player, !save.isOfKnownStay || scene.presence.row(account: player.account)?.state != .playing {
      scene.sessions.recognize(player, at: save.reign, shards: scene.backend.shards, &step)
      // The char-server can drop an autosave of an offline character.
      if save.target.command == Command.saveCharacter { scene.backend.upstream.link.setOnline(player, &step) }
    }
    guard save.isOfGuild else { return true }
    return scene.guildStorages.recognize(save.target.owner, at: save.reign.shard, scene.backend, &step)
  }

  static func obey(_ order: KeptSaveOrder, _ scene: inout Scene, _ step: inout Step, handIn: HandIn) {
    switch order {
    case .write(let owner): write(owner, &scene, &step, handIn: handIn)
    case .discard(let owner):
      releaseUnjudged(of: owner, &scene, &step)
      let unwritten = scene.backend.upstream.checks.unwritten
      for target in unwritten.rejections.filter({ $1.player?.account ?? $0.owner == owner }).keys.sorted() {
        scene.backend.upstream.checks.discard(target)
        scene.backend.upstream.release(unwritten.reigns(of: target), shards: scene.backend.shards, &step)
      }
    }
  }
}
