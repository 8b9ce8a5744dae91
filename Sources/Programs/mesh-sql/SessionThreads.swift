import DequeModule
import EventLoop
import GameSQL
import Glibc
import Synchronization
import Wire

/// Gives each session a thread, because the client library blocks, and brings the outcomes back to the loop.
final class SessionThreads {
  private final class Outcomes: Sendable {
    let list: Mutex<[(number: UInt64, outcome: SQLOutcome)]> = Mutex([])
  }

  private final class Session: SQLSession {
    private unowned let threads: SessionThreads
    private let isLog: Bool
    private let tree: HostTree
    private var worker: Worker?

    init(_ threads: SessionThreads, _ tree: HostTree, isLog: Bool) {
      (self.threads, self.tree, self.isLog) = (threads, tree, isLog)
    }

    func run(_ job: SQLJob, done: @escaping (SQLOutcome) -> Void) {
      let finish = threads.expect(done)
      if worker == nil { worker = Worker(tree, isLog: isLog) }
      guard let worker else { return finish(.unreachable("mesh-sql cannot start another thread")) }
      worker.add { finish($0.run(job)) }
    }

    func close() { worker.take()?.add(nil) }
  }

  private let outcomes: Outcomes = Outcomes()
  private var wakeup: Wakeup?
  private var waiting: [UInt64: (SQLOutcome) -> Void] = [:]
  private var lastNumber: UInt64 = 0

  init(_ loop: Loop) throws {
    wakeup = try loop.wakeup { [unowned self] in
      for (number, outcome) in outcomes.list.withLock({ exchange(&$0, with: []) }) {
        waiting.removeValue(forKey: number)?(outcome)
      }
    }
  }

  var isIdle: Bool { waiting.isEmpty }

  func open(_ tree: HostTree, isLog: Bool) -> any SQLSession { Session(self, tree, isLog: isLog) }

  /// Any thread may call the result.
  private func expect(_ done: @escaping (SQLOutcome) -> Void) -> @Sendable (SQLOutcome) -> Void {
    lastNumber += 1
    waiting[lastNumber] = done
    return { [outcomes, bell = wakeup?.bell, number = lastNumber] outcome in
      outcomes.list.withLock { $0.append((number, outcome)) }
      bell?.ring()
    }
  }
}

private final class Worker: Sendable {
  typealias Step = @Sendable (BlockingSession) -> Void

  private let tree: HostTree
  private let isLog: Bool
  private let steps: Mutex<Deque<Step?>> = Mutex(Deque())
  private nonisolated(unsafe) let count: UnsafeMutablePointer<sem_t> = .allocate(capacity: 1)

  init?(_ tree: HostTree, isLog: Bool) {
    (self.tree, self.isLog) = (tree, isLog)
    sem_init(count, 0, 0)
    var thread = pthread_t()
    let reference = Unmanaged.passRetained(self)
    let result = pthread_create(
      &thread, nil,
      { argument in
        argument.map { Unmanaged<Worker>.fromOpaque($0).takeRetainedValue() }?.work()
        return nil
      }, reference.toOpaque())
    guard result == 0 else {
      reference.release()
      return nil
    }
    pthread_detach(thread)
  }

  deinit {
    sem_destroy(count)
    count.deallocate()
  }

  /// `nil` ends the thread.
  func add(_ step: Step?) {
    steps.withLock { $0.append(step) }
    sem_post(count)
  }

  private func work() {
    let session = BlockingSession(tree, isLog: isLog)
    while true {
      while sem_wait(count) != 0 {}
      guard let step = steps.withLock({ $0.popFirst() }) ?? nil else { return session.close() }
      step(session)
    }
  }
}
