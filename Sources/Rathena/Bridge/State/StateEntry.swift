package import RathenaFirewall
package import RathenaProtocol
package import Wire

/// An entry of the shard `@bridge`, as one bridge writes it and the next one reads it. Nil erases the entry.
package enum StateEntry: Hashable, Sendable {
  /// Account 4: character 4, shard 8, host 8, epoch 8, state 1.
  case player(account: UInt32, PresenceRow?)
  /// Character 4: shard 8, host 8, epoch 8. Who has the newest saves, while the player's row does not say so.
  /// After an entry from the cache at another shard, the epoch 8 and sequence 8 of its last frame before follow.
  case holder(character: UInt32, Reign?, entry: HandledMark? = nil)
  /// Castle 2: the shard 8 in which it was conquered last.
  case castle(UInt16, ShardID)
  /// Guild 4: the shard 8 that had its storage last.
  case guildStorage(UInt32, ShardID?)
  case account(UInt32, AccountRecord?)
  /// Account 4, bridge 8: the login, sealed for that bridge. `BridgeState` writes and reads these.
  case login(account: UInt32, KnownLogin?)
  /// Host 8: Unix nanoseconds 8.
  case quarantine(HostID, since: UInt64?)
  /// No name: the peak 8 of each asset.
  case economy(Economy)
  case variable(VariableEntry)
  /// Shard 8: host 8, epoch 8, sequence 8, and the excepted targets. An earlier owner has other keys than the present one.
  case acknowledgement(MultiplexerEffects.Taken, except: [SaveTarget] = [], isOfOwner: Bool = true)
  /// Shard 8: epoch 8, sequence 8.
  case mark(ShardID, HandledMark)
  /// The same, for the last request for a companion that a bridge has accepted.
  case creationMark(ShardID, HandledMark)
  /// Number 8: the answer, authenticated. `BridgeState` reads these.
  case answer(number: UInt64, KeptAnswer?)
  /// Slot 8: stamp 12, shard 8, serial 8.
  case finishedMail(MailIdentity, serial: UInt64)
  /// Character 4, kind 1, the other character 4: account 4, and a former friend's account 4.
  case ending(PlayerKey, EndedRelation, isOpen: Bool)
  /// Account 4: the `carry` message of a crossing, until the next map-server has saved the player.
  case carried(account: UInt32, RelayMessage?)

  /// The beginnings of the keys. `VariableEntry` has two more.
  enum Prefix: String, CaseIterable {
    case player = "@player/"
    case holder = "@last/"
    case castle = "@castle/"
    case guildStorage = "@guild/"
    case account = "@account/"
    case login = "@login/"
    case quarantine = "@quarantine/"
    case economy = "@economy"
    case taken = "@taken/"
    case orphans = "@orphans/"
    case partlyTaken = "@written/"
    case partlyTakenOrphans = "@written-orphans/"
    case mark = "@mark/"
    case creationMark = "@created/"
    case answer = "@answer/"
    case finishedMail = "@mailed/"
    case ending = "@ended/"
    case carried = "@carried/"

    func key(_ name: (inout Writer) -> Void = { _ in }) -> [UInt8] { Array(rawValue.utf8) + written(12, name) }
  }

  /// Well below the limit of `StoredMail`, which must also remember the refunds that are still owed.
  private static let mailSlots: UInt64 = 1_024

  /// The entries of one input are written by rising rank, because a crash can keep only the first of them. A bridge that
  /// found neither a refund nor its finished mail would repeat the mail, and a mark without its request would lose it.
  var rank: Int {
    switch self {
    case .variable, .finishedMail: 0
    case .answer, .carried: 1
    case .creationMark, .mark: 2
    case .player, .holder, .castle, .guildStorage: 3
    case .account: 4
    case .login, .quarantine, .economy, .ending: 5
    case .acknowledgement: 6
    }
  }

  package func write(_ settings: MultiplexerSettings) -> StateWrite {
    func entry<Value>(_ key: [UInt8], _ value: Value?, size: Int = 29, _ body: (Value, inout Writer) -> Void)
      -> StateWrite
    {
      (.bridge, key, value.map { value in written(size) { body(value, &$0) } })
    }
    switch self {
    case .player(let account, let row):
      return entry(Prefix.player.key { $0.u32(account) }, row) {
        $1.u32($0.player.character)
        $1.reign($0.reign)
        $1.u8($0.state.rawValue)
      }
    case .holder(let id, let reign, let mark):
      return entry(Prefix.holder.key { $0.u32(id) }, reign, size: 40) {
        $1.reign($0)
        mark?.write(into: &$1)
      }
    case .castle(let id, let shard): return entry(Prefix.castle.key { $0.u16(id) }, shard) { $1.shardID($0) }
    case .guildStorage(let id, let at): return entry(Prefix.guildStorage.key { $0.u32(id) }, at) { $1.shardID($0) }
    case .account(let id, let record): return (.bridge, Prefix.account.key { $0.u32(id) }, record?.encoded)
    case .login: preconditionFailure("a login has one entry for each bridge")
    case .quarantine(let id, let since): return entry(Prefix.quarantine.key { $0.hostID(id) }, since) { $1.u64($0) }
    case .economy(let economy):
      return entry(Prefix.economy.key(), economy, size: Economy.encodedSize) { $0.write(into: &$1) }
    case .variable(let variable): return (.bridge, variable.key, variable.value)
    case .acknowledgement(let taken, let targets, let isOfOwner):
      let prefix: Prefix =
        targets.isEmpty ? (isOfOwner ? .taken : .orphans) : (isOfOwner ? .partlyTaken : .partlyTakenOrphans)
      return entry(prefix.key { $0.shardID(taken.reign.shard) }, taken, size: 24 + targets.count * SaveTarget.size) {
        $1.hostID($0.reign.host)
        for field in [$0.reign.epoch.rawValue, $0.sequence] { $1.u64(field) }
        for target in targets { target.write(into: &$1) }
      }
    case .mark(let shard, let mark), .creationMark(let shard, let mark):
      let prefix: Prefix = if case .mark = self { .mark } else { .creationMark }
      return entry(prefix.key { $0.shardID(shard) }, mark) { $0.write(into: &$1) }
    case .answer(let number, let kept):
      let value: [UInt8]? = kept?.stored(secret: settings.password, hostSecret: settings.hostSecret)
      return (.bridge, Prefix.answer.key { $0.u64(number) }, value)
    case .finishedMail(let mail, let serial):
      // A script that writes to every player must not displace the players' mails.
      let slot: UInt64 = serial % Self.mailSlots + (mail.stamp.isUnique ? 0 : Self.mailSlots)
      return entry(Prefix.finishedMail.key { $0.u64(slot) }, mail) {
        $0.stamp.write(into: &$1)
        $1.shardID($0.shard)
        $1.u64(serial)
      }
    case .carried(let account, let message):
      return entry(Prefix.carried.key { $0.u32(account) }, message, size: message?.size ?? 0) { $0.write(into: &$1) }
    case .ending(let player, let relation, let isOpen):
      let key: [UInt8] = Prefix.ending.key {
        $0.u32(player.character)
        $0.u8(relation.kind.rawValue)
        $0.u32(relation.other.character)
      }
      return entry(key, isOpen ? relation : nil) { for id in [player.account, $0.other.account] { $1.u32(id) } }
    }
  }

  /// Nil for an entry that no bridge has written, and for logins and answers.
  package init?(key: [UInt8], value: [UInt8]) {
    let prefix: Prefix? = Prefix.allCases.first { key.starts(with: $0.rawValue.utf8) }
    let entry: StateEntry? = key.dropFirst(prefix?.rawValue.utf8.count ?? 0).withUnsafeBytes { name in
      guard let prefix else { return (try? VariableEntry(key: key, value: value)).map(StateEntry.variable) }
      return value.withUnsafeBytes {
        var (name, value) = (Reader(name), Reader($0))
        let entry: StateEntry? = try? Self.read(prefix, &name, &value)
        return name.isAtEnd && value.isAtEnd ? entry : nil
      }
    }
    guard let entry else { return nil }
    self = entry
  }

  private static func read(_ prefix: Prefix, _ name: inout Reader, _ value: inout Reader) throws(WireError) -> Self {
    switch prefix {
    case .player:
      let (player, reign) = try (PlayerKey(account: name.u32(), character: value.u32()), value.reign())
      guard let state = PresenceRow.State(rawValue: try value.u8()) else { throw .invalid }
      return .player(account: player.account, PresenceRow(player: player, reign: reign, state: state))
    case .holder:
      return try .holder(character: name.u32(), value.reign(), entry: value.isAtEnd ? nil : HandledMark(from: &value))
    case .castle: return try .castle(name.u16(), value.shardID())
    case .guildStorage: return try .guildStorage(name.u32(), value.shardID())
    case .account:
      let record = try AccountRecord(from: &value)
      guard try name.u32() == record.player.account else { throw .invalid }
      return .account(record.player.account, record)
    case .quarantine: return try .quarantine(name.hostID(), since: value.u64())
    case .economy: return try .economy(Economy(from: &value))
    case .taken, .orphans, .partlyTaken, .partlyTakenOrphans:
      let reign = try Reign(shard: name.shardID(), host: value.hostID(), epoch: Epoch(value.u64()))
      let taken = try MultiplexerEffects.Taken(reign: reign, sequence: value.u64())
      var targets: [SaveTarget] = []
      while !value.isAtEnd { targets.append(try SaveTarget(from: &value)) }
      return .acknowledgement(taken, except: targets, isOfOwner: prefix == .taken || prefix == .partlyTaken)
    case .mark, .creationMark:
      let (shard, mark) = try (name.shardID(), HandledMark(from: &value))
      return prefix == .mark ? .mark(shard, mark) : .creationMark(shard, mark)
    case .finishedMail:
      _ = try name.u64()
      return try .finishedMail(MailIdentity(MailStamp(from: &value), from: value.shardID()), serial: value.u64())
    case .ending:
      let player = try PlayerKey(account: value.u32(), character: name.u32())
      guard let kind = EndedRelation.Kind(rawValue: try name.u8()) else { throw .invalid }
      let other = try PlayerKey(account: value.u32(), character: name.u32())
      return .ending(player, EndedRelation(kind: kind, other: other), isOpen: true)
    case .carried:
      let message: RelayMessage = try RelayMessage(from: &value)
      guard try name.u32() == message.account else { throw .invalid }
      return .carried(account: message.account, message)
    case .login, .answer: throw .invalid
    }
  }
}
