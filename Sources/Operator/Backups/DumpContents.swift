import Control

/// `database-N.json`: the checksums of a database's tables, and what its dump lacks.
struct DumpContents: Codable {
  struct Table: Codable {
    let name: String
    /// Follows the table's name in a query. A table with history has one entry for its present rows, and one for its past.
    let clause: String
    /// A `RowFormat`'s. It is stored so that a later release computes the same.
    let expression: String
    let checksum: RowChecksum

    /// - Parameter copy: a quoted name.
    func query(of copy: String) -> String { "SELECT \(RowChecksum.columns(expression)) FROM \(copy)\(clause)" }
  }

  var tables: [Table] = []
  /// Each completes the sentence "the backup lacks …".
  var omissions: [String] = []
}

extension DumpContents {
  init(_ name: String, of backup: Backup) throws(Fault) {
    guard let contents = JSONLine.decode(DumpContents.self, from: try backup.content(ofFile: name)) else {
      throw Fault(.backupUnusable, ["folder": backup.folder, "reason": "\(name) is damaged"])
    }
    self = contents
  }
}
