import RathenaFirewall
import RathenaProtocol
import Wire

/// Decides what each host may send and read, from its class and from what the char-server and the doors have stated.
struct Policy {
  enum Verdict {
    case pass
    /// Passes in this form, without what the sender had no right to write. Nil if an honest host sends the same.
    case passCorrected([UInt8], Denial?)
    /// Not passed, and not held against the sender.
    case drop
    /// Refused unless the evidence comes soon.
    case wait(Denial, needsCharServer: Bool)
    case refuse(FrameRefusal)
  }

  private let settings: PolicySettings
  private(set) var rules: WorldRules = WorldRules()
  /// Owners from before the world lowered `ownersTrustClass`. They serve until their shards have moved.
  private var formerOwners: [ShardID: HostID] = [:]
  private var hosts: [HostID: UInt8] = [:]
  /// Without volunteers the bridge needs no rosters.
  private var hasVolunteers: Bool = false
  private(set) var accounts: Accounts = Accounts()
  private(set) var rosters: Rosters = Rosters()
  private var joins: Joins = Joins()
  private(set) var guildMemberships: GuildMemberships = GuildMemberships()
  private(set) var evidence: DoorEvidence = DoorEvidence()
  /// A War of Emperium starts with some dozens of announcements at once.
  private(set) var announcements: HostBudget = HostBudget(
    for: "announcements", burst: 256, period: Nanoseconds.milliseconds(250))
  /// GMs who have entered without their powers and have not been told yet.
  private var unwarned: Set<UInt32> = []
  private var hasReportedProfile: Bool = false

  init(settings: PolicySettings) { self.settings = settings }

  mutating func describe(_ host: HostID, trustClass: UInt8) {
    hosts[host] = trustClass
    if trustClass > 0 { hasVolunteers = true }
  }

  /// Another bridge serves, so this one no longer hears of changes.
  mutating func forgetPlayers() {
    (accounts, rosters, evidence, unwarned) = (Accounts(), Rosters(), DoorEvidence(), [])
    (joins, guildMemberships) = (Joins(), GuildMemberships())
  }

  func trustClass(of host: HostID) -> UInt8 { hosts[host] ?? 2 }

  func isVolunteer(_ host: HostID) -> Bool { trustClass(of: host) > 0 }

  func mayServe(_ shard: ShardID, host: HostID) -> Bool {
    trustClass(of: host) <= rules.ownersTrustClass || formerOwners[shard] == host
  }

  mutating func adopt(_ rules: WorldRules, shards: ShardTable) {
    formerOwners = shards.entries.compactMapValues(\.owner).filter { mayServe($0.key, host: $0.value.host) }
      .mapValues(\.host)
    self.rules = rules
  }

  mutating func ownerChanged(of shard: ShardID) { formerOwners[shard] = nil }

  // MARK: Frames of map-servers

