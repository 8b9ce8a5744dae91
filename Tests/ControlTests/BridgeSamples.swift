import Control

/// The bridge of the samples' mesh and its players.
enum BridgeSamples {
  static let home = ShardSamples.home
  static let prt1 = ShardSamples.prt1
  static let pay1 = ShardSamples.pay1
  static let here = BridgeView(host: home, role: .active, bridge: home)
  static let elsewhere = BridgeView(host: pay1, role: .none, bridge: home)

  private static func ago(_ seconds: UInt64) -> Timestamp { Timestamp(seconds: Samples.now.seconds - seconds) }

  private static func server(
    _ shard: String, _ host: HostName, _ state: BridgeReply.MapServer.State, epoch: UInt64, players: Int = 0,
    maps: Int, why: String? = nil
  ) -> BridgeReply.MapServer {
    BridgeReply.MapServer(
      shard: shard, host: host, state: state, epoch: epoch, players: players, maps: maps, why: why)
  }

  private static let serving = [
    server("prt", prt1, .serving, epoch: 41, players: 1_120, maps: 14),
    server("prt", pay1, .standby, epoch: 0, maps: 14), server("pay", pay1, .serving, epoch: 3, players: 81, maps: 2),
  ]

  // MARK: status

  static let healthy = BridgeReply(
    at: Samples.now, view: here, activeSince: ago(525_065),
    charServer: .init(
      address: "127.0.0.1:6121", linked: true, since: ago(525_060), heardSecondsAgo: 0.2, trouble: nil),
    servers: serving, maps: .init(world: 1_265, announced: 1_265, leftOut: 0),
    rates: FrameRates(upPerSecond: 112.4, downPerSecond: 3.21, passedWithin: 0.000_41), refused: [],
    waiting: WaitingFrames(frames: 0, bytes: 0, limitBytes: 64 << 20, since: nil),
    outbox: .init(saves: 1, bytes: 8_869, full: 0))

  static let away = BridgeReply(
    at: Samples.now, view: here, activeSince: ago(525_065),
    charServer: .init(address: "127.0.0.1:6121", linked: false, since: ago(41), heardSecondsAgo: nil, trouble: nil),
    servers: serving + [
      server("gef", Samples.gef2, .fenced, epoch: 7, maps: 2),
      server("gef", prt1, .missing, epoch: 8, maps: 2, why: "none is linked"),
      server("moc", ShardSamples.mor1, .starting, epoch: 12, maps: 1, why: "waits for the char-server"),
    ], maps: .init(world: 1_265, announced: 1_253, leftOut: 12),
    rates: FrameRates(upPerSecond: 0, downPerSecond: 1_240),
    refused: [RefusalCount(.staleEpoch, 2), RefusalCount(.playerElsewhere, 3)],
    waiting: waiting, outbox: .init(saves: 214, bytes: 1_897_966, full: 2))

  static let refused = BridgeReply(
    at: Samples.now, view: here,
    charServer: .init(
      address: "127.0.0.1:6121", linked: false, since: ago(41), heardSecondsAgo: nil,
      trouble: "refuses the link (3): wrong bridge.userid or password, or both its places are taken"),
    servers: [], maps: .init(world: 1_265, announced: 0, leftOut: 0),
    waiting: WaitingFrames(frames: 0, bytes: 0, limitBytes: 64 << 20, since: nil),
    outbox: .init(saves: 0, bytes: 0, full: 0))

  static let standby = BridgeReply(
    at: Samples.now, view: BridgeView(host: prt1, role: .standby, bridge: home),
    charServer: .init(address: "192.0.2.9:6121", linked: true, since: ago(7_200), heardSecondsAgo: 4, trouble: nil),
    servers: [serving[0]], maps: .init(world: 1_265, announced: 1_265, leftOut: 0),
    waiting: WaitingFrames(frames: 0, bytes: 0, limitBytes: 64 << 20, since: nil),
    outbox: .init(saves: 0, bytes: 0, full: 0))

  static let other = BridgeReply(
    at: Samples.now, view: elsewhere, servers: Array(serving[1...]), outbox: .init(saves: 3, bytes: 26_607, full: 0))

  private static let waiting = WaitingFrames(frames: 214, bytes: 1_897_966, limitBytes: 64 << 20, since: ago(41))

  // MARK: frames

  static let frames = BridgeFramesReply(
    at: Samples.now, view: here, rates: healthy.rates,
    bridge: .init(
      up: 1_204_113, kept: 214, dropped: 3, repeated: 1, down: 3_110_980, mirrored: 12, undelivered: 4, answered: 812,
      savesRefused: 4),
    links: .init(servers: 1, fromServers: 1_020, toServers: 3_020, held: 0, dropped: 0), refused: away.refused,
    latest: [
      .init(
        at: ago(72), host: Samples.gef2, shard: "gef", epoch: 7, command: "2b01", reason: .staleEpoch, count: 2),
      .init(
        at: ago(90_000), host: prt1, shard: "prt", epoch: 41, command: "3004", reason: .playerElsewhere, count: 3),
    ])

  static let framesElsewhere = BridgeFramesReply(
    at: Samples.now, view: elsewhere, rates: nil, bridge: nil,
    links: .init(servers: 2, fromServers: 1_020, toServers: 3_020, held: 17, dropped: 2), refused: [], latest: [])

  // MARK: queue

  static let queue = BridgeQueueReply(
    at: Samples.now, view: here, waiting: waiting, outbox: .init(saves: 3, bytes: 26_607, full: 0),
    shards: [
      .init(shard: "prt", host: prt1, epoch: 41, frames: 200, saves: 0, bytes: 0),
      .init(shard: "alde", host: home, epoch: 2, frames: 14, saves: 3, bytes: 26_607),
    ])

