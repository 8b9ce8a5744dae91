import Control
import KeyStore

/// Checks rAthena's web-server, which clients reach directly and the mesh does not start.
enum WebServerCheck {
  private static let consequence: String =
    "Clients newer than March 2020 need it for guild emblems, saved settings and party bookings."

  static func finding(_ check: TreeCheck) throws(Fault) -> Finding {
    let root = check.root
    guard PrivateFile.exists(root + "/conf/web_athena.conf") else {
      return Finding(.web, .skip, "this tree has no web-server configuration", check: check)
    }
    let login = try ServerConfiguration("conf/login_athena.conf", of: root, dialect: .plain)
    guard login.isOn("use_web_auth_token", byDefault: true) else {
      return Finding(
        .web, .skip, "clients cannot use the web-server (use_web_auth_token is off)", evidence: [consequence],
        check: check)
    }
    let web = try ServerConfiguration("conf/web_athena.conf", of: root, dialect: .plain)
    let port = web["web_port"]?.port ?? 8_888
    let bound = web["bind_ip"]?.value ?? "0.0.0.0"
    let host = bound == "0.0.0.0" ? TreeCheck.here : bound
    if let failure = Reachability.failure(host: host, port: port) {
      let build = PrivateFile.exists(root + "/web-server") ? "" : "make web && "
      return Finding(
        .web, .warn, "no web-server answers at \(host):\(port): \(failure)",
        evidence: [consequence, "Its database needs sql-files/web.sql, and players need access to TCP port \(port)."],
        fix: "cd \(Quoting.shell(root)) && \(build)./web-server", check: check)
    }
    if let line = web["bind_ip"], AddressScope(line.value) == .loopback {
      return Finding(
        .web, .warn, "the web-server listens on \(bound) only: players cannot reach it without a reverse proxy",
        evidence: [line.place, consequence], check: check)
    }
    return Finding(.web, .ok, "the web-server answers; players need access to TCP port \(port)", check: check)
  }
}
