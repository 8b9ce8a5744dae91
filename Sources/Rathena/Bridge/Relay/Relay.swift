import RathenaProtocol
import Wire

/// Routes messages between the extensions of serving map-servers (`docs/design/bridge.md`).
struct Relay {
  private static let parkedLimit: Int = 256
  /// Volunteers can add no variables from 90% on.
  private static let crowdedPercent: Int = 80
  /// Longer than the firewall waits before a recall.
  private static let crowdingMemory: UInt64 = Nanoseconds.seconds(60)

  private struct Request: Hashable {
    let asker: UInt32
    let number: UInt32
    let topic: UInt8
    let receiver: StreamID
  }

  /// Its target is the castle's map.
  private static let castleTopic: UInt8 = RelayTopic.castle.rawValue
  /// See `RemotePlayer::encoded` in the extension.
  private static let autotradeField: UInt64 = 17
  private static let invitationTopics: [UInt8: GroupKind] = [20: .party, 21: .guild]

  private struct Invitation: Hashable {
    let kind: GroupKind
    let character: UInt32
    let shard: ShardID
  }

  /// The map-servers that have had `hello`, in ascending order.
  private var members: [StreamID] = []
  private var leader: StreamID?
  /// Only these lead, if there are any. What a leader starts stays on its shard, so that must never go to a volunteer.
  private var trusted: Set<ShardID> = []
  /// It is settled when the first map-server is admitted, by which time the other nodes have answered.
  var start: GameStart?
  private var settledStart: GameStart?
  /// Such an owner may play on with its locks, so the members must not take them.
  private(set) var isOwnerCutOff: Bool = false
  private var policy: RelayPolicy = RelayPolicy()
  private var gate: ScriptGate = ScriptGate()
  /// The class of the host whose map-server was last admitted for each shard.
  private var classes: [ShardID: UInt8] = [:]
  /// The last volunteer that has written the state of each shard.
  private var volunteers: [ShardID: HostID] = [:]
  private var kept: KeptMessages = KeptMessages()
  private(set) var variables: SharedVariables = SharedVariables()
  /// For each member that has not got all pages of variables yet.
  private var nextPages: [StreamID: UInt16] = [:]
  /// Whether each delivered request may still be answered.
  private var requests: NewestEntries<Request, Bool> = NewestEntries(atLeast: 16_384)
  /// When a player has last invited a player on another shard.
  private var invitations: NewestEntries<Invitation, UInt64> = NewestEntries(atLeast: 16_384)
  private var parked: [(message: RelayMessage, stream: StreamID, deadline: UInt64)] = []
  /// When each volunteer last added a variable while room was short.
  private var crowdedAt: [HostID: UInt64] = [:]
  private var counted: RelaySight = RelaySight()

  func sight(_ servers: MapServers) -> RelaySight {
    var sight = counted
    (sight.variables, sight.variableBytes) = (variables.shelf.count, variables.shelf.bytes)
    sight.conflicts = variables.conflicts
    (sight.variablePercent, sight.refusedVariable) = (variables.percentUsed, variables.refused)
    sight.leader = leader.flatMap { servers[$0]?.reign.shard }
    sight.timerMap = variables[Array("home".utf8)].flatMap { try? RecordFields(bytes: $0.value).text(1) }
    return sight
  }

  /// Each with a sentence that names the limit.
  func hostsNearLimits(at time: UInt64) -> [HostID: String] {
    var near: [HostID: String] = crowdedAt.compactMapValues {
      time &- $0 < Relay.crowdingMemory ? "little room is left for shared variables" : nil
    }
    for budget in [policy.budget, gate.budget] { budget.addHostsNearLimit(to: &near, at: time) }
    return near
  }

  /// Whether the character has invited a player on the shard.
  func hasInvited(into kind: GroupKind, on shard: ShardID, character: UInt32, within span: UInt64, at time: UInt64)
    -> Bool
  {
    invitations[Invitation(kind: kind, character: character, shard: shard)].map { time &- $0 <= span } ?? false
  }

  mutating func restore(_ entry: VariableEntry) { variables.restore(entry) }

