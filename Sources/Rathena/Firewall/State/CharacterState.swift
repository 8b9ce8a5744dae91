package import RathenaProtocol
import Wire

/// An inventory, a cart or one of an account's storages.
package struct StorageKey: Hashable, Comparable, Sendable, CustomStringConvertible {
  package static let inventory: StorageKey = StorageKey(table: 1, number: 0)
  package static let cart: StorageKey = StorageKey(table: 2, number: 0)
  package static let storage: StorageKey = StorageKey(table: 3, number: 0)
  /// What a map-server loads for every character.
  package static let usual: [StorageKey] = [.inventory, .cart, .storage]
  /// Of `s_storage.stor_id`.
  private static let numberOffset: Int = 18

  let table: UInt8
  let number: UInt8

  /// The char-server ignores the number of an inventory or cart.
  init(table: UInt8, number: UInt8) {
    self.table = table
    self.number = table == 3 ? number : 0
  }

  init(table: UInt8, of storage: PackedStruct) {
    self.init(table: table, number: storage.integer(StorageKey.numberOffset))
  }

  package static func < (left: StorageKey, right: StorageKey) -> Bool {
    (left.table, left.number) < (right.table, right.number)
  }

  package var description: String {
    table == 1 ? "inventory" : table == 2 ? "cart" : number == 0 ? "storage" : "storage \(number)"
  }
}

/// The parts of a character that the firewall keeps. A missing part is unknown.
package struct CharacterState: Hashable, Sendable {
  /// One number that differs between two states.
  package struct Difference: Hashable, Sendable {
    package let field: String
    /// Nil where the state lacks the part.
    package let before: Int64?
    package let after: Int64?
  }

  /// Inventory, cart and 14 storages.
  package static let storageLimit: Int = 16

  package let player: PlayerKey
  package var status: PackedStruct?
  package var storages: [StorageKey: PackedStruct] = [:]
  package var balances: Balances = Balances()
  /// They include the balances. Only the history keeps them.
  package var variables: SavedVariables?

  package init(player: PlayerKey) { self.player = player }

  package var byteCount: Int {
    storages.values.reduce((status?.bytes.count ?? 0) + (variables?.log.count ?? 0)) { $0 + $1.bytes.count }
  }

  var isComplete: Bool { status != nil && balances.isComplete && StorageKey.usual.allSatisfy { storages[$0] != nil } }

  func parts(missingIn other: CharacterState) -> CharacterState {
    var parts = CharacterState(player: player)
    parts.storages = storages.filter { other.storages[$0.key] == nil }
    for variable in Balances.Variable.allCases where other.balances[variable] == nil {
      parts.balances[variable] = balances[variable]
    }
    return parts
  }

  /// Takes the parts that this state lacks, except variables: a host may have written them without loading them.
  package mutating func fill(from other: CharacterState) {
    status = status ?? other.status
    for (key, storage) in other.storages.sorted(by: { $0.key < $1.key })
    where storages[key] == nil && storages.count < CharacterState.storageLimit {
      storages[key] = storage
    }
    for variable in Balances.Variable.allCases where balances[variable] == nil {
      balances[variable] = other.balances[variable]
    }
  }

  /// Money, levels, items and variables. Parts that only one side has, or whose layout is unknown, are compared as a whole.
  package func differences(to other: CharacterState, _ layout: SaveLayout) -> [Difference] {
    var all: [Difference] = []
    func compare(_ field: String, _ before: Int64?, _ after: Int64?) {
      if before != after { all.append(Difference(field: field, before: before, after: after)) }
    }
    let (old, new) = (CharacterStatus(status, layout), CharacterStatus(other.status, layout))
    compare("zeny", old?.zeny, new?.zeny)
    compare("job", old?.job, new?.job)
    compare("base level", old?.baseLevel, new?.baseLevel)
    compare("job level", old?.jobLevel, new?.jobLevel)
    compare("base experience", old?.baseExperience, new?.baseExperience)
    compare("job experience", old?.jobExperience, new?.jobExperience)
    if old == nil, new == nil, status != other.status {
      all.append(Difference(field: "character (unknown layout)", before: nil, after: nil))
    }
    for variable in Balances.Variable.allCases {
      compare(variable.rawValue, balances[variable], other.balances[variable])
    }
    for key in Set(storages.keys).union(other.storages.keys).sorted() {
      all += CharacterState.differences(storages[key], other.storages[key], in: "\(key)", layout)
    }
    if let variables, let others = other.variables { all += variables.differences(to: others) }
    return all
  }

  static func differences(_ old: PackedStruct?, _ new: PackedStruct?, in place: String, _ layout: SaveLayout)
    -> [Difference]
  {
    guard old != new else { return [] }
    let lists = (old: ItemList(storage: old, layout), new: ItemList(storage: new, layout))
    guard let before = lists.old?.amounts, let after = lists.new?.amounts else {
      let field = lists.old == nil && lists.new == nil ? "\(place) (unknown layout)" : "\(place): all items"
      return [Difference(field: field, before: lists.old?.count, after: lists.new?.count)]
    }
    return Set(before.keys).union(after.keys).filter { before[$0] != after[$0] }
      .sorted { $0.bytes.lexicographicallyPrecedes($1.bytes) }
      .map {
        Difference(field: "\(place): \(ItemList.label($0, layout))", before: before[$0] ?? 0, after: after[$0] ?? 0)
      }
  }
}

/// Frames that carry the parts of a state to the char-server.
enum SaveFrames {
  static let storageStart: Int = 13
  static let guildStorageStart: Int = 12

  static func status(_ status: PackedStruct, of player: PlayerKey, isFinal: Bool) -> [UInt8] {
    written(SaveFrame.statusOffset + status.size) {
      $0.u16(Command.saveCharacter)
      $0.u16(UInt16(clamping: SaveFrame.statusOffset + status.size))
      $0.u32(player.account)
      $0.u32(player.character)
      $0.u8(isFinal ? 1 : 0)
      $0.append(status.whole)
    }
  }

  static func storage(_ storage: PackedStruct, _ key: StorageKey, of player: PlayerKey) -> [UInt8] {
    written(storageStart + storage.size) {
      $0.u16(Command.saveStorage)
      $0.u16(UInt16(clamping: storageStart + storage.size))
      $0.u8(key.table)
      $0.u32(player.account)
      $0.u32(player.character)
      $0.append(storage.whole)
    }
  }
}
