import Control
import Glibc
import ProcessLaunch
import SystemPackage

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
      return .failed("cannot be started: \(Errno.last)")
    }
    defer { close(ends[0]) }
    var launch = Launch(words)
    (launch.input, launch.output) = (.descriptor(ends[1]), .descriptor(keepsOutput ? ends[1] : STDERR_FILENO))
    // A hook must not inherit the listening sockets or the channel of another hook. A timeout also ends its children.
    (launch.closed, launch.group) = (3..<descriptorLimit, .own)
    let child: pid_t
    do throws(Launch.Failure) {
      defer { close(ends[1]) }
      child = try launch.start()
    } catch {
      return .failed("cannot be started: \(error.reason)")
    }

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
      usleep(10_000)
    }
    guard status & 0x7f == 0 else { return .failed("was ended by signal \(status & 0x7f)") }
    let output = String(unsafeUninitializedCapacity: 64) {
      max(0, recv(ends[0], $0.baseAddress, 64, Int32(MSG_DONTWAIT)))
    }
    return .exited(status >> 8 & 0xff, output: output)
  }
}
