/// `mesh-ctl ratings`: one line for each rated host, the lowest score first.
package struct RatingsScreen {
  private let rated: [(member: MemberReport, rating: HostRating)]
  private let observer: String
  private let terminal: Terminal

  package init(_ reply: MembersReply, for terminal: Terminal) {
    rated = reply.members.compactMap { member in member.rating.map { (member, $0) } }
      .sorted { ($0.rating.score, $0.member.host.shown) < ($1.rating.score, $1.member.host.shown) }
    observer = reply.ratedBy?.shown ?? "this host"
    self.terminal = terminal
  }

  package var verdict: String {
    guard let worst = rated.first else { return "\(observer) has rated no other host" }
    return "\(observer) has rated \(Plural.hosts(rated.count)); the lowest score is \(worst.rating.score) of 100"
  }

  package var text: String {
    guard terminal.isTerminal else { return table.text(for: terminal) }
    return verdict + "\n" + (rated.isEmpty ? "" : "\n" + table.text(for: terminal))
  }

  /// Tab-separated: host, score, contributor, reasons, hours, the contributor's hours.
  package func plain(header: Bool) -> String { table(of: [0, 1, 3, 5, 2, 4]).plain(header: header) }

  private var table: Table { table(of: Array(0..<6)) }

  private func table(of order: [Int]) -> Table {
    let columns: [Table.Column] = [
      .init(title: "HOST"), .init(title: "SCORE", isNumber: true), .init(title: "HOURS", isNumber: true),
      .init(title: "CONTRIBUTOR", isNumber: true), .init(title: "TOTAL", isNumber: true),
      .init(title: "POINTS LOST", isRemark: true),
    ]
    return Table(
      columns: order.map { columns[$0] },
      rows: rated.map { member, rating in
        let contributor: UInt32? = member.contributor == 0 ? nil : member.contributor
        let cells: [String?] = [
          member.host.shown, "\(rating.score)", member.hours.map { HostHours.figure($0.playerSeconds) },
          contributor.map { "\($0)" },
          contributor.flatMap { _ in member.hours?.contributorSeconds }.map(HostHours.figure),
          rating.summary.printable(limit: 400),
        ]
        return order.map { .init(cells[$0]) }
      })
  }
}