  mutating func adopt(_ rules: WorldRules, at time: UInt64) {
    trusted = rules.trustedShards
    gate.adopt(rules.permits, at: time)
    if gate.hasPermits { counted.lacksPermits = false }
  }

  // MARK: Members

  /// Tells the host who has written the state that it is about to restore.
  mutating func admit(_ stream: Downstream, joining joined: [ShardID], trustClass: UInt8, _ step: inout Step) {
    let inherited: HostID? = ([stream.reign.shard] + joined).first { classes[$0] ?? 0 > 0 }.flatMap { volunteers[$0] }
    if let host = trustClass > 0 ? stream.reign.host : inherited { volunteers[stream.reign.shard] = host }
    let authors: [UInt8?] = [classes.updateValue(trustClass, forKey: stream.reign.shard)] + joined.map { classes[$0] }
    guard !authors.contains(nil), let last = authors.compactMap(\.self).max(), gate.hasPermits else { return }
    var author = RelayMessage(.stateAuthor)
    author.trustClass = last
    step.relay(author, to: [stream.id])
  }

  /// Greets the map-servers that have begun to serve, and withdraws what the others had published. Returns the former.
  mutating func follow(_ servers: MapServers, _ trust: Policy, quarantined: [HostID: UInt64], _ step: inout Step)
    -> [StreamID]
  {
    let serving = servers.serving
    let (before, after) = (Set(members), Set(serving))
    let (gone, new) = (members.filter { !after.contains($0) }, serving.filter { !before.contains($0) })
    members.removeAll { !after.contains($0) }
    for id in gone { nextPages[id] = nil }
    for withdrawal in gone.flatMap({ kept.remove(stream: $0) }) { step.relay(withdrawal, to: members) }
    func rank(_ id: StreamID) -> (UInt8, Int, StreamID) {
      let host = servers[id]?.reign.host
      let trustClass = host.map { quarantined[$0] == nil ? trust.trustClass(of: $0) : .max } ?? .max
      return (trustClass, id == leader ? 0 : 1, id)
    }
    let candidates: [StreamID] = serving.filter { id in
      trusted.isEmpty || rank(id).0 == 0 && servers[id].map { trusted.contains($0.reign.shard) } == true
    }
    let (former, next) = (leader, candidates.map(rank).min(by: <)?.2)
    leader = next
    if start != settledStart, !serving.isEmpty {
      settledStart = start
      if let news = start?.settle(&variables, into: &step.effects.variables) { step.relay(news, to: members) }
    }
    for id in members where former != next && (id == former || id == next) { tellRole(id, &step) }
    for id in new {
      var hello = RelayMessage(.hello)
      (hello.source, hello.trustClass) = (id.relayNumber, rank(id).0)
      if hello.trustClass == 0, let volunteer = servers[id].flatMap({ volunteers[$0.reign.shard] }) {
        hello.body = withUnsafeBytes(of: volunteer.rawValue.littleEndian) { [UInt8]($0) }
      }
      let values = variables.shelf.singles.filter { !$0.value.isEmpty }.map {
        hello.trustClass == 0 ? $0.message(checkedBy: gate, at: step.time) : $0.message
      }
      for message in [hello] + kept.all + values { step.relay(message, to: [id]) }
      nextPages[id] = 0
      sendPages(to: id, &step)
      tellRole(id, &step)
      if isOwnerCutOff { tellCutOff([id], &step) }
      step.relay(RelayMessage(.ready), to: [id])
    }
    members = serving
    return new
  }

  /// A member asks for each further answer, so that no queue on the way overflows.
  mutating func sendPages(to id: StreamID, _ step: inout Step) {
    for message in variables.pages(from: &nextPages[id]) { step.relay(message, to: [id]) }
  }

  private func tellRole(_ id: StreamID, _ step: inout Step) {
    step.relay(RelayMessage(.leader, body: [id == leader ? 1 : 0]), to: [id])
  }

  mutating func noteOwner(isCutOff: Bool, _ step: inout Step) {
    isOwnerCutOff = isCutOff
    tellCutOff(members, &step)
  }

