package import RathenaProtocol
package import Wire

/// What the char-server has stated about an account's latest character. The next bridge inherits these records.
package struct AccountRecord: Hashable, Sendable {
  /// Who knows the number that identifies the account's current login to a map door.
  enum Exposure: UInt8, Comparable {
    case secret
    /// A volunteer's map-server knows it.
    case known
    /// It has been presented at a door that is not surely the player's.
    case compromised

    static func < (left: Exposure, right: Exposure) -> Bool { left.rawValue < right.rawValue }
  }

  /// A full inbox and many companions.
  static let possessionLimit: Int = 128
  /// Of one kind.
  static let companionLimit: Int = 16

  package let player: PlayerKey
  /// The shard that the character entered last. Nil once nothing of that stay can come any more.
  var shard: ShardID?
  /// Empty until known.
  var name: [UInt8] = []
  var partner: UInt32 = 0
  var isGM: Bool = false
  /// The character may come back as an `@autotrade` shop.
  var hasShop: Bool = false
  /// The character entered under a bridge that kept no records, so its possessions are unknown.
  var isInherited: Bool = false
  var exposure: Exposure = .secret
  var possessions: [Possession] = []

  init(_ player: PlayerKey) { self.player = player }

  /// - Throws: `trailing` when more follows.
  package init(from reader: inout Reader) throws(WireError) {
    player = PlayerKey(account: try reader.u32(), character: try reader.u32())
    let flags = try reader.u8()
    guard flags < 16, let exposure = Exposure(rawValue: try reader.u8()) else { throw .invalid }
    (isGM, hasShop, isInherited, self.exposure) = (flags & 1 != 0, flags & 2 != 0, flags & 4 != 0, exposure)
    if flags & 8 != 0 { shard = try reader.shardID() }
    partner = try reader.u32()
    name = Array(try reader.take(Int(try reader.u8())))
    while !reader.isAtEnd {
      guard let kind = Possession.Kind(rawValue: try reader.u8()) else { throw .invalid }
      possessions.append(Possession(kind, try reader.u32()))
    }
    guard name.count <= 24, possessions.count <= AccountRecord.possessionLimit else { throw .invalid }
  }

  package var encoded: [UInt8] {
    written(23 + name.count + 5 * possessions.count) {
      $0.u32(player.account)
      $0.u32(player.character)
      $0.u8([isGM, hasShop, isInherited, shard != nil].reversed().reduce(0) { $0 << 1 | ($1 ? 1 : 0) })
      $0.u8(exposure.rawValue)
      if let shard { $0.shardID(shard) }
      $0.u32(partner)
      $0.u8(UInt8(name.count))
      $0.append(name)
      for possession in possessions {
        $0.u8(possession.kind.rawValue)
        $0.u32(possession.id)
      }
    }
  }
}

/// The records of players in the game, of those who left recently, and of GMs and shop owners.
struct Accounts {
  /// How long a record outlives its player's stay.
  static let retention: UInt64 = Nanoseconds.seconds(600)
  /// Of players who are not in the game. Beyond it the oldest records go, those of GMs last.
  private static let absentLimit: Int = 32_768
  private static let sweepPeriod: UInt64 = Nanoseconds.seconds(60)

  private var records: [UInt32: AccountRecord] = [:]
  /// Accounts by what frames name instead.
  private var characters: [UInt32: UInt32] = [:]
  private var names: [[UInt8]: UInt32] = [:]
  private var owners: [Possession: UInt32] = [:]
  private var absentSince: [UInt32: UInt64] = [:]
  private var lastSweep: UInt64 = 0

  subscript(account: UInt32) -> AccountRecord? { records[account] }

  func record(of ids: PlayerIDs) -> AccountRecord? {
    guard let account = ids.account ?? ids.character.flatMap({ characters[$0] }), let record = records[account],
      ids.names(record.player)
    else { return nil }
    return record
  }

  func player(named name: [UInt8]) -> PlayerKey? { names[name].flatMap { records[$0]?.player } }

  func owner(of possession: Possession) -> PlayerKey? { owners[possession].flatMap { records[$0]?.player } }

  mutating func restore(_ record: AccountRecord) {
    let account = record.player.account
    remove(account)
    records[account] = record
    characters[record.player.character] = account
    if !record.name.isEmpty { names[record.name] = account }
    for possession in record.possessions { owners[possession] = account }
  }

  mutating func set(_ record: AccountRecord, _ step: inout Step) {
    guard records[record.player.account] != record else { return }
    restore(record)
    step.effects.entries.append(.account(record.player.account, record))
  }

  mutating func update(_ ids: PlayerIDs, _ step: inout Step, _ body: (inout AccountRecord) -> Void) {
    guard var record = record(of: ids) else { return }
    body(&record)
    record.possessions.removeFirst(max(0, record.possessions.count - AccountRecord.possessionLimit))
    set(record, &step)
  }

  private mutating func remove(_ account: UInt32) {
    absentSince[account] = nil
    guard let old = records.removeValue(forKey: account) else { return }
    if characters[old.player.character] == account { characters[old.player.character] = nil }
    if names[old.name] == account { names[old.name] = nil }
    for possession in old.possessions where owners[possession] == account { owners[possession] = nil }
  }

  /// Forgets players who have been away for `retention`. Does its work once a minute at most.
  mutating func sweep(_ step: inout Step, isInUse: (AccountRecord) -> Bool) {
    guard step.time &- lastSweep >= Accounts.sweepPeriod else { return }
    lastSweep = step.time
    let absent = records.values.filter { !isInUse($0) }
      .map { (record: $0, since: absentSince[$0.player.account] ?? step.time) }
      .sorted {
        ($0.record.isGM ? 0 : 1, $1.since, $0.record.player.account) < (
          $1.record.isGM ? 0 : 1, $0.since, $1.record.player.account
        )
      }
    absentSince = [:]
    for (place, (record, since)) in absent.enumerated() {
      let (account, isExpired) = (record.player.account, step.time &- since >= Accounts.retention)
      if place >= Accounts.absentLimit || isExpired && !record.isGM && !record.hasShop {
        remove(account)
        step.effects.entries.append(.account(account, nil))
        continue
      }
      if isExpired { update(PlayerIDs(record.player), &step) { ($0.shard, $0.possessions) = (nil, []) } }
      absentSince[account] = since
    }
  }
}
