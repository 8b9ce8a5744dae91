import RathenaFirewall
import RathenaProtocol
import Wire

/// What has passed last of the characters in the game: enough to let them onto another map-server.
struct KeptCharacters {
  private struct Character {
    var status: PackedStruct?
    /// `s_storage` by table and number.
    var storages: [UInt16: PackedStruct] = [:]
    /// The keys of those that were saved since the char-server's last entry.
    var savedStorages: Set<UInt16> = []
    /// By `CharacterList.kind`: what follows command and length.
    var lists: [UInt16: PackedStruct] = [:]
    /// Nil: more than is kept, or not as expected.
    var variables: ScriptVariables? = ScriptVariables()
    /// Replaces `variables` once it is complete, because a load does not name the variables that SQL has deleted.
    var reloadedVariables: ScriptVariables?
    var standing: CacheStanding = .doubtful

    var size: Int {
      storages.values.reduce(status?.bytes.count ?? 0) { $0 + $1.bytes.count }
        + lists.values.reduce(0) { $0 + $1.bytes.count }
    }

    /// Inventory, cart and storage, which a map-server asks for when somebody enters.
    var isComplete: Bool {
      status != nil && variables?.isComplete ?? false
        && (1...3).allSatisfy { storages[UInt16($0) << 8] != nil }
    }
  }

  /// Of structs; a character has a few KB.
  static let limit = 256 << 20
  private static let storageNumber = 18

  private var characters: [PlayerKey: Character] = [:]
  /// By character: lists name no account, and one is saved when he is in no presence table any more.
  private var players: [UInt32: PlayerKey] = [:]
  private var size = 0

  func isComplete(_ player: PlayerKey) -> Bool { characters[player]?.isComplete ?? false }

  subscript(standing player: PlayerKey) -> CacheStanding {
    get { characters[player]?.standing ?? .doubtful }
    set { characters[player]?.standing = newValue }
  }

  mutating func beginLoad(of player: PlayerKey) {
    characters[player]?.standing = .loading
    characters[player]?.reloadedVariables = ScriptVariables()
    characters[player]?.savedStorages = []
  }

  mutating func forgetInventory(of character: UInt32) {
    guard let player = players[character] else { return }
    update(player) { ($0.storages[UInt16(SaveUrgency.inventoryTable) << 8], $0.standing) = (nil, .doubtful) }
  }

  func status(of player: PlayerKey) -> PackedStruct? { characters[player]?.status }

  func storage(of player: PlayerKey, table: UInt8, number: UInt8) -> PackedStruct? {
    characters[player]?.storages[UInt16(table) << 8 | UInt16(number)]
  }

  func variables(of player: PlayerKey) -> ScriptVariables? { characters[player]?.variables }

  func content(of list: CharacterList) -> PackedStruct? {
    players[list.character].flatMap { characters[$0]?.lists[list.kind] }
  }

  /// An answer or a save. Of somebody who is not kept otherwise nothing is begun.
  mutating func noteList(_ frame: Frame) {
    guard let list = CharacterList(frame), let player = players[list.character],
      let bytes = try? frame.bytes(at: 4, count: frame.count - 4)
    else { return }
    update(player) { $0.lists[list.kind] = PackedStruct(bytes) }
  }

  /// 2afd and 2b01. Nil: the layout is unknown, so the character cannot be placed on another map.
  mutating func note(_ player: PlayerKey, _ status: CharStatus?) {
    let bytes = try? status?.bytes
    update(player) { $0.status = bytes.map { PackedStruct($0) } }
  }

  /// 388a and 308b: everything from `start` on is the struct.
  mutating func noteStorage(_ player: PlayerKey, table: UInt8, _ frame: Frame, from start: Int) {
    guard let bytes = try? frame.bytes(at: start, count: frame.count - start),
      bytes.count > KeptCharacters.storageNumber
    else { return }
    let number: UInt8 = bytes[KeptCharacters.storageNumber]
    let key: UInt16 = UInt16(table) << 8 | UInt16(number)
    update(player) {
      if frame.command == Command.saveStorage {
        $0.savedStorages.insert(key)
      } else if $0.savedStorages.contains(key) {
        // The load can be older than the save. That of a premium storage can also be newer, after an edit by SQL.
        if number != 0 { $0.storages[key] = nil }
        return
      }
      $0.storages[key] = PackedStruct(bytes)
    }
  }

  /// 3804 and 3004.
  mutating func noteVariables(
    _ player: PlayerKey, _ body: (inout ScriptVariables) throws(WireError) -> Void
  ) {
    func apply(to kept: inout ScriptVariables?) {
      guard var variables = kept.take(), (try? body(&variables)) != nil else { return }
      kept = variables
    }
    var character = characters.removeValue(forKey: player) ?? Character()
    apply(to: &character.variables)
    apply(to: &character.reloadedVariables)
    if character.reloadedVariables?.isComplete == true { character.variables = character.reloadedVariables.take() }
    characters[player] = character
  }

  mutating func forget(_ player: PlayerKey) {
    if let character = characters.removeValue(forKey: player) { size -= character.size }
    players[player.character] = nil
  }

  /// Beyond the limit nothing new is kept, and who is not kept whole waits for the char-server.
  private mutating func update(_ player: PlayerKey, _ body: (inout Character) -> Void) {
    var character = characters.removeValue(forKey: player) ?? Character()
    size -= character.size
    body(&character)
    guard size + character.size <= KeptCharacters.limit else { return }
    size += character.size
    characters[player] = character
    players[player.character] = player
  }
}