  private func tellCutOff(_ receivers: [StreamID], _ step: inout Step) {
    step.relay(RelayMessage(.ownerCutOff, body: [isOwnerCutOff ? 1 : 0]), to: receivers)
  }

  mutating func playerLeft(account: UInt32, _ step: inout Step) {
    gate.playerLeft(account: account)
    if let withdrawal = kept.remove(account: account, &step) { step.relay(withdrawal, to: members) }
  }

  /// Comes before the player's entry frame.
  mutating func playerEnters(_ entry: AuthAcceptedFrame, at stream: Downstream, _ step: inout Step) {
    guard var carried = kept.deliverCarried(by: entry.player.account), entry.isChangingServers,
      carried.actor == entry.player.character, members.contains(stream.id)
    else { return kept.forgetCarried(by: entry.player.account, &step) }
    if carried.trustClass > 0, classes[stream.reign.shard] == 0 {
      for call in gate.removeScripts(from: &carried) { count(call, of: stream.reign.shard) }
    }
    step.relay(carried, to: [stream.id])
  }

  /// A map-server's records of a player are in the same batch as its first save, and replace what the player carried.
  mutating func playerSaved(account: UInt32, _ step: inout Step) {
    kept.forgetCarried(by: account, ifDelivered: true, &step)
  }

  /// Whether the directory says that the player has left the character behind with `@autotrade`. No frame tells that.
  func isTradingAlone(_ account: UInt32) -> Bool {
    guard let entry = kept.published(about: account), entry.topic == RelayTopic.presence.rawValue else { return false }
    return (try? RecordFields(bytes: entry.body))?.numbers[Relay.autotradeField] == 1
  }

  func hasCarried(by account: UInt32) -> Bool { kept.hasCarried(by: account) }

  mutating func restore(carried message: RelayMessage) { kept.restore(carried: message) }

  // MARK: Messages

  /// - Parameter deadline: until when a GM's command may wait for its door's report.
  /// - Returns: an authorised message about a guild storage, which is for the bridge itself.
  mutating func receive(
    _ message: RelayMessage, from sender: Downstream, until deadline: UInt64, _ trust: inout Policy,
    _ sessions: Sessions, _ backend: Backend, quarantined: [HostID: UInt64], _ step: inout Step
  ) -> RelayMessage? {
    let verdict: RelayPolicy.Verdict =
      if !members.contains(sender.id) || !backend.shards.isCurrent(sender.reign) {
        .refuse(.notServing)
      } else if quarantined[sender.reign.host] != nil {
        .refuse(.quarantined)
      } else {
        policy.authorise(message, from: sender, &trust, sessions, at: step.time)
      }
    var refusal: RelayRefusal?
    switch verdict {
    case .pass(let stamped) where StorageMessage(stamped) != nil:
      if let receipt = message.receipt(receivers: 1) { step.relay(receipt, to: [sender.id]) }
      return stamped
    case .pass(let stamped):
      guard let permitted = screen(stamped, sentAs: message, from: sender, &step) else { return nil }
      refusal = route(permitted, from: sender, trust, sessions, backend, &step)
    case .wait where step.time < deadline && parked.count < Relay.parkedLimit:
      parked.append((message, sender.id, deadline))
      if deadline == step.time &+ ParkedFrames.patience { step.schedule(.parked, after: ParkedFrames.patience) }
    case .wait: refusal = .noGMCommand
    case .refuse(let reason): refusal = reason
    }
    guard let refusal else { return nil }
    count(refusal, of: RefusedCall(message), in: sender.reign)
    let receipt: RelayMessage? = refusal == .notServing ? message.receiptWithoutBridge : message.receipt(receivers: 0)
    if let receipt { step.relay(receipt, to: [sender.id]) }
    return nil
  }

  mutating func takeParked() -> [(message: RelayMessage, stream: StreamID, deadline: UInt64)] {
    defer { parked = [] }
    return parked
  }