  static let emptyQueue = BridgeQueueReply(
    at: Samples.now, view: here, waiting: healthy.waiting, outbox: .init(saves: 0, bytes: 0, full: 0), shards: [])

  // MARK: Players

  static let ayla = PlayerReport(
    account: 2_000_113, character: 150_113, name: "Ayla", state: .playing, shard: "prt", epoch: 41, host: prt1,
    door: pay1, map: "prontera", since: ago(995))

  static let players = PlayersReply(
    at: Samples.now, view: here, total: 4,
    players: [
      PlayerReport(
        account: 2_000_001, character: 150_001, name: "Zora the Merchant", state: .playing, shard: "prt", epoch: 41,
        host: prt1, door: home, map: "prt_fild08", since: ago(90_000)),
      PlayerReport(
        account: 2_000_007, character: 150_007, name: "evil\u{1b}[2J", state: .limbo, shard: "gef", epoch: 7,
        door: pay1,
        map: "geffen", since: ago(600)),
      ayla,
      PlayerReport(account: 2_000_200, character: 150_200, state: .crossing, shard: "pay", epoch: 3, host: pay1),
    ])

  static let who = PlayersReply(
    at: Samples.now, view: here, total: 4, map: "prontera", shard: "prt", elsewhere: 1, players: [ayla])

  static let guests = PlayersReply(
    at: Samples.now, view: elsewhere, total: 1,
    players: [
      PlayerReport(
        account: 2_000_113, character: 150_113, state: .playing, shard: "prt", epoch: 41, host: prt1, door: pay1,
        map: "prontera")
    ])

  static let player = PlayerReply(
    at: Samples.now, view: here, player: ayla, x: 116, y: 73,
    events: [
      .init(at: ago(90_000), kind: .left), .init(at: ago(995), kind: .entered, shard: "prt", host: Samples.gef2),
      .init(at: ago(72), kind: .limbo, shard: "prt", host: Samples.gef2, cause: .lost),
      .init(
        at: Timestamp(nanoseconds: ago(72).nanoseconds + 480_000_000), kind: .served, shard: "prt", host: prt1),
    ])

  static let gone = PlayerReply(
    at: Samples.now, view: here,
    player: PlayerReport(account: 2_000_009, character: 150_009, name: "Bora", state: .away, map: "payon"),
    events: [.init(at: ago(72), kind: .takenOver, shard: "pay", host: pay1), .init(at: ago(60), kind: .left)])

  // MARK: drill

  static let drill: DrillReport = {
    var drill = DrillReport(
      at: ago(3_600), shard: "prt", host: prt1, next: pay1, players: 12, returned: 12, lost: 0, medianSeconds: 0.041,
      longestSeconds: 0.063, oldestSaveSeconds: 4.2)
    drill.silence = DrillReport.Silence(seconds: [1.2] + Array(repeating: 0.4, count: 9), unanswered: 0)
    return drill
  }()
  static let drills = DrillsReply(
    at: Samples.now, minute: 270,
    drills: [
      DrillReport(
        at: ago(180_000), shard: "pay", host: pay1, next: nil, players: 9, returned: 0, lost: 2, medianSeconds: nil,
        longestSeconds: nil, oldestSaveSeconds: 5),
      DrillReport(
        at: ago(90_000), shard: "pay", host: pay1, next: prt1, players: 9, returned: 7, lost: 1, medianSeconds: 0.5,
        longestSeconds: 31, oldestSaveSeconds: 0.8),
      DrillReport(
        at: ago(7_200), shard: "gef", host: prt1, next: Samples.gef2, players: 0, returned: 0, lost: 0,
        medianSeconds: nil, longestSeconds: nil, oldestSaveSeconds: 0), drill,
    ])

  // MARK: Answers

  /// Two at once, as a node with many players does it.
  private static func page(after account: UInt32) -> PlayersReply {
    var slice = players
    let left = players.players.filter { $0.account > account }
    slice.players = Array(left.prefix(2))
    slice.more = left.count > 2
    return slice
  }

  static func answers(to request: any ServiceRequest) -> [[UInt8]] {
    switch request {
    case is BridgeStatusRequest, is CloseGameRequest: [away.line()]
    case is BridgeFramesRequest: [frames.line()]
    case is BridgeQueueRequest: [queue.line()]
    case let request as PlayersRequest:
      switch request.map {
      case nil: [page(after: request.after).line()]
      case "prontera": [who.line()]
      case let map?: [Fault(.mapUnknown, ["name": map]).line()]
      }
    case let request as PlayerRequest:
      [request.name == "Ayla" ? player.line() : Fault(.playerUnknown, ["name": request.name]).line()]
    case is GameLogsRequest: [GameLogsScreenTests.reply.line()]
    case is CallsRequest: [CallsScreenTests.reply.line()]
    case is ClientsRequest, is BlockRequest, is UnblockRequest: [ClientsScreenTests.reply.line()]
    case let run as DrillRequest where run.name == "gef":
      [Fault(.drillRefused, ["reason": "another one is under way"]).line()]
    case is DrillRequest: [DrillReply(drill).line()]
    case is DrillHistoryRequest: [drills.line()]
    case let schedule as DrillScheduleRequest:
      [DrillsReply(at: Samples.now, minute: schedule.minute, drills: []).line()]
    default: [Fault(.badRequest, ["reason": "the fake node has no sample for this request"]).line()]
    }
  }
}