  /// The one authorisation of live frames and recovered saves. A frame passes only if a rule allows it.
  ///
  /// - Parameter stored: for a 2b01, the character as the char-server has it, if that is known.
  mutating func authorise(
    _ frame: Frame, from sender: Sender, over stored: PackedStruct?, in scene: Scene, _ step: inout Step
  ) throws(WireError) -> Verdict {
    guard mayServe(sender.reign.shard, host: sender.host) else { return .refuse(.unauthorised(.trustClass)) }
    // An operator's host that recovers a volunteer's saves does not vouch for them.
    let isRecovered = sender.stream == nil
    let isVolunteer = isVolunteer(sender.host) || isRecovered && hosts[sender.reign.host] ?? 0 > 0
    guard let rule = rule(for: frame) else { return isVolunteer ? .refuse(.unauthorised(.customFrame)) : .pass }
    guard rule.size.admits(frame) else { return .refuse(.malformed) }
    guard !scene.backend.cache.isOfOtherBuild(frame) else { return .refuse(.otherBuild) }
    // The payment has gone along with a sender who has crossed since. A volunteer's sender must still be a visitor.
    let isPaidMail = isRecovered && frame.command == Command.sendMail
    let isAdmitted = isPaidMail ? true : try PresenceFence(scene: scene, sender: sender).admits(frame, rule)
    if isAdmitted, !isVolunteer {
      // The shard's log may have been on a volunteer's host.
      guard isRecovered, hasVolunteers || hosts[sender.reign.host] == nil else {
        return SaveLimits.ofDatabase.corrected(frame, step.dialect.fields).map { .passCorrected($0, nil) } ?? .pass
      }
      return Corrections.ofFields(of: frame, over: stored, step.dialect, rules.saveLimits)
    }
    if step.dialect.fields.isOutdated, !hasReportedProfile {
      hasReportedProfile = true
      step.report(.fieldsNotMeasured)
    }
    let judgement = Judgement(
      frame: frame, subject: try rule.subject.ids(in: frame), sender: sender, scene: scene, policy: self,
      dialect: step.dialect, time: step.time)
    guard isAdmitted else {
      // A map-server reports on a player who has just crossed, and all of them on one who has left a guild.
      let isEcho = frame.command == Command.returnBoundItems || judgement.visitor(judgement.subject) != nil
      return rule.subject.place == .notElsewhere && !rule.isSave && !isRecovered && isEcho ? .drop : .refuse(.notHere)
    }
    let outcome = try judgement.outcome(of: rule.authority)
    var verdict = Verdict.pass
    // A custom rule replaces the catalogue's row, and so its fields.
    if case .granted = outcome, rule === frame.rule { verdict = Corrections.all(judgement, over: stored) }
    // The judgement shares this value's tables, and a change would copy them.
    _ = consume judgement
    switch outcome {
    case .granted(let costs):
      for cost in costs { pay(cost, by: sender.host, at: step.time) }
      if case .refuse = verdict { return verdict }
      guard joins.admit(frame, rosters, at: step.time),
        guildMemberships.admit(frame, from: sender, scene.sessions.presence, rosters, at: step.time)
      else { return .drop }
      return verdict
    case .denied(let denial): return .refuse(.unauthorised(denial))
    case .dropped: return .drop
    case .playerElsewhere: return .refuse(.notHere)
    case .undecided(let denial, let group):
      if let group { rosters.want(group) }
      return .wait(denial, needsCharServer: group != nil)
    }
  }

  private func rule(for frame: Frame) -> RequestRule? {
    let rule = frame.rule
    guard rule == nil || rule?.authority == .operatorOnly, let subject = settings.customFrames[frame.command] else {
      return rule
    }
    return RequestRule(
      frame.command, "Custom", .fixed(frame.count), subject, from: subject == .nobody ? .anyHost : .visitor)
  }

  private mutating func pay(_ cost: Judgement.Cost, by host: HostID, at time: UInt64) {
    switch cost {
    case .announcement: announcements.spend(1, for: host, at: time)
    case .request(let login, let intent): evidence.consume(intent, of: login)
    }
  }

  /// A 2b01 that has passed.
  mutating func learn(save frame: Frame, from stream: StreamID?, _ step: inout Step) {
    guard let ids = try? frame.subject(), let saved = Identity(frame, from: 13, step.dialect.character) else { return }
    accounts.update(ids, &step) {
      if $0.name.isEmpty { $0.name = saved.name }
      $0.partner = saved.partner
    }
    if let character = ids.character { guildMemberships.note(saved, of: character, isEntry: false) }
    // After a change of bridge, this is the first sign of the groups that are in the game.
    for group in saved.groups where hasVolunteers && rosters[group] == nil { rosters.want(group) }
    guard let stream, let account = ids.account, unwarned.remove(account) != nil else { return }
    step.whisper(
      "Your GM powers are off because a volunteer's host knows this login. Log in again to restore them.",
      from: "Server", to: saved.name, at: stream)
  }

  /// False while the roster is being fetched.
  mutating func isMember(_ visitor: PlayerKey, ofGuild id: UInt32) -> Bool {
    let guild = Group(kind: .guild, id: id)
    if rosters[guild] == nil, visitor.account != 0 { rosters.want(guild) }
    return rosters[guild]?.players(with: .member, in: .guild).contains(visitor) ?? false
  }

  /// Requests for the rosters that are needed.
  mutating func takeRequests() -> [[UInt8]] { rosters.takeRequests() }

  mutating func charServerLost() { rosters.askAgain() }

  // MARK: Doors and GMs

  func isGM(_ account: UInt32) -> Bool { accounts[account]?.isGM ?? false }

  func hasPowers(_ login: KnownLogin) -> Bool {
    !rules.playerGroups.contains(login.group) && exposure(of: login.player, current: login) != .compromised
  }

  /// The login's group, or 0 while its powers are withheld.
  func effectiveGroup(of login: KnownLogin) -> UInt32 {
    rules.playerGroups.contains(login.group) || hasPowers(login) ? login.group : 0
  }

  /// Uses up the door's report of this intent. False if there is none.
  mutating func consume(_ intent: ClientIntent, of login: KnownLogin, at time: UInt64) -> Bool {
    let key = DoorEvidence.Login(login.player)
    guard evidence.request(of: key, at: time, where: { $0 == intent }) != nil else { return false }
    evidence.consume(intent, of: key)
    return true
  }

