/// `mesh-ctl setup` and `mesh-ctl join`
package struct SetupReply: Reply, Hashable {
  package static let schemaName: String = "mesh.setup/1"
  package var schema: String = SetupReply.schemaName
  /// False with `--dry-run`.
  package var applied: Bool
  package var plan: [String]
  package var result: String
  /// What the operator should know or do next.
  package var notes: [String]

  package init(applied: Bool, plan: [String], result: String, notes: [String] = []) {
    (self.applied, self.plan, self.result, self.notes) = (applied, plan, result, notes)
  }

  package var text: String { result + "\n" + notes.map { "  \($0)\n" }.joined() }
}

/// `mesh-ctl invite`
package struct InviteReply: Reply, Hashable {
  package static let schemaName: String = "mesh.invite/1"
  package var schema: String = InviteReply.schemaName
  package var token: String
  package var expires: Timestamp
  /// Where the new host connects, with TCP.
  package var address: String

  package init(token: String, expires: Timestamp, address: String) {
    (self.token, self.expires, self.address) = (token, expires, address)
  }
}
