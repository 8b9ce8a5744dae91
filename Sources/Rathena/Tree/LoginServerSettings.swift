package import Control

/// What clients need to know of the login-server's configuration.
package struct LoginServerSettings {
  static let stockPort: UInt16 = 6_900

  package let port: UInt16

  package init(of root: String) throws(Fault) {
    try TreeFiles.requireTree(root)
    let configuration = try ServerConfiguration("conf/login_athena.conf", of: root, dialect: .plain)
    port = configuration["login_port"]?.port ?? LoginServerSettings.stockPort
  }
}
