import Control

/// The saves and answers that only the mesh has, and that `setup --undo` would lose.
struct WaitingValue {
  static let uncheckedWarning: String = "warning: could not check whether the node still kept anything for players"

  private var findings: [(what: String, owners: String, cure: String)] = []

  /// Nil if no bridge serves here. That is no error, because a stopped or half-finished setup must be removable.
  static func ask(_ console: Console) throws(Fault) -> WaitingValue? {
    var waiting = WaitingValue()
    do throws(Fault) {
      let reply = try console.connect().ask(KeptSavesRequest(), for: KeptSavesReply.self)
      guard reply.view.role == .active else { return nil }
      waiting.add(
        "saves are not in the database", "accounts or guilds", reply.entries.map(\.owner),
        cure: "when `mesh-ctl bridge saves` lists nothing")
      waiting.add(
        "items, zeny or companions have not reached their players", "characters", reply.owed,
        cure: "after these characters have logged in with enough room")
    } catch {
      if error.code == ErrorCode.noNode.rawValue { return nil }
      var fault = error
      fault.notes.append("The node may keep saves or items for players. --discard-waiting skips this check.")
      throw fault
    }
    return waiting
  }

  var warnings: [String] { findings.map { "warning: \($0.what). \($0.owners)" } }

  func requireNone() throws(Fault) {
    guard let finding = findings.first else { return }
    throw Fault(
      .setupBlocked, ["reason": finding.what, "command": "setup"],
      notes: [finding.owners, "Repeat the command \(finding.cure), or add --discard-waiting."])
  }

  private mutating func add(_ what: String, _ owners: String, _ ids: [UInt32], cure: String) {
    guard !ids.isEmpty else { return }
    findings.append((what, "The ids of the \(owners): \(ids.map { String($0) }.joined(separator: ", ")).", cure))
  }
}
