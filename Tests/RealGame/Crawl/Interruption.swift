import MeshLab
import Synchronization

/// Where the visitors of a batch wait for each other and for one disturbance. Each has a thread of its own.
final class Interruption: Sendable {
  /// Seconds. A move of all shards can take minutes on a busy machine.
  private static let limit: Double = 600

  private let missing: Atomic<Int>
  private let isOver: Atomic<Bool> = Atomic(false)

  init(visitors: Int) { missing = Atomic(visitors) }

  /// Each visitor calls this once, even if its visit ends early.
  func arrive() { missing.subtract(1, ordering: .relaxed) }

  func awaitEnd(serving loop: GameLoop) throws {
    try loop.wait(for: "the disturbance", upTo: Interruption.limit) {
      // Hundreds of threads wait here, and the servers need the CPU.
      LabClock.pause(0.2)
      return isOver.load(ordering: .relaxed)
    }
  }

  func cause(serving loop: GameLoop, _ disturb: () throws -> Void) throws {
    defer { isOver.store(true, ordering: .relaxed) }
    try loop.wait(for: "all visitors", upTo: Interruption.limit, every: 0.1) { missing.load(ordering: .relaxed) == 0 }
    // A crash loses the last moment, and the visitor would see an earlier page.
    try loop.run(for: 1)
    try disturb()
  }
}