  private mutating func screen(
    _ message: RelayMessage, sentAs original: RelayMessage, from sender: Downstream, _ step: inout Step
  ) -> RelayMessage? {
    if message.trustClass > 0, !gate.hasPermits { counted.lacksPermits = true }
    var objections: [ScriptGate.Objection] = []
    let permitted = gate.screen(message, from: sender.reign, at: step.time, &objections)
    let receipt = permitted == nil ? message.receipt(receivers: 0) : nil
    if let receipt { step.relay(receipt, to: [sender.id]) }
    for objection in objections {
      count(objection.reason, of: RefusedCall(original, part: objection.call), in: sender.reign)
      // After a receipt for a call, the extension reports the miss itself.
      guard let call = objection.call, receipt == nil || message.topic != RelayTopic.call.rawValue else { continue }
      count(call, of: sender.reign.shard)
    }
    return permitted
  }

  /// Answers a write that other shards do not get. Its writer would repeat it until it has seen an echo.
  private mutating func withhold(
    _ message: RelayMessage, _ verdict: VariableRights.Verdict, from sender: Downstream, _ step: inout Step
  ) -> RelayRefusal? {
    let (shard, stored) = (sender.reign.shard, variables[message.target])
    if verdict == .keepLocal, let earlier = stored?.initialScripts,
      earlier != SharedVariable(message, version: 0, writer: shard).initialScripts
    {
      // The value of earlier scripts must not replace what later map-servers compute.
      let erasure = RelayMessage(topic: message.topic, .variable, target: message.target)
      _ = variables.write(erasure, from: shard, into: &step.effects.variables)
    }
    let isPending = message.topic == RelayTopic.variable.rawValue
    var echo = message
    echo.request = variables[message.target]?.version ?? 0
    if isPending || verdict == .keepLocal && message.request != 0 { step.relay(echo, to: [sender.id]) }
    if isPending, verdict != .keepLocal, let stored { step.relay(stored.message, to: [sender.id]) }
    guard verdict == .refuse else { return nil }
    count(MissedCall("set".utf8, target: message.target), of: shard)
    return .notInScripts
  }

  /// Ends a refused write with an echo, and then gives its writer the value that all other shards have.
  private func undo(_ message: RelayMessage, from sender: Downstream, _ step: inout Step) {
    guard message.topic == RelayTopic.variable.rawValue else { return }
    var absence: RelayMessage = message
    absence.body = []
    for answer in [message, variables[message.target]?.message ?? absence] { step.relay(answer, to: [sender.id]) }
  }

