/// `mesh-ctl home status`.
package struct HomeScreen {
  private let reply: HomeReply
  private let terminal: Terminal

  package init(_ reply: HomeReply, for terminal: Terminal) { (self.reply, self.terminal) = (reply, terminal) }

  package var verdict: String {
    guard let home = reply.home else {
      let sentence =
        reply.warnings.first?.sentence ?? "this host takes no part in a failover; see `mesh-ctl home enable`"
      return terminal.verdict("home", reply.health, sentence)
    }
    let secondaries = Plural.of(home.hosts.count { $0.role == .replica }, "secondary database")
    return terminal.verdict(
      "home", reply.health, home.primary.map { "\($0.inSentence) is home, with \(secondaries)" } ?? "no host is home")
  }

  package var text: String {
    guard let home = reply.home else { return verdict }
    return verdict + "\n" + table.text(for: terminal) + "\nSQL for websites: 127.0.0.1:\(home.sqlPort)\n"
      + seriesLine(home)
      + (reply.warnings.isEmpty ? "" : "\n")
      + reply.warnings.map { WarningLines.text($0, at: reply.at, terminal) }.joined()
  }

  private func seriesLine(_ home: HomeStatus) -> String {
    let parts: [String] = home.hosts.compactMap { entry in entry.mariadb.map { "\($0) on \(entry.host.shown)" } }
    return parts.isEmpty ? "" : "MariaDB: \(parts.joined(separator: ", "))\n"
  }

  /// Tab-separated, with the columns of the table.
  package func plain(header: Bool) -> String { table.plain(header: header) }

  private var table: Table {
    var table = Table(columns: [
      .init(title: "HOST"), .init(title: "ROLE"), .init(title: "LAG", isNumber: true),
      .init(title: "WRITES", isNumber: true), .init(title: "WHY", isRemark: true),
    ])
    table.legend = .home
    table.rows = (reply.home?.hosts ?? []).map { entry in
      let isWell = entry.role == .primary || entry.role == .replica
      return [
        .init(entry.host.shown), .init(entry.role.rawValue, isWell ? nil : .yellow),
        .init(entry.lagSeconds.map(Figures.short)), .init(entry.lagWrites.map { "\($0)" }),
        .init(entry.clonedBytes.map { "\(Figures.bytes($0)) received" }),
      ]
    }
    return table
  }
}
