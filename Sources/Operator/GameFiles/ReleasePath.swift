import RathenaTree
import WorldData

/// The places in a tree that a release may fill.
package enum ReleasePath {
  package enum Kind: Sendable {
    case rule
    /// The map-server and the SQL schema, for a host without its own build.
    case program
  }

  package static let program: String = "map-server"
  static let schemaFiles: [String] =
    ["main", "logs", "roulette_default_data", "static-tables"].map { "sql-files/\($0).sql" }

  /// `nil` for a path that leaves the tree, is hidden, or could change what the host builds.
  package static func kind(of path: String) -> Kind? {
    let bytes = path.utf8
    var previous = UInt8(ascii: "/")
    for byte in bytes {
      let beginsName = previous == UInt8(ascii: "/")
      if byte < 0x20 || beginsName && (byte == UInt8(ascii: "/") || byte == UInt8(ascii: ".")) { return nil }
      previous = byte
    }
    guard previous != UInt8(ascii: "/"), bytes.count <= TreeListing.pathLimit else { return nil }
    if path.hasPrefix("npc/") || path.hasPrefix("db/") || path.hasPrefix("conf/") { return .rule }
    if path == program || schemaFiles.contains(path) { return .program }
    return DataFiles.isData(path) ? .rule : nil
  }

  static func isScript(_ path: String) -> Bool { path.hasPrefix("npc/") && path.hasSuffix(".txt") }
}
