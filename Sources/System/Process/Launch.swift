import FoundationEssentials
import Glibc
import SystemPackage

/// How to start a child process, for code that may block. The event loop starts its own children through libuv.
///
/// The child begins with no signal blocked or ignored, whatever the calling thread does.
package struct Launch {
  /// Where one of the child's three standard streams leads.
  package enum Stream {
    case inherited
    case null
    /// A descriptor of this process. A standard descriptor stands for the child's stream of that number.
    case descriptor(Int32)
    /// Made with mode 0600 if it is missing. A symbolic link is refused.
    case file(String, appends: Bool)
  }

  package enum Group {
    case inherited
    /// A signal to the negative process id also reaches the child's children.
    case own
    /// The terminal's signals do not reach the child.
    case session
  }

  package struct Failure: Error {
    /// The system's text for the error.
    package let reason: String
  }

  /// POSIX_SPAWN_SETSID, which Swift's Glibc module does not declare.
  private static let newSession: Int32 = 0x80

  private let words: [String]
  package var input: Stream = .null
  package var output: Stream = .inherited
  package var errors: Stream = .inherited
  /// Entries of the form `NAME=value`.
  package var environment: [String]
  package var group: Group = .inherited
  /// The child does not inherit these descriptors.
  package var closed: Range<Int32> = 0..<0

  /// - Parameter words: the program and its arguments. A program without a slash is searched along PATH.
  package init(_ words: [String]) {
    precondition(!words.isEmpty)
    self.words = words
    environment = ProcessInfo.processInfo.environment.map { "\($0)=\($1)" }.sorted()
  }

  /// Returns the process id. The caller collects the exit status.
  package func start() throws(Failure) -> Int32 {
    var actions = posix_spawn_file_actions_t()
    posix_spawn_file_actions_init(&actions)
    defer { posix_spawn_file_actions_destroy(&actions) }
    for (stream, number) in [(input, STDIN_FILENO), (output, STDOUT_FILENO), (errors, STDERR_FILENO)] {
      Launch.connect(stream, to: number, in: &actions)
    }
    for descriptor in closed { posix_spawn_file_actions_addclose(&actions, descriptor) }

    var attributes = posix_spawnattr_t()
    posix_spawnattr_init(&attributes)
    defer { posix_spawnattr_destroy(&attributes) }
    var signals = sigset_t()
    sigemptyset(&signals)
    posix_spawnattr_setsigmask(&attributes, &signals)
    sigfillset(&signals)
    posix_spawnattr_setsigdefault(&attributes, &signals)
    let grouping: Int32 =
      switch group {
      case .inherited: 0
      case .own: POSIX_SPAWN_SETPGROUP
      case .session: Launch.newSession
      }
    posix_spawnattr_setflags(&attributes, Int16(POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF | grouping))

    let arguments: [UnsafeMutablePointer<CChar>?] = words.map { strdup($0) } + [nil]
    let variables: [UnsafeMutablePointer<CChar>?] = environment.map { strdup($0) } + [nil]
    defer { for pointer in arguments + variables { free(pointer) } }
    var child: pid_t = 0
    let result = posix_spawnp(&child, words[0], &actions, &attributes, arguments, variables)
    guard result == 0 else { throw Failure(reason: "\(Errno(rawValue: result))") }
    return child
  }

  private static func connect(_ stream: Stream, to number: Int32, in actions: inout posix_spawn_file_actions_t) {
    switch stream {
    case .inherited: break
    case .null:
      posix_spawn_file_actions_addopen(&actions, number, "/dev/null", number == STDIN_FILENO ? O_RDONLY : O_WRONLY, 0)
    case .descriptor(let descriptor): posix_spawn_file_actions_adddup2(&actions, descriptor, number)
    case .file(let path, let appends):
      let flags = O_WRONLY | O_CREAT | O_NOFOLLOW | (appends ? O_APPEND : O_TRUNC)
      posix_spawn_file_actions_addopen(&actions, number, path, flags, 0o600)
    }
  }
}
