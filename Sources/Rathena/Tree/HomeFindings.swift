import Configuration
package import Control
import KeyStore

/// What login- and char-server have to be told.
extension TreeCheck {
  static let stockPort: UInt16 = 6_121

  func password() throws(Fault) -> Finding {
    let conf = try charServer
    let user = conf["userid"]
    let password = conf["passwd"]
    guard (password?.value ?? "p1").prefix(while: { $0 != " " }) == "p1" else {
      guard let account = try? ServerAccount(of: root), account.holdsConfiguredPassword == false else {
        return Finding(.password, .ok, "the char-server does not use the default password", check: self)
      }
      return Finding(
        .password, .warn, "the login database has no server account `\(account.user)` with the char-server's password",
        evidence: [
          password?.place ?? "", "The char-server cannot log in, unless this rAthena stores passwords in its own way.",
        ], fix: write("--password-file FILE"), check: self)
    }
    guard (user?.value ?? "s1") == "s1" else {
      return Finding(
        .password, .warn, "map-servers log in with the default password `p1`",
        evidence: [password?.place].compactMap { $0 }, fix: write("--password-file mesh/keys/char-link"), check: self)
    }
    return Finding(
      .password, .fail, "map-servers log in with the default credentials `s1` and `p1`",
      evidence: [user, password].compactMap { $0?.place }, fix: write("--password-file mesh/keys/char-link"),
      check: self)
  }

  func address() throws(Fault) -> Finding {
    let conf = try charServer
    let port = conf["char_port"]?.port ?? TreeCheck.stockPort
    let told = conf["char_ip"]?.value
    let bound = conf["bind_ip"]?.value
    let isLoopback = bound.flatMap(TreeCheck.resolved).map(IPv4Range.loopback.contains) ?? false
    let fix = write(told == nil ? "--char-ip ADDRESS" : "")
    if let line = conf["char_ip"], case .unusable(let reason) = AddressScope(line.value) {
      return Finding(
        .address, .fail, "char_ip is \(line.value): no player can connect, because \(reason)", evidence: [line.place],
        fix: write("--char-ip ADDRESS"), check: self)
    }
    if bridge != nil {
      guard !isLoopback else {
        let isOurs = conf["bind_ip"]?.isManaged == true
        return Finding(
          .address, .fail, "the char-server listens on \(bound ?? "") only: the bridge cannot reach it",
          evidence: [conf["bind_ip"]?.place ?? ""] + (isOurs ? [] : ["Remove that line."]), fix: isOurs ? fix : nil,
          check: self)
      }
      guard let told else { return noAddress(fix) }
      return Finding(
        .address, .warn, "players are sent to \(told):\(port), which must lead to the bridge's char door",
        evidence: [
          "The system firewall must allow only \(door.text) to reach port \(port) of this machine.",
          TreeCheck.hazard(conf),
        ], check: self)
    }
    guard isLoopback else {
      return Finding(
        .address, .fail,
        "the char-server listens on \(bound ?? "all addresses"): anyone can crash it, and it occupies the char door's port",
        evidence: [
          conf["bind_ip"]?.place ?? "no bind_ip in conf/char_athena.conf and its imports", TreeCheck.hazard(conf),
          "If the bridge is on another machine, add:  --bridge ADDRESS",
        ],
        // An earlier run may have been told of a bridge elsewhere, and that stays until it is said anew.
        fix: write("--bridge \(TreeCheck.here)", told == nil ? "--char-ip ADDRESS" : ""), check: self)
    }
    guard let told else { return noAddress(fix) }
    guard let address = TreeCheck.resolved(told) else {
      return Finding(
        .address, .warn, "char_ip is \(told), which has no IPv4 address here, so the char-server ignores it",
        evidence: [conf["char_ip"]?.place ?? ""], fix: write("--char-ip ADDRESS"), check: self)
    }
    guard address != bound.flatMap(TreeCheck.resolved) else {
      return Finding(
        .address, .fail, "players are sent to \(told), where the char-server listens instead of the char door",
        evidence: [conf["char_ip"]?.place ?? ""], fix: write("--char-ip ADDRESS"), check: self)
    }
    return Finding(
      .address, .ok, "players are sent to \(told):\(port), the char-server listens on \(bound ?? ""):\(port)",
      check: self)
  }

  private static func resolved(_ host: String) -> UInt32? {
    IPv4Range.number(host) ?? (Quoting.isPlain(host, or: ".-_") ? Reachability.address(of: host) : nil)
  }

  /// A char-server takes some packets before anybody has logged in, and ends on them. The char door lets none of them through.
  private static func hazard(_ conf: ServerConfiguration) -> String {
    let hazard = "Anyone who reaches a char-server can crash it with one packet, before any login"
    guard !conf.isOn("pincode_enabled", byDefault: true), let line = conf["pincode_enabled"] else {
      return hazard + "."
    }
    return hazard + "; disabling PIN codes exposes more such packets (\(line.place)  pincode_enabled: \(line.value))."
  }

  private func noAddress(_ fix: String) -> Finding {
    Finding(
      .address, .fail, "char_ip is not set, so the char-server guesses the address for players",
      evidence: ["no char_ip in conf/char_athena.conf and its imports"], fix: fix, check: self)
  }

