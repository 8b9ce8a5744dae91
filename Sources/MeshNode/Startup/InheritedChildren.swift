import Glibc
import NodeRuntime

/// The child processes that a node has from before it restarted with `execv`. The new event loop does not know them,
/// so they would stay zombies. The restart cannot wait for them, because `mesh-home` may take a minute to end.
package enum InheritedChildren {
  /// The children of this thread. Call it on the main thread, before the node starts any process.
  package static func list() -> [Int32] {
    let text: String = ProcFile.text("/proc/thread-self/children") ?? ""
    return text.split(separator: " ").compactMap { Int32($0) }
  }

  /// Waits for the child's end in the background. Returns false if no thread can be started.
  package static func reap(_ child: Int32) -> Bool {
    var thread = pthread_t()
    let result: Int32 = pthread_create(
      &thread, nil,
      { argument in
        while waitpid(Int32(Int(bitPattern: argument)), nil, 0) < 0, errno == EINTR {}
        return nil
      }, UnsafeMutableRawPointer(bitPattern: Int(child)))
    guard result == 0 else { return false }
    pthread_detach(thread)
    return true
  }
}
