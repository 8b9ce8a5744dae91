import RathenaProtocol
import Wire

/// The clients at map doors, and what their doors have asked.
struct DoorTable {
  struct Request {
    let question: DoorReport
    /// Rises with each question.
    let number: UInt64
    let since: UInt64
    /// His 2b05 is sent; its answer ends the question.
    var isAnnounced = false
    /// Since when only the char-server has kept the player waiting.
    var awaitsCharServerSince: UInt64?
    /// The shard that the announcement leads to. Every shard has the maps of instances.
    var shard: ShardID?
    /// What that one had saved for the last time when this was looked at.
    var finalSaves: UInt64
  }

  struct Session {
    let player: DoorPlayer
    var request: Request?
    /// The char-server expects him at a map-server by an announcement of ours, and he has not arrived.
    var isOnHisWay = false
    /// His map-server sends him away, and does not mean him: it stops, or the char-server has refused to let him cross.
    var isStranded = false
    /// When a map-server has last admitted the player.
    var enteredAt: UInt64 = 0
    var change: DoorChanges.Notes = DoorChanges.Notes()
    var eviction: Evictions.Notes = Evictions.Notes()
  }

  /// As many as can play.
  static let limit = Presence.limit
  /// Far more than one machine has players; one host cannot take the places of all others.
  static let hostLimit = 8_192

  private var sessions: [DoorID: Session] = [:]
  private var holders: [DoorPlayer: DoorID] = [:]
  private var counts: [HostID: Int] = [:]
  private var numbers: [UInt64: DoorID] = [:]
  private var nextNumber: UInt64 = 1
  /// Accounts of which something has changed.
  var touched: [UInt32] = []

  var isEmpty: Bool { sessions.isEmpty }

  func count(at host: HostID) -> Int { counts[host] ?? 0 }

  subscript(door: DoorID) -> Session? { sessions[door] }

  /// The door that has this player's socket; of two the later one.
  func holder(of player: DoorPlayer) -> DoorID? { holders[player] }

  /// Doors with open questions, in the order in which they asked.
  var waiting: [DoorID] { numbers.sorted { $0.key < $1.key }.map(\.value) }

  func door(ofRequest number: UInt64) -> DoorID? { numbers[number] }

  /// False when there is no room.
  mutating func open(_ door: DoorID, _ player: DoorPlayer) -> Bool {
    if sessions[door]?.player == player { return true }
    _ = close(door)
    guard sessions.count < DoorTable.limit, counts[door.host] ?? 0 < DoorTable.hostLimit else { return false }
    sessions[door] = Session(player: player)
    counts[door.host, default: 0] += 1
    holders[player] = door
    return true
  }

  /// A door has one question open.
  mutating func ask(_ door: DoorID, _ question: DoorReport, finalSaves: UInt64, now: Now) -> Request? {
    guard sessions[door] != nil else { return nil }
    endRequest(of: door)
    let request = Request(question: question, number: nextNumber, since: now.monotonic, finalSaves: finalSaves)
    nextNumber += 1
    numbers[request.number] = door
    sessions[door]?.request = request
    return request
  }

  mutating func endRequest(of door: DoorID) {
    if let number = sessions[door]?.request?.number { numbers[number] = nil }
    sessions[door]?.request = nil
  }

  mutating func update(_ door: DoorID, _ body: (inout Session) -> Void) {
    if var session = sessions[door] {
      body(&session)
      sessions[door] = session
    }
  }

  mutating func close(_ door: DoorID) -> Session? {
    guard let session = sessions[door] else { return nil }
    endRequest(of: door)
    sessions[door] = nil
    counts[door.host] = (counts[door.host] ?? 1) - 1
    if counts[door.host] == 0 { counts[door.host] = nil }
    if holders[session.player] == door { holders[session.player] = nil }
    return session
  }

  /// By host and number.
  var all: [DoorID] { sessions.keys.sorted { ($0.host, $0.number) < ($1.host, $1.number) } }

  /// All clients of a host, by number.
  func doors(of host: HostID) -> [DoorID] {
    sessions.keys.filter { $0.host == host }.sorted { $0.number < $1.number }
  }

  /// The char-server has forgotten what it was asked.
  mutating func forgetAnnouncements() {
    for door in numbers.values { sessions[door]?.request?.isAnnounced = false }
  }
}
