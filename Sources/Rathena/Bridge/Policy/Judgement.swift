import RathenaProtocol
import Wire

/// Tests one frame of a volunteer against the `Authority` of its catalogue row. Changes nothing.
struct Judgement {
  enum Outcome {
    /// With what the frame uses up.
    case granted([Cost])
    case denied(Denial)
    case dropped
    /// Refused, but an honest map-server that was stalled sends the same.
    case playerElsewhere
    /// The evidence may still come: a door's report, or this roster.
    case undecided(Denial, Group?)
  }

  enum Cost {
    case announcement
    case request(DoorEvidence.Login, ClientIntent)
  }

  /// rAthena sends guild experience every 10 s, also for players who have left.
  static let visitGrace: UInt64 = Nanoseconds.seconds(60)

  let frame: Frame
  let subject: PlayerIDs
  let sender: Sender
  let scene: Scene
  let policy: Policy
  let dialect: LinkDialect
  let time: UInt64

  private var shard: ShardID { sender.reign.shard }

  func outcome(of authority: Authority) throws(WireError) -> Outcome {
    switch authority {
    case .anyHost: return .granted([])
    case .operatorOnly: return .denied(.operatorOnly)
    case .visitor:
      // `PresenceFence` has seen that an entry of this player is under way.
      let isEntering = frame.command == Command.characterOffline && isEntering
      return grant(if: isEntering || visitor(subject) != nil, .notVisitor)
    case .signed(let offset):
      let name = try frame.name(at: offset)
      return identity { $0.name.isEmpty || $0.name == name }
    case .spoken(let offset):
      return identity { $0.name.isEmpty || frame.bytes.dropFirst(offset).starts(with: $0.name + " : ".utf8) }
    case .subjectsAccount(let offset):
      let id = try frame.u32(at: offset)
      return identity { $0.player.account == id }
    case .subjectsCharacter(let offset):
      let id = try frame.u32(at: offset)
      return identity { $0.player.character == id }
    case .namesVisitor(let offset):
      let player = policy.accounts.player(named: try frame.name(at: offset))
      return grant(if: player.map(isVisitor) ?? hasVisitor { $0.name.isEmpty }, .wrongIdentity)
    case .member(let kind, let offset, let role, let isSubject):
      return membership(Group(kind: kind, id: try frame.u32(at: offset)), role, isSubject: isSubject)
    case .owns(let kind, let offset): return ownership(of: Possession(kind, try frame.u32(at: offset)))
    case .field(let offset, let size, let values):
      return grant(if: values.contains(try frame.number(at: offset, size: size)), .badValue)
    case .guildPosition(let offset):
      let position = Int(try frame.u16(at: offset))
      return grant(if: position > 0 && position < dialect.guild.positionCount, .badValue)
    case .gmTyped(let command, let offset):
      var target: [UInt8]?
      // In older trees, 3007 has one more byte in front of the name.
      if let offset { target = try frame.name(at: command == .accountInfo ? frame.count - 24 : offset) }
      return gmCommand(command, target: target)
    case .clientAsked(let request): return clientRequest(request)
    case .rateLimited:
      let isAllowed: Bool = policy.announcements.allows(1, for: sender.host, at: time)
      return isAllowed ? .granted([.announcement]) : .denied(.tooFrequent)
    case .check(let check): return try outcome(of: check)
    case .all(let parts):
      var costs: [Cost] = []
      for part in parts {
        let outcome = try outcome(of: part)
        guard case .granted(let more) = outcome else { return outcome }
        costs += more
      }
      return .granted(costs)
    case .any(let alternatives):
      var best = Outcome.denied(.badValue)
      for alternative in alternatives {
        let outcome = try outcome(of: alternative)
        if case .granted = outcome { return outcome }
        if outcome.rank > best.rank { best = outcome }
      }
      return best
    case .droppedUnless(let required):
      let outcome = try outcome(of: required)
      return if case .denied = outcome { .dropped } else { outcome }
    }
  }

  private func grant(if condition: Bool, _ denial: Denial) -> Outcome { condition ? .granted([]) : .denied(denial) }

  // MARK: Visitors

  private var isEntering: Bool {
    subject.account.map { scene.backend.upstream.requests.isEntering($0, at: sender.stream) } ?? false
  }

