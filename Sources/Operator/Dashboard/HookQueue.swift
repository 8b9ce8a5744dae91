import Control
import Dispatch
import HookDelivery
import Monitoring
import Synchronization

/// Delivers notices to one hook in order. A slow hook delays nothing else.
final class HookQueue: Sendable {
  /// Beyond it the oldest are dropped.
  private static let waitingLimit: Int = 256
  private static let batchLimit: Int = 64
  private static let retryPauses: [Double] = [2, 10]
  /// Discord allows 30 messages a minute in a channel.
  private static let spacing: Double = 2

  private let hook: Hook
  private let board: Board
  private let queue: DispatchQueue = DispatchQueue(label: "hook")
  private let state: Mutex<(waiting: [Notice], isBusy: Bool)> = Mutex(([], false))

  init(_ hook: Hook, board: Board) {
    self.hook = hook
    self.board = board
  }

  func add(_ notices: [Notice]) {
    state.withLock { state in
      state.waiting += notices
      let excess = max(0, state.waiting.count - Self.waitingLimit)
      state.waiting.removeFirst(excess)
      board.counts.withLock { $0.noticesDropped += excess }
      if !state.isBusy { queue.async { self.drain() } }
      state.isBusy = true
    }
  }

  private func drain() {
    while let batch = nextBatch() {
      let message = HookMessage(network: board.monitor.network, notices: batch)
      var problem = hook.deliver(message)
      for seconds in Self.retryPauses where problem != nil {
        pause(seconds: seconds)
        problem = hook.deliver(message)
      }
      board.counts.withLock { counts in
        if problem == nil { counts.noticesDelivered += batch.count } else { counts.noticesDropped += batch.count }
      }
      board.setProblem(problem.map { Fault(.hookFailed, ["hook": "\(hook)", "reason": $0]) }, of: "\(hook)")
      pause(seconds: Self.spacing)
    }
  }

  private func nextBatch() -> [Notice]? {
    state.withLock { state in
      let batch = Array(state.waiting.prefix(Self.batchLimit))
      state.waiting.removeFirst(batch.count)
      state.isBusy = !batch.isEmpty
      return state.isBusy ? batch : nil
    }
  }
}
