import RathenaBridge
import RathenaDoor
import RathenaMapHost
import RathenaProtocol
import Wire

/// A client at a map door, with the stream that its door has to a map-server. Each thing that one says to the other is on
/// its way until chance delivers it; what one says arrives in order.
final class ModelDoor {
  enum OfServer {
    case opened
    case bytes([UInt8])
    case closed
  }

  let player: PlayerKey
  var door: MapDoor
  /// Numbers streams; 0: there is none.
  var stream = 0
  var reports: [DoorReport] = []
  var verdicts: [DoorVerdict] = []
  var ofServer: [OfServer] = []
  /// The client has been let into the game, so many times: never more than once.
  var welcomes = 0
  /// What the client shows.
  var map: LinkMapName?
  var moves = false
  var ticked: UInt64 = 0

  init(player: PlayerKey, door: MapDoor) {
    self.player = player
    self.door = door
  }

  var isIdle: Bool { reports.isEmpty && verdicts.isEmpty && ofServer.isEmpty && !moves }
}

/// What a door says to hosts of map-servers, in order.
enum ModelStreamWork {
  case open(Int, Reign, account: UInt32)
  case bytes(Int, [UInt8])
  case close(Int)
}

struct ModelStream {
  /// The map-server process at the other end.
  let process: Int
  let account: UInt32
  /// It knows whose it is.
  var hasSaid = false
}

/// Players through doors: their sockets outlive map-servers.
struct ModelDoors {
  private(set) var clients: [UInt64: ModelDoor] = [:]
  /// Rising.
  private(set) var numbers: [UInt64] = []
  /// Of an account the client that plays.
  var current: [UInt32: UInt64] = [:]
  var work: [ModelStreamWork] = []
  var streams: [Int: ModelStream] = [:]
  var timers = DeadlineQueue<Timer>()
  var ends: [MapDoorEnd: Int] = [:]
  var reentries: [LimboCause: Int] = [:]
  /// Of all re-entries.
  var longest: UInt64 = 0
  /// Players who were in the game and lost their socket, though nobody had sent them away.
  var lost: [String] = []
  /// What players had when a map-server that lived let go of them.
  var worth: [UInt32: UInt32] = [:]
  /// Clients whose account has logged in elsewhere.
  var dismissed: Set<UInt64> = []
  var effects = MapDoorEffects(buffer: MessageBuffer())
  var nextDoor: UInt64 = 1
  var nextStream = 1

  var isIdle: Bool { work.isEmpty && clients.values.allSatisfy(\.isIdle) }

  mutating func add(_ client: ModelDoor, _ number: UInt64) {
    clients[number] = client
    numbers.append(number)
  }

  mutating func remove(_ number: UInt64) {
    clients[number] = nil
    numbers.removeAll { $0 == number }
  }

  /// The bridge looks at a question again.
  mutating func promise(_ deadline: Deadline) {
    var timer = deadline.timer
    timer.room = ModelDoors.ofBridge
    timers.insert(timer, at: deadline.at)
  }

  static let ofBridge: UInt8 = 1
}
