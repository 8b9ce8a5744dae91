import RathenaProtocol
import Wire

/// Records refused frames and answers their senders.
struct Refusals {
  private(set) var last: LastRefusals = LastRefusals()
  private(set) var repeated: RepeatedRefusals = RepeatedRefusals()

  /// Counts a refusal, and answers where an honest map-server would otherwise wait or lose a player's items.
  mutating func refuse(
    _ frame: Frame, from stream: Downstream, _ refusal: FrameRefusal, _ guards: inout Safeguards, _ scene: inout Scene,
    _ step: inout Step
  ) {
    count(refusal, command: frame.command, about: try? frame.subject(), from: stream, guards.policy, scene, &step)
    step.journal(frame, of: stream.reign, from: stream.id, refusal)
    guard refusal != .malformed else { return }
    switch frame.command {
    // The host reigns anew, and would not say "closed" a second time without being asked.
    case Command.askGuildStorage where refusal == .staleReign && stream.phase == .serving:
      step.effects.calledAnew.append(stream.reign.host)
    case Command.changeServer:
      if let change = try? ChangeServerFrame(frame) {
        scene.refuseCrossing(of: change.player, change.address, stream.id, &step)
      }
    case Command.authRequest where refusal == .notHere || refusal.denial != nil:
      if let request = try? AuthRequestFrame(frame) {
        step.answer(stream.id, upTo: 19) { $0.authRefusedFrame(request) }
      }
    case Command.saveCharacter where refusal == .staleReign || refusal == .notHere || refusal.denial != nil:
      guard let save = try? SaveFrame(frame) else { return }
      if save.isFinal, !scene.settings.breaks(.staleFinalsUnanswered) {
        step.counters.staleFinalsAnswered &+= 1
        step.answer(stream.id, upTo: 10) { $0.saveAnswerFrame(save.player) }
      } else if !save.isFinal, refusal == .notHere {
        step.kick(save.player.account, from: stream.id)
      }
    default: if refusal.denial != nil { guards.refund(frame, to: stream.id, &step) }
    }
  }

  /// For a frame that a linked map-server has lost as a whole.
  mutating func count(
    _ refusal: FrameRefusal, command: UInt16, about ids: PlayerIDs? = nil, from stream: Downstream, _ policy: Policy,
    _ scene: Scene, _ step: inout Step
  ) {
    count(refusal, command: command, of: stream.reign, from: stream.id, &step)
    repeated.note(refusal, command: command, about: ids, from: stream, policy, scene.sessions, at: step.time)
  }

  mutating func count(
    _ refusal: FrameRefusal, command: UInt16, of reign: Reign, from stream: StreamID?, _ step: inout Step
  ) {
    if let stream { step.report(.refused(stream, refusal, command: command)) }
    last.note(reign, refusal, command: command, at: step.now.wall)
    step.counters.count(refusal)
  }
}

extension Step {
  /// Hands a refused save or recovered mail to the caller, who keeps it for the operator.
  mutating func journal(_ frame: Frame, of reign: Reign, from stream: StreamID?, _ refusal: FrameRefusal) {
    guard SaveKind.isKept(frame.command) || stream == nil else { return }
    counters.savesRefused &+= 1
    let ids = try? frame.subject()
    effects.journal.append(
      RefusedSave(
        reign: reign, refusal: refusal, account: ids?.account, character: ids?.character,
        request: RequestLabel.of(recorded: frame, layout: dialect.mail), frame: [UInt8](frame.bytes)))
  }

  mutating func record(unanswered request: Frame, of reign: Reign) {
    counters.count(.staleReign)
    journal(request, of: reign, from: nil, .staleReign)
  }

  /// For an answer with value that reaches nobody. It does not say which shard has asked.
  mutating func record(undelivered answer: Frame) {
    record(unanswered: answer, of: Reign(shard: .bridge, host: HostID(rawValue: 0), epoch: .none))
  }
}
