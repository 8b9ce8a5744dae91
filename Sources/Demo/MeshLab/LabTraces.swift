import Glibc
import Synchronization

/// What the labs of this process have on the machine, so that a signal can take it away at any moment: also from a lab that
/// is still being made.
package enum LabTraces {
  struct Found {
    var processes: Set<pid_t> = []
    /// Those that go with their lab.
    var folders: Set<String> = []
  }

  /// Without it nothing is started, ended or removed. A signal takes it and never gives it back.
  static let all = Mutex(Found())

  /// From now on SIGINT, SIGTERM and SIGHUP end all processes and remove all folders of labs at once, and end this process
  /// with 128 and the number of the signal. To be called before other threads begin: they must not receive these signals.
  package static func removeOnSignal(_ say: @escaping (String) -> Void) throws(LabError) {
    var signals = sigset_t()
    sigemptyset(&signals)
    for number in [SIGINT, SIGTERM, SIGHUP] { sigaddset(&signals, number) }
    pthread_sigmask(SIG_BLOCK, &signals, nil)
    pthread_detach(
      try LabThread.start {
        var number: Int32 = 0
        var awaited = signals
        sigwait(&awaited, &number)
        say("stopping ...")
        all.withLock { found in
          // Nothing that was acknowledged is lost by that.
          for process in found.processes { kill(process, SIGKILL) }
          for process in found.processes { waitpid(process, nil, 0) }
          for folder in found.folders { LabFiles.remove(folder) }
          _exit(128 + number)
        }
      })
  }
}
