import RathenaProtocol
import Wire

/// Players whom a map-server is letting in.
///
/// One whose connection closes before it has his variables it forgets without a word: the bridge would wait for his final save, and
/// the char-server hold him for online. But at his 2afd, and at the last of his variables, it asks the next thing at once if it still
/// has him. So he is gone when it answers a later ping first.
///
/// Source: `map_quit`, `chrif_authok`, `pc_authok` and `pc_reg_received` of rAthena.
struct Arrivals {
  private enum Step: Equatable {
    /// The map-server asks its next question before it answers this ping.
    case asksOn(before: UInt64)
    case awaitsVariables
    /// From here on it would save him.
    case awaitsStatusChanges
  }

  /// Each is sent three storages of 46 KB: those of so many fit into every buffer on their way, and the first ones play sooner.
  private static let loadingLimit = 48

  /// Accounts since their 2b26.
  private var loading: Set<UInt32> = []
  /// By account; no more than `LinkUsers` has.
  private var entries: [UInt32: (player: PlayerKey, step: Step, vitals: EntryVitals?)] = [:]
  /// Players who were let in and have asked again. The bridge still counts the first entry.
  private var superseded: [UInt32: PlayerKey] = [:]

  var unlisted: [PlayerKey] { entries.values.filter { $0.step != .awaitsStatusChanges }.map(\.player) }

  var isFull: Bool { loading.count >= Arrivals.loadingLimit }

  /// Now and then: who does not get on keeps nobody out.
  mutating func makeRoom() { loading = [] }

  mutating func ask(for account: UInt32) {
    if let earlier = entries.removeValue(forKey: account) { superseded[account] = earlier.player }
    loading.insert(account)
  }

  /// The char-server has refused an entry. Returns the player if an earlier entry must be ended for that reason.
  mutating func refuse(_ account: UInt32) -> PlayerKey? { superseded.removeValue(forKey: account) }

  /// Until his status changes are loaded, which come last.
  func contains(_ account: UInt32) -> Bool { entries[account] != nil }

  func awaitsVariables(_ account: UInt32) -> Bool { entries[account]?.step == .awaitsVariables }

  func vitals(of account: UInt32) -> EntryVitals? { entries[account]?.vitals }

  mutating func begin(_ player: PlayerKey, vitals: EntryVitals?, nextPing: UInt64) {
    superseded[player.account] = nil
    entries[player.account] = (player, .asksOn(before: nextPing), vitals)
  }

  mutating func hasVariables(_ account: UInt32, nextPing: UInt64) {
    if entries[account]?.step == .awaitsVariables { entries[account]?.step = .asksOn(before: nextPing) }
  }

  mutating func end(_ account: UInt32) {
    (entries[account], superseded[account]) = (nil, nil)
    loading.remove(account)
  }

  /// Any frame of the map-server.
  mutating func note(_ frame: Frame) throws(WireError) {
    switch frame.command {
    case Command.askRegistry: entries[try frame.u32(at: 2)]?.step = .awaitsVariables
    case Command.askStorage: entries[try frame.u32(at: 3)]?.step = .awaitsStatusChanges
    case Command.saveCharacter:
      // A save shows that the map-server has the player, but it still drops one whose variables are outstanding.
      let account = try frame.u32(at: 4)
      if entries[account]?.step != .awaitsVariables { entries[account]?.step = .awaitsStatusChanges }
    default: break
    }
  }

  /// By account.
  func forgotten(answeredPings: UInt64) -> [PlayerKey] {
    entries.values.filter { if case .asksOn(let ping) = $0.step { ping <= answeredPings } else { false } }
      .map(\.player).sorted { $0.account < $1.account }
  }
}
