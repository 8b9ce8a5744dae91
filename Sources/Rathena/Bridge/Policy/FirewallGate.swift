import RathenaFirewall
import RathenaProtocol
import Wire

/// Connects the firewall and the operator's character editor to the multiplexer.
struct FirewallGate {
  /// Where the effects of one input begin.
  struct Mark {
    fileprivate let downstream: Int
    fileprivate let entries: Int
    fileprivate let comeAlong: Int

    init(_ effects: MultiplexerEffects) {
      (downstream, entries, comeAlong) = (effects.downstream.count, effects.entries.count, effects.comeAlong.count)
    }
  }

  private(set) var firewall: Firewall = Firewall()
  private var editor: CharacterEditor = CharacterEditor()
  /// Final saves that the char-server does not get, so the bridge ends these sessions itself.
  private var withheldFinals: [(player: PlayerKey, stream: StreamID?, reign: Reign)] = []
  /// Indices in `effects.downstream` of refunds whose requests were never booked. They must earn no credit.
  private var unbooked: [Int] = []

  /// The editor may write back a character that it has loaded.
  var isEditing: Bool { !editor.isIdle }

  // MARK: - Frames

  /// Nil for a malformed frame. `stream` is nil for a save that the shard's present owner has recovered.
  mutating func inspect(
    _ frame: Frame, from stream: StreamID?, in reign: Reign, mayBeRepeated: Bool, _ policy: Policy,
    _ shards: ShardTable, _ step: inout Step
  ) -> FirewallVerdict? {
    guard Firewall.inspects(frame.command) else { return .pass }
    let sender = stream == nil ? shards[reign.shard].owner?.host ?? reign.host : reign.host
    let origin = FirewallGate.origin(reign, sender: sender, mayBeRepeated: mayBeRepeated, policy)
    let verdict = try? firewall.inspect(frame, from: origin, now: step.now, into: &step.effects.firewall)
    if case .withhold = verdict, frame.command == Command.saveCharacter, let save = try? SaveFrame(frame), save.isFinal
    {
      withheldFinals.append((save.player, stream, reign))
    }
    return verdict
  }

  private static func origin(_ reign: Reign, sender: HostID, mayBeRepeated: Bool = false, _ policy: Policy) -> Origin {
    let isRelayed = sender != reign.host && policy.isVolunteer(sender)
    return Origin(
      reign, isTrusted: !isRelayed && !policy.isVolunteer(reign.host), isRelayed: isRelayed,
      mayBeRepeated: mayBeRepeated)
  }

  /// The field check has removed the value, so `inspect` will not see it.
  mutating func reportNegativeValue(in frame: Frame, from sender: Sender, _ policy: Policy, _ step: inout Step) {
    let origin = FirewallGate.origin(sender.reign, sender: sender.host, policy)
    firewall.reportNegativeValue(in: frame, from: origin, now: step.now, into: &step.effects.firewall)
  }

  /// Only one host at a time has the credit for a kept answer, so a host gains nothing by withholding its receipt.
  private mutating func book(_ answer: KeptAnswer, to host: HostID, _ step: inout Step) {
    answer.frame.asFrame(step.dialect.toMapServer) { frame in
      if let former = answer.host {
        try? firewall.handOn(frame, from: former, to: host, now: step.now)
      } else {
        try? firewall.handOut(frame, to: host, now: step.now, into: &step.effects.firewall)
      }
    }
  }

  mutating func noteUnbooked(_ refunds: Range<Int>) { unbooked += refunds }

  /// An item from restored map state has left the ground, or a volunteer's script has given something. Only class 0 is
  /// believed: a volunteer could blame its own items on its predecessor.
  mutating func charge(pickup: RelayMessage, at reign: Reign, _ policy: Policy, _ shards: ShardTable, now: Now) {
    guard !policy.isVolunteer(reign.host), let item = try? RecordFields(bytes: pickup.body).numbers,
      let author = item[17].map(HostID.init(rawValue:)) ?? shards[reign.shard].formerHost, policy.isVolunteer(author)
    else { return }
    // A script can give more than items.
    let others: [(Asset, UInt64?)] = [
      (.zeny, item[13]), (.cash, item[14]), (.experience, item[15]), (.levels, item[16]),
    ]
    for (asset, amount) in others {
      firewall.charge(Int64(UInt32(clamping: amount ?? 0)), of: asset, to: author, insteadOf: reign.host, now: now)
    }
    guard item[1] != nil else { return }
    firewall.charge(
      item: UInt32(clamping: item[1] ?? 0), amount: Int16(clamping: item[2] ?? 0), unique: item[10] ?? 0, to: author,
      insteadOf: reign.host, now: now)
  }

  /// True if the char-server's frame answers the editor, and is for no map-server.
  mutating func takes(answer frame: Frame, _ sessions: inout Sessions, _ backend: inout Backend, _ step: inout Step)
    -> Bool
  {
    guard !editor.isIdle, let output = editor.receive(frame, situation(of: editor.player, sessions, backend)) else {
      return false
    }
    carryOut(output, &sessions, &backend, &step)
    return true
  }

