import RathenaBridge
import RathenaProtocol
import Testing
import Wire

@testable import RathenaTestSupport

/// Two bridges whose char-servers have one login-server. Game 0 runs it.
private struct TwoGames {
  static let player: PlayerKey = Made.player(1)

  var games: [Rig] = []
  /// Their frames go nowhere.
  var away: Set<Int> = []
  /// Of the accounts that exist. The server account 1 has been deleted.
  var variables: [UInt32: ScriptVariables] = [2: .init(), 3: .init(), TwoGames.player.account: .init()]
  var writes: Int = 0
  private var wall: UInt64 = Nanoseconds.seconds(1_800_000_000)
  private var lastDoor: UInt64 = 0

  init(count: Int = 2) {
    games = (0..<count).map(TwoGames.bridge)
    pass(seconds: 8)
  }

  static func bridge(of game: Int) -> Rig {
    Rig.stage(serving: 1) { ($0.user, $0.loginSharing) = ("s\(game + 2)", game == 0 ? .possible : .certain) }
  }

  var isClaimed: Bool { variables[TwoGames.player.account]?.numbers(beginningWith: "##").isEmpty == false }

  mutating func pass(seconds: UInt64, inSteps steps: UInt64? = nil) {
    for _ in 0..<(steps ?? seconds) {
      let span: UInt64 = Nanoseconds.seconds(seconds / (steps ?? seconds))
      wall += span
      for game in games.indices {
        games[game].now.wall = wall
        games[game].pass(Nanoseconds.seconds(1))
        games[game].handle(.probeServers)
        serve(game)
      }
    }
  }

  mutating func serve(_ game: Int) {
    while case let frames = games[game].takeUpstream(), !frames.isEmpty {
      for bytes in frames where !away.contains(game) {
        for answer in answers(to: bytes) { games[game].down(answer) }
      }
    }
  }

  private mutating func answers(to bytes: [UInt8]) -> [[UInt8]] {
    let frames: [[UInt8]]? = try? bytes.frame(.toCharServer) { frame in
      switch frame.command {
      case Command.keepalive: return [[0x24, 0x2b]]
      case Command.saveRegistry:
        writes += 1
        try variables[frame.u32(at: 4)]?.change(frame)
      case Command.askRegistry:
        let asked = try PlayerKey(account: frame.u32(at: 2), character: frame.u32(at: 6))
        return (variables[asked.account] ?? ScriptVariables()).frames(of: .allServers, asked)
      default: break
      }
      return []
    }
    return frames ?? []
  }

  /// The player has chosen a character, and reaches the map door.
  mutating func knock(at game: Int, isServed: Bool = true) -> DoorID {
    lastDoor += 1
    games[game].handle(.chosen(TwoGames.player, Made.map("map1")))
    games[game].handle(.door(Made.doorID(lastDoor), .enter(Made.doorPlayer(1))))
    if isServed { serve(game) }
    return Made.doorID(lastDoor)
  }

  func verdict(at game: Int, _ door: DoorID) -> DoorVerdict? { games[game].doors.last { $0.door == door }?.verdict }

  func isRouted(at game: Int, _ door: DoorID) -> Bool {
    verdict(at: game, door) == .route(Rig.reign(1), map: Made.map("map1"))
  }

  /// Without any wait.
  @discardableResult
  mutating func enter(_ game: Int) -> DoorID {
    let door: DoorID = knock(at: game)
    #expect(isRouted(at: game, door))
    games[game].enter(TwoGames.player, at: 1)
    return door
  }

  mutating func logOut(of game: Int, _ door: DoorID, isWritten: Bool = true) {
    games[game].handle(.door(door, .closed))
    games[game].up(StreamID(1), Rig.reign(1), Made.save(TwoGames.player, final: true))
    if isWritten { games[game].down(Made.saveAnswer(TwoGames.player)) }
    serve(game)
  }

