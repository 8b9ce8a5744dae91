import Wire

/// What a home host tells the others besides its report. No election depends on it.
package struct HostFacts: Hashable, Sendable {
  /// MariaDB's release series. Empty if it is unknown.
  package var mariadb: String
  /// Of the tree that its servers run from. It rises with each deploy.
  package var treeStamp: UInt64

  package init(mariadb: String, treeStamp: UInt64) { (self.mariadb, self.treeStamp) = (mariadb, treeStamp) }

  init(from reader: inout Reader) throws(WireError) {
    treeStamp = try reader.u64()
    mariadb = try reader.restAsText()
  }

  var bytes: [UInt8] { little(treeStamp) + Array(mariadb.utf8) }
}
