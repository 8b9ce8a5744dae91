/// A world's client catalogue, in `world show`.
package struct CatalogueSummary: Codable, Hashable, Sendable {
  package var supportContact: String?
  package var fileCount: Int
  package var fileBytes: UInt64
  package var exclusions: [String] = []
  /// Ordered pairs of maps that a warp portal connects.
  package var neighbours: Int
  /// Only with `show --client-files`.
  package var files: [File]?

  package struct File: Codable, Hashable, Sendable {
    package var path: String
    package var size: UInt64
    /// BLAKE2b-256, 64 hexadecimal digits.
    package var hash: String

    package init(path: String, size: UInt64, hash: String) { (self.path, self.size, self.hash) = (path, size, hash) }
  }

  package init(fileCount: Int, fileBytes: UInt64, neighbours: Int) {
    (self.fileCount, self.fileBytes, self.neighbours) = (fileCount, fileBytes, neighbours)
  }

  /// Titles and values for a screen.
  var rows: [(String, String)] {
    let list = fileCount == 0 ? "none" : "\(fileCount) (\(Figures.bytes(fileBytes)))"
    let excluded = exclusions.isEmpty ? "" : ", without " + exclusions.joined(separator: ", ").printable(limit: 400)
    return [
      ("client files", list + excluded), ("support", supportContact?.printable(limit: 255) ?? "none"),
      ("neighbours", Plural.of(neighbours, "pair") + " of maps"),
    ]
  }

  /// After an empty line, the files in the format of `b2sum`.
  var fileList: String {
    guard let files, !files.isEmpty else { return "" }
    return "\n" + files.map { "\($0.hash.printable(limit: 64))  \($0.path.printable(limit: 255))\n" }.joined()
  }
}

/// `mesh-ctl connect-config`
package struct ConnectConfigReply: Reply, Hashable {
  package static let schemaName: String = "mesh.connect-config/1"
  package var schema: String = ConnectConfigReply.schemaName
  package var network: String
  /// The login-server, as `host:port`.
  package var server: String
  /// Ed25519 public keys, 64 hexadecimal digits each.
  package var operatorKeys: [String]

  package init(network: String, server: String, operatorKeys: [String]) {
    (self.network, self.server, self.operatorKeys) = (network, server, operatorKeys)
  }

  /// The content of `mesh-connect.conf`.
  package var text: String {
    """
    # mesh-connect.conf for \(network). Keep this file beside mesh-connect, in the game's folder.

    # The login-server.
    server: \(server)

    # The public keys that may sign the maps and the list of the game's files.
    \(operatorKeys.map { "operator_key: " + $0 }.joined(separator: "\n"))

    """
  }
}
