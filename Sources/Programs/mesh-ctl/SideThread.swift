import Glibc

/// Computes a value on another thread. The work must share no mutable state with its caller.
final class SideThread<Value, Failure: Error> {
  private let work: () throws(Failure) -> Value
  private var thread: pthread_t?
  /// Nothing else touches it until the thread has ended.
  private var result: Result<Value, Failure>?

  init(_ work: @escaping () throws(Failure) -> Value) {
    self.work = work
    thread = ThreadBody { [self] in result = Result(catching: work) }.start()
  }

  /// Waits for the thread. If the system had none to spare, the work is done now.
  func value() throws(Failure) -> Value {
    if let running = thread.take() { pthread_join(running, nil) }
    if let result { return try result.get() }
    return try work()
  }
}

/// A C function cannot be generic.
private final class ThreadBody {
  private let run: () -> Void

  init(_ run: @escaping () -> Void) { self.run = run }

  func start() -> pthread_t? {
    // Signals must reach the main thread, which holds them back while it publishes.
    var (all, before, started) = (sigset_t(), sigset_t(), pthread_t())
    sigfillset(&all)
    pthread_sigmask(SIG_BLOCK, &all, &before)
    defer { pthread_sigmask(SIG_SETMASK, &before, nil) }
    let status = pthread_create(
      &started, nil,
      { argument in
        argument.map { Unmanaged<ThreadBody>.fromOpaque($0).takeRetainedValue() }?.run()
        return nil
      }, Unmanaged.passRetained(self).toOpaque())
    return status == 0 ? started : nil
  }
}
