import Control
import EventLoop
import GameSQL
import MapShard
import NodeCore
import NodeRuntime
import RathenaBridge
import RathenaFirewall
import RathenaProtocol
import SecureChannel
import Wire
import WorldData

/// Builds volunteers' statements from the world's approved call sites, and tells which shards need class 0.
final class CallSiteService: Service {
  private static let deployGrace: UInt64 = Nanoseconds.seconds(300)

  unowned let shell: Shell
  private var sites: [CallSite] = []
  /// The approved sites that the last deploy removed. The owners of that moment still run the old scripts.
  private var retired: (sites: [CallSite], owners: [Reign], until: UInt64) = ([], [], 0)

  init(_ shell: Shell) { self.shell = shell }

  func start() { sites = activeWorld()?.world.callSites ?? [] }

  func follow(_ event: NodeEvent) {
    guard case .world(.activated) = event, let (world, _) = activeWorld() else { return }
    let forms = Set(world.callSites.map(\.form))
    let owners = world.shards.compactMap { shell.roles.multiplexer?.owner(of: $0.id) }
    retired = (
      sites.filter { $0.isApproved && !forms.contains($0.form) }, owners, loop.now.monotonic &+ Self.deployGrace
    )
    sites = world.callSites
  }

  /// At the serving bridge. Of `text`, only the values reach the result.
  func statement(for text: [UInt8], isLog: Bool, from host: HostID, shard: ShardID) -> Result<SQLStatement, SQLRefusal>
  {
    guard let (world, _) = activeWorld(), let bridge = shell.roles.multiplexer, bridge.isActive else {
      return .failure(SQLRefusal("home is not the serving bridge", isPassing: true))
    }
    guard let certificate = identity.roster.certificate(of: host),
      certificate.trustClass <= world.settings.ownersTrustClass,
      bridge.firewall.quarantined[host] == nil
    else { return .failure(SQLRefusal("the host is quarantined, or its class may own no shards", isPassing: true)) }
    let isOwner = bridge.owner(of: shard)?.host == host
    let entry = shell.directory[shard]
    let isReplica = entry.map { ($0.members + $0.replicas).contains(host) } == true
    guard shard != .bridge, isOwner || isReplica && obstacle(of: host, to: shard) == nil else {
      return .failure(SQLRefusal("the host is neither the owner nor a standby of the shard", isPassing: true))
    }
    let now = loop.now
    let isInGrace =
      isOwner && now.monotonic < retired.until && bridge.owner(of: shard).map(retired.owners.contains) == true
    let gate = CallSiteGate(
      isInGrace ? world.callSites + retired.sites : world.callSites, shard: shard, isOwner: isOwner)
    let match = gate.match(text, isLog: isLog) { player in
      switch player {
      case .character(let id): bridge.isVisitor(PlayerIDs(character: id), of: shard, now: now)
      case .account(let id): bridge.isVisitor(PlayerIDs(account: id), of: shard, now: now)
      case .name(let name): bridge.isVisitor(named: name, of: shard, now: now)
      }
    }
    return match.map { SQLStatement(pieces: $0.pieces.map(SQLStatement.Piece.init)) }.mapError { SQLRefusal($0.reason) }
  }

  var warnings: [Warning] {
    guard let (world, _) = activeWorld() else { return [] }
    var (waiting, notices) = ([Warning](), [Warning]())
    for shard in world.shards where shard.needsOperatorDatabase {
      guard let entry = shell.directory[shard.id] else { continue }
      if let owner = entry.owner, let reason = obstacle(of: owner, to: entry.shard) {
        let values: KeyValuePairs = ["shard": shard.name.text, "host": name(of: owner), "reason": reason]
        waiting.append(Warning(.shardLacksDatabase, values, subject: hostName(owner)))
      } else if let pin = entry.pin, let reason = obstacle(of: pin, to: entry.shard) {
        notices.append(notice([shard.name.text], "off \(name(of: pin)) despite the pin: \(reason)"))
      }
    }
    // Without a volunteer, the restriction excludes no host.
    if identity.roster.hosts.contains(where: { (identity.roster.certificate(of: $0)?.trustClass ?? 0) > 0 }) {
      notices += world.restrictions.map { notice($0.shards, "on class 0 hosts: \($0.cause.printable(limit: 300))") }
    }
    return [waiting, notices].flatMap { $0.prefix(StatusService.warningsOfAKind) }
  }

  private func notice(_ shards: [String], _ restriction: String) -> Warning {
    Warning(.shardsRestricted, ["shards": Plural.named(shards) { $0 }, "restriction": restriction])
  }

  /// Why the host may not run the shard's map-server.
  private func obstacle(of host: HostID, to shard: ShardID) -> String? {
    guard identity.roster.certificate(of: host)?.trustClass ?? 0 > 0 else { return nil }
    return activeWorld()?.world.restriction(of: shard)?.printable(limit: 300)
  }
}

extension SQLStatement.Piece {
  fileprivate init(_ piece: SQLMatch.Piece) {
    switch piece {
    case .sql(let bytes): self = .sql(bytes)
    case .text(let bytes): self = .text(bytes)
    }
  }
}