  mutating func isRefused(at game: Int) -> Bool {
    let door: DoorID = knock(at: game)
    pass(seconds: 6)
    defer {
      games[game].handle(.door(door, .closed))
      pass(seconds: 1)
    }
    return verdict(at: game, door) == .refused
  }
}

@Suite struct AccountClaimTests {
  private let player: PlayerKey = TwoGames.player

  @Test func anAccountChangesGamesWithoutAWait() {
    var stage = TwoGames()
    for game in [0, 1, 0] {
      let door = stage.enter(game)
      stage.logOut(of: game, door)
      #expect(!stage.isClaimed)
    }
  }

  @Test(arguments: [0, 1]) func aGameThatIsAwayKeepsItsAccounts(game: Int) {
    var stage = TwoGames()
    stage.enter(game)
    stage.away = [game]
    stage.pass(seconds: 80_000, inSteps: 40)
    let isRefused = stage.isRefused(at: 1 - game)
    let claimed = stage.games[1 - game].multiplexer.claimedAccount(at: stage.games[1 - game].now.monotonic)
    #expect(isRefused && claimed?.account == player.account && claimed?.game == "s\(game + 2)")
  }

  @Test func aLoginWaitsForTheOtherGamesLastSave() {
    var stage = TwoGames()
    let first = stage.enter(0)
    stage.logOut(of: 0, first, isWritten: false)
    let second = stage.knock(at: 1)
    stage.pass(seconds: 2)
    #expect(stage.verdict(at: 1, second) == nil)
    stage.games[0].down(Made.saveAnswer(player))
    stage.pass(seconds: 1)
    #expect(stage.isRouted(at: 1, second))
  }

  @Test func ofTwoLoginsAtOnceOneEnters() {
    var stage = TwoGames()
    let doors = [stage.knock(at: 0, isServed: false), stage.knock(at: 1, isServed: false)]
    stage.pass(seconds: 6)
    #expect(stage.isRouted(at: 0, doors[0]) && stage.verdict(at: 1, doors[1]) == .refused)
  }

  @Test(arguments: [true, false]) func theNextBridgeKeepsOnlyTheAccountsThatItInherits(isPlaying: Bool) {
    var stage = TwoGames()
    stage.enter(1)
    stage.games[1] = TwoGames.bridge(of: 1)
    if isPlaying { stage.games[1].handle(.restore([PresenceRow(player: player, reign: Rig.reign(1))])) }
    stage.pass(seconds: 8)
    let isRefused = stage.isRefused(at: 0)
    #expect(isRefused == isPlaying)
  }

  @Test(arguments: [true, false]) func onlyAGameThatIsSilentForADayLosesItsAccounts(isRemoved: Bool) {
    var stage = TwoGames()
    stage.enter(1)
    if isRemoved { stage.away = [1] }
    stage.pass(seconds: 90_000, inSteps: 50)
    let isRefused = stage.isRefused(at: 0)
    #expect(isRefused != isRemoved)
  }

  @Test func whatTheLoginServerHasMissedIsRepeated() {
    var stage = TwoGames()
    stage.away = [0]
    let door = stage.knock(at: 0)
    #expect(stage.verdict(at: 0, door) == nil)
    stage.away = []
    stage.pass(seconds: 6)
    #expect(stage.isRouted(at: 0, door))
    stage.games[0].enter(player, at: 1)
    stage.away = [0]
    stage.logOut(of: 0, door)
    stage.away = []
    stage.pass(seconds: 6)
    #expect(!stage.isClaimed)
  }

  @Test func aSingleGameWritesNothingUntilAnotherOneComes() {
    var stage = TwoGames(count: 1)
    stage.enter(0)
    stage.pass(seconds: 10)
    #expect(stage.writes == 0)
    stage.games.append(TwoGames.bridge(of: 1))
    stage.pass(seconds: 10)
    let isRefused = stage.isRefused(at: 1)
    #expect(isRefused)
  }
}
