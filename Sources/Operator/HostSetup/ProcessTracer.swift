import Glibc

/// Holds the main thread of another process before its system calls; see ptrace(2). It changes nothing in that process,
/// which runs on freely if this one is killed.
final class ProcessTracer {
  struct Call {
    #if arch(x86_64)
      /// select, pselect6, epoll_wait and epoll_pwait.
      private static let waits: Set<UInt64> = [23, 270, 232, 281]
      /// `orig_rax` and `rdi`.
      fileprivate static let registers: (number: Int, firstArgument: Int) = (15, 14)
    #else
      /// pselect6 and epoll_pwait, as all newer architectures number them.
      private static let waits: Set<UInt64> = [72, 22]
      /// ARM64's `x8` and `x0`.
      fileprivate static let registers: (number: Int, firstArgument: Int) = (8, 0)
    #endif

    fileprivate let number: UInt64
    let firstArgument: UInt64

    /// A turn of rAthena's main loop begins with such a call. Its database library waits with others.
    var beginsTurn: Bool { Call.waits.contains(number) }
  }

  private enum Request: Int32 {
    case detach = 17
    case resume = 24
    case readRegisters = 0x4204
    case seize = 0x4206
    case interrupt = 0x4207
  }

  private let process: Int32
  /// The signal that the held process is about to get, or 0. Nil while it runs.
  private var heldSignal: Int?
  private var isAttached: Bool = true
  /// The process is held before and after each call. Only Linux 5.3 and later could tell which of the two it is.
  private var isInCall: Bool = false

  /// Nil if the system forbids it, or a debugger has the process.
  init?(_ process: Int32) {
    self.process = process
    let marksCalls: Int = 1  // PTRACE_O_TRACESYSGOOD
    guard send(.seize, data: marksCalls) else { return nil }
    send(.interrupt)
  }

  /// Lets the process run up to its next system call. Nil if it has ended, or at the deadline.
  func nextCall(before deadline: ContinuousClock.Instant) -> Call? {
    while .now < deadline {
      if let signal = heldSignal.take() { send(.resume, data: signal) }
      guard awaitHold(before: deadline) else { return nil }
      if isInCall { return heldCall() }
    }
    return nil
  }

  private func heldCall() -> Call? {
    let generalRegisters: Int = 1  // NT_PRSTATUS
    var values: [UInt64] = Array(repeating: 0, count: 16)
    let isRead: Bool = values.withUnsafeMutableBytes { bytes in
      var place: iovec = iovec(iov_base: bytes.baseAddress, iov_len: bytes.count)
      return withUnsafeMutablePointer(to: &place) {
        send(.readRegisters, address: generalRegisters, data: Int(bitPattern: $0))
      }
    }
    return isRead
      ? Call(number: values[Call.registers.number], firstArgument: values[Call.registers.firstArgument]) : nil
  }

  func detach() {
    // Only a held process can be released.
    if heldSignal == nil, isAttached, send(.interrupt) { _ = awaitHold(before: .now + .seconds(60)) }
    if let signal = heldSignal.take() { send(.detach, data: signal) }
    isAttached = false
  }

  private func awaitHold(before deadline: ContinuousClock.Instant) -> Bool {
    var (status, pause): (Int32, UInt32) = (0, 20)
    while isAttached, .now < deadline {
      let result: Int32 = waitpid(process, &status, WNOHANG)
      if result > 0, status & 0xff == 0x7f {
        // Higher values stand for a system call, or for the tracer's own interruption.
        heldSignal = status >> 8 < 0x80 ? Int(status >> 8) : 0
        isInCall = !isInCall && status >> 8 == SIGTRAP | 0x80
        return true
      }
      isAttached = result == 0
      usleep(pause)
      pause = min(2 * pause, 10_000)
    }
    return false
  }

  @discardableResult
  private func send(_ request: Request, address: Int = 0, data: Int = 0) -> Bool {
    // Swift does not import a function with variable arguments.
    let ptrace = unsafeBitCast(dlsym(nil, "ptrace"), to: (@convention(c) (Int32, Int32, Int, Int) -> Int).self)
    return ptrace(request.rawValue, process, address, data) >= 0
  }
}
