import Control
import EventLoop
import Hashing
import RathenaFirewall
import RathenaProtocol
import Wire
import WorldData

/// Plans and carries out `firewall release`, `firewall drop` and `char restore`, one at a time.
final class FirewallChanges {
  typealias Answer = (Result<FirewallChangeReply, Fault>) -> Void

  /// An operator's confirmation; without a plan the change is only described.
  typealias Consent = any FirewallChangeRequest

  /// Gives a command to the bridge's editor.
  var send: (EditCommand) -> Void = { _ in }
  private let book: IncidentBook
  private let history: CharacterHistory
  private var isBusy: Bool = false
  private var awaiting: ((EditOutcome) -> Void)?
  /// Why the editor gave up while nothing waited for it.
  private var lateFailure: EditFailure?

  init(_ book: IncidentBook, _ history: CharacterHistory) {
    self.book = book
    self.history = history
  }

  func follow(_ outcome: EditOutcome) {
    if let awaiting = awaiting.take() { return awaiting(outcome) }
    if case .failed(let failure) = outcome { lateFailure = failure }
  }

  /// A number that changes with `identity`.
  static func plan(_ summary: String, identity: [String], changes: [FieldChange] = []) -> FirewallChangeReply {
    let text = ([summary] + identity).joined(separator: "\n")
    return FirewallChangeReply(
      plan: Array(text.utf8).withUnsafeBytes { String(Digest(of: $0).hex.prefix(8)) }, summary: summary,
      changes: changes)
  }

  /// Runs `body` if the plan is confirmed. `body` must call its argument once.
  func confirm(
    _ plan: FirewallChangeReply, _ consent: Consent, _ answer: @escaping Answer, _ body: (@escaping Answer) -> Void
  ) {
    guard let confirmed = consent.plan else { return answer(.success(plan)) }
    guard confirmed == plan.plan else { return answer(.failure(Fault(.planChanged, ["plan": plan.plan]))) }
    guard !isBusy else {
      return answer(.failure(Fault(.firewallRefused, ["reason": "another change is under way; try again"])))
    }
    isBusy = true
    body { [weak self] result in
      self?.isBusy = false
      answer(
        result.map {
          var reply = $0
          reply.done = true
          return reply
        })
    }
  }

  // MARK: - Restore

  func restore(_ text: String, version: UInt32, disconnects: Bool, _ consent: Consent, _ answer: @escaping Answer) {
    history.use({ folder, layout in
      let queries = HistoryQueries(folder: folder, layout: layout)
      let character = try queries.find(text)
      let target = try character.state(version)
      let newest = character.newest?.state ?? target
      var expected = target
      expected.fill(from: newest)
      let time = Timestamp(nanoseconds: character.file.records.first { $0.number == version }?.entry.at ?? 0)
      // The character may be playing, so the differences are no part of the plan's number.
      let plan = FirewallChanges.plan(
        "restore \(character.name.shown) and its account's storage, bank and cash points to version \(version) of \(time)",
        identity: [], changes: newest.differences(to: expected, layout).map(FieldChange.init))
      return (plan: plan, target: target)
    }) { [self] result in
      guard let (plan, target) = result.value(orTell: answer) else { return }
      confirm(plan, consent, answer) { answer in
        edit(target, disconnects: disconnects, plan, answer) { [layout = history.layout] present, next in
          let result = Result { () throws(EditFailure) in try CharacterEdit(restoring: target, over: present, layout) }
          next(result.mapError { $0.fault(target.player) })
        }
      }
    }
  }

  // MARK: - Held saves

  func drop(_ id: UInt64, _ consent: Consent, _ answer: @escaping Answer) {
    withHeld(id, verb: "discard", consent, answer) { [self] file, plan, answer in
      close(file, as: .dropped, consent, plan, answer)
    }
  }

  func release(_ id: UInt64, overwrites: Bool, disconnects: Bool, _ consent: Consent, _ answer: @escaping Answer) {
    withHeld(id, verb: overwrites ? "replace later progress with" : "deliver", consent, answer) {
      [self] file, plan, answer in
      let (save, layout) = (file.save, history.layout)
      let closing: Answer = { [self] result in
        if let reply = result.value(orTell: answer) { close(file, as: .released, consent, reply, answer) }
      }
      do throws(EditFailure) {
        if let frames = try save.releaseFrames(overwrites: overwrites, wall: SystemClock.wall, layout) {
          return ask(.send(frames), save.player, closing) { _ in closing(.success(plan)) }
        }
        guard overwrites || !save.needsOverwrite else { throw .needsOverwrite }
      } catch {
        return answer(.failure(error.fault(save.player)))
      }
      edit(save.claimed, disconnects: disconnects, plan, closing) { [self] present, next in
        // A player who was disconnected has been saved once more. Gains in that save have not been confirmed.
        book.read(id) { [self] latest in
          guard let latest = latest.value(orTell: next)?.save else { return }
          guard !book.isChanging(id), latest.differences(layout) == save.differences(layout) else {
            let reason =
              "the player's last save changed held save \(id); nothing was written, so review it and try again"
            return next(.failure(Fault(.firewallRefused, ["reason": reason])))
          }
          let result = Result { () throws(EditFailure) in
            overwrites
              ? try CharacterEdit(restoring: latest.claimed, over: present, layout)
              : try CharacterEdit(releasing: latest, over: present, wall: SystemClock.wall, layout)
          }
          next(result.mapError { $0.fault(save.player) })
        }
      }
    }
  }

