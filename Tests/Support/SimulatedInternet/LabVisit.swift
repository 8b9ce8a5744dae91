import Glibc
package import MeshLab

/// Puts the calling thread into a network namespace. What the thread opens or starts meanwhile stays there.
package struct LabVisit {
  private typealias SetNamespace = @convention(c) (Int32, Int32) -> Int32

  private let origin: Int32

  package init(_ namespace: LabNamespace) throws(LabError) {
    origin = open("/proc/thread-self/ns/net", O_RDONLY | O_CLOEXEC)
    let target = open("/run/netns/" + namespace.name, O_RDONLY | O_CLOEXEC)
    defer { close(target) }
    guard origin >= 0, LabVisit.enter(target) else {
      defer { close(origin) }
      throw LabError("cannot enter the namespace \(namespace.name): \(String(cString: strerror(errno)))")
    }
  }

  /// Once, on the same thread.
  package func end() {
    let hasReturned = LabVisit.enter(origin)
    precondition(hasReturned, "a thread cannot return to its namespace")
    close(origin)
  }

  /// Swift's Glibc does not declare `setns`.
  private static func enter(_ descriptor: Int32) -> Bool {
    dlsym(nil, "setns").map { unsafeBitCast($0, to: SetNamespace.self)(descriptor, 0) == 0 } ?? false
  }
}