  func visitor(_ ids: PlayerIDs, within span: UInt64 = visitGrace) -> PlayerKey? {
    let sessions = scene.sessions
    if let row = sessions.presence.row(of: ids), row.reign.shard == shard, ids.names(row.player) { return row.player }
    if let row = sessions.presence.row(of: ids), ids.names(row.player), SaveKind.isKept(frame.command),
      sessions.awaitsHolder(of: row, scene.backend), sessions.custody.holder(of: row.player.character)?.shard == shard
    {
      return row.player
    }
    if let player = sessions.departures.player(ids, whoLeft: shard, within: span, at: time) { return player }
    // A new bridge has not seen the player leave, and a new owner hands in saves of players who are long gone.
    let isRecovering = sender.stream == nil && !scene.backend.shards[shard].isCaughtUp
    guard isRecovering || time &- sessions.activeSince <= span, let record = policy.accounts.record(of: ids)
    else { return nil }
    // A bridge without records has not stored which shard a player has left who waits at a door.
    let isUnplaced = record.isInherited && record.shard == nil && sessions.logins[record.player.account] != nil
    return record.shard == shard || isRecovering && isUnplaced ? record.player : nil
  }

  private func isVisitor(_ player: PlayerKey) -> Bool { visitor(PlayerIDs(player)) != nil }

  private func hasVisitor(where matches: (AccountRecord) -> Bool) -> Bool {
    scene.sessions.presence.all.contains {
      $0.reign.shard == shard && policy.accounts[$0.player.account].map(matches) ?? false
    }
  }

  private func identity(_ matches: (AccountRecord) -> Bool) -> Outcome {
    guard let player = visitor(subject) else { return .denied(.notVisitor) }
    // The account may have entered with another character since.
    let record = policy.accounts.record(of: PlayerIDs(player)) ?? AccountRecord(player)
    return grant(if: matches(record), .wrongIdentity)
  }

  private func membership(_ group: Group, _ role: GroupRole, isSubject: Bool) -> Outcome {
    if isSubject, visitor(subject) == nil { return .denied(.notVisitor) }
    guard let roster = policy.rosters[group] else { return .undecided(.notMember, group) }
    // An invitation can be accepted long after the inviter has walked on.
    let span = role == .mayInvite ? Accounts.retention : Judgement.visitGrace
    let isThere = roster.players(with: role, in: group.kind).contains {
      if isSubject { return $0 == visitor(subject) }
      return visitor(PlayerIDs($0), within: span) != nil
        || role == .mayInvite
          && scene.relay.hasInvited(into: group.kind, on: shard, character: $0.character, within: span, at: time)
    }
    return grant(if: isThere, .notMember)
  }

  private func ownership(of possession: Possession) -> Outcome {
    if let owner = policy.accounts.owner(of: possession) {
      return grant(if: isVisitor(owner) && subject.names(owner), .notOwner)
    }
    guard subject != PlayerIDs() else { return grant(if: hasVisitor(where: \.isInherited), .notOwner) }
    return grant(if: visitor(subject).flatMap { policy.accounts[$0.account] }?.isInherited ?? false, .notOwner)
  }

  // MARK: Doors

  private func gmCommand(_ command: TypedCommand, target: [UInt8]?) -> Outcome {
    guard policy.trustClass(of: sender.host) <= 1 else { return .denied(.noGMCommand) }
    let candidates =
      subject == PlayerIDs()
      ? scene.sessions.presence.rows { $0.shard == shard }.map(\.player) : visitor(subject).map { [$0] } ?? []
    let logins = candidates.compactMap { scene.sessions.logins[$0.account] }.filter(policy.hasPowers)
    for login in logins.map({ DoorEvidence.Login($0.player) }) {
      let typed = policy.evidence.request(of: login, at: time) {
        guard case .command(command, let argument) = $0 else { return false }
        return target == nil || command.target(in: argument) == target
      }
      if let typed { return .granted([.request(login, typed)]) }
    }
    return logins.isEmpty ? .denied(.noGMCommand) : .undecided(.noGMCommand, nil)
  }

