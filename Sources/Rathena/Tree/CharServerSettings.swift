package import Control

/// What a set-up needs to know of the char-server's configuration.
package struct CharServerSettings {
  package let port: UInt16
  /// The address that players are sent to, unless it is missing or of no use to players on other machines.
  package let publicAddress: String?
  /// Its `bind_ip`, if that is one of this machine's addresses.
  package let boundAddress: UInt32?
  /// The password that the mesh has written; `nil` in a plain rAthena.
  package let managedPassword: String?
  /// Where it calls the login-server.
  package let loginHost: String
  package let loginPort: UInt16

  package init(of root: String) throws(Fault) {
    try TreeFiles.requireTree(root)
    let configuration = try ServerConfiguration("conf/char_athena.conf", of: root, dialect: .char)
    port = configuration["char_port"]?.port ?? TreeCheck.stockPort
    loginHost = configuration["login_ip"]?.value ?? TreeCheck.here
    loginPort = configuration["login_port"]?.port ?? LoginServerSettings.stockPort
    let bound = (configuration["bind_ip"]?.value).flatMap {
      Reachability.isHere($0) ? Reachability.address(of: $0) : nil
    }
    boundAddress = bound == 0 ? nil : bound
    let address = configuration["char_ip"]?.value
    publicAddress = address.flatMap { [.internet, .localNetwork].contains(AddressScope($0)) ? $0 : nil }
    managedPassword = configuration.all("passwd").last(where: \.isManaged)?.value
  }
}
