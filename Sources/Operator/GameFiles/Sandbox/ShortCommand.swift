import Control
import Glibc
import ProcessLaunch
import SystemPackage

/// Runs a program that finishes at once, and collects what it prints. Blocks, so a node runs it on the pool.
package struct ShortCommand {
  private static let outputLimit: Int = 64 << 10
  private static let silenceLimitMilliseconds: Int32 = 10_000

  package let succeeded: Bool
  /// Standard output and standard error, or why the program did not run.
  package let output: String

  package init(_ words: [String], environment: [String]) {
    var ends: [Int32] = [-1, -1]
    guard socketpair(AF_UNIX, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0, &ends) == 0 else {
      (succeeded, output) = (false, "cannot run \(words[0]): \(Errno.last)")
      return
    }
    defer { close(ends[0]) }
    var launch = Launch(words)
    (launch.output, launch.errors, launch.environment) = (.descriptor(ends[1]), .descriptor(ends[1]), environment)
    let child: pid_t
    do throws(Launch.Failure) {
      defer { close(ends[1]) }
      child = try launch.start()
    } catch {
      (succeeded, output) = (false, "cannot run \(words[0]): \(error.reason)")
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
