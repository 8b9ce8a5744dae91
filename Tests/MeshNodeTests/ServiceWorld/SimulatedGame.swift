import Control
import MeshNode
import RathenaBridge
import Wire

/// A model of players, map-servers, saves and the database. It obeys what each host's services have told its node.
final class SimulatedGame {
  private struct Shard {
    var owner: SimulatedNode?
    /// When the owner last reached the bridge.
    var heardAt: UInt64 = 0
    /// When its map-server has loaded. Nil without one.
    var loadedAt: UInt64?
    var isAdmitted = false
    var players = 0
    var saves = 0

    mutating func endServer() {
      saves += players
      players = 0
      loadedAt = nil
      isAdmitted = false
    }
  }

  private static let loadingTime = Nanoseconds.seconds(4)
  private static let failoverTime = Nanoseconds.seconds(3)

  /// Logins and writes to the database so far.
  private(set) var activity = 0
  /// Since when the table lacks a `$` variable.
  private(set) var variablesBehindSince: UInt64?
  /// The database rejects writes until then.
  var rejectsUntil: UInt64 = 0
  private let time: Timeline
  private let links: SimulatedLinks
  private let home: SimulatedHome
  private let machines: [SimulatedMachine]
  private var shards = [Shard](repeating: Shard(), count: 3)

  init(_ machines: [SimulatedMachine], _ links: SimulatedLinks, _ home: SimulatedHome, _ time: Timeline) {
    self.machines = machines
    self.links = links
    self.home = home
    self.time = time
  }

  var players: Int { shards.reduce(0) { $0 + $1.players } }
  var isServed: Bool { shards.allSatisfy { $0.isAdmitted && reachesBridge($0.owner) } }
  /// What `stop` promises.
  var isAtRest: Bool { variablesBehindSince == nil && shards.allSatisfy { !$0.isAdmitted && $0.saves == 0 } }

  /// As the serving bridge would name them.
  var obstacles: [String] {
    let open = shards.enumerated().filter { _, shard in
      shard.loadedAt != nil || shard.saves > 0 || shard.owner?.phase != .endingServers || !reachesBridge(shard.owner)
    }
    return open.map { "shard \($0.offset)" } + (variablesBehindSince == nil ? [] : ["variables"])
  }

  /// Several times a second.
  func advance() {
    for index in shards.indices {
      if shards[index].owner?.isRunning != true || shards[index].owner?.phase == .endingServers {
        shards[index].endServer()
      }
      if let bridge = home.bridgeWithMajority { advance(&shards[index], bridge) }
    }
    if let bridge = home.bridgeWithMajority, !bridge.hasFinishedVariables { writeVariables(by: bridge) }
  }

  func writeVariables(by node: SimulatedNode) {
    guard node === home.bridgeWithMajority, time.now >= rejectsUntil, variablesBehindSince.take() != nil else { return }
    activity += 1
  }

  private func advance(_ shard: inout Shard, _ bridge: SimulatedNode) {
    guard reachesBridge(shard.owner) else {
      guard time.now >= shard.heardAt + SimulatedGame.failoverTime else { return }
      // The replicas have the saves.
      shard.endServer()
      shard.owner = time.pick(machines.map(\.node).filter(reachesBridge))
      return
    }
    shard.heardAt = time.now
    if shard.saves > 0, time.now >= rejectsUntil, time.chance.happens(0.5) {
      shard.saves -= 1
      activity += 1
    }
    guard shard.owner?.phase != .endingServers else { return }
    let loadedAt = shard.loadedAt ?? time.now + SimulatedGame.loadingTime
    shard.loadedAt = loadedAt
    if time.now >= loadedAt, bridge.phase != .endingServers { shard.isAdmitted = true }
    if shard.isAdmitted, time.chance.happens(0.3) { play(on: &shard, isClosed: bridge.phase != nil) }
  }

  private func play(on shard: inout Shard, isClosed: Bool) {
    if !isClosed, shard.players < 2 {
      shard.players += 1
      activity += 1
    } else if shard.players > 0 {
      shard.players -= 1
      shard.saves += 1
      variablesBehindSince = variablesBehindSince ?? time.now
    }
  }

  private func reachesBridge(_ node: SimulatedNode?) -> Bool {
    guard let node, node.isRunning, let bridge = home.bridgeWithMajority else { return false }
    return links.connects(node.machine, bridge.machine)
  }
}

extension SimulatedNode: StoppableGame {
  var isServing: Bool { isActiveBridge }
  var stopPhase: StopPhase? { phase }
  var openSessions: Int { world.game.players }
  var missing: [MaintenanceReply.Missing] {
    (isServing ? world.game.obstacles : ["no bridge is serving"]).map { MaintenanceReply.Missing($0) }
  }

  func finishVariables(then done: @escaping () -> Void) {
    hasFinishedVariables = true
    later(10...400) { [unowned self] in
      world.game.writeVariables(by: self)
      done()
    }
  }

  func resumeVariables() { hasFinishedVariables = false }
}