  func reportsIntents(of login: DoorEvidence.Login) -> Bool { !evidence.isUnreadable(login) }

  /// The record has the exposure of the current login from before this bridge.
  private func exposure(of player: DoorPlayer, current: KnownLogin?) -> AccountRecord.Exposure {
    let stored = current?.player.loginID1 == player.loginID1 ? accounts[player.key.account]?.exposure : nil
    return max(evidence.exposure(of: DoorEvidence.Login(player)), stored ?? .secret)
  }

  mutating func noteChoice(for player: PlayerKey, isExposed: Bool) {
    evidence.noteChoice(for: player, isExposed: isExposed)
  }

  /// Comes before `Sessions` handles the report.
  mutating func receive(_ report: DoorReport, of door: DoorID, sessions: Sessions, _ step: inout Step) {
    switch report {
    case .closed, .movable: break
    // A volunteer that is both a door and a map host could forge a ticket, so a resumed session counts as an entry.
    case .enter(let player), .claim(let player, _), .tookOver(let player):
      expose(player, .secret, sessions, &step)
      evidence.noteEntry(of: player, at: door)
      fallthrough
    case .holds(let player), .reenter(let player, _, _, _, _):
      expose(player, isVolunteer(door.host) ? .compromised : .secret, sessions, &step)
    case .intent(let intent):
      guard let player = sessions.doors[door]?.player else { return }
      if case .typed = intent, !isGM(player.key.account) { return }
      evidence.note(intent, of: DoorEvidence.Login(player), at: step.time)
      guard intent == .openShop || intent == .unreadable, sessions.door(of: player.key.account) == door else { return }
      accounts.update(PlayerIDs(player.key), &step) { $0.hasShop = true }
    }
  }

  /// A door is about to send the client's first packet to this host.
  mutating func noteRoute(of door: DoorID, to host: HostID, sessions: Sessions, _ step: inout Step) {
    if isVolunteer(host), let player = sessions.doors[door]?.player { expose(player, .known, sessions, &step) }
  }

  /// Raises a login's exposure to at least `level`, in the evidence and in a GM's record.
  private mutating func expose(
    _ player: DoorPlayer, _ level: AccountRecord.Exposure, _ sessions: Sessions, _ step: inout Step
  ) {
    let current = sessions.logins[player.key.account]
    let exposure = max(level, exposure(of: player, current: current))
    evidence.expose(DoorEvidence.Login(player), exposure)
    guard current?.player.loginID1 == player.loginID1 else { return }
    accounts.update(PlayerIDs(account: player.key.account), &step) { if $0.isGM { $0.exposure = exposure } }
  }

  // MARK: Frames of the char-server

  mutating func restore(_ record: AccountRecord) { accounts.restore(record) }

  /// Players whom a bridge without records has let in are taken as they are, until their next login.
  mutating func inherit(_ rows: [PresenceRow], sessions: Sessions, _ step: inout Step) {
    let atDoors = sessions.logins.players.filter { sessions.presence.row(account: $0.account) == nil }
    for player in rows.map(\.player) + atDoors where accounts.record(of: PlayerIDs(player)) == nil {
      var record = AccountRecord(player)
      record.shard = sessions.presence.row(account: player.account)?.reign.shard
      (record.isInherited, record.hasShop) = (true, record.shard != nil)
      record.isGM = sessions.logins[player.account].map { !rules.playerGroups.contains($0.group) } ?? false
      record.exposure = .known
      accounts.set(record, &step)
    }
  }

