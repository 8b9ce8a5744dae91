package import Control
import Glibc
import KeyStore

/// Where one of rAthena's servers listens.
///
/// They all set `SO_REUSEPORT`. So two of one user can have the same port, and then each gets some of the connections.
package struct ServerPort {
  private static let stock: [String: (port: UInt16, dialect: ConfigurationDialect)] = [
    "login": (LoginServerSettings.stockPort, .plain), "char": (TreeCheck.stockPort, .char),
    "map": (PlayerRoute.stockPort, .map), "web": (8_888, .plain),
  ]

  /// `login`, `char`, `map` or `web`.
  package let server: String
  package let number: UInt16
  /// 0 stands for all addresses.
  private let address: UInt32

  /// Nil if the tree has no configuration for that server.
  package init?(_ server: String, of root: String) throws(Fault) {
    let file = "conf/\(server)_athena.conf"
    guard let stock = ServerPort.stock[server], PrivateFile.exists("\(root)/\(file)") else { return nil }
    let settings = try ServerConfiguration(file, of: root, dialect: stock.dialect)
    (self.server, number) = (server, settings[server + "_port"]?.port ?? stock.port)
    address = settings["bind_ip"].flatMap { Reachability.address(of: $0.value) } ?? 0
  }

  package var isTaken: Bool { ServerPort.isTaken(number, at: address) }

  package var advice: String {
    let files = ["login": ["login", "char"], "char": ["char", "map"]][server] ?? [server]
    return "Set another \(server)_port in \(files.map { "conf/import/\($0)_conf.txt" }.joined(separator: " and "))."
      + (server == "login" ? " To use the other login-server instead, run `setup` with --shared-login." : "")
  }

  /// On the mesh, a char port is used at two addresses.
  package func overlaps(_ other: ServerPort) -> Bool {
    number == other.number
      && (address == other.address || [self, other].contains { $0.address == 0 || $0.server == "char" })
  }

  /// Whether a program listens on that TCP port. It notices nothing of the test.
  package static func isTaken(_ number: UInt16, at address: UInt32 = 0) -> Bool {
    let probe = socket(AF_INET, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
    defer { close(probe) }
    var (place, isOn): (sockaddr_in, Int32) = (sockaddr_in(), 1)
    // Closed connections do not count.
    setsockopt(probe, SOL_SOCKET, SO_REUSEADDR, &isOn, socklen_t(MemoryLayout<Int32>.size))
    place.sin_family = sa_family_t(AF_INET)
    (place.sin_port, place.sin_addr.s_addr) = (number.bigEndian, address.bigEndian)
    return withUnsafePointer(to: &place) {
      $0.withMemoryRebound(to: sockaddr.self, capacity: 1) {
        bind(probe, $0, socklen_t(MemoryLayout<sockaddr_in>.size)) != 0 && errno == EADDRINUSE
      }
    }
  }
}
