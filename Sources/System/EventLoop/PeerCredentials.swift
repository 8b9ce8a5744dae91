import UVShim

extension Stream {
  /// Who is on the other end of a Unix socket, as the kernel knows it.
  package func peerCredentials() throws(UVError) -> PeerCredentials {
    let descriptor = try checked(uvshim_file_descriptor(base))
    var raw = uvshim_credentials()
    try checked(uvshim_peer_credentials(descriptor, &raw))
    return PeerCredentials(process: raw.pid, user: raw.uid, group: raw.gid)
  }
}

package struct PeerCredentials: Hashable, Sendable {
  package let process: Int32
  package let user: UInt32
  package let group: UInt32

  package init(process: Int32, user: UInt32, group: UInt32) {
    self.process = process
    self.user = user
    self.group = group
  }
}
