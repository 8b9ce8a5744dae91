import RathenaFirewall
import RathenaProtocol
package import Wire

/// What a bridge leaves to the one after it, or to itself after a restart: entries of the reserved shard `@bridge`, class
/// *normal*.
///
/// | key | value |
/// |---|---|
/// | "@player/" account 4 | character 4, shard 8, host 8, epoch 8, state 1 |
/// | "@taken/" shard 8 | host 8, epoch 8, sequence 8 |
/// | "@orphans/" shard 8 | the same, for an earlier owner |
/// | "@written/" shard 8 | the same, and the `SaveTarget`s that are excepted |
/// | "@written-orphans/" shard 8 | the same, for an earlier owner |
/// | "@last/" character 4 | shard 8, host 8, epoch 8: who had him last, while older saves may still come |
/// | "@castle/" castle 2 | shard 8: where it was conquered last |
/// | "@guild/" guild 4 | shard 8: where its storage was opened last |
/// | "@account/" account 4 | an `AccountRecord` |
/// | "@quarantine/" host 8 | since when, in Unix nanoseconds 8 |
/// | "@login/" account 4, bridge 8 | a `KnownLogin`, sealed for that bridge |
/// | "@var/" key | a `SharedVariable` |
/// | "@pages/" number 2 | a `VariablePage` |
/// | "@mark/" shard 8 | epoch 8, sequence 8: a `HandledMark` |
/// | "@created/" shard 8 | the same, for the last request that `Creations` has accepted |
/// | "@answer/" number 8 | a `KeptAnswer`, authenticated |
/// | "@mailed/" slot 8 | the `MailStamp` of a finished mail 12, shard 8, serial 8 |
package enum BridgeState {
  package static let name: String = "@bridge"
  package static let shard: ShardID = .bridge
  private static let player: [UInt8] = Array("@player/".utf8)
  private static let taken: [UInt8] = Array("@taken/".utf8)
  private static let orphans: [UInt8] = Array("@orphans/".utf8)
  private static let login: [UInt8] = Array("@login/".utf8)
  private static let account: [UInt8] = Array("@account/".utf8)
  private static let last: [UInt8] = Array("@last/".utf8)
  private static let castle: [UInt8] = Array("@castle/".utf8)
  private static let guild: [UInt8] = Array("@guild/".utf8)
  private static let quarantine: [UInt8] = Array("@quarantine/".utf8)
  private static let partlyTaken: [UInt8] = Array("@written/".utf8)
  private static let partlyTakenOrphans: [UInt8] = Array("@written-orphans/".utf8)
  private static let mark: [UInt8] = Array("@mark/".utf8)
  private static let created: [UInt8] = Array("@created/".utf8)
  private static let answer: [UInt8] = Array("@answer/".utf8)
  private static let mailed: [UInt8] = Array("@mailed/".utf8)
  /// Well below the limit of `StoredMail`, which must also remember the refunds that are still owed.
  private static let mailSlots: UInt64 = 1_024

  static func write(_ handled: HandledMark, of place: ShardID) -> StateWrite {
    let value = written(16) { for field in [handled.epoch.rawValue, handled.sequence] { $0.u64(field) } }
    return (shard, key(mark) { $0.shardID(place) }, value)
  }

  static func write(creationMark: HandledMark, of place: ShardID) -> StateWrite {
    (shard, key(created) { $0.shardID(place) }, write(creationMark, of: place).value)
  }

  static func write(_ kept: KeptAnswer?, number: UInt64, _ settings: MultiplexerSettings) -> StateWrite {
    (shard, key(answer) { $0.u64(number) }, kept?.stored(secret: settings.password, hostSecret: settings.hostSecret))
  }

  static func write(finished mail: MailIdentity, serial: UInt64) -> StateWrite {
    let value: [UInt8] = written(28) {
      mail.stamp.write(into: &$0)
      $0.shardID(mail.shard)
      $0.u64(serial)
    }
    // A script that writes to every player must not displace the players' mails.
    let slot: UInt64 = serial % mailSlots + (mail.stamp.isUnique ? 0 : mailSlots)
    return (shard, key(mailed) { $0.u64(slot) }, value)
  }

  static func write(_ entry: VariableEntry) -> StateWrite { (shard, entry.key, entry.value) }

  static func write(_ change: MultiplexerEffects.PresenceChange) -> StateWrite {
    switch change {
    case .removed(let account): (shard, key(player) { $0.u32(account) }, nil)
    case .set(let row):
      (
        shard, key(player) { $0.u32(row.player.account) },
        written(29) {
          $0.u32(row.player.character)
          $0.reign(row.reign)
          $0.u8(row.state.rawValue)
        }
      )
    case .castle(let number, let place): (shard, key(castle) { $0.u16(number) }, written(8) { $0.shardID(place) })
    case .guildStorage(let number, let place):
      (shard, key(guild) { $0.u32(number) }, place.map { place in written(8) { $0.shardID(place) } })
    case .holder(let character, let reign):
      (shard, key(last) { $0.u32(character) }, reign.map { reign in written(24) { $0.reign(reign) } })
    }
  }

  static func write(_ record: AccountRecord?, of id: UInt32) -> StateWrite {
    (shard, key(account) { $0.u32(id) }, record?.encoded)
  }

  static func write(_ taken: MultiplexerEffects.Taken, except targets: [SaveTarget]) -> StateWrite {
    (
      shard, key(targets.isEmpty ? BridgeState.taken : partlyTaken) { $0.shardID(taken.reign.shard) },
      written(24 + targets.count * SaveTarget.size) {
        $0.hostID(taken.reign.host)
        $0.u64(taken.reign.epoch.rawValue)
        $0.u64(taken.sequence)
        for target in targets { target.write(into: &$0) }
      }
    )
  }

  static func write(orphans taken: MultiplexerEffects.Taken, except targets: [SaveTarget]) -> StateWrite {
    let prefix: [UInt8] = targets.isEmpty ? orphans : partlyTakenOrphans
    return (shard, key(prefix) { $0.shardID(taken.reign.shard) }, write(taken, except: targets).value)
  }

  static func write(quarantineOf host: HostID, since: UInt64?) -> StateWrite {
    (shard, key(quarantine) { $0.hostID(host) }, since.map { since in written(8) { $0.u64(since) } })
  }

  /// A login's ids identify the player, and any host may hold a copy of this state. So each bridge gets its own sealed entry.
  static func write(_ change: MultiplexerEffects.LoginChange, _ mesh: any MeshView, _ effects: inout RathenaEffects) {
    switch change {
    case .set(let known):
      for bridge in [mesh.ownHost] + mesh.otherBridges { write(known, for: bridge, mesh, &effects) }
    case .removed(let account):
      // Some entries may be for hosts that are no longer bridges.
      for entry in mesh.entries(of: shard, prefix: key(login) { $0.u32(account) }) {
        effects.writes.append((shard, entry.key, nil))
      }
    }
  }

  /// A host that has become a bridge since a player's login has no entry, and would refuse that player's next re-entry.
  static func shareLogins(of multiplexer: Multiplexer, _ mesh: any MeshView, _ effects: inout RathenaEffects) {
    let bridges = mesh.otherBridges
    guard multiplexer.isActive, !bridges.isEmpty else { return }
    let stored = Set(mesh.entries(of: shard, prefix: login).map(\.key))
    for known in multiplexer.scene.sessions.logins.sorted {
      for bridge in bridges where !stored.contains(key(of: known, for: bridge)) {
        write(known, for: bridge, mesh, &effects)
      }
    }
  }

  private static func write(
    _ known: KnownLogin, for bridge: HostID, _ mesh: any MeshView, _ effects: inout RathenaEffects
  ) {
    let bytes = written(KnownLogin.sizeLimit) { known.write(into: &$0) }
    guard let sealed = mesh.seal(bytes, for: bridge) else { return effects.commands.append(.countLostEntry) }
    effects.writes.append((shard, key(of: known, for: bridge), sealed))
  }

  private static func key(of known: KnownLogin, for bridge: HostID) -> [UInt8] {
    key(login) { $0.u32(known.player.key.account) } + written(8) { $0.hostID(bridge) }
  }

  /// The inputs that give a multiplexer the state of the previous bridge.
  ///
  /// `erasingGame` keeps only quarantines and acknowledgements, which are about hosts.
  static func restore(
    from mesh: any MeshView, recent: RecentWrites, erasingGame: Bool, _ settings: MultiplexerSettings,
    _ effects: inout RathenaEffects
  ) -> [MultiplexerInput] {
    var (inputs, logins, rows): ([MultiplexerInput], [KnownLogin], [PresenceRow]) = ([], [], [])
    for (key, value) in recent.repair(mesh.entries(of: shard, prefix: []), &effects) {
      if erasingGame, !key.starts(with: quarantine), !key.starts(with: taken) {
        effects.writes.append((shard, key, nil))
        continue
      }
      switch try? read(key: key, value: value) {
      case .player(let row): rows.append(row)
      case .input(let input): inputs.append(input)
      case .login(mesh.ownHost, let sealed):
        let known: KnownLogin? = mesh.unseal(sealed)?.withUnsafeBytes {
          var reader = Reader($0)
          return try? KnownLogin(from: &reader)
        }
        if let known { logins.append(known) } else { effects.commands.append(.countLostEntry) }
      case .login: break
      case .answer: if let input = restore(answer: value, at: key, settings, &effects) { inputs.append(input) }
      case nil: effects.commands.append(.countLostEntry)
      }
    }
    return inputs + [.restoreLogins(logins), .restore(rows)]
  }

  /// Stores the answer again if this bridge's secrets differ from its writer's.
  private static func restore(
    answer value: [UInt8], at key: [UInt8], _ settings: MultiplexerSettings, _ effects: inout RathenaEffects
  ) -> MultiplexerInput? {
    if let kept = KeptAnswer(stored: value, secret: settings.password, hostSecret: settings.hostSecret) {
      let renewed = write(kept, number: kept.number, settings)
      if renewed.value != value { effects.writes.append(renewed) }
      return .restoreAnswer(kept)
    }
    effects.commands.append(.countLostEntry)
    guard let claim = KeptAnswer(unverified: value), write(nil, number: claim.number, settings).key == key else {
      return nil
    }
    return .unverifiedAnswer(number: claim.number, character: claim.player.character)
  }

  /// The inputs that give a multiplexer the variables and answers of a backup.
  static func adopt(
    _ game: SavedGame, _ settings: MultiplexerSettings, _ effects: inout RathenaEffects
  ) -> [MultiplexerInput] {
    effects.writes += game.answers.map { write($0, number: $0.number, settings) }
    return game.answers.map(MultiplexerInput.restoreAnswer)
      + game.variables.compactMap { saved in
        guard let entry = VariableEntry(saved) else {
          effects.commands.append(.countLostEntry)
          return nil
        }
        effects.writes.append(write(entry))
        return .restoreVariable(entry)
      }
  }

  private enum Entry {
    case player(PresenceRow)
    case login(for: HostID, sealed: [UInt8])
    case input(MultiplexerInput)
    case answer
  }

  /// - Throws: for an entry that is none of a bridge's.
  private static func read(key: [UInt8], value: [UInt8]) throws(WireError) -> Entry {
    if key.starts(with: player) {
      return try parse(key.dropFirst(player.count), value) { name, reader throws(WireError) in
        let player = PlayerKey(account: try name.u32(), character: try reader.u32())
        let reign = try reader.reign()
        guard let state = PresenceRow.State(rawValue: try reader.u8()) else { throw .invalid }
        return .player(PresenceRow(player: player, reign: reign, state: state))
      }
    }
    if key.starts(with: login) {
      return try parse(key.dropFirst(login.count), value) { name, reader throws(WireError) in
        _ = try name.u32()
        return .login(for: try name.hostID(), sealed: [UInt8](try reader.take(value.count)))
      }
    }
    if key.starts(with: account) {
      return try parse(key.dropFirst(account.count), value) { name, reader throws(WireError) in
        let record = try AccountRecord(from: &reader)
        guard try name.u32() == record.player.account else { throw .invalid }
        return .input(.restoreAccount(record))
      }
    }
    if key.starts(with: last) {
      return try parse(key.dropFirst(last.count), value) { name, reader throws(WireError) in
        .input(.restoreHolder(character: try name.u32(), try reader.reign()))
      }
    }
    if key.starts(with: castle) {
      return try parse(key.dropFirst(castle.count), value) { name, reader throws(WireError) in
        .input(.restoreCastle(try name.u16(), try reader.shardID()))
      }
    }
    if key.starts(with: guild) {
      return try parse(key.dropFirst(guild.count), value) { name, reader throws(WireError) in
        .input(.restoreGuildStorage(try name.u32(), try reader.shardID()))
      }
    }
    if key.starts(with: quarantine) {
      return try parse(key.dropFirst(quarantine.count), value) { name, reader throws(WireError) in
        .input(.firewall(.inherit(try name.hostID(), since: try reader.u64())))
      }
    }
    if let entry = try VariableEntry(key: key, value: value) { return .input(.restoreVariable(entry)) }
    if key.starts(with: mark) {
      return try parse(key.dropFirst(mark.count), value) { name, reader throws(WireError) in
        try .input(.restoreMark(name.shardID(), HandledMark(Epoch(reader.u64()), sequence: reader.u64())))
      }
    }
    if key.starts(with: created) {
      return try parse(key.dropFirst(created.count), value) { name, reader throws(WireError) in
        try .input(.restoreCreationMark(name.shardID(), HandledMark(Epoch(reader.u64()), sequence: reader.u64())))
      }
    }
    if key.starts(with: mailed) {
      return try parse([], value) { _, reader throws(WireError) in
        try .input(
          .restoreFinishedMail(MailIdentity(MailStamp(from: &reader), from: reader.shardID()), serial: reader.u64()))
      }
    }
    if key.starts(with: answer) { return .answer }
    guard let prefix = [taken, orphans, partlyTaken, partlyTakenOrphans].first(where: key.starts) else {
      throw .invalid
    }
    return try parse(key.dropFirst(prefix.count), value) { name, reader throws(WireError) in
      let reign = Reign(shard: try name.shardID(), host: try reader.hostID(), epoch: Epoch(try reader.u64()))
      let sequence = try reader.u64()
      if prefix == taken || prefix == orphans { return .input(.handled(reign, sequence: sequence)) }
      var targets: Set<SaveTarget> = []
      while !reader.isAtEnd { targets.insert(try SaveTarget(from: &reader)) }
      return .input(.written(reign, sequence: sequence, except: targets))
    }
  }

  private static func parse(
    _ key: ArraySlice<UInt8>, _ value: [UInt8],
    _ body: (inout Reader, inout Reader) throws(WireError) -> Entry
  ) throws(WireError) -> Entry {
    let name = [UInt8](key)
    let outcome: Result<Entry, WireError> = name.withUnsafeBytes { name in
      value.withUnsafeBytes { value in
        Result { () throws(WireError) in
          var (name, value) = (Reader(name), Reader(value))
          let entry = try body(&name, &value)
          try name.expectEnd()
          try value.expectEnd()
          return entry
        }
      }
    }
    return try outcome.get()
  }

  private static func key(_ prefix: [UInt8], _ name: (inout Writer) -> Void) -> [UInt8] {
    prefix + written(12, name)
  }
}
