import RathenaProtocol
import Wire

/// The current or last session of each account.
struct SessionTable {
  /// Of structs. Beyond it ended sessions go early, and new storages get no baseline.
  static let byteLimit: Int = 256 << 20

  private var sessions: [UInt32: Session] = [:]
  private var accounts: [UInt32: UInt32] = [:]
  /// As of the last `expire`.
  private(set) var isFull: Bool = false

  /// In no order.
  var all: some Collection<Session> { sessions.values }

  subscript(account: UInt32) -> Session? { sessions[account] }

  func session(ofCharacter character: UInt32) -> Session? { accounts[character].flatMap { sessions[$0] } }

  func status(of player: PlayerKey) -> PackedStruct? {
    guard let index = sessions.index(forKey: player.account), sessions.values[index].player == player else {
      return nil
    }
    return sessions.values[index].state.status
  }

  func has(_ player: PlayerKey, at host: HostID) -> Bool {
    guard let index = sessions.index(forKey: player.account) else { return false }
    return sessions.values[index].host == host && sessions.values[index].player == player
  }

  mutating func update(_ account: UInt32, _ body: (inout Session) -> Void) {
    if let index = sessions.index(forKey: account) { body(&sessions.values[index]) }
  }

  mutating func insert(_ session: Session) {
    remove(session.player.account)
    sessions[session.player.account] = session
    accounts[session.player.character] = session.player.account
  }

  mutating func remove(_ account: UInt32) {
    guard let old = sessions.removeValue(forKey: account), accounts[old.player.character] == account else { return }
    accounts[old.player.character] = nil
  }

  /// An ended session stays for `lifetime`, for saves that the next owner of its shard recovers.
  mutating func expire(after lifetime: UInt64, at now: UInt64) {
    var bytes = sessions.values.reduce(0) { $0 + $1.state.byteCount + ($1.hold?.save.claimed.byteCount ?? 0) }
    let ended = sessions.compactMap { account, session in session.endedAt.map { (time: $0, account: account) } }
    for (time, account) in ended.sorted(by: <) {
      guard time + lifetime < now || bytes > SessionTable.byteLimit else { break }
      bytes -= sessions[account]?.state.byteCount ?? 0
      remove(account)
    }
    isFull = bytes > SessionTable.byteLimit
  }
}
