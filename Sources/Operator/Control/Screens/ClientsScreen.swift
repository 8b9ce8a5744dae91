/// `mesh-ctl clients`.
package struct ClientsScreen {
  /// Rows of each table, unless the screen is about one subject.
  private static let rowLimit: Int = 10

  private let reply: ClientsReply
  private let terminal: Terminal

  package init(_ reply: ClientsReply, for terminal: Terminal) { (self.reply, self.terminal) = (reply, terminal) }

  package var verdict: String {
    guard reply.view.role == .active else { return terminal.verdict(reply.view.subject, .ok, reply.view.whoKnows) }
    if let subject = reply.subject {
      let state = reply.blocks.isEmpty ? "not blocked" : "blocked"
      return terminal.verdict("client \(subject)", .ok, "\(state); \(Plural.of(reply.findings.count, "finding"))")
    }
    let packets = Figures.decimal(reply.kinds.reduce(0) { $0 + $1.packetsPerSecond }, 0)
    let failed = terminal.number(reply.counts.reduce(0) { $0 &+ $1.count })
    return terminal.verdict(
      "clients", .ok, "\(packets) packets a second; failed checks: \(failed); blocked: \(reply.blocked)")
  }

  package var text: String {
    let isOverview = reply.subject == nil
    var tables = (isOverview ? [kinds, sources, connect, counts, blocks, findings] : [sources, blocks, findings])
    if isOverview {
      for index in [1, 2, 4, 5] { tables[index].rows = Array(tables[index].rows.prefix(Self.rowLimit)) }
    }
    var parts = [verdict] + tables.filter { !$0.rows.isEmpty }.map { $0.text(for: terminal) }
    if reply.findings.contains(where: { !$0.trusted }) {
      parts.append("* A volunteer's door. Its findings are unproven, and its blocks apply at that door only.\n")
    }
    if !isOverview {
      parts += reply.findings.filter { !$0.packets.isEmpty }.prefix(3).map(packets)
    } else if !reply.findings.isEmpty || !reply.blocks.isEmpty {
      parts.append("Packet headers of an account or address: mesh-ctl clients SUBJECT\n")
    }
    return parts.joined(separator: "\n")
  }

  /// The findings, tab-separated.
  package func plain(header: Bool) -> String { findings.plain(header: header) }

  private func packets(_ finding: ClientsReply.Finding) -> String {
    let entries = finding.packets.map { "-\($0.millisecondsBefore)ms:\($0.id)/\($0.length)" }.joined(separator: " ")
    return "Before finding \(finding.id) (time:id/length):\n"
      + terminal.wrap(entries, first: terminal.width - 2, rest: terminal.width - 2).map { "  \($0)\n" }.joined()
  }

  private func table(_ columns: [Table.Column], _ rows: [[String?]]) -> Table {
    Table(
      columns: columns, rows: rows.map { $0.map { Table.Cell($0?.printable(limit: 200) ?? "-") } }, legend: .clients)
  }

  private func rates(_ packets: Double, _ bytes: Double) -> [String?] {
    [Figures.decimal(packets, 1), Figures.decimal(bytes, 0)]
  }

  private var rateColumns: [Table.Column] {
    [.init(title: "PACKETS/S", isNumber: true), .init(title: "BYTES/S", isNumber: true)]
  }

  private var kinds: Table {
    table(
      [.init(title: "KIND")] + rateColumns + [.init(title: "PACKETS", isNumber: true)],
      reply.kinds.filter { $0.packets > 0 }.map {
        [$0.kind] + rates($0.packetsPerSecond, $0.bytesPerSecond) + [terminal.number($0.packets)]
      })
  }

  private var sources: Table {
    table(
      [.init(title: "SOURCE"), .init(title: "DOOR"), .init(title: "CONNECTIONS", isNumber: true)] + rateColumns,
      reply.sources.map {
        [$0.address, $0.door.shown, "\($0.connections)"] + rates($0.packetsPerSecond, $0.bytesPerSecond)
      })
  }

  private var connect: Table {
    let titles = ["GOOD", "FAIR", "POOR", "RESUMED", "FILES OK", "FILES DIFFER"]
    return table(
      [.init(title: "MESH-CONNECT AT")] + titles.map { .init(title: $0, isNumber: true) },
      reply.connect.map { users in
        let counts = [users.good, users.fair, users.poor, users.resumed, users.filesPassed, users.filesFailed]
        return [users.door.shown] + counts.map { "\($0)" }
      })
  }

  private var counts: Table {
    table(
      [.init(title: "CHECK"), .init(title: "FAILED", isNumber: true)],
      reply.counts.filter { $0.count > 0 }.map { [$0.check, terminal.number($0.count)] })
  }

  private var blocks: Table {
    table(
      [.init(title: "BLOCKED"), .init(title: "UNTIL"), .init(title: "AT"), .init(title: "CAUSE")],
      reply.blocks.map {
        [$0.subject, terminal.when($0.until, today: reply.at), $0.door?.shown ?? "all doors", $0.cause]
      })
  }

  private var findings: Table {
    table(
      [
        .init(title: "FINDING", isNumber: true), .init(title: "TIME"), .init(title: "ACCOUNT"), .init(title: "ADDRESS"),
        .init(title: "DOOR"), .init(title: "CHECK", dropRank: 1), .init(title: "RESPONSE"),
        .init(title: "EVIDENCE", isRemark: true),
      ],
      reply.findings.map {
        [
          "\($0.id)", terminal.when($0.at, today: reply.at), $0.account.map(String.init), $0.address,
          $0.door.shown + ($0.trusted ? "" : "*"), $0.check, $0.response.rawValue, $0.evidence,
        ]
      })
  }
}
