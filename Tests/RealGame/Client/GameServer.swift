import Glibc
import RathenaProtocol
import Synchronization

/// The hosts at which a login succeeds at present, with failover of home.
final class LoginDoors: Sendable {
  private let addresses: Mutex<[String]> = Mutex([])

  func set(_ hosts: [String]) { addresses.withLock { $0 = hosts } }
  var any: UInt32? { addresses.withLock { $0.randomElement() }.map { UInt32(bigEndian: inet_addr($0)) } }
}

/// Where clients log in, and how to split what they receive.
struct GameServer {
  let login: LinkAddress
  let packets: FrameTable
  /// Ignore the char-server's address in the login-server's answer, as a client with a DNS name for both would.
  var staysOnHost: Bool = false
  /// Chooses among the login-server's games; `nil` takes the first.
  var charPort: UInt16?
  /// Records what clients send to map-servers.
  var sentPackets: SentPackets?
  /// Replace the address of `login`, unless there are none.
  var doors: LoginDoors?
  /// For clients that name none. 0 lets the system choose.
  var sourceAddress: UInt32?
  /// After so many failed actions in a row, a player logs in again.
  var failuresBeforeLogin: Int = 8

  /// - Parameter host: an IPv4 address.
  init(host: String, port: UInt16, packets: FrameTable) {
    (login, self.packets) = (LinkAddress(ipv4: UInt32(bigEndian: inet_addr(host)), port: port), packets)
  }
}
