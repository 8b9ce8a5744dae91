import NodeCore
import RathenaBridge
import RathenaMapHost
package import RathenaProtocol
import StandIn
import Wire

/// What is special about a world whose whole nodes serve a game.
package struct GameSettings: Sendable {
  package var kind = GameSoak.Kind.game
  /// The first machines; all of them are doors and have map-servers.
  package var bridges = 1
  /// What is broken on purpose at bridges; without effect unless `MESH_PLANTED_BUGS` is defined.
  package var planted: DoorBugs = []
  /// Set in a scripted run. Machine 0 is then the only door and runs no map-server.
  var scenario: GameScenario?
  /// Players stay on their maps.
  var isSedentary: Bool = false
  var prefersNearDoors: Bool = true
  /// If false, all hosts are of class 0.
  var hasVolunteers: Bool = true
  /// Nil: the product's own.
  var limits: QueueLimits?
  /// A `Transcript` speaks for the players.
  var isTranscribed: Bool = false
  /// Adds mail, late answers and stalled hosts to a world that has none.
  var addsMail: Bool = false

  package init() {}

  var players: Int { scenario?.players ?? (isTranscribed ? Transcript.players : kind.players) }

  /// Players move value around instead of gaining it.
  var isEconomy: Bool { kind == .economy || kind == .moves || kind == .cuts || hasMail }
  var hasMail: Bool { kind == .mail || kind == .stalls || addsMail }

  func checksDatabase(on machine: Int) -> Bool { hasMail && machine == 0 }

  func roles(of machine: Int) -> Roles {
    if scenario != nil { return machine < bridges ? [.door, .bridge] : scenario?.hasDoorsEverywhere == true ? [.host, .door] : .host }
    if isTranscribed, machine == 0 { return [.host, .bridge] }
    return machine < bridges ? [.host, .door, .bridge] : [.host, .door]
  }

  /// Bridges belong to the operator, and all other machines to volunteers.
  func trustClass(of machine: Int) -> UInt8 { machine < bridges || !hasVolunteers || scenario?.playersBeside != nil ? 0 : 1 }
}

/// What a world of whole nodes has beside them when they serve a game: players, a char-server, map-servers, and the TCP
/// connections between all of them.
final class Game {
  let settings: GameSettings
  var parts: [Int32: GamePart] = [:]
  private var lastPart: Int32 = 0
  var wires: [Int32: GameWire] = [:]
  private var lastWire: Int32 = 0
  var wireOf: [GameEnd: Int32] = [:]
  private var lastAccepted: UInt64 = 0
  var charServer: GamePart?
  /// What the char-server has in its database.
  var noSaveMaps: Set<LinkMapName> = []
  /// By player. Nothing in the simulated game changes a save point.
  var savePoints: [Place] = []
  var characters: [GameCharacter] = []
  var mail: MailTable = MailTable()
  var guild: FakeGuild = FakeGuild()
  /// Each waits for the char-server's next such answer.
  var lateAnswers: [LateAnswer] = []
  /// Of the nodes that have ended.
  var rareBranches: Set<RareBranch> = []
  /// Characters whose writes fail.
  var rejected: [UInt32] = []
  var players: [GamePart] = []
  /// Durable, by machine.
  var lastProcess: [Int: ProcessNumber] = [:]
  /// Of rAthena's files, on all machines.
  var edition: UInt32 = 0
  /// By then all map-servers have them: of each host one after the other.
  var replacementEnd: UInt64 = 0
  var ledger: GameLedger
  var verdicts: VerdictLedger = VerdictLedger()
  var saves: SaveLedger = SaveLedger()
  var economy: Economy = Economy()
  /// Set while no further recovery is allowed.
  var recoveries: Recoveries?
  var cut: StandingCut?
  var sealing: GameSealing

  init(_ settings: GameSettings, seed: UInt64) {
    sealing = GameSealing(seed: seed)
    self.settings = settings
    ledger = GameLedger(players: settings.players)
  }

  func add(_ part: any Part, _ role: GamePart.Role) -> GamePart {
    lastPart += 1
    let part = GamePart(number: lastPart, part, role)
    parts[lastPart] = part
    return part
  }

  func add(_ wire: GameWire) -> Int32 {
    lastWire += 1
    wires[lastWire] = wire
    for case let end? in wire.ends { wireOf[end] = lastWire }
    return lastWire
  }

  func nextAccepted() -> UInt64 {
    lastAccepted += 1
    return lastAccepted
  }
}

/// A stand-in that runs: the process of a server, or a player with his client.
final class GamePart {
  enum Role {
    case charServer
    case player(Int)
    /// A second client of a player's account, which makes one login attempt.
    case secondClient
    case mapServer(MapServer, machine: Int, life: UInt32)
  }

  let number: Int32
  var part: any Part
  let role: Role
  /// SIGSTOP.
  var isFrozen = false
  /// SIGTERM has come while it was frozen.
  var isToStop = false
  /// Of rAthena's files, when it was started.
  var edition: UInt32 = 0
  /// It loads until then.
  var beginsAt: UInt64 = 0
  /// It neither reads nor acts until then.
  var stalledUntil: UInt64 = 0
  /// What it sends at the end of the stall.
  var unsent: [PartStep] = []
  /// Of its next deadline, in world time.
  var scheduled = UInt64.max

  init(number: Int32, _ part: any Part, _ role: Role) {
    self.number = number
    self.part = part
    self.role = role
  }

  /// Where it runs; `nil`: outside of the mesh.
  var machine: Int? {
    if case .mapServer(_, let machine, _) = role { machine } else { nil }
  }

  /// Parts have clocks that began long ago.
  static let clockBegins = Nanoseconds.seconds(1_000)
}

/// One end of a TCP connection in the clear.
enum GameEnd: Hashable {
  case node(Int32, life: UInt32, PlainConnectionID)
  case part(Int32, StandIn.ConnectionID)
}

/// A TCP connection in the clear, with what is under way to each end.
final class GameWire {
  enum Words {
    case opened
    /// To a node that listens.
    case guest(RathenaGuest)
    case bytes([UInt8])
    case closed
  }

  /// Of who asked for it, and of who was asked; `nil`: nobody listens there.
  let ends: [GameEnd?]
  /// The machines of the ends.
  let machines: [Int?]
  var lines: [[Words]] = [[], []]
  /// When the last that is under way arrives.
  var lastArrival: [UInt64] = [0, 0]
  /// A node does not read.
  var isPaused = [false, false]

  init(ends: [GameEnd?], machines: [Int?]) { (self.ends, self.machines) = (ends, machines) }
}

/// What the world's queue holds for the game.
enum GameEvent {
  case arrives(wire: Int32, side: Int)
  case due(part: Int32, at: UInt64)
  case input(GameInput, machine: Int32, life: UInt32)
  case fault(GameFault)
  case check
}

/// What the simulated shell of a node hears of the rAthena beside it.
enum GameInput {
  case accepted(PlainConnectionID, RathenaGuest)
  /// A player's round trip in nanoseconds.
  case timed(UInt64, Endpoint)
  case opened(PlainConnectionID)
  case received(PlainConnectionID, [UInt8])
  case closed(PlainConnectionID)
  case started(MapServer, MapServerWish)
  case exited(MapServer, MapServerExit)
  case keeper(Timer)
  /// In a turn of its own: the keeper may ask for it when the timers of a turn have been set already.
  case empty(ShardID)
  /// The node ends: whether its players have gone is looked at again.
  case doorClosing
  case databaseAnswers(withMail: Bool)
  /// The shell's tick.
  case second
  /// And then whether logs have their saves.
  case loggedSaves
}