  private func withHeld(
    _ id: UInt64, verb: String, _ consent: Consent, _ answer: @escaping Answer,
    _ body: @escaping (HeldFile, FirewallChangeReply, @escaping Answer) -> Void
  ) {
    book.read(id) { [self] result in
      guard let file = result.value(orTell: answer) else { return }
      // Another operator may have closed it meanwhile.
      guard book.incidents[id]?.state == .held else { return answer(.failure(book.unknown(id))) }
      let who = CharacterName(
        character: file.save.player.character, account: file.save.player.account, name: file.incident.name)
      let changes = file.save.differences(history.layout).map(FieldChange.init)
      let plan = FirewallChanges.plan(
        "\(verb) held save \(id) of \(who.shown) from \(file.incident.host.shown)", identity: changes.map(\.sentence),
        changes: changes)
      confirm(plan, consent, answer) { body(file, plan, $0) }
    }
  }

  private func close(
    _ file: HeldFile, as state: IncidentState, _ consent: Consent, _ reply: FirewallChangeReply,
    _ answer: @escaping Answer
  ) {
    if file.save.frame == nil {
      history.add(CharacterVersion(.held, at: SystemClock.wall, host: nil, state: file.save.claimed))
    }
    book.close(file, as: state, reason: consent.reason) { fault in
      guard var fault else { return answer(.success(reply)) }
      if state == .released {
        fault.notes.append("The save was delivered but is still listed. Drop it; do not release it again.")
      }
      answer(.failure(fault))
    }
  }

  // MARK: - Editing

  private func ask(
    _ command: EditCommand, _ player: PlayerKey, _ answer: @escaping Answer,
    then next: @escaping (CharacterState?) -> Void
  ) {
    awaiting = { outcome in
      switch outcome {
      case .loaded(let state): next(state)
      case .done: next(nil)
      case .failed(let failure): answer(.failure(failure.fault(player)))
      }
    }
    lateFailure = nil
    send(command)
  }

  /// Loads the character, makes its present state durable as a version, and writes the result of `change`.
  private func edit(
    _ parts: CharacterState, disconnects: Bool, _ plan: FirewallChangeReply, _ answer: @escaping Answer,
    _ change: @escaping (CharacterState, @escaping (Result<CharacterEdit, Fault>) -> Void) -> Void
  ) {
    let player = parts.player
    let cancel: Answer = { [self] in
      send(.cancel)
      answer($0)
    }
    ask(.load(player, storages: Array(parts.storages.keys), disconnects: disconnects), player, answer) {
      [self] present in
      guard let present else { preconditionFailure("a load ends with a state or a failure") }
      let before = CharacterVersion(.beforeEdit, at: SystemClock.wall, host: nil, state: present)
      history.use({ try $0.append(before, $1, isDurable: true) }) { [self] result in
        guard let undoVersion = result.value(orTell: cancel) else { return }
        change(present) { [self] result in
          guard let edit = result.value(orTell: cancel) else { return }
          if let lateFailure { return answer(.failure(lateFailure.fault(player))) }
          ask(.write(edit), player, answer) { [self] _ in
            history.add(CharacterVersion(.edit, at: SystemClock.wall, host: nil, state: edit.result))
            var reply = plan
            reply.changes = present.differences(to: edit.result, history.layout).map(FieldChange.init)
            (reply.undoVersion, reply.notes) = (undoVersion, edit.notes)
            answer(.success(reply))
          }
        }
      }
    }
  }
}

extension Result where Failure == Fault {
  /// Passes a failure on.
  func value<Other>(orTell answer: (Result<Other, Fault>) -> Void) -> Success? {
    switch self {
    case .success(let value): return value
    case .failure(let fault):
      answer(.failure(fault))
      return nil
    }
  }
}

extension EditFailure {
  fileprivate func fault(_ player: PlayerKey) -> Fault {
    let who = "character \(player.character)"
    let reason: String
    switch self {
    case .online: return Fault(.characterOnline, ["character": who])
    case .noCharServer:
      reason = "this host is not the active bridge, or the char-server is away or behind; nothing was written"
    case .unknownCharacter:
      reason = "the char-server does not load \(who) of account \(player.account); it may have been deleted"
    case .incomplete: reason = "the char-server did not send all parts of \(who); nothing was written"
    case .interrupted:
      reason = "the write to \(who) was interrupted and may be incomplete; check the character before you try again"
    case .unknownLayout:
      reason = "the layout of this rAthena's characters is unknown; publish a world built with --rathena"
    case .otherBuild: reason = "the kept save of \(who) is from an rAthena build with other struct sizes"
    case .needsOverwrite:
      reason = "this save was held whole, so its gains are unknown; --overwrite writes it over later progress"
    }
    return Fault(.firewallRefused, ["reason": reason])
  }
}
