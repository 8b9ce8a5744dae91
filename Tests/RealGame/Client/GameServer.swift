import Glibc
import RathenaProtocol

/// Where clients log in, and how to split what they receive.
struct GameServer {
  let login: LinkAddress
  let packets: FrameTable
  /// Ignore the char-server's address in the login-server's answer, as a client with a DNS name for both would.
  var staysOnHost: Bool = false
  /// Records what clients send to map-servers.
  var sentPackets: SentPackets?

  /// - Parameter host: an IPv4 address.
  init(host: String, port: UInt16, packets: FrameTable) {
    (login, self.packets) = (LinkAddress(ipv4: UInt32(bigEndian: inet_addr(host)), port: port), packets)
  }
}
