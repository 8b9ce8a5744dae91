/// `mesh-ctl bridge saves`: the saves that are neither written nor superseded.
package struct KeptSavesReply: Reply, Hashable {
  package struct Entry: Codable, Hashable, Sendable {
    /// The account. Without a character, the guild whose storage it is.
    package let owner: UInt32
    package let character: UInt32?
    package let shard: String
    package let host: HostName
    package let saves: Int
    package let since: Timestamp
    /// The table and the database's message. Absent if the saves need the operator's decision.
    package let rejection: String?

    package init(
      owner: UInt32, character: UInt32?, shard: String, host: HostName, saves: Int, since: Timestamp, rejection: String?
    ) {
      (self.owner, self.character, self.shard, self.host) = (owner, character, shard, host)
      (self.saves, self.since, self.rejection) = (saves, since, rejection)
    }
  }

  package static let listLimit: Int = 200
  package static let schemaName: String = "mesh.saves/1"

  package var schema: String = KeptSavesReply.schemaName
  package let at: Timestamp
  /// Only the serving bridge has entries.
  package let view: BridgeView
  package let entries: [Entry]
  /// Entries beyond the first 200.
  package let unlisted: Int
  /// The first 200 characters for whom an answer with value waits, such as an attachment or an egg.
  package let owed: [UInt32]

  package init(at: Timestamp, view: BridgeView, entries: [Entry], owed: [UInt32] = []) {
    self.owed = Array(owed.prefix(KeptSavesReply.listLimit))
    (self.at, self.view, self.entries) = (at, view, Array(entries.prefix(KeptSavesReply.listLimit)))
    unlisted = entries.count - self.entries.count
  }

  package var health: Health { entries.isEmpty ? .ok : .degraded }
}
