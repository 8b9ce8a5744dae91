import Control
import Monitoring

/// A Monday, 00:00 UTC.
let monday = Timestamp("2026-03-02T00:00:00Z")!

func moment(_ seconds: Double) -> Timestamp { Timestamp(nanoseconds: monday.nanoseconds + UInt64(seconds * 1e9)) }

func host(_ number: Int) -> HostName { HostName(id: "000000000000000\(number)", name: "h\(number)") }

func member(_ number: Int, cpu: Double = 0.2, state: MemberState = .alive) -> MemberReport {
  var member = MemberReport(
    id: host(number).id, name: host(number).name, state: state, since: monday, isSelf: number == 1,
    address: "192.0.2.\(number):7000", roles: ["host"], cpuRatio: cpu, memoryRatio: 0.3, rttSeconds: 0.02)
  member.cores = 4
  member.memoryBytes = 8_000_000_000
  return member
}

/// What the active bridge on h1 answers about a mesh with the one shard `prontera`.
struct Scene {
  var members = (1...3).map { member($0) }
  var warnings: [Warning] = []
  var owner = 2
  var epoch: UInt64 = 1
  var failedOver: Bool? = false
  /// The map-server that the bridge has, with 12 players.
  var serving: (host: Int, epoch: UInt64)? = (2, 1)
  var sentBytes: UInt64 = 0
  var homeShard: MapsReply.Shard?

  func observation(at now: Timestamp) -> Observation {
    let network = NetworkName(name: "izlude", id: "00")
    let own = OwnHost(
      id: host(1).id, name: "h1", state: .member, address: "192.0.2.1:7000", roles: [], trustClass: 0, contributor: 0,
      generation: 1, refutation: 0, profile: "lan", version: "1", processId: 1, uptimeSeconds: 1,
      certificateNotBefore: monday, certificateNotAfter: monday, sentBytes: sentBytes)
    var status = StatusReply(
      at: now, network: network, hosts: HostCounts(alive: 3), view: ViewAgreement(digest: "", agreeing: 3, heard: 3),
      own: own, warnings: warnings)
    status.homeShard = homeShard
    var shard = MapsReply.Shard(
      name: "prontera", maps: ["prontera"], state: .acting, epoch: epoch, owner: host(owner), copies: [host(owner)],
      learners: [], wanted: 1, pinned: nil, why: nil)
    shard.failedOver = failedOver
    (shard.players, shard.standbys) = (12, [host(3)])
    let server = BridgeReply.MapServer(
      shard: "prontera", host: host(serving?.host ?? owner), state: serving == nil ? .missing : .serving,
      epoch: serving?.epoch ?? epoch, players: 12, maps: 1)
    return Observation(
      status: status, members: MembersReply(at: now, network: network, members: members),
      bridge: BridgeReply(
        at: now, view: BridgeView(host: host(1), role: .active, bridge: host(1)), servers: [server],
        outbox: BridgeReply.Outbox(saves: 0, bytes: 0, full: 0)),
      maps: MapsReply(at: now, network: network, world: 1, shards: [shard]))
  }
}

extension Monitor {
  init() { self.init(history: LoadHistory(), at: monday) }

  @discardableResult
  mutating func see(_ scene: Scene, at seconds: Double) -> [Notice] {
    observe(scene.observation(at: moment(seconds)), events: [], at: moment(seconds))
  }
}

func json(_ value: some Encodable) -> String { String(decoding: JSONLine.encode(value), as: UTF8.self) }