  private func clientRequest(_ request: ClientRequest) -> Outcome {
    guard let player = visitor(subject) else { return .denied(.notVisitor) }
    guard let known = scene.sessions.logins[player.account], scene.sessions.door(of: player.account) != nil else {
      return .undecided(.notRequested, nil)
    }
    let login = DoorEvidence.Login(known.player)
    // The player's request must work through a door that cannot report it.
    guard policy.reportsIntents(of: login) else { return .granted([]) }
    let intent = policy.evidence.request(of: login, at: time) {
      switch (request, $0) {
      case (.characterSelect, .characterSelect), (.changeEmail, .command(.changeEmail, _)): true
      default: false
      }
    }
    return intent.map { .granted([.request(login, $0)]) } ?? .undecided(.notRequested, nil)
  }

  // MARK: Single frames

  private func outcome(of check: StatefulCheck) throws(WireError) -> Outcome {
    let shards = scene.backend.shards
    switch check {
    case .entry:
      let request = try AuthRequestFrame(frame)
      // `HostFrames` admits only what the bridge has asked for.
      if request.isLate { return .granted([]) }
      if request.isAutotrade { return grant(if: policy.accounts.record(of: subject)?.hasShop ?? false, .noShop) }
      // The login's number stays the same for all of the account's characters, and earlier hosts know it.
      let destinations = [
        scene.sessions.presence.row(account: request.player.account)?.reign.shard,
        scene.sessions.logins.chosen[request.player].flatMap(shards.shard),
      ]
      // A new bridge knows neither; the char-server still checks the number.
      return destinations.contains(shard) || destinations == [nil, nil] ? .granted([]) : .playerElsewhere
    case .knownLogin:
      let login = subject.account.flatMap { scene.sessions.logins[$0] }
      guard frame.command == Command.changeServer else { return grant(if: login?.isShop == false, .noLogin) }
      return grant(if: login?.isShop != true, .noLogin)
    case .spouse:
      let other = try frame.u32(at: 6)
      // The wedding may not have been saved yet.
      guard case .granted = identity({ $0.partner == other || visitor(PlayerIDs(character: other)) != nil }) else {
        return .denied(.notMarried)
      }
      return .granted([])
    case .storageHolder:
      return grant(if: scene.guildStorages.holder(of: try frame.u32(at: 8)) == shard, .storageNotOpen)
    case .notGuildMaster:
      let master = policy.rosters[Group(kind: .guild, id: try frame.u32(at: 2))]?.master
      return grant(if: master?.character != subject.character, .notMember)
    case .gmVisits: return grant(if: hasVisitor(where: \.isGM), .noGMCommand)
    case .wholeExperience: return grant(if: try frame.u16(at: 16) != 1 || frame.count >= 26, .badValue)
    case .storageFits:
      // Skill 10016 gives 100 slots, and 100 more for each level. Upstream has five levels.
      let slots = dialect.fields[Command.saveGuildStorage]?.record?["u"]?.count ?? 0
      let (skill, maximum) = (try frame.u16(at: 6), try frame.u32(at: 14))
      return grant(if: skill != 10_016 || maximum <= max(5, slots / 100 - 1), .badValue)
    case .homunculusClass:
      guard let last = dialect.measured[FieldProfile.lastHomunculus],
        let field = dialect.fields[frame.command]?.record?["class_"]
      else { return .granted([]) }
      // The classes in between are mercenaries.
      let number = Int(try frame.u16(at: 8 + field.offset))
      return grant(if: number >= 6_001 && number <= last && !(6_017...6_047).contains(number), .badValue)
    case .disbandedGuild: return grant(if: policy.rosters.wasDisbanded(guild: try frame.u32(at: 6)), .badValue)
    case .castleOnShard:
      return grant(if: policy.rules.castles[try frame.u16(at: 2)].flatMap(shards.shard) == shard, .foreignCastle)
    case .removedMember:
      // The frame has only 16 bits for the guild.
      let guild = policy.rosters.guild(
        thatRemoved: PlayerKey(account: try frame.u32(at: 6), character: try frame.u32(at: 2)))
      return grant(if: guild.map(UInt16.init(truncatingIfNeeded:)) == (try frame.u16(at: 10)), .notMember)
    }
  }
}

extension Judgement.Outcome {
  /// Among alternatives that all fail, the most hopeful and most specific one is reported.
  fileprivate var rank: Int {
    switch self {
    case .denied(.badValue): 0
    case .denied(.notVisitor): 1
    case .denied, .playerElsewhere: 2
    case .dropped: 3
    case .undecided, .granted: 4
    }
  }
}