  /// Records an entering player, and sends the 2afd in the form that the host may read.
  mutating func deliver(
    entry frame: Frame, as custom: CustomEntry?, to stream: Downstream, in scene: Scene, _ step: inout Step
  ) {
    var bytes = [UInt8](frame.bytes)
    let layout = step.dialect.character
    guard let accepted = try? AuthAcceptedFrame(frame, layout.entry) else { return step.send(bytes, to: stream.id) }
    let (account, isVolunteer) = (accepted.player.account, isVolunteer(stream.reign.host))
    let identity = Identity(frame, from: layout.entry.characterStart(in: frame), layout)
    var record = record(of: accepted, identity, at: stream, scene.sessions)
    // A volunteer could otherwise load a bot as a shop.
    if custom != nil { record.hasShop = false }
    evidence.expose(DoorEvidence.Login(DoorPlayer(key: accepted.player, loginID1: accepted.loginID1)), record.exposure)
    accounts.sweep(&step) { record in
      scene.sessions.presence.row(account: record.player.account) != nil
        || record.shard.map { !scene.backend.shards[$0].isCaughtUp && !scene.backend.shards[$0].maps.isEmpty } ?? false
    }
    accounts.set(record, &step)
    if let identity { guildMemberships.note(identity, of: accepted.player.character, isEntry: true) }
    unwarned.remove(account)
    if record.isGM, record.exposure == .compromised {
      bytes.overwrite(at: 20) { $0.u32(0) }
      unwarned.insert(account)
      step.report(.gmPowersWithheld(account: account))
    }
    // With both login numbers, a host could take the player's place at the character list.
    if isVolunteer { bytes.overwrite(at: 12) { $0.u32(0) } }
    for group in identity?.groups ?? [] where hasVolunteers {
      if let roster = rosters.prepareEntry(into: group, at: isVolunteer ? stream.id : nil) {
        step.send(roster, to: stream.id)
      }
    }
    step.send(custom?.frame(withCharacterOf: bytes) ?? bytes, to: stream.id)
  }

  private func record(
    of accepted: AuthAcceptedFrame, _ identity: Identity?, at stream: Downstream, _ sessions: Sessions
  ) -> AccountRecord {
    let player = DoorPlayer(key: accepted.player, loginID1: accepted.loginID1)
    let old = accounts.record(of: PlayerIDs(accepted.player))
    var record = (accepted.isChangingServers ? old : nil) ?? AccountRecord(accepted.player)
    record.shard = stream.reign.shard
    if let identity { (record.name, record.partner) = (identity.name, identity.partner) }
    guard accepted.loginID1 != 0 || accepted.loginID2 != 0 else {
      // A shop's entry has no group.
      (record.hasShop, record.isGM) = (true, isGM(accepted.player.account))
      return record
    }
    // A door that reports nothing would not report a shop either. After a re-entry, the extension reopens a shop unasked.
    record.hasShop =
      record.hasShop
      || sessions.doors.holder(of: player) != nil && !reportsIntents(of: DoorEvidence.Login(player))
    record.isGM = !rules.playerGroups.contains(accepted.group)
    let exposure = exposure(of: player, current: sessions.logins[accepted.player.account])
    record.exposure = record.isGM ? max(exposure, isVolunteer(stream.reign.host) ? .known : .secret) : .secret
    return record
  }

  /// Notes whose companion or mail an answer contains.
  ///
  /// - Parameter player: the receiver, if the answer names one.
  mutating func learn(answer frame: Frame, for player: PlayerKey?, _ step: inout Step) {
    joins.learn(answer: frame)
    guildMemberships.learn(answer: frame)
    guard let (character, kind, ids) = try? PossessionFrames.read(frame, receiver: player, layout: step.dialect.mail)
    else { return }
    accounts.update(PlayerIDs(character: character), &step) { record in
      // An inbox is complete. An earlier companion may still be saved or deleted.
      record.possessions.removeAll { $0.kind == kind && (kind == .mail || ids.contains($0.id)) }
      record.possessions += ids.map { Possession(kind, $0) }
      // Each summon makes a new elemental or mercenary, and those must not displace the pet.
      let count: Int = record.possessions.count { $0.kind == kind }
      if kind != .mail, count > AccountRecord.companionLimit,
        let oldest = record.possessions.firstIndex(where: { $0.kind == kind })
      {
        record.possessions.remove(at: oldest)
      }
    }
  }

  /// A 2b2b sets the account's group anew.
  func withoutGroup(_ vipStatus: Frame, for account: UInt32) -> [UInt8]? {
    guard let record = accounts[account], record.isGM, record.exposure == .compromised else { return nil }
    var bytes = [UInt8](vipStatus.bytes)
    bytes.overwrite(at: 10) { $0.u32(0) }
    return bytes
  }

  /// The serving map-servers that may read a frame.
  func readers(of frame: Frame, _ audience: Audience, in scene: Scene) -> [StreamID] {
    let presence = scene.sessions.presence
    let players: [PlayerKey]
    switch audience {
    case _ where !hasVolunteers, .all, .roster: return scene.backend.servers.serving
    case .members(let kind, let offset, let named):
      let roster = (try? frame.u32(at: offset)).flatMap { rosters[Group(kind: kind, id: $0)] }
      let subject = named.flatMap { try? frame.u32(at: $0) }.flatMap { presence.row(character: $0)?.player }
      players = (roster?.members.map(\.player) ?? []) + (subject.map { [$0] } ?? [])
    case .staff: players = presence.all.map(\.player).filter { isGM($0.account) }
    case .character(let offset):
      players = (try? frame.u32(at: offset)).flatMap { presence.row(character: $0) }.map { [$0.player] } ?? []
    case .named(let offset): players = (try? frame.name(at: offset)).flatMap(accounts.player).map { [$0] } ?? []
    }
    return servers(of: players, in: scene)
  }

