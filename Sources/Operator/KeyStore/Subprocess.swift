package import Control
import Glibc
import ProcessLaunch
import SystemPackage

/// A child process for code that may block. It keeps running when this object is released.
package final class Subprocess {
  package enum Output {
    case inherited
    /// Both streams go to this process's standard error.
    case standardError
    /// Both streams are appended to a file.
    case log(String)
    /// Standard output goes to this descriptor.
    case descriptor(Int32)
  }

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
    var launch = Launch(directory == "." ? words : ["/usr/bin/env", "-C", directory] + words)
    launch.input = input.map(Launch.Stream.descriptor) ?? .null
    switch output {
    case .inherited: log = nil
    case .standardError:
      log = nil
      launch.output = .descriptor(STDERR_FILENO)
    case .descriptor(let descriptor):
      log = nil
      launch.output = .descriptor(descriptor)
    case .log(let path):
      log = path
      (launch.output, launch.errors) = (.file(path, appends: true), .descriptor(STDOUT_FILENO))
    }
    launch.group = isDetached ? .session : .inherited
    // MariaDB would report its own state to the node's systemd unit.
    launch.environment.removeAll { $0.hasPrefix("NOTIFY_SOCKET=") }
    do throws(Launch.Failure) {
      identifier = try launch.start()
    } catch {
      throw Fault(.programFailed, ["program": name, "reason": "cannot be started: \(error.reason)"], at: log)
    }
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
    let tail = try? FileDescriptor.reading(path, .noFollow) { file in
      try file.bytes(upTo: 4_096, at: max(0, Int(try file.seek(offset: 0, from: .end)) - 4_096))
    }
    return (tail ?? []).split { $0 == 0x0a || $0 == 0x0d }.suffix(8).map {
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
