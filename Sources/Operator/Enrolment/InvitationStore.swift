package import Control
import Glibc
package import KeyStore
package import SecureChannel
import SystemPackage

/// The invitations on disk, one file each. One process at a time has the store.
package final class InvitationStore {
  /// Each costs a stranger's request one keyed hash.
  package static let limit: Int = 64

  private let folder: String
  private let lock: Int32
  package private(set) var invitations: [Invitation] = []

  /// Ends the process that has the store, and deletes the invitations that have expired or are not the operator's.
  package init(_ nodeFolder: NodeFolder, operators: [OperatorKey], now: UInt64) throws(Fault) {
    folder = nodeFolder.invitations
    try PrivateFile.makeFolder(folder)
    lock = try InvitationStore.takeLock(folder + "/.lock")
    for name in try FolderWalk.names(in: folder) where !name.hasPrefix(".") {
      let bytes = try PrivateFile.read("\(folder)/\(name)", limit: Invitation.sizeLimit) { Array($0) }
      if let invitation = try? Invitation(bytes: bytes ?? []), invitation.identifier == name, now < invitation.expiry,
        invitation.isSigned(byOneOf: operators)
      {
        invitations.append(invitation)
      } else {
        unlink("\(folder)/\(name)")
      }
    }
  }

  deinit { close(lock) }

  private static func takeLock(_ path: String) throws(Fault) -> Int32 {
    let descriptor: Int32
    do { descriptor = try FileDescriptor.creating(path, .readWrite, .noFollow).rawValue } catch {
      throw .unwritable(path, error)
    }
    let isTaken = Polling.wait(upTo: .seconds(10)) {
      var request = flock()
      request.l_type = Int16(F_WRLCK)
      if fcntl(descriptor, F_SETLK, &request) == 0 { return true }
      if fcntl(descriptor, F_GETLK, &request) == 0, request.l_type != F_UNLCK, request.l_pid > 0 {
        kill(request.l_pid, SIGTERM)
      }
      return false
    }
    guard isTaken else {
      close(descriptor)
      throw Fault(.invitationFailed, ["reason": "the process that serves earlier invitations does not end"], at: path)
    }
    return descriptor
  }

  /// Adds or replaces an invitation, durably.
  package func save(_ invitation: Invitation) throws(Fault) {
    let others = invitations.filter { $0.secret != invitation.secret }
    guard others.count < InvitationStore.limit else {
      throw Fault(.invitationFailed, ["reason": "\(others.count) invitations have not expired yet"])
    }
    try PrivateFile.replace("\(folder)/\(invitation.identifier)", with: invitation.bytes)
    invitations = others + [invitation]
  }

  package func removeAll() throws(Fault) {
    for path in invitations.map({ "\(folder)/\($0.identifier)" }) where unlink(path) != 0 {
      throw Fault.unwritable(path)
    }
    invitations = []
  }
}
