package import Control
import Glibc

/// A child process for code that may block. It keeps running when this object is released.
package final class Subprocess {
  package enum Output {
    case inherited
    /// Both streams go to this process's standard error.
    case standardError
    /// Both streams are appended to a file.
    case log(String)
  }

  /// POSIX_SPAWN_SETSID, which Swift's Glibc module does not declare.
  private static let newSession: Int32 = 0x80

  package let identifier: Int32
  private let name: String
  private let log: String?
  private var collected: Int32?

  /// - Parameters:
  ///   - words: the program, searched along PATH, and its arguments.
  ///   - input: a descriptor for standard input; `nil`: /dev/null.
  ///   - isDetached: in a session of its own, which the terminal's signals do not reach.
  package init(
    _ words: [String], in directory: String = ".", input: Int32? = nil, output: Output, isDetached: Bool = false
  ) throws(Fault) {
    name = String(PrivateFile.name(of: words[0]))
    var actions = posix_spawn_file_actions_t()
    posix_spawn_file_actions_init(&actions)
    defer { posix_spawn_file_actions_destroy(&actions) }
    if let input {
      posix_spawn_file_actions_adddup2(&actions, input, STDIN_FILENO)
    } else {
      posix_spawn_file_actions_addopen(&actions, STDIN_FILENO, "/dev/null", O_RDONLY, 0)
    }
    switch output {
    case .inherited: log = nil
    case .standardError:
      log = nil
      posix_spawn_file_actions_adddup2(&actions, STDERR_FILENO, STDOUT_FILENO)
    case .log(let path):
      log = path
      posix_spawn_file_actions_addopen(&actions, STDOUT_FILENO, path, O_WRONLY | O_CREAT | O_APPEND | O_NOFOLLOW, 0o600)
      posix_spawn_file_actions_adddup2(&actions, STDOUT_FILENO, STDERR_FILENO)
    }
    var attributes = posix_spawnattr_t()
    posix_spawnattr_init(&attributes)
    defer { posix_spawnattr_destroy(&attributes) }
    var (none, all) = (sigset_t(), sigset_t())
    sigemptyset(&none)
    sigfillset(&all)
    posix_spawnattr_setsigmask(&attributes, &none)
    posix_spawnattr_setsigdefault(&attributes, &all)
    let flags = POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF | (isDetached ? Subprocess.newSession : 0)
    posix_spawnattr_setflags(&attributes, Int16(flags))
    let command = directory == "." ? words : ["/usr/bin/env", "-C", directory] + words
    var pointers: [UnsafeMutablePointer<CChar>?] = command.map { strdup($0) } + [nil]
    defer { for pointer in pointers { free(pointer) } }
    // MariaDB would report its own state to the node's systemd unit.
    let variables = sequence(first: environ) { $0 + 1 }.lazy.map(\.pointee).prefix { $0 != nil }
    var environment =
      Array(variables.filter { $0.map { !String(cString: $0).hasPrefix("NOTIFY_SOCKET=") } == true }) + [nil]
    var child: pid_t = 0
    let result = posix_spawnp(&child, command[0], &actions, &attributes, &pointers, &environment)
    guard result == 0 else {
      let reason = "cannot be started: \(String(cString: strerror(result)))"
      throw Fault(.programFailed, ["program": name, "reason": reason], at: log)
    }
    identifier = child
  }

  /// The exit code, or 128 plus the signal; `nil` while the process runs.
  package var status: Int32? {
    var raw: Int32 = 0
    if collected == nil, waitpid(identifier, &raw, WNOHANG) == identifier {
      collected = raw & 0x7f == 0 ? raw >> 8 & 0xff : 128 + raw & 0x7f
    }
    return collected
  }

  /// Sends SIGTERM, and SIGKILL if the process has not ended in time.
  package func stop(within limit: Duration) {
    for signal in [SIGTERM, SIGKILL] where status == nil {
      kill(identifier, signal)
      _ = Polling.wait(upTo: limit) { status != nil }
    }
  }

  /// Waits for a successful end.
  package func finish(within limit: Duration) throws(Fault) {
    guard Polling.wait(upTo: limit, until: { status != nil }) else {
      stop(within: .seconds(5))
      throw failure("did not finish within \(limit.shown)")
    }
    guard status == 0 else { throw failure() }
  }

  /// A fault with the end of the log.
  package func failure(_ reason: String? = nil) -> Fault {
    let reason = reason ?? "has ended with status \(status ?? 0)"
    return Fault(.programFailed, ["program": name, "reason": reason], at: log, evidence: log.map(lastLines) ?? [])
  }

  private func lastLines(of path: String) -> [String] {
    let descriptor = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW)
    guard descriptor >= 0 else { return [] }
    defer { close(descriptor) }
    var bytes = [UInt8](repeating: 0, count: 4_096)
    let count = pread(descriptor, &bytes, bytes.count, max(0, lseek(descriptor, 0, SEEK_END) - bytes.count))
    return bytes.prefix(max(0, count)).split { $0 == 0x0a || $0 == 0x0d }.suffix(8).map {
      String(decoding: $0, as: UTF8.self).printable(limit: 240)
    }
  }
}

package enum Polling {
  /// Returns whether the condition was met in time.
  package static func wait(upTo limit: Duration, every pause: Duration = .milliseconds(50), until isMet: () -> Bool)
    -> Bool
  {
    let end = ContinuousClock.now + limit
    while !isMet() {
      guard ContinuousClock.now < end else { return false }
      usleep(UInt32(pause / .microseconds(1)))
    }
    return true
  }
}
