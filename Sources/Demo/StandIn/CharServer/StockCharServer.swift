package import RathenaProtocol
import Wire

/// A char-server as stock rAthena (PACKETVER 20211103) behaves at its one port, with the limits and faults that a mesh
/// must live with: two map-servers, no patience with an unknown frame, and death by too many maps or by a client that
/// does not begin with 0065. The login-server is in it too: it takes any account, and the ids that a client brings.
package struct StockCharServer: Part {
  package struct Settings: Sendable {
    package var user = "s1"
    package var password = "p1"
    /// Stock has 2.
    package var mostMapServers = 2
    /// Where new characters begin.
    package var start = Place(map: StockCharServer.towns[0], x: 116, y: 73)
    /// Whose map has no map-server chooses one of these.
    package var towns = StockCharServer.towns
    /// The group of every account. The fake map-server accepts its commands from any group.
    package var group: UInt32 = 0

    package init() {}
  }

  /// It dies of more.
  package static let mostMaps = 2_047
  /// Time for a map-server to let go of a player that it was told to kick.
  static let kickLimit = Nanoseconds.seconds(15)
  static let countInterval = Nanoseconds.seconds(5)

  /// Where a player may go whose own map nobody serves.
  package static let towns = [
    "prontera", "payon", "geffen", "aldebaran", "morocc", "comodo", "veins", "ayothaya", "lighthalzen", "mora",
  ].compactMap { LinkMapName($0) }

  enum Connection {
    /// Its first frame decides what it is.
    case unknown([UInt8])
    /// Number of its slot.
    case mapServer(Int)
    case player(PlayerSession)
  }

  struct PlayerSession {
    let account: UInt32
    let loginID1: UInt32
    let loginID2: UInt32
    var cutter = FrameCutter(table: ClientPacket.toCharServer)
    /// Chosen, and waiting for the player to say to which town he goes.
    var homeless: UInt32?
  }

  struct MapServerLink {
    let connection: ConnectionID
    var address: LinkAddress
    var maps: [LinkMapName] = []
    var users: UInt16 = 0
    var cutter = FrameCutter(table: .toCharServer)
  }

  enum Whereabouts: Hashable {
    /// Among his characters.
    case choosing(ConnectionID)
    /// On his way to a map-server.
    case travelling
    case playing(Int)
    /// His map-server is gone. Not known to be offline: the next login is refused once.
    case lost
  }

  struct Presence: Hashable {
    var character: UInt32
    var whereabouts: Whereabouts
    var kickEnds: UInt64?
  }

  /// Lets a player into a map-server, once.
  struct Ticket {
    let character: UInt32
    let loginID1: UInt32
    let loginID2: UInt32
    var isChangingServers = false
    /// Where he goes; not written anywhere else.
    var place: Place?
  }

  package let settings: Settings
  package private(set) var characters: [UInt32: GameCharacter] = [:]
  /// By account. Of these, the login-server's `##` variables are read.
  var variables: [UInt32: ScriptVariables] = [:]
  package var mail: MailTable = MailTable()
  package var guild: FakeGuild = FakeGuild()
  var connections: [ConnectionID: Connection] = [:]
  /// Map-servers; the first that has a map gets its players.
  var slots: [MapServerLink?]
  var presences: [UInt32: Presence] = [:]
  /// Includes every account whose presence has a `kickEnds`.
  var kicked: Set<UInt32> = []
  var tickets: [UInt32: Ticket] = [:]
  /// Character numbers by account, ascending.
  private(set) var characterNumbers: [UInt32: [UInt32]] = [:]
  /// The database rejects every write of these characters.
  package var rejected: Set<UInt32> = []
  /// Since the last `SQLMarker`.
  var failure: SQLFailure?
  private var toldUsers: UInt32 = 0
  private var nextCount: UInt64 = 0

  package init(settings: Settings = Settings(), characters: [GameCharacter] = []) {
    self.settings = settings
    slots = Array(repeating: nil, count: settings.mostMapServers)
    for character in characters { store(character) }
  }

  private mutating func store(_ character: GameCharacter) {
    let (account, number) = (character.player.account, character.player.character)
    let former = characters.updateValue(character, forKey: number)?.player.account
    guard former != account else { return }
    if let former { characterNumbers[former]?.removeAll { $0 == number } }
    characterNumbers[account] = (characterNumbers[account, default: []] + [number]).sorted()
  }

  package var mapServers: [LinkAddress: [LinkMapName]] {
    Dictionary(slots.compactMap { $0 }.map { ($0.address, $0.maps) }) { first, _ in first }
  }

  package func isPlaying(account: UInt32) -> Bool {
    if case .playing = presences[account]?.whereabouts { true } else { false }
  }

  /// Tells the map-servers that an account is banned. The ban has expired by the account's next login.
  package func announceBan(of account: UInt32, into effects: inout PartEffects) {
    sendToMapServers(11, into: &effects) {
      $0.command(Command.banned)
      $0.u32(account)
      $0.u8(1)
      $0.u32(0)
    }
    if case .playing(let slot) = presences[account]?.whereabouts { kick(account, at: slot, into: &effects) }
  }

  /// Tells the map-servers that the guild has expelled a member.
  package func announceExpulsion(of member: PlayerKey, into effects: inout PartEffects) {
    sendToMapServers(79, into: &effects) { FakeGuild.writeDeparture(of: member, into: &$0) }
  }

  /// Of a player, for whoever looks for a mistake.
  package func situation(of account: UInt32) -> String? { presences[account].map { "\($0.whereabouts)" } }

  package var deadline: UInt64? {
    let kicks = kicked.compactMap { presences[$0]?.kickEnds }.min()
    return slots.contains { $0 != nil } ? min(kicks ?? .max, nextCount) : kicks
  }

  package mutating func handle(_ input: PartInput, now: UInt64, into effects: inout PartEffects) {
    switch input {
    case .opened(let connection): connections[connection] = .unknown([])
    case .received(let connection, let bytes): receive(bytes, from: connection, now, into: &effects)
    case .closed(let connection): closed(connection, into: &effects)
    case .due: passTime(now, into: &effects)
    case .stop: effects.steps.append(.end(0))
    }
  }

  private mutating func receive(
    _ bytes: UnsafeRawBufferPointer, from connection: ConnectionID, _ now: UInt64, into effects: inout PartEffects
  ) {
    switch connections[connection] {
    case .unknown(let begun): begin(begun + bytes, on: connection, now, into: &effects)
    case .mapServer(let slot): receiveOfMapServer(bytes, slot, into: &effects)
    case .player(let session): receiveOfPlayer(bytes, session, on: connection, into: &effects)
    case nil: break
    }
  }

  private mutating func begin(
    _ bytes: [UInt8], on connection: ConnectionID, _ now: UInt64, into effects: inout PartEffects
  ) {
    connections[connection] = .unknown(bytes)
    guard bytes.count >= FrameTable.smallest else { return }
    let command = UInt16(bytes[0]) | UInt16(bytes[1]) << 8
    let size: Int
    switch command {
    case Command.login: size = 60
    case ClientPacket.enter: size = 17
    default:
      // The session that it expects is not there.
      effects.report("died", ["of": "a first packet other than 0065", "packet": .text(String(command, radix: 16))])
      return effects.steps.append(.die(139))
    }
    guard bytes.count >= size else { return }
    bytes.withUnsafeBytes { whole in
      let first = UnsafeRawBufferPointer(rebasing: whole[..<size])
      let rest = UnsafeRawBufferPointer(rebasing: whole[size...])
      connections[connection] = .unknown([])
      if command == Command.login {
        logIn(first, on: connection, now, into: &effects)
      } else {
        enter(first, on: connection, now, into: &effects)
      }
      if !rest.isEmpty { receive(rest, from: connection, now, into: &effects) }
    }
  }

  private mutating func closed(_ connection: ConnectionID, into effects: inout PartEffects) {
    guard case .mapServer(let slot) = connections.removeValue(forKey: connection) else {
      for (account, presence) in presences where presence.whereabouts == .choosing(connection) {
        presences[account] = nil
      }
      return
    }
    lose(slot, into: &effects)
  }

  private mutating func passTime(_ now: UInt64, into effects: inout PartEffects) {
    for account in kicked {
      if let end = presences[account]?.kickEnds, end <= now { presences[account] = nil }
    }
    kicked = kicked.filter { presences[$0]?.kickEnds != nil }
    guard now >= nextCount else { return }
    nextCount = now + StockCharServer.countInterval
    let users = slots.reduce(0) { $0 + UInt32($1?.users ?? 0) }
    guard users != toldUsers else { return }
    toldUsers = users
    sendToMapServers(6, into: &effects) {
      $0.command(Command.worldCount)
      $0.u32(users)
    }
  }

  /// To all but one.
  func sendToMapServers(
    _ size: Int, except asker: Int? = nil, into effects: inout PartEffects, _ body: (inout Writer) -> Void
  ) {
    for (number, slot) in slots.enumerated() where number != asker {
      if let slot { effects.send(slot.connection, size, body) }
    }
  }

  /// Writes a character where it outlives the process, when something is new.
  mutating func keep(_ character: GameCharacter, into effects: inout PartEffects) {
    guard !rejected.contains(character.player.character) else {
      failure = SQLFailure(number: 1_644, table: "char", message: "a trigger objects")
      return
    }
    var before = characters[character.player.character]
    before?.stamp = character.stamp
    before?.isLoggedIn = character.isLoggedIn
    store(character)
    if before != character { effects.steps.append(.record(character.record)) }
  }

  func slot(serving map: LinkMapName) -> Int? { slots.firstIndex { $0?.maps.contains(map) ?? false } }
}

