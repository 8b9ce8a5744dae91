import Control
import Glibc

/// Runs a program without a shell, and waits for it.
enum ChildProcess {
  enum Outcome {
    case exited(Int32, output: String)
    case failed(String)
  }

  /// More files than the dashboard's limits let it open.
  private static let descriptorLimit: Int32 = 512

  /// - Parameter keepsOutput: returns the start of the standard output. For programs that write only a few bytes.
  static func run(_ words: [String], input: [UInt8], keepsOutput: Bool, within time: Duration) -> Outcome {
    var ends: [Int32] = [-1, -1]
    guard socketpair(AF_UNIX, Int32(SOCK_STREAM.rawValue), 0, &ends) == 0 else {
      return .failed("cannot be started: \(systemError())")
    }
    defer { close(ends[0]) }
    var child: pid_t = 0
    let result = spawn(&child, words, channel: ends[1], keepsOutput: keepsOutput)
    close(ends[1])
    guard result == 0 else { return .failed("cannot be started: \(systemError(result))") }

    let deadline = ContinuousClock.now + time
    var unsent = input[...]
    var status: Int32 = 0
    while waitpid(child, &status, WNOHANG) == 0 {
      guard ContinuousClock.now < deadline else {
        kill(-child, SIGKILL)
        waitpid(child, &status, 0)
        return .failed("did not finish within \(time.shown)")
      }
      let sent = unsent.withUnsafeBytes { send(ends[0], $0.baseAddress, $0.count, Int32(MSG_DONTWAIT | MSG_NOSIGNAL)) }
      unsent = unsent.dropFirst(max(0, sent))
      if unsent.isEmpty { shutdown(ends[0], Int32(SHUT_WR)) }
      pause(seconds: 0.01)
    }
    guard status & 0x7f == 0 else { return .failed("was ended by signal \(status & 0x7f)") }
    let output = String(unsafeUninitializedCapacity: 64) {
      max(0, recv(ends[0], $0.baseAddress, 64, Int32(MSG_DONTWAIT)))
    }
    return .exited(status >> 8 & 0xff, output: output)
  }

  private static func spawn(_ child: inout pid_t, _ words: [String], channel: Int32, keepsOutput: Bool) -> Int32 {
    var actions = posix_spawn_file_actions_t()
    posix_spawn_file_actions_init(&actions)
    defer { posix_spawn_file_actions_destroy(&actions) }
    posix_spawn_file_actions_adddup2(&actions, channel, STDIN_FILENO)
    posix_spawn_file_actions_adddup2(&actions, keepsOutput ? channel : STDERR_FILENO, STDOUT_FILENO)
    // A hook must not inherit the listening sockets or the channel of another hook.
    for descriptor in 3..<descriptorLimit { posix_spawn_file_actions_addclose(&actions, descriptor) }

    var attributes = posix_spawnattr_t()
    posix_spawnattr_init(&attributes)
    defer { posix_spawnattr_destroy(&attributes) }
    var signals = sigset_t()
    sigemptyset(&signals)
    posix_spawnattr_setsigmask(&attributes, &signals)
    sigfillset(&signals)
    posix_spawnattr_setsigdefault(&attributes, &signals)
    // A group of its own, so that a timeout also ends the program's children.
    posix_spawnattr_setflags(&attributes, Int16(POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF | POSIX_SPAWN_SETPGROUP))

    let arguments = words.map { strdup($0) } + [nil]
    defer { for argument in arguments { free(argument) } }
    return posix_spawnp(&child, words[0], &actions, &attributes, arguments, environ)
  }
}
