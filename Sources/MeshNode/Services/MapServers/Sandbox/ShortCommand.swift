import Glibc

/// Runs a program that finishes at once, and collects what it prints. Blocks, so it belongs on the pool.
struct ShortCommand {
  private static let outputLimit: Int = 64 << 10
  private static let silenceLimitMilliseconds: Int32 = 10_000

  let succeeded: Bool
  /// Standard output and standard error, or why the program did not run.
  let output: String

  init(_ words: [String], environment: [String]) {
    var ends: [Int32] = [-1, -1]
    guard socketpair(AF_UNIX, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0, &ends) == 0 else {
      (succeeded, output) = (false, "cannot run \(words[0]): \(String(cString: strerror(errno)))")
      return
    }
    defer { close(ends[0]) }
    var child: pid_t = 0
    let error = ShortCommand.spawn(&child, words, environment, output: ends[1])
    close(ends[1])
    guard error == 0 else {
      (succeeded, output) = (false, "cannot run \(words[0]): \(String(cString: strerror(error)))")
      return
    }
    let (bytes, isComplete) = ShortCommand.readAll(ends[0])
    if !isComplete { kill(child, SIGKILL) }
    var status: Int32 = -1
    while waitpid(child, &status, 0) < 0, errno == EINTR {}
    succeeded = status == 0
    let signal = status & 0x7f
    output = signal == 0 ? String(decoding: bytes, as: UTF8.self) : "\(words[0]) was ended by signal \(signal)"
  }

  private static func spawn(_ child: inout pid_t, _ words: [String], _ environment: [String], output: Int32) -> Int32 {
    var actions = posix_spawn_file_actions_t()
    posix_spawn_file_actions_init(&actions)
    defer { posix_spawn_file_actions_destroy(&actions) }
    posix_spawn_file_actions_addopen(&actions, STDIN_FILENO, "/dev/null", O_RDONLY, 0)
    for target in [STDOUT_FILENO, STDERR_FILENO] { posix_spawn_file_actions_adddup2(&actions, output, target) }
    let arguments: [UnsafeMutablePointer<CChar>?] = words.map { strdup($0) } + [nil]
    let variables: [UnsafeMutablePointer<CChar>?] = environment.map { strdup($0) } + [nil]
    defer { for pointer in arguments + variables { free(pointer) } }
    return posix_spawn(&child, words[0], &actions, nil, arguments, variables)
  }

  private static func readAll(_ descriptor: Int32) -> (bytes: [UInt8], isComplete: Bool) {
    var bytes: [UInt8] = []
    var buffer = [UInt8](repeating: 0, count: 4_096)
    while bytes.count < outputLimit {
      var entry = pollfd(fd: descriptor, events: Int16(POLLIN), revents: 0)
      let ready = poll(&entry, 1, silenceLimitMilliseconds)
      let count = ready > 0 ? read(descriptor, &buffer, buffer.count) : -1
      if count == 0 { return (bytes, true) }
      if count > 0 { bytes += buffer.prefix(count) } else if ready == 0 || errno != EINTR { break }
    }
    return (bytes, false)
  }
}
