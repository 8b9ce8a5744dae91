/// `mesh-ctl ratings`: one line for each rated host, the lowest score first.
package struct RatingsScreen {
  private let rated: [(member: MemberReport, rating: HostRating)]
  private let observer: String
  private let terminal: Terminal

  package init(_ reply: MembersReply, for terminal: Terminal) {
    rated = reply.members.compactMap { member in member.rating.map { (member, $0) } }
      .sorted { ($0.rating.score, $0.member.host.shown) < ($1.rating.score, $1.member.host.shown) }
    observer = reply.members.first(where: \.isSelf)?.host.shown ?? "this host"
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

  /// Tab-separated: host, score, contributor, reasons.
  package func plain(header: Bool) -> String { table.plain(header: header) }

  private var table: Table {
    Table(
      columns: [
        .init(title: "HOST"), .init(title: "SCORE", isNumber: true), .init(title: "CONTRIBUTOR", isNumber: true),
        .init(title: "POINTS LOST", isRemark: true),
      ],
      rows: rated.map { member, rating in
        [
          .init(member.host.shown), .init("\(rating.score)"),
          .init(member.contributor.flatMap { $0 == 0 ? nil : "\($0)" }),
          .init(rating.summary.printable(limit: 400)),
        ]
      })
  }
}
