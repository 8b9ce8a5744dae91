import Control
import EventLoop
import Logging
import NodeCore
import NodeRuntime
import RathenaBridge
import RathenaProtocol
import Wire
import WorldData

/// What the control socket says about calls between shards.
final class CallService: Service {
  private static let warningSeconds: Double = 3_600
  private static let warningLimit: Int = 3
  /// Per second, so that a liar cannot flood the log.
  private static let eventLimit: Int = 3

  unowned let shell: Shell
  private let bridge: BridgeService
  /// The count of each refusal, and when it last rose.
  private var seen: [RelaySight.Refusal: (count: UInt64, at: Timestamp)] = [:]

  init(_ shell: Shell, bridge: BridgeService) {
    self.shell = shell
    self.bridge = bridge
  }

  func answer(_ request: any ServiceRequest, for connection: ControlConnection) throws(Fault) -> ControlAnswer? {
    request is CallsRequest ? .line(callsReply(bridge.bridgeReporter.view).line()) : nil
  }

  private func callsReply(_ view: BridgeView) -> CallsReply {
    let now = Timestamp(nanoseconds: SystemClock.now.wall)
    guard let sight = shell.roles.relay else { return CallsReply(at: now, view: view) }
    let world = activeWorld()?.world
    let refused: [RelaySight.Refusal] = sight.refusals.keys.filter {
      $0.reason == .operatorOnly || $0.reason == .notInScripts
    }
    let misses = sight.misses.map { miss, count in
      var listed = CallsReply.Miss(
        shard: name(of: miss.shard), command: text(miss.call.command), npc: text(miss.call.npc),
        map: text(miss.call.map),
        target: text(miss.call.target), count: count,
        isMap: { name in MapName(name).flatMap { world?.index(of: $0) } != nil })
      let isRefused: Bool = refused.contains { $0.shard == miss.shard && $0.call.command == miss.call.command }
      if isRefused || miss.isOfVolunteer && listed.targetMap == nil {
        listed.label = CallsReply.classZeroLabel
      }
      return listed
    }
    var reply = CallsReply(
      at: now, view: view, misses: misses, otherMisses: sight.otherMisses,
      conflicts: sight.conflicts.map { CallsReply.Conflict(key: text($0), count: $1) },
      refusals: sight.refusals.map { listed($0, count: $1) })
    (reply.relayed, reply.variables, reply.variableBytes) = (sight.relayed, sight.variables, sight.variableBytes)
    reply.timerMap = sight.timerMap.map(text)
    reply.leader = sight.leader.map { name(of: $0) }
    return reply
  }

  private func text(_ bytes: [UInt8]) -> String { String(decoding: bytes, as: UTF8.self) }

  private func listed(_ refusal: RelaySight.Refusal, count: UInt64) -> CallsReply.Refusal {
    func known(_ bytes: [UInt8]) -> String? { bytes.isEmpty ? nil : text(bytes) }
    let call: RefusedCall = refusal.call
    var listed = CallsReply.Refusal(
      host: hostName(refusal.host), reason: refusal.reason.reported, count: count)
    listed.shard = refusal.shard.map { name(of: $0) }
    (listed.command, listed.target) = (known(call.command), known(call.target))
    (listed.npc, listed.place) = (known(call.npc), known(call.place))
    return listed
  }

  private func warning(about refusal: RelaySight.Refusal, since: Timestamp) -> Warning? {
    let listed: CallsReply.Refusal = listed(refusal, count: 0)
    guard listed.isLasting, let cure = listed.cure else { return nil }
    return Warning(
      .callRefused, ["call": listed.subject, "host": listed.host.shown, "cause": listed.cause, "cure": cure],
      subject: listed.host, since: since)
  }

  func tick(_ count: UInt64) {
    let refusals: [RelaySight.Refusal: UInt64] = shell.roles.relay?.refusals ?? [:]
    let now: Timestamp = Timestamp(nanoseconds: SystemClock.now.wall)
    var told: Int = 0
    seen = seen.filter { refusals[$0.key] != nil }
    for (refusal, total) in refusals where seen[refusal]?.count != total && told < CallService.eventLimit {
      let isNew: Bool = seen.updateValue((total, now), forKey: refusal) == nil
      guard isNew, let warning = warning(about: refusal, since: now) else { continue }
      told += 1
      tell(
        Announcement(
          name: EventName(rawValue: "call.refused"), level: .warning, subject: refusal.host, text: warning.sentence,
          code: .callRefused))
    }
  }

  var warnings: [Warning] {
    let now: Timestamp = Timestamp(nanoseconds: SystemClock.now.wall)
    let recent = seen.filter { now.seconds(since: $0.value.at) < CallService.warningSeconds }
      .sorted { $0.value.at.nanoseconds > $1.value.at.nanoseconds }
    var warnings: [Warning] = []
    for (refusal, last) in recent where warnings.count < CallService.warningLimit {
      if let warning = warning(about: refusal, since: last.at) { warnings.append(warning) }
    }
    let missed = shell.roles.relay.map { $0.misses.values.reduce($0.otherMisses, &+) } ?? 0
    if shell.roles.relay?.lacksPermits == true { warnings.append(Warning(.permitsMissing, [:])) }
    if missed > 0 { warnings.append(Warning(.callsMissed, ["calls": Plural.of(Int(clamping: missed), "call")])) }
    return warnings
  }
}

extension RelayRefusal {
  fileprivate var reported: CallsReply.Refusal.Reason {
    switch self {
    case .notServing: .notServing
    case .quarantined: .quarantined
    case .operatorOnly: .operatorOnly
    case .notVisitor: .notVisitor
    case .noGMCommand: .noGMCommand
    case .tooFrequent: .tooFrequent
    case .unrequestedReply: .unrequestedReply
    case .malformed: .malformed
    case .noRoom: .noRoom
    case .notInScripts: .notInScripts
    case .overBudget: .overBudget
    }
  }
}
