import NodeCore
import RathenaDoor
import RathenaProtocol
import SimKernel
import Wire

/// Since when things have been as they are, sampled once a second.
struct VerdictLedger {
  /// A new fault can delay the news of an earlier one.
  var lastFault: UInt64 = 0
  fileprivate var sufferings: [String: UInt64] = [:]
  /// By machine.
  fileprivate var saysOK: [Int: UInt64] = [:]
  fileprivate var falseAlarms: [Int: UInt64] = [:]
  fileprivate var miscounts: [Int: UInt64] = [:]
  /// How often a client has changed its socket.
  fileprivate var connections: Int = 0
}

/// Compares each node's `GameHealth` with what the players experience. `status` turns every trouble into a warning.
extension Simulation {
  private var verdictDelay: UInt64 { Nanoseconds.seconds(5) }
  private var recoveryDelay: UInt64 { Nanoseconds.seconds(30) }
  /// Players talk and walk in turn, those of a crowd every 2 s.
  private var stepLimit: UInt64 { Nanoseconds.milliseconds(whole?.game?.settings.players ?? 0 > 10 ? 4_500 : 2_500) }

  func checkVerdicts(_ game: Game) {
    let before = game.verdicts
    var ledger = VerdictLedger()
    ledger.lastFault = before.lastFault
    ledger.connections = game.ledger.entries + game.ledger.redirects + game.ledger.disconnects
    defer { game.verdicts = ledger }
    // Before that, hosts may not have the world.
    guard game.ledger.entries > 0 else { return }
    for suffering in sufferings(game) { ledger.sufferings[suffering] = before.sufferings[suffering] ?? time }
    let longest = ledger.sufferings.min { ($0.value, $0.key) < ($1.value, $1.key) }
    let allPlay = longest == nil && game.ledger.players.allSatisfy { time < $0.servedAt + stepLimit }
    for machine in running {
      guard let process = machines[machine].process, process.standsUntil <= time, !process.isLeaving,
        process.node.stewardship.world != nil
      else { continue }
      /// Carries the beginning of a state over from the last sample, and returns it.
      func note(_ state: WritableKeyPath<VerdictLedger, [Int: UInt64]>) -> UInt64 {
        let since = before[keyPath: state][machine] ?? time
        ledger[keyPath: state][machine] = since
        return since
      }
      let health = process.node.gameHealth(now: clock(of: machine))
      if let troubles = health?.troubles, !troubles.isEmpty {
        if allPlay, time > max(note(\.falseAlarms), game.ledger.isCalmFrom) + recoveryDelay {
          fail(.verdictTrue, "everybody plays, but the node reports \(troubles)", machine: machine)
        }
        continue
      }
      let since = max(note(\.saysOK), ledger.lastFault)
      if let longest, time >= max(since, longest.value) + verdictDelay {
        fail(.verdictTrue, "the node says OK, but \(longest.key) since \(seconds(longest.value)) s", machine: machine)
      }
      if allPlay, ledger.connections == before.connections, health?.online != game.players.count,
        time >= note(\.miscounts) + verdictDelay
      {
        fail(
          .playersCounted, "the node counts \(health?.online ?? 0) of \(game.players.count) players", machine: machine)
      }
    }
  }

  /// A client whose door has died does not count: it may wait for its own timeout long after the host is back.
  private func sufferings(_ game: Game) -> [String] {
    var found = game.charServer == nil ? ["the char-server is down"] : []
    if !(0..<game.settings.bridges).contains(where: { isRunning($0) && !network.isCutOff($0) }) {
      found.append("no bridge can be reached")
    }
    for shard in 0..<(whole?.shards.count ?? 0) {
      let isServed = mapServer(playing: shard).map { !$0.isFrozen && $0.beginsAt <= time } ?? false
      if !isServed { found.append("shard \(shard) has no map-server") }
    }
    for machine in running {
      for guest in machines[machine].process?.node.rathena.guests ?? [] {
        let index = Int(guest.player.account - Game.firstAccount)
        let player = game.ledger.players[index]
        if player.door == machine, time >= player.servedAt + stepLimit {
          found.append("player \(index) gets no answer")
        }
      }
    }
    return found
  }
}