  private mutating func route(
    _ message: RelayMessage, from sender: Downstream, _ trust: Policy, _ sessions: Sessions, _ backend: Backend,
    _ step: inout Step
  ) -> RelayRefusal? {
    guard message.purpose != .mesh else { return count(miss: message, of: sender.reign.shard) }
    func server(of shard: ShardID?) -> [StreamID] {
      shard.flatMap { backend.shards[$0].serving }.flatMap { members.contains($0) ? [$0] : nil } ?? []
    }
    func shard(ofMap name: [UInt8]) -> ShardID? {
      LinkMapName(String(decoding: name, as: UTF8.self)).flatMap(backend.shards.shard)
    }
    if message.topic == Relay.castleTopic, message.trustClass > 0, shard(ofMap: message.target) != sender.reign.shard {
      return .operatorOnly
    }
    var (outgoing, receivers) = (message, members.filter { $0 != sender.id })
    switch message.route {
    case .all: break
    case .map: receivers = server(of: shard(ofMap: message.target))
    case .name, .character, .account:
      let shard = Relay.addressee(of: message, trust.accounts, sessions.presence)?.reign.shard
      if let shard, let kind = Relay.invitationTopics[message.topic] {
        invitations.set(step.time, for: Invitation(kind: kind, character: message.actor, shard: shard))
      }
      receivers = server(of: shard)
      if message.isRepeatable, let shard, backend.shards[shard].serving == nil {
        var reply = RelayMessage(topic: message.topic, .reply, body: RelayMessage.absent)
        reply.request = message.request
        policy.noteAbsence(request: message.request, of: message.source)
        step.relay(reply, to: [sender.id])
        return nil
      }
    case .server: receivers = members.filter { $0.relayNumber == message.targetNumber }
    case .reply:
      let request = Request(
        asker: message.targetNumber ?? 0, number: message.request, topic: message.topic, receiver: sender.id)
      guard requests[request] == true else { return .unrequestedReply }
      requests.set(false, for: request)
      if message.body == RelayMessage.absent { policy.noteAbsence(request: request.number, of: request.asker) }
      receivers = members.filter { $0.relayNumber == request.asker }
    case .player: guard kept.keep(player: message, of: message.account) else { return .noRoom }
    case .shard: guard kept.keep(shard: message, of: sender.id) else { return .noRoom }
    case .carry:
      kept.keep(carried: message, &step)
      // At the answer to the crossing, the old shard drops its record of the session.
      step.effects.awaitingCommit.append(sender.reign.host)
      receivers = []
    case .variable:
      let stored = variables[message.target]
      guard SharedVariables.isWanted(message, over: stored) else { return nil }
      if message.trustClass > 0 {
        let rights = VariableRights(
          gate: gate, shard: sender.reign.shard, isLeader: sender.id == leader, time: step.time)
        let verdict = rights.verdict(on: message, stored: stored) {
          sessions.presence.all.contains {
            $0.reign == sender.reign && sessions.logins[$0.player.account].map(trust.hasPowers) == true
          }
        }
        guard verdict == .share else { return withhold(message, verdict, from: sender, &step) }
        if stored == nil, variables.percentUsed >= Relay.crowdedPercent { crowdedAt[sender.reign.host] = step.time }
      }
      let changes = step.effects.variables.count
      guard let version = variables.write(message, from: sender.reign.shard, into: &step.effects.variables) else {
        undo(message, from: sender, &step)
        return .noRoom
      }
      // A map-server awaits the echoes before it offers more of its table, so the log keeps up.
      if message.topic != RelayTopic.variable.rawValue, step.effects.variables.count > changes + 1 {
        step.effects.awaitingCommit.append(sender.reign.host)
      }
      (outgoing.request, receivers) = (version, members)
    }
    if let receipt = message.receipt(receivers: receivers.count) {
      step.relay(receipt, to: [sender.id])
      for id in receivers {
        requests.set(
          true, for: Request(asker: message.source, number: message.request, topic: message.topic, receiver: id))
      }
    }
    counted.relayed &+= 1
    step.relay(outgoing, to: receivers)
    return nil
  }

  private static func addressee(of message: RelayMessage, _ accounts: Accounts, _ presence: Presence) -> PresenceRow? {
    switch message.route {
    case .name: accounts.player(named: message.target).flatMap { presence.row(of: PlayerIDs($0)) }
    case .character: message.targetNumber.flatMap { presence.row(character: $0) }
    default: message.targetNumber.flatMap { presence.row(account: $0) }
    }
  }

  private mutating func count(miss message: RelayMessage, of shard: ShardID) -> RelayRefusal? {
    let call: MissedCall? = message.body.withUnsafeBytes {
      var reader = Reader($0)
      return try? MissedCall(from: &reader)
    }
    guard message.topic == RelayTopic.miss.rawValue, let call else { return .malformed }
    count(call, of: shard)
    return nil
  }

  private mutating func count(_ reason: RelayRefusal, of call: RefusedCall, in reign: Reign) {
    var refusal = RelaySight.Refusal(host: reign.host, reason: reason, shard: reign.shard, call: call)
    if counted.refusals[refusal] == nil, counted.refusals.count >= RelaySight.missLimit {
      refusal = RelaySight.Refusal(host: reign.host, reason: reason, shard: nil, call: RefusedCall())
    }
    counted.refusals[refusal, default: 0] += 1
  }

  private mutating func count(_ call: MissedCall, of shard: ShardID) {
    let miss = RelaySight.Miss(shard: shard, call: call, isOfVolunteer: classes[shard] ?? 0 > 0)
    if counted.misses[miss] != nil || counted.misses.count < RelaySight.missLimit {
      counted.misses[miss, default: 0] += 1
    } else {
      counted.otherMisses &+= 1
    }
  }
}

extension Step {
  /// Keeps its place among the frames for map-servers.
  mutating func relay(_ message: RelayMessage, to receivers: [StreamID]) {
    for id in receivers { effects.relays.append((id, message, effects.downstream.count)) }
  }
}
