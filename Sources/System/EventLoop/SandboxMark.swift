import Glibc
import UVShim

extension PeerCredentials {
  /// Whether the peer runs under `mesh-sandbox`, for kernels that cannot stop such a process from connecting. Also true
  /// for a process of this user that has already exited, since it may have passed its connection on.
  ///
  /// `mesh-sandbox` sets the hard limit on file locks to 0. Linux ignores that limit, children inherit it, and they cannot
  /// raise it.
  package var mayBeSandboxed: Bool {
    // Process 0 is in another PID namespace, which a sandboxed process cannot create.
    guard user == geteuid(), process > 0, uvshim_forbids_file_locks(0) == 0 else { return false }
    return [1, -ESRCH].contains(uvshim_forbids_file_locks(process))
  }
}
