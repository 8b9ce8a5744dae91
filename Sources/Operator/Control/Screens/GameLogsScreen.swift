/// `mesh-ctl bridge logs`.
package struct GameLogsScreen {
  private let reply: GameLogsReply
  private let terminal: Terminal

  package init(_ reply: GameLogsReply, for terminal: Terminal) { (self.reply, self.terminal) = (reply, terminal) }

  package var verdict: String {
    let delayed = reply.hosts.count(where: \.state.isProblem)
    let forwarding = reply.hosts.count { $0.state == .current }
    let sentence: String =
      if delayed > 0 {
        "the rows of \(Plural.of(delayed, "host")) are delayed"
      } else if reply.hosts.isEmpty {
        "no host reports to this node"
      } else {
        forwarding == 0
          ? "no host needs to forward rows" : "the rows of \(Plural.of(forwarding, "host")) are up to date"
      }
    return terminal.verdict("game logs", reply.health, sentence)
  }

  package var text: String {
    var text = verdict + (reply.hosts.isEmpty ? "" : "\n" + table.text(for: terminal))
    var notes = reply.hosts.compactMap { host in host.reason.map { "\(host.host.shown): \($0.printable(limit: 300))" } }
    if reply.refusedUploads > 0 {
      notes.append("uploads refused as malformed or too frequent: \(reply.refusedUploads)")
    }
    if !notes.isEmpty { text += "\n" + notes.map { $0 + "\n" }.joined() }
    return text
  }

  /// Tab-separated, with the columns of the table.
  package func plain(header: Bool) -> String { table.plain(header: header) }

  private var table: Table {
    var table = Table(columns: [
      .init(title: "HOST"), .init(title: "STATE"), .init(title: "WAITING", isNumber: true),
      .init(title: "LAG", isNumber: true), .init(title: "STORED", isNumber: true),
      .init(title: "REJECTED", isNumber: true, dropRank: 1), .init(title: "ALTERED", isNumber: true, dropRank: 2),
    ])
    table.legend = .gameLogs
    table.rows = reply.hosts.map { host in
      [
        .init(host.host.shown), .init(host.state.rawValue, host.state.isProblem ? .yellow : nil),
        .init("\(host.waitingRows)"), .init("\(host.lagSeconds) s"), .init("\(host.storedRows)"),
        .init("\(host.rejectedRows)", host.rejectedRows > 0 ? .yellow : nil), .init("\(host.alteredValues)"),
      ]
    }
    return table
  }
}
