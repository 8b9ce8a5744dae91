import Control
import Glibc

/// Ends the process at Ctrl-C with an error that says how far a deploy has come.
enum Interruption {
  private static let signals: [Int32] = [SIGINT, SIGTERM, SIGHUP]
  /// Written before the handler is set, and never freed. A handler cannot format text.
  nonisolated(unsafe) private static var message: UnsafeMutablePointer<CChar>?

  static func report(_ state: String, _ console: Console) {
    message = strdup(FaultScreen.text(Fault(.deployInterrupted, ["state": state]), for: console.errorTerminal))
    for number in signals {
      signal(number) { _ in
        if let message = Interruption.message { _ = write(STDERR_FILENO, message, strlen(message)) }
        _exit(ExitCode.interrupted.rawValue)
      }
    }
  }

  /// The prompt for a passphrase handles signals itself.
  static func stopReporting() { for number in signals { signal(number, SIG_DFL) } }
}
