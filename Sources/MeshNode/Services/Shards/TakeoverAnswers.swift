import Control
import EventLoop
import Logging
import MapShard
import NodeCore
import NodeRuntime
import RathenaBridge
import SecureChannel
import Wire
import WorldData

/// What is left of a shard, and the operator's order past the rules.
final class TakeoverService: Service {
  unowned let shell: Shell
  private let placement: PlacementService
  private let waits: ControlWaits

  init(_ shell: Shell, placement: PlacementService, waits: ControlWaits) {
    self.shell = shell
    self.placement = placement
    self.waits = waits
  }

  /// Hosts answer within a round trip; those that do not are silent.
  static let inquiryTime: UInt64 = 1_500_000_000
  private static let takeoverTime: UInt64 = 15_000_000_000

  /// A shard that this node has a part in, as a voter or with a copy: others know too little of it.
  private func shardWithPart(_ map: String) throws(Fault) -> (id: ShardID, name: String, names: ShardNames) {
    guard let (_, names) = activeWorld() else { throw Fault(.noWorld) }
    let (id, name) = map == BridgeState.name ? (BridgeState.shard, map) : try names.find(map)
    guard shell.shards.holds(id) else {
      throw Fault(
        .takeoverRefused, ["shard": name, "reason": "this node has no part in it; ask a voter (mesh-ctl voters)"])
    }
    return (id, name, names)
  }

  func answer(_ request: any ServiceRequest, for connection: ControlConnection) throws(Fault) -> ControlAnswer? {
    guard let request = request as? TakeoverRequest else { return nil }
    let (id, _, names) = try shardWithPart(request.map)
    command(.shards(.inquire(id)))
    return waits.wait(connection, TakeoverService.inquiryTime) { [weak self] isLast in
      isLast ? self?.takeoverReply(id, names).line() : nil
    }
  }

  private func takeoverReply(_ id: ShardID, _ names: ShardNames) -> TakeoverReply {
    let shard = names.shard(id)
    let report = shard.map { placement.shardReport($0, names, wanted: 1) }
    let record = shell.shards.newestRecord(of: id)
    let answers = shell.shards.inquiry(of: id) ?? [:]
    let members = record?.members ?? []
    let hosts = Set(answers.keys).union(members.map(\.host))
    let copies = hosts.compactMap { host -> TakeoverReply.Copy? in
      let member = members.first { $0.host == host }
      guard let answer = answers[host] else {
        return TakeoverReply.Copy(host: hostName(host), member: member != nil, state: .silent)
      }
      let state: TakeoverReply.CopyState =
        member?.life == answer.life && answer.isUsable
        ? .inSync : answer.last.sequence == 0 ? .empty : answer.isUsable ? .whole : .damaged
      // Who neither has anything nor should is of no interest.
      guard member != nil || state != .empty else { return nil }
      return TakeoverReply.Copy(
        host: hostName(host), member: member != nil, state: state, epoch: answer.last.epoch.rawValue,
        sequence: answer.last.sequence, current: answer.version == record?.version)
    }
    let ownerLives = copies.contains { $0.state == .inSync && $0.host == record.map { hostName($0.owner.host) } }
    return TakeoverReply(
      at: Timestamp(nanoseconds: loop.now.wall), shard: shard?.name.text ?? BridgeState.name, id: id.description,
      maps: report?.maps ?? [], state: report?.state ?? (ownerLives ? .acting : .unowned), why: report?.why,
      epoch: record?.epoch.rawValue ?? 0,
      version: record?.version ?? 0, owner: record.map { hostName($0.owner.host) }, copies: copies)
  }

  /// Brings the order to its host; answers when the register has it.
  func change(
    _ request: any ServiceRequest, for connection: ControlConnection, audit: @escaping (Change) -> Void
  ) throws(Fault) -> ControlAnswer? {
    guard let request = request as? UncleanTakeoverRequest else { return nil }
    let (id, name, names) = try shardWithPart(request.map)
    guard let order = UncleanOrder(request.signed, shell.signer), order.shard == id else {
      throw Fault(
        .takeoverRefused, ["shard": name, "reason": "the order is not signed by an operator of this mesh"])
    }
    let version = shell.shards.newestRecord(of: id)?.version ?? 0
    guard order.version == version else {
      throw Fault(
        .takeoverRefused,
        [
          "shard": name,
          "reason": "its record has changed meanwhile (\(order.version) is now \(version)); look again",
        ])
    }
    let taker = self.name(of: order.host)
    tell(
      Announcement(
        name: .controlChange, level: .warning, subject: order.host,
        text: "\(taker) is to take shard \(name) by the operator's word, whatever is lost"))
    let epoch = shell.shards.newestRecord(of: id)?.epoch ?? .none
    command(.steward(.carry(request.signed)))
    let answer = waits.wait(connection, TakeoverService.takeoverTime) { [weak self] isLast in
      guard let self else { return nil }
      // It may have moved on already: who is no bridge gives the bridge's state away at once.
      if let record = shell.shards.newestRecord(of: id), record.lastLoss > epoch {
        return takeoverReply(id, names).line()
      }
      guard isLast else { return nil }
      return Fault(.actionGoesOn, ["action": "the failover of \(name) to \(taker)", "time": "15 s"]).line()
    }
    audit(Change(.begun, target: name, detail: "to \(taker), for version \(version)"))
    return answer
  }
}