extension GameCharacter {
  /// A line of the file of characters; the last one about a character counts.
  package var record: FlatObject {
    FlatObject([
      "account": .number(player.account), "character": .number(player.character), "name": .text(name),
      "map": .text(place.map.description), "x": .number(place.x), "y": .number(place.y), "zeny": .number(zeny),
      "items": .number(items), "counter": .number(counter), "save_map": .text(savePoint.map.description),
      "save_x": .number(savePoint.x), "save_y": .number(savePoint.y),
    ])
  }

  package init?(_ record: FlatObject) {
    guard let account = record.number("account", as: UInt32.self),
      let character = record.number("character", as: UInt32.self), let name = record.text("name"),
      let map = record.text("map").flatMap({ LinkMapName($0) }), let x = record.number("x", as: UInt16.self),
      let y = record.number("y", as: UInt16.self), let zeny = record.number("zeny", as: UInt32.self),
      let items = record.number("items", as: UInt16.self), let counter = record.number("counter", as: UInt32.self)
    else { return nil }
    self.init(
      player: PlayerKey(account: account, character: character), name: name, place: Place(map: map, x: x, y: y))
    self.zeny = zeny
    self.items = items
    self.counter = counter
    // Files of the first release have no save point.
    if let map = record.text("save_map").flatMap({ LinkMapName($0) }), let x = record.number("save_x", as: UInt16.self),
      let y = record.number("save_y", as: UInt16.self)
    {
      savePoint = Place(map: map, x: x, y: y)
    }
  }
}
