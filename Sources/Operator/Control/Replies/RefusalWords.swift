/// A refusal in words. The names come from another host, so all are made printable.
extension CallsReply.Refusal {
  private static let nameLimit: Int = 100

  /// Its own script causes it again, unlike a refusal during a move or a quarantine.
  package var isLasting: Bool {
    switch reason {
    case .operatorOnly, .notInScripts, .overBudget, .tooFrequent, .noGMCommand, .malformed: true
    case .notServing, .quarantined, .notVisitor, .unrequestedReply, .noRoom: false
    }
  }

  /// As in `setbattleflag base_exp_rate in NPC Rates (npc/rates.txt:12)`.
  package var subject: String {
    func shown(_ text: String?) -> String? { text?.printable(limit: Self.nameLimit) }
    let call: String = [shown(command) ?? "further calls", shown(target)].compactMap(\.self).joined(separator: " ")
    return call + (shown(npc).map { " in NPC \($0)" } ?? "") + (shown(place).map { " (\($0))" } ?? "")
  }

  package var cause: String {
    switch reason {
    case .notServing: "the map-server was not serving"
    case .quarantined: "the host is quarantined"
    case .operatorOnly: "only class 0 hosts may make this call"
    case .notVisitor: "the player was not on its shard"
    case .noGMCommand: "no class 0 door saw a GM type this command"
    case .tooFrequent: "over the rate limit"
    case .unrequestedReply: "a reply without a request"
    case .malformed: "malformed"
    case .notInScripts: "no deployed script of the shard does this"
    case .overBudget: "too many monsters or walls on other shards"
    case .noRoom: "kept messages or variables are at their limit"
    }
  }

  /// What the operator can do.
  static func cure(for reason: Reason) -> String {
    let trust: String = "add the label `\(CallsReply.classZeroLabel)` to the script and deploy"
    let lie: String = "if no script of yours does this, revoke the host"
    switch reason {
    case .operatorOnly: return "\(trust); \(lie)"
    case .notInScripts: return "write out the name that the script computes, or \(trust); \(lie)"
    case .overBudget, .tooFrequent:
      return "if it lasts, the shard moves to class 0 by itself; to keep it there, \(trust)"
    case .noGMCommand: return "a GM should log in again; for a command that players have, \(trust)"
    case .notServing, .notVisitor, .unrequestedReply: return "none is needed; this happens when a shard or player moves"
    case .quarantined: return "see `mesh-ctl firewall list`"
    case .malformed: return "have the host run your map-server and extension, or revoke it"
    case .noRoom: return "delete variables that your scripts no longer need"
    }
  }
}
