import Configuration
import Control
import EventLoop
import GameLogs
import KeyStore
import Logging
import MapShard
import NodeCore
import RathenaBridge
import RathenaMapHost
import Wire
import WorldData

/// What `VariableSync` needs from its node.
protocol VariableSyncNode: AnyObject {
  /// The state of each shard of which this host has a copy.
  var heldStates: [(shard: ShardID, state: MapShard.ShardState, isOwned: Bool)] { get }
  /// Empty unless this host is the bridge and has the operator's database, and none of its map-servers serves.
  func unwrittenVariables(after version: UInt32) -> [SharedVariable]
  /// A refused write is repeated in the next round.
  func write(_ value: [UInt8], at place: VariableExchange.Place)
  func tell(_ announcement: Announcement)
}

/// Carries `$` variables between this host's database and its shards' state, for map-servers without the extension.
/// With the extension, it only writes what `MapregMirror` finds.
final class VariableSync {
  private static let period: UInt64 = Nanoseconds.seconds(2)
  private static let pauseAfterFailure: UInt64 = Nanoseconds.seconds(30)

  private unowned let node: any VariableSyncNode
  private let loop: Loop
  private let own: HostID
  private let helper: LogHelper
  private var exchange: VariableExchange = VariableExchange()
  private var mirror: MapregMirror = MapregMirror()
  private var nextAt: UInt64 = 0
  private var warnedAt: UInt64?

  init(_ loop: Loop, _ settings: Settings, own: HostID, isOperators: Bool, node: any VariableSyncNode) {
    (self.loop, self.own, self.node) = (loop, own, node)
    let inter = settings.supervisor.interConfiguration
    helper = LogHelper(
      loop, program: ProgramFolder.path + "/mesh-logs",
      arguments: ["--rathena=\(settings.supervisor.rathenaDirectory)", "--variables"]
        + (inter.isEmpty ? [] : ["--inter-config=\(inter)"]) + (isOperators ? ["--operators"] : []))
  }

  /// Once a second.
  func tick(isNeeded: Bool) {
    guard isNeeded else { return tickMirror() }
    helper.tick()
    guard !helper.isBusy, loop.now.monotonic >= nextAt else { return }
    nextAt = loop.now.monotonic &+ VariableSync.period
    let stored = storedBuckets()
    ask(exchange.unmerged(of: stored) + [[]], stored)
  }

  func stop() {
    helper.stop()
    (exchange, mirror) = (VariableExchange(), MapregMirror())
  }

  private func tickMirror() {
    helper.tick()
    guard !helper.isBusy, loop.now.monotonic >= nextAt else { return }
    let (messages, unfit) = mirror.messages(
      for: node.unwrittenVariables(after: mirror.version), at: SystemClock.wall / 1_000_000_000)
    if unfit > 0 { tell("\(Plural.of(unfit, "value")) in another encoding than UTF-8 cannot be written to mapreg") }
    if !messages.isEmpty { ask(messages, nil) }
  }

  private func storedBuckets() -> [VariableExchange.Place: [UInt8]] {
    var stored: [VariableExchange.Place: [UInt8]] = [:]
    for (shard, state, _) in node.heldStates {
      for bucket in 0..<VariableBucket.count {
        let place = VariableExchange.Place(shard: shard, bucket: bucket)
        // Any client of the control socket, and any earlier owner, can have written the key.
        stored[place] = state.value(for: place.key).map { Array($0.prefix(VariableBucket.sizeLimit + 1)) }
      }
    }
    return stored
  }

  /// Sends the messages from last to first. Without `stored`, nothing is written to the shards.
  private func ask(_ messages: [[UInt8]], _ stored: [VariableExchange.Place: [UInt8]]?) {
    helper.ask(messages.last ?? []) { [weak self] result in
      guard let self else { return }
      let answer: VariableAnswer =
        switch result {
        case .success(let bytes): (try? VariableAnswer(bytes)) ?? VariableAnswer(.failed, problem: "malformed answer")
        case .failure(let failure): VariableAnswer(.failed, problem: failure.reason)
        }
      if !answer.problem.isEmpty { tell(answer.problem) }
      guard answer.state == .current || answer.state == .more else {
        nextAt = loop.now.monotonic &+ VariableSync.pauseAfterFailure
        return stop()
      }
      exchange.note(answer)
      guard let stored else { return messages.count > 1 ? ask(messages.dropLast(), nil) : () }
      guard messages.count <= 1, answer.state == .current else { return ask(messages.dropLast(), stored) }
      exchange.noteMerged(stored)
      let owned = node.heldStates.filter(\.isOwned).map(\.shard)
      for (place, bytes) in exchange.writes(to: owned, stored: storedBuckets()) { node.write(bytes, at: place) }
    }
  }

  /// At most once in ten minutes.
  private func tell(_ problem: String) {
    let now = loop.now.monotonic
    guard warnedAt.map({ now &- $0 >= Nanoseconds.seconds(600) }) ?? true else { return }
    warnedAt = now
    node.tell(
      Announcement(
        name: EventName(rawValue: "variables.failed"), level: .warning, subject: own,
        text: "`$` variables may be outdated after a failover: \(problem.printable(limit: 300))"))
  }
}

extension Shell: VariableSyncNode {
  var heldStates: [(shard: ShardID, state: MapShard.ShardState, isOwned: Bool)] {
    (activeWorld()?.world.shards ?? []).compactMap { shard in
      node.shards.committedState(of: shard.id).map { (shard.id, $0, node.shards.acts(for: shard.id, at: loop.now)) }
    }
  }

  func unwrittenVariables(after version: UInt32) -> [SharedVariable] {
    guard rathena?.hasOperatorDatabase == true, !node.rathena.links.contains(where: \.isOwner) else { return [] }
    return node.rathena.sharedVariables(after: version)
  }

  func write(_ value: [UInt8], at place: VariableExchange.Place) {
    let request = WriteRequest(
      entryClass: .normal, change: value.isEmpty ? .delete : .put, key: place.key, value: value)
    gather(.command(.shards(.write(place.shard, request, request: 0))))
  }
}
