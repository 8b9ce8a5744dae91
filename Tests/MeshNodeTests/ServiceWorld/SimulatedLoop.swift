import MeshNode
import SimKernel
import Wire

/// The clock and the thread pool of one process. After `end`, nothing of it happens any more.
final class SimulatedLoop: ServiceLoop {
  private(set) var hasEnded = false
  private let time: Timeline
  private unowned let machine: SimulatedMachine

  init(_ machine: SimulatedMachine, _ time: Timeline) {
    self.machine = machine
    self.time = time
  }

  var now: Now { machine.clock.now(at: time.now) }

  func lane(atOnce: Int, waiting: Int) -> SimulatedLane { SimulatedLane(self, atOnce: atOnce, waiting: waiting) }

  func later(_ milliseconds: ClosedRange<UInt64>, _ action: @escaping () -> Void) {
    time.after(milliseconds) { [self] in if !hasEnded { action() } }
  }

  func afterDisk(_ action: @escaping () -> Void) { later(machine.diskDelay, action) }
  func end() { hasEnded = true }
}

/// A job's body runs in one step, so a crash comes before or after it. Its result arrives later.
final class SimulatedLane: WorkLane {
  private(set) var running = 0
  private let loop: SimulatedLoop
  private let atOnce: Int
  private let waitingLimit: Int
  private var waiting: [() -> Void] = []

  init(_ loop: SimulatedLoop, atOnce: Int, waiting: Int) {
    self.loop = loop
    self.atOnce = atOnce
    waitingLimit = waiting
  }

  @discardableResult
  func run<Value: Sendable>(_ body: @escaping @Sendable () -> Value, then done: @escaping (Value?) -> Void) -> Bool {
    guard running < atOnce || waiting.count < waitingLimit else { return false }
    waiting.append { [unowned self] in
      loop.afterDisk { [self] in
        let value = body()
        loop.later(0...5) { [self] in
          running -= 1
          startNext()
          done(value)
        }
      }
    }
    startNext()
    return true
  }

  private func startNext() {
    guard running < atOnce, !waiting.isEmpty else { return }
    running += 1
    waiting.removeFirst()()
  }
}
