package import Glibc
import Synchronization
import SystemPackage

/// Runs `body` on a thread of its own and waits for it without blocking the cooperative pool.
package func onOwnThread(_ body: @escaping @Sendable () throws -> Void) async throws {
  try await withCheckedThrowingContinuation { (continuation: CheckedContinuation<Void, any Error>) in
    do {
      pthread_detach(try LabThread.start { continuation.resume(with: Result { try body() }) })
    } catch {
      continuation.resume(throwing: error)
    }
  }
}

package enum LabThread {
  private final class Work {
    let body: () -> Void
    init(_ body: @escaping () -> Void) { self.body = body }
  }

  /// Whoever starts a thread joins or detaches it. What `body` holds belongs to it until then.
  package static func start(_ body: @escaping () -> Void) throws(LabError) -> pthread_t {
    let work = Unmanaged.passRetained(Work(body))
    var thread = pthread_t()
    let result = pthread_create(
      &thread, nil,
      { argument in
        guard let argument else { return nil }
        Unmanaged<Work>.fromOpaque(argument).takeRetainedValue().body()
        return nil
      }, work.toOpaque())
    guard result == 0 else {
      work.release()
      throw LabError("no thread: \(Errno(rawValue: result))")
    }
    return thread
  }
}

/// Blocking work beside the caller's own. The caller must leave alone what `body` uses until `finish` returns.
package final class LabJob<Value> {
  private final class Outcome {
    let isDone: Atomic<Bool> = Atomic(false)
    var result: Result<Value, any Error>?
  }

  private let outcome: Outcome = Outcome()
  private var thread: pthread_t?

  package init(_ body: @escaping () throws -> Value) throws(LabError) {
    thread = try LabThread.start { [outcome] in
      outcome.result = Result(catching: body)
      outcome.isDone.store(true, ordering: .releasing)
    }
  }

  deinit { join() }

  package var isDone: Bool { outcome.isDone.load(ordering: .acquiring) }

  package func finish() throws -> Value {
    join()
    guard let result = outcome.result else { preconditionFailure("the thread ended without a result") }
    return try result.get()
  }

  private func join() {
    if let thread { pthread_join(thread, nil) }
    thread = nil
  }
}
