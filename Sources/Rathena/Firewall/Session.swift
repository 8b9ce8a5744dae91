import RathenaProtocol
import Wire

/// One stay of a character at one host.
struct Session {
  let host: HostID
  /// What the char-server has, as far as this bridge saw it.
  var state: CharacterState
  /// The stay began before this bridge served, or memory was short. The first save of an unknown part is then its
  /// baseline. Otherwise an unknown part was never handed out, and all of it is a gain.
  var mayLackBaseline: Bool
  /// Unique ids of this character from here on were issued during the stay.
  var firstNewItem: UInt32?
  /// Nil once they are in `state`.
  private var loadingVariables: LoadingVariables? = LoadingVariables()
  var valuables: ValuableVariables = ValuableVariables()

  /// In `FirewallState.serial`: the last save of the character, and the last that included inventory and cart.
  private(set) var savedAt: UInt64
  private(set) var itemsSavedAt: UInt64
  private var savedStorages: (inventory: Bool, cart: Bool) = (false, false)
  /// The most zeny that the character can have given away since `savedAt`.
  private(set) var purse: Int64 = 2 * Int64(Int32.max)
  /// The last save was final or preceded a change of map-server, so nothing is unsaved.
  var isClosed: Bool = false
  var endedAt: UInt64?
  /// All of `state` comes from the char-server.
  var isPristine: Bool
  var isSavedSinceRequest: Bool = false
  /// When a save last lost items. A gain of money soon after that may be from a sale.
  var lostItemsAt: UInt64?
  /// The kind of version that `state` is, if the history lacks it.
  var unrecorded: CharacterVersion.Kind?
  /// Earlier saves that this host will send again (`Firewall.expectReplay`).
  var replays: [PackedStruct] = []

  /// Once a gain is held, the map-server repeats it in every save, so all of them are held.
  var holdRule: FirewallFinding.Rule?
  var hold: (key: UInt64, save: HeldSave)?
  /// Duplicates that have already passed, and that the next save loses.
  var barred: Set<ItemKey> = []

  init(_ player: PlayerKey, at host: HostID, mayLackBaseline: Bool, serial: UInt64) {
    self.host = host
    state = CharacterState(player: player)
    self.mayLackBaseline = mayLackBaseline
    isPristine = !mayLackBaseline
    savedAt = serial
    itemsSavedAt = serial
  }

  var player: PlayerKey { state.player }

  /// No save of it has been lost.
  var isIntact: Bool { isClosed || endedAt == nil }

  var payer: MoneyLedger.Payer? {
    isClosed || endedAt != nil ? nil : MoneyLedger.Payer(savedAt: savedAt, amount: purse)
  }

  mutating func noteSave(of key: StorageKey) {
    if key == .inventory { savedStorages.inventory = true }
    if key == .cart { savedStorages.cart = true }
  }

  /// A map-server sends changed storages and variables before the character, so this completes a save.
  mutating func noteStatusSave(isFinal: Bool, serial: UInt64) {
    savedAt = serial
    if savedStorages.inventory, savedStorages.cart { itemsSavedAt = serial }
    savedStorages = (false, false)
    isClosed = isFinal
    isSavedSinceRequest = true
  }

  /// A 3804. One that cannot be read leaves the variables unknown.
  mutating func learn(variables frame: Frame) {
    guard let entries = try? loadingVariables?.learn(frame) else { return loadingVariables = nil }
    valuables.learn(entries)
    guard let variables = loadingVariables?.result else { return }
    (state.variables, loadingVariables) = (variables, nil)
    if isPristine { unrecorded = .entry }
  }

  /// Entries of a 3004 that passes.
  mutating func noteSave(ofVariables entries: [UInt8]) {
    loadingVariables?.append(entries)
    if state.variables?.append(entries) == true { unrecorded = .save }
    if state.variables?.isTooLarge == true { state.variables = nil }
  }

  mutating func countPurse(_ layout: SaveLayout) {
    let unknown = mayLackBaseline ? Int64(Int32.max) : 0
    purse = max(0, CharacterStatus(state.status, layout)?.zeny ?? unknown) + (state.balances[.bank] ?? unknown)
  }

  /// Adds the state to the history if it is new.
  mutating func record(at wall: UInt64, into effects: inout [FirewallEffect]) {
    guard let kind = unrecorded.take() else { return }
    effects.append(.version(CharacterVersion(kind, at: wall, host: host, state: state)))
  }
}
