package import Control
import Glibc

/// A Unix user. A process that started as root can act as any user and return; the programs that it starts cannot.
package struct Account: Hashable, Sendable {
  private typealias SetIDs = @convention(c) (UInt32, UInt32, UInt32) -> Int32

  /// Read before the first switch.
  package static let startedAsRoot: Bool = geteuid() == 0
  package static let root: Account = Account(user: 0, group: 0)
  package static var current: Account { Account(user: geteuid(), group: getegid()) }

  package let user: UInt32
  package let group: UInt32
  /// The number, for a user without an entry in the user database.
  package let name: String
  private let home: String

  private init(user: UInt32, group fallback: UInt32) {
    let entry = getpwuid(user)?.pointee
    self.user = user
    group = entry?.pw_gid ?? fallback
    name = entry.map { String(cString: $0.pw_name) } ?? "\(user)"
    home = entry.map { String(cString: $0.pw_dir) } ?? "/"
  }

  package init(ownerOf path: String) throws(Fault) {
    var status = stat()
    guard stat(path, &status) == 0 else { throw Fault.unreadable(path) }
    self.init(user: status.st_uid, group: status.st_gid)
  }

  package init?(named name: String) {
    guard let entry = getpwnam(name)?.pointee else { return nil }
    self.init(user: entry.pw_uid, group: entry.pw_gid)
  }

  /// Acts as this user from now on. Does nothing in a process that did not start as root.
  package func adopt() {
    guard Account.startedAsRoot, geteuid() != user else { return }
    // Swift's Glibc module does not declare the two calls that set the saved ids separately.
    let setUsers = unsafeBitCast(dlsym(nil, "setresuid"), to: SetIDs.self)
    let setGroups = unsafeBitCast(dlsym(nil, "setresgid"), to: SetIDs.self)
    let hasSwitched =
      setUsers(0, 0, 0) == 0 && initgroups(name, group) == 0 && setGroups(group, group, group) == 0
      && setUsers(user, user, 0) == 0
    guard hasSwitched else {
      // Continuing would create files and processes with the wrong owner.
      perror("cannot act as the user \(name)")
      exit(ExitCode.notPermitted.rawValue)
    }
    setenv("HOME", home, 1)
    unsetenv("XDG_CACHE_HOME")
  }

  /// Acts as this user during the call.
  package func run<Value>(_ body: () throws(Fault) -> Value) throws(Fault) -> Value {
    let previous = Account.current
    adopt()
    defer { previous.adopt() }
    return try body()
  }
}