  /// Follows what an input has sent to map-servers and changed in the presence table, and delays acknowledgements.
  mutating func observe(
    since mark: Mark, after input: MultiplexerInput, _ sessions: Sessions, _ backend: Backend, _ step: inout Step
  ) {
    switch input {
    case .dialect(let dialect):
      firewall.use(dialect.measured)
      editor.entryLayout = dialect.character.entry
    case .active(false): firewall.standBy(now: step.now, into: &step.effects.firewall)
    case .active(true): for row in sessions.presence.sorted { follow(row.player.account, sessions.presence, &step) }
    default: break
    }
    defer { unbooked.removeAll() }
    for (answer, host) in step.givenAnswers { book(answer, to: host, &step) }
    for index in mark.downstream..<step.effects.downstream.count where !unbooked.contains(index) {
      let message = step.effects.downstream[index]
      let bytes = UnsafeRawBufferPointer(step.effects.buffer.bytes(of: message.message))
      guard Firewall.isHandOut(Command.of(bytes)), let host = backend.servers[message.stream]?.reign.host,
        let frame = try? Frame(bytes, table: .toMapServer)
      else { continue }
      // An answer that is too short to read hands out nothing.
      try? firewall.handOut(frame, to: host, now: step.now, into: &step.effects.firewall)
    }
    for index in mark.comeAlong..<step.effects.comeAlong.count {
      let save = step.effects.comeAlong[index].save
      firewall.expectReplay(PackedStruct(written(save.frameSize) { save.write(into: &$0) }))
    }
    for case .player(let account, _) in step.effects.entries[mark.entries...] {
      follow(account, sessions.presence, &step)
    }
    if firewall.isAwaitingDisk { step.effects.taken.removeAll { firewall.delays($0.sequence, of: $0.reign) } }
  }

  private mutating func follow(_ account: UInt32, _ presence: Presence, _ step: inout Step) {
    guard let row = presence.row(account: account) else {
      return firewall.end(account: account, now: step.now, into: &step.effects.firewall)
    }
    if row.state != .crossing { firewall.adopt(row.player, at: row.reign.host) }
  }

  // MARK: - Orders

  mutating func obey(
    _ input: FirewallInput, nearBudgets: [HostID: String], _ sessions: inout Sessions, _ backend: inout Backend,
    _ step: inout Step
  ) {
    switch input {
    case .settings(let settings): firewall.settings = settings
    case .tick: firewall.tick(now: step.now, nearBudgets: nearBudgets, into: &step.effects.firewall)
    case .resume(let holds): firewall.resume(holds)
    case .stored(let write):
      step.effects.taken += firewall.stored(through: write).map {
        MultiplexerEffects.Taken(reign: $0.reign, sequence: $0.sequence)
      }
    case .full(let hosts): step.effects.calledAnew += firewall.setFull(hosts)
    case .inherit(let host, let since): firewall.inherit(host, since: since)
    case .economy(let economy): firewall.inherit(economy)
    case .lift(let host): firewall.lift(host, into: &step.effects.firewall)
    case .edit(let command):
      var player = editor.player
      if case .load(let wanted, _, _) = command { player = wanted }
      carryOut(
        editor.obey(command, situation(of: player, sessions, backend), now: step.now), &sessions, &backend, &step)
    }
  }

  /// After each input: ends the sessions of withheld final saves, and lets an edit go on.
  mutating func advance(_ sessions: inout Sessions, _ backend: inout Backend, _ step: inout Step) {
    while let (player, stream, reign) = withheldFinals.popLast() {
      if let stream { step.answer(stream, upTo: 10) { $0.saveAnswerFrame(player) } }
      backend.upstream.setOffline(player, of: reign, &step)
      sessions.left(player.account, &backend, &step)
    }
    guard !editor.isIdle else { return }
    let isLinked = backend.shards.isActive && backend.upstream.isReady
    let output =
      isLinked ? editor.poll(situation(of: editor.player, sessions, backend), now: step.now) : editor.linkLost()
    carryOut(output, &sessions, &backend, &step)
  }

  private func situation(of player: PlayerKey?, _ sessions: Sessions, _ backend: Backend) -> CharacterEditor.Situation {
    let isOnline = (player?.account).map {
      sessions.presence.row(account: $0) != nil || sessions.door(of: $0) != nil
        || backend.upstream.requests.isEntering($0)
    }
    let isPastBacklog = !backend.upstream.hasBacklog || player.map(backend.upstream.mayOvertakeBacklog) == true
    return CharacterEditor.Situation(
      isLinkIdle: backend.shards.isActive && backend.upstream.isReady && isPastBacklog, isOnline: isOnline ?? false)
  }

  private mutating func carryOut(
    _ output: CharacterEditor.Output, _ sessions: inout Sessions, _ backend: inout Backend, _ step: inout Step
  ) {
    if output.disconnects, let account = editor.player?.account {
      let stream = sessions.presence.row(account: account).flatMap { backend.shards.servingStream(of: $0.reign) }
      if let stream { step.kick(account, from: stream) }
      // The door would bring the player back.
      if stream == nil || sessions.door(of: account) != nil {
        _ = sessions.kickUnserved(account, reason: KickReason.someoneElseLoggedIn, &backend, &step)
      }
    }
    for bytes in output.frames {
      // The editor takes all other answers itself, so only a mail's is expected.
      guard bytes.withUnsafeBytes(Command.of) == Command.sendMail else {
        step.sendUp(bytes)
        continue
      }
      bytes.asFrame(.toCharServer) { backend.upstream.send($0, stream: nil, reign: nil, &step) }
    }
    if case .loaded(let state) = output.outcome { firewall.forget(account: state.player.account) }
    if let outcome = output.outcome { step.effects.firewall.append(.edit(outcome)) }
  }
}
