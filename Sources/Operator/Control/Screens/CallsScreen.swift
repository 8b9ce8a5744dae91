/// `mesh-ctl bridge calls`. Names come from other hosts' scripts, so all are made printable.
package struct CallsScreen {
  private static let nameLimit: Int = 50

  private let reply: CallsReply
  private let terminal: Terminal

  package init(_ reply: CallsReply, for terminal: Terminal) { (self.reply, self.terminal) = (reply, terminal) }

  package var verdict: String {
    guard reply.view.role == .active else { return terminal.verdict(reply.view.subject, .ok, reply.view.whoKnows) }
    let sentence =
      "messages relayed: \(reply.relayed); missed calls: \(reply.missedCalls); shared variables: \(reply.variables)"
    return terminal.verdict("calls between shards", .ok, sentence)
  }

  package var text: String {
    var parts = [verdict]
    if !reply.misses.isEmpty { parts += [misses.text(for: terminal), advice] }
    if !reply.conflicts.isEmpty {
      parts.append(
        conflicts.text(for: terminal) + "Two shards changed these variables at the same time; the later write won.\n")
    }
    if !reply.refusals.isEmpty { parts.append(refusals) }
    return parts.joined(separator: "\n")
  }

  /// The missed calls, tab-separated, with the shard line in the last column.
  package func plain(header: Bool) -> String {
    var table = Table(columns: misses.columns + [.init(title: "FIX")])
    table.rows = zip(misses.rows, reply.misses).map { $0 + [.init($1.shardLine ?? $1.label ?? "-")] }
    return table.plain(header: header)
  }

  private var advice: String {
    var text = reply.otherMisses > 0 ? "Missed calls that are not listed: \(reply.otherMisses)\n\n" : ""
    let lines = Set(reply.misses.compactMap(\.shardLine)).sorted()
    if !lines.isEmpty {
      text += "To keep these maps together, add to the shard file and build a new world:\n"
      text += lines.map { "  \($0)\n" }.joined()
    }
    if let label = reply.misses.compactMap(\.label).first {
      text += "A volunteer may not make some of these calls. To keep them on class 0, begin their scripts with\n"
      text += "this label, and deploy:\n  \(label)\n"
    }
    if reply.misses.contains(where: { $0.shardLine == nil && $0.label == nil }) {
      text += """
        Grouping maps cannot help where the NPC or its target has no map.
        Change that script, or run the whole game as one shard:
          mesh-ctl setup --shards 'auto 1'

        """
    }
    return text
  }

  private func cell(_ name: String?) -> Table.Cell { .init(name?.printable(limit: CallsScreen.nameLimit) ?? "-") }

  private var misses: Table {
    var table = Table(columns: [
      .init(title: "MISSED", isNumber: true), .init(title: "COMMAND"), .init(title: "NPC"), .init(title: "MAP"),
      .init(title: "TARGET"), .init(title: "TARGET MAP", dropRank: 2), .init(title: "SHARD", dropRank: 1),
    ])
    table.rows = reply.misses.map {
      ["\($0.count)", $0.command, $0.npc, $0.map, $0.target, $0.targetMap, $0.shard].map(cell)
    }
    return table
  }

  private var conflicts: Table {
    var table = Table(columns: [
      .init(title: "CONFLICTS", isNumber: true), .init(title: "VARIABLE"), .init(title: "NPC"),
    ])
    table.rows = reply.conflicts.map { ["\($0.count)", $0.variable, $0.owner].map(cell) }
    return table
  }

  private var refusals: String {
    reply.refusals.map { refusal in
      let shard: String = refusal.shard.map { ", shard \($0.printable(limit: CallsScreen.nameLimit))" } ?? ""
      return """
        Refused \(Plural.of(Int(clamping: refusal.count), "time")): \(refusal.subject)
          host:  \(refusal.host.shown)\(shard)
          cause: \(refusal.cause)

        """ + (refusal.cure.map { "  cure:  \($0.printable(limit: 300))\n" } ?? "")
    }.joined()
  }
}
