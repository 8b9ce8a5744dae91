import RathenaProtocol
import Wire

/// The tables that hand-outs fill and inspections compare with.
struct FirewallState {
  struct GuildStorage {
    var content: PackedStruct
    var opener: PlayerKey
    var usedAt: UInt64
    var hold: (key: UInt64, rule: FirewallFinding.Rule)?
  }

  struct Attachment: Equatable {
    let character: UInt32
    let zeny: Int64
    let items: [ItemChange]
  }

  private static let guildStorageLimit: Int = 1_024

  var counters: Firewall.Counters = Firewall.Counters()
  var layout: SaveLayout = .stock
  var books: Books = Books()
  var sessions: SessionTable = SessionTable()
  var duplicates: Duplicates = Duplicates()
  var writes: HoldWrites = HoldWrites()
  var guildStorages: [UInt32: GuildStorage] = [:]
  /// The latest ones: a host mails an attachment back when its receiver has left.
  var attachments: [HostID: [Attachment]] = [:]
  /// Where characters had held saves before a restart.
  var resumed: [PlayerKey: HostID] = [:]
  /// Orders saves, which may arrive at the same time.
  var serial: UInt64 = 0

  /// A player is at a host without having entered through this bridge.
  mutating func adopt(_ player: PlayerKey, at host: HostID) {
    if sessions.has(player, at: host) { return sessions.update(player.account) { $0.endedAt = nil } }
    guard sessions[player.account] == nil else { return }
    var session = Session(player, at: host, mayLackBaseline: true, serial: 0)
    if resumed.removeValue(forKey: player) == host { session.holdRule = .hardLimit }
    sessions.insert(session)
  }

  /// The account has left the game or its host.
  mutating func end(account: UInt32, now: Now, into effects: inout [FirewallEffect]) {
    guard let session = sessions[account], session.endedAt == nil else { return }
    if let payer = session.payer {
      books.credit(
        payer.amount, of: .zeny, session.mayLackBaseline ? .unknown : .lost, to: session.host, at: now.monotonic)
    }
    sessions.update(account) {
      $0.record(at: now.wall, into: &effects)
      $0.endedAt = now.monotonic
    }
  }

  mutating func keep(_ storage: GuildStorage, of guild: UInt32) {
    guildStorages[guild] = storage
    guard guildStorages.count > FirewallState.guildStorageLimit,
      let oldest = guildStorages.min(by: { ($0.value.usedAt, $0.key) < ($1.value.usedAt, $1.key) })
    else { return }
    guildStorages[oldest.key] = nil
  }
}
