import RathenaProtocol
import Wire

/// One connection to the char-server: its handshake, its liveness, and what each side has announced on it.
struct UpstreamLink {
  private enum Phase {
    case down
    /// 2af8 is sent.
    case loggingIn
    /// 2afa is sent.
    case listing
    case ready
  }

  /// A char-server that is there answers at once.
  private static let answerTime: UInt64 = Nanoseconds.milliseconds(250)
  /// The end of `answerTime` has its own timer. A node that has stalled then reads its socket before it gives up.
  static let lastReadTime: UInt64 = Nanoseconds.milliseconds(1)

  private let settings: MultiplexerSettings
  private var phase: Phase = .down
  /// Tells timers of an earlier connection apart.
  private(set) var life: UInt32 = 0
  private var heardAt: UInt64 = 0
  private var excusedUntil: UInt64 = 0
  private var announced: [LinkMapName]?
  /// `ShardTable.version` of the announced maps.
  private var announcedVersion: UInt64 = 0
  private var announcedUsers: UInt16?
  private var leftOut: Int = 0
  private var endedServing: UInt64 = 0
  private var doubtsDatabaseConnections: Bool = false
  /// Real map-servers, or the other bridge, in the char-server's second slot.
  private(set) var neighbours: [ServerMapsFrame] = []

  init(settings: MultiplexerSettings) { self.settings = settings }

  var isReady: Bool { phase == .ready }
  var isLoggingIn: Bool { phase == .loggingIn }
  /// Nil while there is no connection.
  var connection: UInt32? { phase == .down ? nil : life }
  var lastHeard: UInt64? { phase == .down ? nil : heardAt }
  var mapCounts: (announced: Int, leftOut: Int) { (announced?.count ?? 0, leftOut) }

  func isNeighbour(_ address: LinkAddress?) -> Bool { neighbours.contains { $0.address == address } }

  mutating func open(_ step: inout Step) {
    step.invariant(phase == .down, "the previous connection is closed first")
    let next = life &+ 1
    self = UpstreamLink(settings: settings)
    (phase, life, heardAt) = (.loggingIn, next, step.time)
    step.counters.upstreamLogins &+= 1
    step.sendUp(upTo: LoginFrame.size) {
      $0.loginFrame(user: settings.user, password: settings.password, address: settings.address)
    }
    step.schedule(.keepalive, after: settings.keepalive, token: life)
  }

  mutating func close() {
    let ended = life
    self = UpstreamLink(settings: settings)
    life = ended
  }

  mutating func heard(at time: UInt64) { heardAt = time }

  mutating func excuseSilence(for span: UInt64, at time: UInt64) {
    excusedUntil = min(max(heardAt, excusedUntil) &+ span, time)
  }

  func isSilent(at time: UInt64) -> Bool { time &- max(heardAt, excusedUntil) >= settings.silence }

  mutating func awaitLastAnswer(_ step: inout Step) {
    endedServing = step.time
    step.schedule(.lastRead, after: UpstreamLink.answerTime - UpstreamLink.lastReadTime, token: life)
  }

  var hasLastAnswer: Bool { heardAt > endedServing }

  func isLastAnswerOverdue(at time: UInt64) -> Bool {
    !hasLastAnswer && time >= endedServing &+ UpstreamLink.answerTime
  }

  mutating func loginAccepted() { phase = .listing }

  /// Each map list is answered. True for the first answer of a connection.
  mutating func mapListAccepted() -> Bool {
    guard phase == .listing else { return false }
    phase = .ready
    return true
  }

  mutating func doubtDatabaseConnections() { doubtsDatabaseConnections = true }

  /// After the database's restart, the first statement of the char-server and of the login-server can fail, and neither
  /// repeats it. That statement must not be a save, so both servers first read the variables of account 0.
  func renewDatabaseConnections(_ step: inout Step) {
    if doubtsDatabaseConnections { ServerProbe.readAccountZero(atCharServer: true, &step) }
  }

  /// The char-server has two slots; a repeated list replaces the earlier one.
  mutating func meet(_ server: ServerMapsFrame) {
    neighbours = (neighbours.filter { $0.address != server.address } + [server]).suffix(2)
  }

  mutating func part(from address: LinkAddress) -> ServerMapsFrame? {
    neighbours.firstIndex { $0.address == address }.map { neighbours.remove(at: $0) }
  }

  // MARK: What the char-server is told of the mesh

  /// Announces the union of all served maps when it has changed, but never more than the char-server survives.
  mutating func announceMaps(of shards: ShardTable, _ step: inout Step) {
    guard phase == .listing || isReady, announcedVersion != shards.version else { return }
    announcedVersion = shards.version
    let all = shards.union
    let maps = Array(all.prefix(settings.mapLimit))
    if all.count - maps.count != leftOut {
      leftOut = all.count - maps.count
      step.report(.mapsLeftOut(leftOut))
    }
    guard maps != announced else { return }
    announced = maps
    step.counters.unionsSent &+= 1
    step.sendUp(upTo: Frame.variableHeader + maps.count * LinkMapName.size) { $0.mapListFrame(maps) }
  }

  /// The char-server takes whoever is not in the list as offline. Players beyond its capacity follow one by one.
  func announce(_ players: [PlayerKey], _ step: inout Step) {
    let listed = players.prefix(UserListFrame.capacity)
    step.sendUp(upTo: 6 + listed.count * 8) { $0.userListFrame(listed) }
    for player in players { setOnline(player, &step) }
  }

  mutating func announce(userCount: UInt16, _ step: inout Step) {
    guard isReady, announcedUsers != userCount else { return }
    announcedUsers = userCount
    step.sendUp(upTo: 4) { $0.userCountFrame(userCount) }
  }

  func setOnline(_ player: PlayerKey, _ step: inout Step) {
    if isReady { step.sendUp(upTo: 10) { $0.characterFrame(Command.characterOnline, player) } }
  }
}
