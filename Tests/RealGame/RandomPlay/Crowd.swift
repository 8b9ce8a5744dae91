import MeshLab
import Synchronization
import Wire

/// All players of an `Economy`, playing on threads of their own until they are sent home.
final class Crowd {
  struct Summary {
    var actions: [Couple.Action: Int] = [:]
    var failures: [Couple.Action: String] = [:]
  }

  private final class Shared: Sendable {
    let isWanted: Atomic<Bool> = Atomic(true)
    /// How many actions each couple has completed.
    let progress: Mutex<[Int]> = Mutex(Array(repeating: 0, count: Economy.playerCount / 2))
  }

  private let shared: Shared = Shared()
  private var jobs: [LabJob<Summary>] = []

  init(_ economy: Economy, server: GameServer, pause: Double? = nil, chance: inout Chance) throws {
    let (towns, names, pause) = (economy.towns.map(\.place), try economy.names(), pause ?? economy.pause)
    for index in 0..<Economy.playerCount / 2 {
      let (users, seed) = (Array(economy.users[2 * index...2 * index + 1]), chance.next())
      jobs.append(
        try LabJob { [shared] in
          let couple = Couple(users: users, server: server, towns: towns, everyone: names, pause: pause, seed: seed)
          var actions: [Couple.Action: Int] = [:]
          while shared.isWanted.load(ordering: .relaxed) {
            guard let action = couple.act() else { continue }
            actions[action, default: 0] += 1
            shared.progress.withLock { $0[index] += 1 }
          }
          couple.leave()
          return Summary(actions: actions, failures: couple.failures)
        })
    }
  }

  deinit { shared.isWanted.store(false, ordering: .relaxed) }

  /// Waits until every couple has completed so many more actions.
  func awaitActions(_ count: Int, on loop: GameLoop) throws {
    let before = shared.progress.withLock { $0 }
    var idle: [Int] = []
    try loop.wait(for: "the couples \(idle) to play", upTo: 180, every: 0.2) {
      let now = shared.progress.withLock { $0 }
      idle = now.indices.filter { now[$0] < before[$0] + count }
      return idle.isEmpty
    }
  }

  /// Each couple finishes its action and closes its connections.
  func dismiss() throws -> Summary {
    shared.isWanted.store(false, ordering: .relaxed)
    return try jobs.map { try $0.finish() }.reduce(into: Summary()) { all, own in
      all.actions.merge(own.actions, uniquingKeysWith: +)
      all.failures.merge(own.failures) { first, _ in first }
    }
  }
}
