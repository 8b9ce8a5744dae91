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
    let progress: Mutex<[Int]>
    /// How often each action has succeeded.
    let actions: Mutex<[Couple.Action: Int]> = Mutex([:])

    init(couples: Int) { progress = Mutex(Array(repeating: 0, count: couples)) }
  }

  private let shared: Shared
  /// Each returns its couple's failures.
  private var jobs: [LabJob<[Couple.Action: String]>] = []

  /// - Parameter isBusy: see `Couple.Routine.busy`.
  init(
    _ economy: Economy, server: GameServer, pause: Double? = nil, isBusy: Bool = false, patience: Double = 6,
    chance: inout Chance
  ) throws {
    let couples = economy.users.count / 2
    shared = Shared(couples: couples)
    let (towns, names, pause) = (economy.towns.map(\.place), try economy.names(), pause ?? economy.pause)
    for index in 0..<couples {
      let (users, seed) = (Array(economy.users[2 * index...2 * index + 1]), chance.next())
      let routine: Couple.Routine = isBusy ? .busy(phase: Double(index) / Double(couples)) : .even
      jobs.append(
        try LabJob { [shared] in
          let couple = Couple(
            users: users, server: server, towns: towns, everyone: names, pause: pause, routine: routine,
            patience: patience, seed: seed)
          while shared.isWanted.load(ordering: .relaxed) {
            guard let action = couple.act() else { continue }
            shared.actions.withLock { $0[action, default: 0] += 1 }
            shared.progress.withLock { $0[index] += 1 }
          }
          couple.leave()
          return couple.failures
        })
    }
  }

  deinit { shared.isWanted.store(false, ordering: .relaxed) }

  /// How often each action has succeeded so far.
  var actions: [Couple.Action: Int] { shared.actions.withLock { $0 } }

  /// Waits until each of these actions has succeeded more often than in an earlier reading of `actions`.
  func awaitEach(of wanted: [Couple.Action], since earlier: [Couple.Action: Int], on loop: GameLoop) throws {
    var missing: [Couple.Action] = []
    try loop.wait(for: "a successful \(missing.map(\.rawValue).joined(separator: ", "))", upTo: 120, every: 0.1) {
      let now = actions
      missing = wanted.filter { now[$0] == earlier[$0] }
      return missing.isEmpty
    }
  }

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
  ///
  /// - Parameter loop: has other clients, which must go on sending meanwhile.
  func dismiss(running loop: GameLoop? = nil) throws -> Summary {
    shared.isWanted.store(false, ordering: .relaxed)
    while let loop, !jobs.allSatisfy(\.isDone) { try loop.run(for: 0.1) }
    let failures = try jobs.flatMap { try $0.finish().map { ($0.key, $0.value) } }
    return Summary(actions: actions, failures: Dictionary(failures) { first, _ in first })
  }
}
