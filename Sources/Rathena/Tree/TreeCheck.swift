package import Configuration
package import Control
import KeyStore

/// Whether a stock rAthena tree is set so that the mesh can work with it: one finding a check. Nothing is changed.
package struct TreeCheck: Sendable {
  package enum Machine: Sendable {
    /// Login- and char-server run here.
    case home
    /// Nothing but map-servers, which this machine's node starts.
    case mapHost
  }

  /// The bridge's address when it is on the machine of the char-server.
  static let here = "127.0.0.1"
  /// Players reach the servers of this machine from per-player source addresses in this range.
  static let loopbackRange: String = "127.0.0.0/8"

  /// As the person has written it, for commands.
  let root: String
  let machine: Machine
  /// Where the bridge is when it has a machine of its own.
  let bridge: String?
  let settings: Settings
  /// The sources that an installed extension is compared with.
  let extensionFolder: String

  package init(
    root: String, machine: Machine, bridge: String?, settings: Settings,
    extensionFolder: String = ExtensionSources.shippedFolder
  ) {
    self.extensionFolder = extensionFolder
    self.root = root
    self.machine = machine
    self.bridge = bridge == TreeCheck.here ? nil : bridge
    self.settings = settings
  }

  /// In the order of their names.
  package func findings(_ names: [TreeCheckName] = TreeCheckName.allCases) -> [Finding] {
    names.compactMap { name in
      guard machine == .home || !name.isOfHome else { return nil }
      do throws(Fault) {
        return try finding(name)
      } catch {
        return Finding(name, .fail, error.sentence, evidence: error.evidence + error.notes, check: self)
      }
    }
  }

  private func finding(_ name: TreeCheckName) throws(Fault) -> Finding {
    switch name {
    case .account: try account()
    case .address: try address()
    case .answer: try answer()
    case .bridge: try bridgeSettings()
    case .extension: try ExtensionCheck(self).finding()
    case .password: try password()
    case .public: try PlayerAddressCheck.finding(self)
    case .syntax: try SyntaxCheck.finding(self)
    case .tables: try tables()
    case .web: try WebServerCheck.finding(self)
    case .shops: try shops()
    case .sockets: try sockets()
    case .subnet: try subnet()
    case .version: try buildFinding()
    }
  }

  /// What the char-server sees of the door, and a map-server of its players.
  var door: (text: String, address: UInt32) {
    let text = machine == .home ? bridge ?? TreeCheck.here : TreeCheck.here
    return (text, IPv4Range.number(text) ?? 0x7f00_0001)
  }

  /// Every source address that a player can have at the servers of this machine.
  var playerSources: (text: String, range: IPv4Range) {
    door.text == TreeCheck.here
      ? (TreeCheck.loopbackRange, .loopback) : (door.text, IPv4Range(address: door.address, mask: .max))
  }

  var charServer: ServerConfiguration {
    get throws(Fault) { try ServerConfiguration("conf/char_athena.conf", of: root, dialect: .char) }
  }

  /// The command that writes what is missing.
  func write(_ options: String...) -> String {
    ([
      "mesh-ctl rathena write", Quoting.shell(root), machine == .mapHost ? "--map-host" : "",
      bridge.map { "--bridge \($0)" } ?? "",
    ] + options).filter { !$0.isEmpty }.joined(separator: " ")
  }
}

/// The checks of a tree.
package enum TreeCheckName: String, CaseIterable, Sendable {
  case account, address, answer, bridge, `extension`, password, `public`, shops, sockets, subnet, syntax, tables
  case version, web

  /// Concerns login- and char-server.
  var isOfHome: Bool {
    switch self {
    case .account, .address, .answer, .bridge, .password, .subnet, .web: true
    case .extension, .public, .shops, .sockets, .syntax, .tables, .version: false
    }
  }

  package var code: ErrorCode {
    switch self {
    case .account: .checkTreeAccount
    case .address: .checkTreeAddress
    case .answer: .checkTreeAnswer
    case .bridge: .checkTreeBridge
    case .extension: .checkTreeExtension
    case .password: .checkTreePassword
    case .public: .checkTreePublic
    case .syntax: .checkTreeSyntax
    case .tables: .checkTreeTables
    case .web: .checkTreeWeb
    case .shops: .checkTreeShops
    case .sockets: .checkTreeSockets
    case .subnet: .checkTreeSubnet
    case .version: .checkTreeVersion
    }
  }
}

extension Finding {
  init(
    _ name: TreeCheckName, _ status: Status, _ sentence: String, evidence: [String] = [], fix: String? = nil,
    check: TreeCheck
  ) {
    let options =
      (check.machine == .mapHost ? " --map-host" : "") + (check.bridge.map { " --bridge \($0)" } ?? "")
    self.init(
      name.code, name: name.rawValue, status, sentence, evidence: evidence, fix: fix,
      recheck: "mesh-ctl rathena check \(Quoting.shell(check.root))\(options)")
  }
}