  /// The operator's map-servers, and those of volunteers that have one of these players.
  private func servers(of players: [PlayerKey], in scene: Scene) -> [StreamID] {
    var shards: Set<ShardID> = []
    for player in players {
      guard let row = scene.sessions.presence.row(account: player.account), row.player == player else { continue }
      shards.insert(row.reign.shard)
      // The crossing may still fail.
      if let holder = scene.sessions.custody.holder(of: player.character) { shards.insert(holder.shard) }
    }
    let servers = scene.backend.servers
    return servers.serving.filter { id in
      servers[id].map { !isVolunteer($0.reign.host) || shards.contains($0.reign.shard) } ?? false
    }
  }

  /// Sends a frame of the char-server to its audience, and returns that audience.
  mutating func publish(_ frame: Frame, to audience: Audience, in scene: Scene, _ step: inout Step) -> [StreamID] {
    if case .roster(let kind) = audience { return publish(roster: frame, of: kind, in: scene, &step) }
    let readers = readers(of: frame, audience, in: scene)
    step.send(to: readers, upTo: frame.count) { $0.append(frame.bytes) }
    guard hasVolunteers else { return readers }
    if case .members(let kind, let offset, _) = audience, let id = try? frame.u32(at: offset) {
      rosters.learn(change: frame, of: Group(kind: kind, id: id), sentTo: readers)
    } else if frame.command == Command.partyDisbanded || frame.command == Command.guildDisbanded,
      let id = try? frame.u32(at: 2)
    {
      rosters.disband(Group(kind: frame.command == Command.partyDisbanded ? .party : .guild, id: id))
    }
    return readers
  }

  private mutating func publish(roster frame: Frame, of kind: GroupKind, in scene: Scene, _ step: inout Step)
    -> [StreamID]
  {
    guard let id = try? frame.u32(at: kind == .party ? 8 : 4) else { return [] }
    let (group, roster) = (Group(kind: kind, id: id), Roster(frame, of: kind, layout: step.dialect.guild))
    if kind == .party { joins.learn(roster, ofParty: id) } else { guildMemberships.learn(roster, ofGuild: id) }
    let members = roster.members.map(\.player)
    let hosts = servers(of: members + (rosters[group]?.members.map(\.player) ?? []), in: scene)
    // The map-server of an invited player needs the roster to check the invitation.
    let inviters = roster.players(with: .mayInvite, in: kind)
    let readers = scene.backend.servers.serving.filter { id in
      guard !hosts.contains(id), let shard = scene.backend.servers[id]?.reign.shard else { return true }
      return inviters.contains {
        scene.relay.hasInvited(
          into: kind, on: shard, character: $0.character, within: Judgement.visitGrace, at: step.time)
      }
    }
    let isInGame = members.contains { scene.sessions.presence.row(account: $0.account)?.player == $0 }
    if hasVolunteers { rosters.learn(roster, of: group, frame: isInGame ? Array(frame.bytes) : nil, sentTo: readers) }
    let others = scene.backend.servers.serving.filter { !readers.contains($0) }
    if kind == .guild {
      // Castles, flags and alliances need the name and emblem of guilds without a visitor.
      step.send(to: readers, upTo: frame.count) { $0.append(frame.bytes) }
      let open = others.isEmpty ? [] : Roster.publicPart(ofGuild: frame, layout: step.dialect.guild)
      step.send(to: others, upTo: open.count) { $0.append(open) }
      return readers
    }
    // "No such party" is for the map-server of the character who asked. A character who is not a member gets it too.
    let asker = (try? frame.u32(at: 4)).flatMap { scene.sessions.presence.row(character: $0) }
      .flatMap { scene.backend.shards.servingStream(of: $0.reign) }
    let exists = frame.count > 12
    if exists { step.send(to: readers, upTo: frame.count) { $0.append(frame.bytes) } }
    if let asker, !exists || others.contains(asker) {
      step.send(to: asker, upTo: 12) {
        $0.command(Command.partyInfo)
        $0.u16(12)
        $0.append(Array(frame.bytes[4..<12]))
      }
    }
    return readers
  }
}
