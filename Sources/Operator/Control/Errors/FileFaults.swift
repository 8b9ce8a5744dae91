import Glibc
package import SystemPackage

extension Errno {
  /// Of this thread's last call that failed.
  package static var last: Errno { Errno(rawValue: errno) }
}

extension Fault {
  package static func unreadable(_ path: String, _ error: any Error = Errno.last) -> Fault {
    Fault(.cannotRead, ["file": path, "reason": "\(error)"], at: path)
  }

  package static func unwritable(_ path: String, _ error: any Error = Errno.last) -> Fault {
    Fault(.cannotWrite, ["file": path, "reason": "\(error)"], at: path)
  }
}
