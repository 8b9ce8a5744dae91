package import Configuration
package import Control
import Database
import Glibc
import KeyStore
import RathenaTree
package import Wire

/// What a home host must know of the operator's tree. Reading it blocks.
package struct HomeGame: Sendable {
  /// Where this host's door listens instead of the server.
  package let login: Endpoint
  /// Nil without a web-server.
  package let web: Endpoint?
  package let charServer: Endpoint
  /// Quoted, with their databases.
  let (accounts, variables, mail, attachments): (String, String, String, String)
  let characterDatabase: String

  /// - Parameter ports: nil skips the check that the tree uses the replicated database.
  package init(root: String, ports: HomePorts?) throws(Fault) {
    let databases = try GameDatabase.all(of: root)
    func database(of prefix: String) throws(Fault) -> String {
      guard let server = databases.first(where: { $0.users.contains(prefix) })?.server,
        server.port == ports?.database ?? server.port
      else {
        let reason =
          "\(prefix)_port in \(root)/conf does not name the replicated database; repeat `mesh-ctl home enable`"
        throw Fault(.failoverBlocked, ["reason": reason])
      }
      return Quoting.sqlName(server.database)
    }
    func settings(_ server: String) throws(Fault) -> ServerConfiguration {
      try ServerConfiguration("conf/\(server)_athena.conf", of: root, dialect: .plain)
    }
    func publicPort(_ settings: ServerConfiguration, _ key: String, usual: UInt16) -> Endpoint {
      Endpoint(
        ipv4: settings["bind_ip"].flatMap { HomeGame.ownAddress(named: $0.value) } ?? INADDR_ANY,
        port: settings[key].map { UInt16(truncatingIfNeeded: strtol($0.value, nil, 10)) } ?? usual)
    }
    let (inter, loginSettings, game) = try (settings("inter"), settings("login"), database(of: "char_server"))
    func table(_ key: String, _ usual: String) -> String { game + "." + Quoting.sqlName(inter[key]?.value ?? usual) }
    let accountTable = (loginSettings["login_server_account_db"] ?? inter["login_server_account_db"])?.value ?? "login"
    accounts = try database(of: "login_server") + "." + Quoting.sqlName(accountTable)
    characterDatabase = game
    (variables, mail) = (table("char_reg_num_table", "char_reg_num"), table("mail_db", "mail"))
    attachments = table("mail_attachment_db", "mail_attachments")
    login = publicPort(loginSettings, "login_port", usual: 6_900)
    let hasWeb = ["web-server", "conf/web_athena.conf"].allSatisfy { PrivateFile.exists("\(root)/\($0)") }
    web = hasWeb ? publicPort(try settings("web"), "web_port", usual: 8_888) : nil
    let char = try CharServerSettings(of: root)
    let bound = char.boundAddress.map { Endpoint(ipv4: $0, port: char.port) }
    charServer = bound.flatMap { $0.reach == .loopback ? $0 : nil } ?? Endpoint(ipv4: INADDR_LOOPBACK, port: char.port)
  }

  /// Nil unless this host has that address. All three share the tree, whose `bind_ip` may name only one of them.
  private static func ownAddress(named name: String) -> UInt32? {
    var (hints, list): (addrinfo, UnsafeMutablePointer<addrinfo>?) = (addrinfo(), nil)
    hints.ai_family = AF_INET
    guard getaddrinfo(String(name.prefix { !$0.isWhitespace }), nil, &hints, &list) == 0, let found = list?.pointee
    else { return nil }
    defer { freeaddrinfo(list) }
    let probe = socket(AF_INET, Int32(SOCK_DGRAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
    defer { close(probe) }
    guard bind(probe, found.ai_addr, found.ai_addrlen) == 0 || errno != EADDRNOTAVAIL else { return nil }
    return found.ai_addr.withMemoryRebound(to: sockaddr_in.self, capacity: 1) {
      UInt32(bigEndian: $0.pointee.sin_addr.s_addr)
    }
  }

  /// For `--char-config`.
  ///
  /// - Parameter address: nil keeps the tree's `char_ip`.
  package func charSettings(address: String?, ports: HomePorts) -> String {
    """
    // Written by mesh-home at each start of the char-server: what is changed here is lost.
    import: conf/char_athena.conf
    login_ip: 127.0.0.1
    login_port: \(ports.loginServer)
    console: off

    """ + (address.map { "char_ip: \($0)\n" } ?? "")
  }
}
