package import Control

/// `manifest.json`: what a backup holds. It is written last.
package struct BackupManifest: Codable, Hashable, Sendable {
  package struct File: Codable, Hashable, Sendable {
    package let name: String
    package let size: UInt64
    /// BLAKE2b-256, in hexadecimal.
    package let checksum: String
    /// For an archive: tells whether its files have changed since.
    package var stamp: String?
  }

  package struct Account: Codable, Hashable, Sendable {
    package let user: String
    /// The host part of the account.
    package let host: String
    /// Statements, without passwords.
    package let grants: [String]
  }

  package struct Database: Codable, Hashable, Sendable {
    package let host: String
    package let port: UInt16
    package let name: String
    package let wasOnThisMachine: Bool
    package let accounts: [Account]
    /// These two are the same for all databases of a server. Backups of release 0.2.0 lack them.
    package let serverAccounts: ServerAccounts?
    package let serverSettings: ServerSettings?
    /// In the order of loading.
    package var files: [String] = []
    /// The file with the `DumpContents`. Backups of releases before 0.6.0 lack it.
    package var contents: String?
  }

  /// Why bytes are not a manifest.
  package struct Flaw: Error, Hashable {
    package let reason: String
  }

  private struct Head: Decodable {
    let format: Int
  }

  package static let fileName: String = "manifest.json"
  package static let sizeLimit: Int = 4 << 20
  private static let currentFormat: Int = 1

  package let format: Int
  package let network: String
  /// The name of home.
  package let host: String
  package var at: Timestamp
  /// Backups of releases up to 0.5.0 lack it.
  package var origin: BackupOrigin?
  /// Of the node, where they are set explicitly. Values are in the configuration's syntax.
  package let settings: [String: String]
  package var files: [File] = []
  package var databases: [Database] = []
  package var shards: [SavedShard] = []
  package var variables: Int = 0

  package init(network: String, host: String, at: Timestamp, settings: [String: String]) {
    (format, self.network, self.host) = (BackupManifest.currentFormat, network, host)
    (self.at, self.settings) = (at, settings)
  }

  package init(_ bytes: [UInt8]) throws(Flaw) {
    if let head = JSONLine.decode(Head.self, from: bytes), head.format > BackupManifest.currentFormat {
      throw Flaw(reason: "it has format \(head.format), which needs a later release")
    }
    guard let manifest = JSONLine.decode(BackupManifest.self, from: bytes), manifest.isSound else {
      throw Flaw(reason: "\(BackupManifest.fileName) is damaged")
    }
    self = manifest
  }

  package var bytes: [UInt8] { JSONLine.encode(self, pretty: true) }

  package subscript(name: String) -> File? { files.first { $0.name == name } }

  static func isPlain(_ name: String) -> Bool {
    (1...64).contains(name.utf8.count) && name.first != "."
      && name.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "-" || $0 == ".") }
  }

  /// No name may lead out of the folder, and no setting may hold a second line.
  private var isSound: Bool {
    let needed = BackupPart.required.map(\.rawValue) + databases.flatMap(\.files) + databases.compactMap(\.contents)
    return ([network, host] + files.map(\.name)).allSatisfy(BackupManifest.isPlain)
      && needed.allSatisfy { self[$0] != nil }
      && !databases.isEmpty && settings.allSatisfy { !($0.key + $0.value).contains(where: \.isNewline) }
  }
}

/// The files of a backup, apart from its databases. Those are in `database-N.sql.gz` and `database-N-logs.sql.gz`,
/// and their checksums in `database-N.json`.
package enum BackupPart: String, Sendable {
  case tree = "rathena.tar.gz"
  /// The store of deployed files.
  case releases = "releases.tar.gz"
  /// The shared book, the firewall's folder and the node's logs.
  case records = "records.tar.gz"
  /// The newest signed world, without its maps.
  case world
  /// A `SavedGame`: records with their host's class, shared variables and waiting answers.
  case mapState = "map-state"
  /// Encrypted, as in the keys folder.
  case operatorKey = "operator-key"

  static let required: [BackupPart] = [.tree, .releases, .records, .world, .mapState]
}

extension BackupManifest {
  /// The databases come from the mesh's own MariaDB server, and the tree's settings name that server.
  package var hasFailover: Bool { settings["p2p_settings.home.rathena_dir"].map { $0 != "\"\"" && $0 != "" } ?? false }
}