  func subnet() throws(Fault) -> Finding {
    guard PrivateFile.exists("\(root)/conf/subnet_athena.conf") else {
      return Finding(.subnet, .ok, "no subnets are configured", check: self)
    }
    let conf = try ServerConfiguration("conf/subnet_athena.conf", of: root, dialect: .plain)
    let matching = conf.subnetsPastTheDoors(from: playerSources.range, charServer: (try? charServer)?["bind_ip"]?.value)
    guard !matching.isEmpty else {
      return Finding(
        .subnet, .ok, "no subnet line leads the char door's players (\(playerSources.text)) past the doors", check: self
      )
    }
    return Finding(
      .subnet, .fail, "a subnet line matches the char door, so players would bypass the map doors",
      evidence: matching.map { "\($0.place)  subnet: \($0.value)" }
        + ["Or start the char-server with --lan-config /dev/null, and ignore this finding."],
      fix: "sed -i 's,^subnet:,//&,I' "
        + Set(matching.map { Quoting.shell(TreePath.resolved($0.file, in: root)) }).sorted().joined(separator: " "),
      check: self)
  }

  func bridgeSettings() throws(Fault) -> Finding {
    let mesh = settings.bridge
    guard mesh.isEnabled else {
      return Finding(
        .bridge, .skip, "the bridge is not enabled on this machine (bridge.enable)", check: self)
    }
    let conf = try charServer
    let port = conf["char_port"]?.port ?? TreeCheck.stockPort
    var differences: [String] = []
    func compare(_ setting: String, _ ours: String, _ key: String, _ theirs: String) {
      if ours != theirs {
        differences.append("bridge.\(setting) is \(ours), but the char-server's \(key) is \(theirs)")
      }
    }
    compare("char_server", ":\(mesh.charServer.port)", "char_port", ":\(port)")
    compare("userid", mesh.userID, "userid", conf["userid"]?.credential ?? "s1")
    let bound = conf["bind_ip"].flatMap { TreeCheck.resolved($0.value) }.flatMap { $0 == 0 ? nil : $0 }
    if let bound, bridge == nil, TreeCheck.resolved(mesh.charServer.host) != bound {
      differences.append(
        "bridge.char_server is \(mesh.charServer.host), but the char-server's bind_ip is \(conf["bind_ip"]?.value ?? "")"
      )
    }
    if let door = mesh.charDoor {
      if let bound, bridge == nil, door.port == port,
        door.isEverywhere ? !IPv4Range.loopback.contains(bound) : TreeCheck.resolved(door.host) == bound
      {
        differences.append("bridge.char_door is \(door.host):\(port), where the char-server listens")
      }
      // A router between players and door may forward another port, to an address that players do not know.
      if door.host == conf["char_ip"]?.value { compare("char_door", ":\(door.port)", "char_port", ":\(port)") }
    } else {
      differences.append("bridge.char_door is empty: players cannot log in")
    }
    let password = try linkPassword().map { String(decoding: $0.utf8.prefix(LinkPassword.limit), as: UTF8.self) }
    if password != conf["passwd"]?.credential ?? "p1" {
      differences.append("the password in bridge.passwd_file differs from the char-server's")
    }
    guard !differences.isEmpty else {
      return Finding(.bridge, .ok, "the bridge settings match the char-server", check: self)
    }
    return Finding(
      .bridge, .fail, "the bridge settings do not match the char-server", evidence: differences,
      fix: "mesh-ctl config show --origin", check: self)
  }

  /// What the bridge logs in with.
  private func linkPassword() throws(Fault) -> String? {
    guard !settings.bridge.passwordFile.isEmpty else { return nil }
    return try LinkPassword.read(settings.bridge.passwordFile)
  }

  func answer() throws(Fault) -> Finding {
    let conf = try charServer
    let port = conf["char_port"]?.port ?? TreeCheck.stockPort
    let bound = conf["bind_ip"]?.value ?? "127.0.0.1"
    let place =
      settings.bridge.isEnabled ? settings.bridge.charServer : HostAndPort(host: bound, port: port)
    if let failure = Reachability.failure(host: place.host, port: place.port) {
      return Finding(
        .answer, .warn, "no char-server answers at \(place.host):\(place.port): \(failure)",
        evidence: ["It may not be running yet. The bridge keeps retrying."], check: self)
    }
    return Finding(.answer, .ok, "the char-server answers at \(place.host):\(place.port)", check: self)
  }
}

/// The file with the password between the servers: one line.
package enum LinkPassword {
  package static let fileLimit = 256
  /// rAthena reads 23 bytes.
  package static let limit = 23

  /// A new one of random numbers.
  package static func made(_ random: () -> UInt64) -> String {
    String((String(random(), radix: 36) + String(random(), radix: 36)).prefix(limit))
  }

  /// `nil` if there is no such file.
  package static func read(_ file: String) throws(Fault) -> String? {
    try PrivateFile.read(file, limit: fileLimit) { content throws(Fault) in try text(content, of: file) }
  }

  package static func text(_ content: UnsafeRawBufferPointer, of file: String) throws(Fault) -> String {
    try SecretLine.with(content, of: file) { String(decoding: $0, as: UTF8.self) }
  }
}
