import Control
import EventLoop
import NodeCore
import NodeRuntime
import RathenaBridge
import RathenaProtocol
import Wire
import WorldData

/// What the control socket says about calls between shards.
final class CallService: Service {
  unowned let shell: Shell
  private let bridge: BridgeService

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
    func text(_ bytes: [UInt8]) -> String { String(decoding: bytes, as: UTF8.self) }
    let misses = sight.misses.map { miss, count in
      CallsReply.Miss(
        shard: name(of: miss.shard), command: text(miss.call.command), npc: text(miss.call.npc),
        map: text(miss.call.map),
        target: text(miss.call.target), count: count,
        isMap: { name in MapName(name).flatMap { world?.index(of: $0) } != nil })
    }
    var reply = CallsReply(
      at: now, view: view, misses: misses, otherMisses: sight.otherMisses,
      conflicts: sight.conflicts.map { CallsReply.Conflict(key: text($0), count: $1) },
      refusals: sight.refusals.map {
        CallsReply.Refusal(host: hostName($0.host), reason: $0.reason.reported, count: $1)
      })
    (reply.relayed, reply.variables, reply.variableBytes) = (sight.relayed, sight.variables, sight.variableBytes)
    reply.timerMap = sight.timerMap.map(text)
    reply.leader = sight.leader.map { name(of: $0) }
    return reply
  }

  var warnings: [Warning] {
    let missed = shell.roles.relay.map { $0.misses.values.reduce($0.otherMisses, &+) } ?? 0
    let unchecked = shell.roles.relay?.lacksPermits == true ? [Warning(.permitsMissing, [:])] : []
    return missed == 0
      ? unchecked : unchecked + [Warning(.callsMissed, ["calls": Plural.of(Int(clamping: missed), "call")])]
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
