/// `mesh-ctl bridge saves`. A database's message can quote a player's text, so it is made printable.
package struct KeptSavesScreen {
  private let reply: KeptSavesReply
  private let terminal: Terminal

  package init(_ reply: KeptSavesReply, for terminal: Terminal) { (self.reply, self.terminal) = (reply, terminal) }

  package var verdict: String {
    guard reply.view.role == .active else { return terminal.verdict(reply.view.subject, .ok, reply.view.whoKnows) }
    let sentence = reply.entries.isEmpty ? "none is rejected or needs a decision" : "some are kept and not written"
    return terminal.verdict("saves", reply.health, sentence)
  }

  package var text: String {
    guard !reply.entries.isEmpty else { return verdict }
    var text = verdict + "\n" + table.text(for: terminal)
    if reply.unlisted > 0 { text += "Entries that are not listed: \(reply.unlisted)\n" }
    if reply.entries.contains(where: { $0.rejection != nil }) {
      text += "Fix the error in the database. The bridge then writes the saves by itself.\n"
    }
    if reply.entries.contains(where: { $0.rejection == nil }) {
      text += "If you trust the host, run: mesh-ctl bridge saves --write ACCOUNT\n"
    }
    return text
  }

  package func plain(header: Bool) -> String { table.plain(header: header) }

  private var table: Table {
    var table = Table(columns: [
      .init(title: "ACCOUNT"), .init(title: "CHARACTER", dropRank: 2), .init(title: "SHARD", dropRank: 1),
      .init(title: "HOST"), .init(title: "SAVES", isNumber: true), .init(title: "WHY"),
    ])
    table.rows = reply.entries.map { entry in
      let texts: [String] = [
        entry.character == nil ? "guild \(entry.owner)" : "\(entry.owner)", entry.character.map(String.init) ?? "-",
        entry.shard, entry.host.shown, "\(entry.saves)", entry.rejection ?? "needs a decision",
      ]
      return texts.map { Table.Cell($0.printable(limit: 300)) }
    }
    return table
  }
}
