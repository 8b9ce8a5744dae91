package import Control
import Glibc

/// The queue between the thread that reads and the one that writes to the database. Who reads never waits: the lock is
/// held for as long as it takes to move a line.
package final class WaitingLines: @unchecked Sendable {
  private let lock = UnsafeMutablePointer<pthread_mutex_t>.allocate(capacity: 1)
  private let changed = UnsafeMutablePointer<pthread_cond_t>.allocate(capacity: 1)
  private var queue = SummaryQueue()
  private var unreadable: UInt64 = 0
  private var isOver = false
  /// Whether the writer has written everything, once it has ended.
  private var outcome: Bool?

  package struct Counters: Hashable, Sendable {
    package var queue: SummaryQueue.Counters
    package var waiting: Int
    /// Lines that are none of ours.
    package var unreadable: UInt64
  }

  package init() {
    pthread_mutex_init(lock, nil)
    var attributes = pthread_condattr_t()
    pthread_condattr_init(&attributes)
    // The wall clock may be set while somebody waits.
    pthread_condattr_setclock(&attributes, CLOCK_MONOTONIC)
    pthread_cond_init(changed, &attributes)
    pthread_condattr_destroy(&attributes)
  }

  deinit {
    pthread_cond_destroy(changed)
    pthread_mutex_destroy(lock)
    changed.deallocate()
    lock.deallocate()
  }

  private func withLock<Value>(_ body: () -> Value) -> Value {
    pthread_mutex_lock(lock)
    defer { pthread_mutex_unlock(lock) }
    return body()
  }

  /// Until `condition` holds or the moment has come; the lock is held.
  private func wait(until moment: Moment, for condition: () -> Bool) {
    var time = moment.timespec
    while !condition() {
      guard pthread_cond_timedwait(changed, lock, &time) != ETIMEDOUT else { return }
    }
  }

  package var counters: Counters {
    withLock { Counters(queue: queue.counters, waiting: queue.count, unreadable: unreadable) }
  }

  // MARK: Who reads

  package func put(_ line: SummaryLine) {
    withLock { queue.put(line) }
    pthread_cond_broadcast(changed)
  }

  package func noteUnreadable() { withLock { unreadable &+= 1 } }

  /// No more comes.
  package func end() {
    withLock { isOver = true }
    pthread_cond_broadcast(changed)
  }

  /// True when everything is written by then.
  package func waitForWriter(until moment: Moment) -> Bool {
    withLock {
      wait(until: moment) { outcome != nil }
      return outcome ?? false
    }
  }

  // MARK: Who writes

  package var hasEnded: Bool { withLock { isOver } }

  /// Waits for something to write; empty when the moment has come, or when no more comes.
  package func take(atMost limit: Int, until moment: Moment) -> [SummaryLine] {
    withLock {
      wait(until: moment) { queue.count > 0 || isOver }
      return queue.take(atMost: limit)
    }
  }

  package func putBack(_ lines: [SummaryLine]) { withLock { queue.putBack(lines) } }

  /// Waits for better times, but no longer than there is somebody to wait for.
  package func pause(until moment: Moment) { withLock { wait(until: moment) { isOver } } }

  package func writerEnded(isComplete: Bool) {
    withLock { outcome = isComplete }
    pthread_cond_broadcast(changed)
  }
}

/// A moment of the clock that is never set, in nanoseconds.
package struct Moment: Comparable, Sendable {
  package var nanoseconds: UInt64

  package init(nanoseconds: UInt64) { self.nanoseconds = nanoseconds }

  package static var now: Moment {
    var time = Glibc.timespec()
    clock_gettime(CLOCK_MONOTONIC, &time)
    return Moment(nanoseconds: UInt64(time.tv_sec) &* 1_000_000_000 &+ UInt64(time.tv_nsec))
  }

  package func after(seconds: Double) -> Moment { Moment(nanoseconds: nanoseconds &+ UInt64(seconds * 1e9)) }

  package func seconds(since earlier: Moment) -> Double {
    Double(nanoseconds - min(nanoseconds, earlier.nanoseconds)) / 1e9
  }

  package static func < (left: Moment, right: Moment) -> Bool { left.nanoseconds < right.nanoseconds }

  fileprivate var timespec: timespec {
    Glibc.timespec(tv_sec: Int(nanoseconds / 1_000_000_000), tv_nsec: Int(nanoseconds % 1_000_000_000))
  }
}
