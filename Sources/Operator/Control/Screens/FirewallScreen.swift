/// The output of `mesh-ctl firewall` and `mesh-ctl char`.
package struct FirewallScreen {
  /// One reply in the three forms of text.
  package struct Page {
    package let verdict: String
    package let text: String
    package let plain: String
  }

  private let terminal: Terminal
  private let wantsHeader: Bool

  package init(for terminal: Terminal, header: Bool) {
    self.terminal = terminal
    wantsHeader = header
  }

  package func page(_ reply: FirewallReply) -> Page {
    let sentence =
      reply.warnings.max { $0.health < $1.health }?.sentence
      ?? (reply.active ? "no host is quarantined and no save is held" : "this bridge does not serve and checks nothing")
    let limits = reply.limits.map {
      "\(Figures.grouped(Int($0.amount))) \($0.asset) in \($0.minutes) min: \($0.response)"
    }
    var fields = terminal.field("limits", limits + ["duplicate items: \(reply.onDuplicate)"])
    fields += terminal.field(
      "checked",
      [
        "\(reply.checked) frames", "\(reply.withoutBaseline) without a baseline", "\(reply.unknownLayout) unreadable",
        "\(reply.limitsHit) over a table limit",
      ])
    fields += terminal.field(
      "history",
      [
        Plural.of(reply.historyCharacters, "character"), Figures.bytes(reply.historyBytes),
        "\(reply.versionsLost) versions lost",
      ])
    if !reply.recalled.isEmpty {
      fields += terminal.field(
        "recalled", reply.recalled.map { "\($0.shown) is near a limit; class 0 runs its shards" })
    }
    let assets = ["zeny", "cash", "experience", "levels", "items"]
    let table = Table(
      columns: [
        .init(title: "HOST"), .init(title: "CLASS", isNumber: true, dropRank: 1), .init(title: "STATE"),
        .init(title: "HELD", isNumber: true),
      ] + assets.map { .init(title: $0.uppercased() + "/H", isNumber: true) } + [
        .init(title: "PENDING ZENY", isNumber: true, dropRank: 2)
      ],
      rows: reply.hosts.map { host in
        let state = Table.Cell(
          host.quarantined ? "quarantined" : host.trustClass == 0 ? "observed" : "checked",
          host.quarantined ? .red : nil)
        let figures = assets.map { asset in number(host.ledger.first { $0.asset == asset }?.lastHour) }
        return [.init(host.host.shown), number(host.trustClass), state, number(host.held)] + figures
          + [number(host.ledger.first { $0.asset == "zeny" }?.pending)]
      }, legend: .firewall)
    let verdict = terminal.verdict("firewall", reply.health, sentence)
    return Page(verdict: verdict, text: verdict + fields + below(table), plain: table.plain(header: wantsHeader))
  }

  package func page(_ reply: IncidentsReply) -> Page {
    let held = reply.incidents.count { $0.state == .held }
    let table = Table(
      columns: [
        .init(title: "ID", isNumber: true), .init(title: "TIME", dropRank: 2), .init(title: "HOST"),
        .init(title: "STATE"),
        .init(title: "RULE"), .init(title: "RESPONSE", dropRank: 1), .init(title: "CHARACTER", isNumber: true),
        .init(title: "EVIDENCE", isRemark: true),
      ],
      rows: reply.incidents.map {
        [
          number($0.id), .init(terminal.when($0.at, today: reply.at)), .init($0.host.shown),
          .init($0.state.rawValue, $0.state == .held ? .yellow : nil), .init($0.rule), .init($0.response),
          number($0.character), .init($0.evidence.first?.printable()),
        ]
      })
    return page("firewall", "\(Plural.of(reply.incidents.count, "incident")), \(held) held", table)
  }

  package func page(_ incident: Incident) -> Page {
    let verdict = terminal.verdict(
      "incident \(incident.id)", incident.state == .held ? .degraded : .ok, incident.state.rawValue)
    var text = verdict + terminal.field("time", ["\(incident.at)"]) + terminal.field("host", [incident.host.shown])
    text += terminal.field("rule", [incident.rule, incident.response])
    if let character = incident.character {
      let who = CharacterName(character: character, account: incident.account ?? 0, name: incident.name)
      text += terminal.field("player", [who.shown] + (incident.account.map { ["account \($0)"] } ?? []))
    }
    if let closedAt = incident.closedAt {
      text += terminal.field(
        incident.state.rawValue, ["\(closedAt)"] + (incident.reason.map { [$0.printable()] } ?? []))
    }
    let evidence = incident.evidence.map { $0.printable() + "\n" }.joined()
    return Page(verdict: verdict, text: text + "\n" + evidence, plain: evidence)
  }

  package func page(_ reply: FirewallChangeReply) -> Page {
    let verdict = (reply.done ? "Done: " : "Plan \(reply.plan): ") + reply.summary.printable() + "\n"
    let undo = reply.undoVersion.map { ["to undo this, restore version \($0)"] } ?? []
    let notes = (reply.notes + undo).map { "note: \($0.printable())\n" }.joined()
    return Page(verdict: verdict, text: verdict + below(table(reply.changes)) + notes, plain: reply.plan + "\n")
  }

  package func page(_ reply: CharacterHistoryReply) -> Page {
    let table = Table(
      columns: [
        .init(title: "VERSION", isNumber: true), .init(title: "TIME"), .init(title: "KIND"), .init(title: "HOST"),
      ]
        + ["ZENY", "BANK", "CASH", "LEVEL", "ITEMS"].map { .init(title: $0, isNumber: true) },
      rows: reply.versions.map { entry in
        [
          number(entry.version), .init(terminal.when(entry.at, today: reply.at)), .init(entry.kind),
          .init(entry.host?.shown),
        ]
          + [entry.zeny, entry.bank, entry.cash, entry.baseLevel, entry.items].map { number($0) }
      })
    return page(reply.subject.shown, Plural.of(reply.versions.count, "version"), table)
  }

  package func page(_ reply: CharacterDiffReply) -> Page {
    let sentence = "\(Plural.of(reply.changes.count, "difference")) from version \(reply.from) to \(reply.to)"
    return page(reply.subject.shown, sentence, table(reply.changes))
  }

  package func page(_ reply: TouchedReply) -> Page {
    let table = Table(
      columns: [
        .init(title: "CHARACTER", isNumber: true), .init(title: "RESTORE TO", isNumber: true),
        .init(title: "ACCOUNT", isNumber: true, dropRank: 1), .init(title: "FIRST"), .init(title: "LAST", dropRank: 2),
        .init(title: "ELSEWHERE SINCE"), .init(title: "NAME"),
      ],
      rows: reply.characters.map {
        [
          number($0.character), number($0.restoreVersion), number($0.account),
          .init(terminal.when($0.first, today: reply.at)),
          .init(terminal.when($0.last, today: reply.at)), .init($0.playedElsewhere ? "yes" : "no"),
          .init($0.name?.printable(limit: 24)),
        ]
      }, legend: .touched)
    return page(reply.host.shown, "\(Plural.of(reply.characters.count, "character")) since \(reply.since)", table)
  }

  private func table(_ changes: [FieldChange]) -> Table {
    Table(
      columns: [.init(title: "BEFORE", isNumber: true), .init(title: "AFTER", isNumber: true), .init(title: "FIELD")],
      rows: changes.map { [number($0.before), number($0.after), .init($0.field.printable())] })
  }

  private func page(_ subject: String, _ sentence: String, _ table: Table) -> Page {
    let verdict = "\(subject): \(sentence)\n"
    return Page(
      verdict: verdict, text: terminal.isTerminal ? verdict + below(table) : table.text(for: terminal),
      plain: table.plain(header: wantsHeader))
  }

  private func below(_ table: Table) -> String { table.rows.isEmpty ? "" : "\n" + table.text(for: terminal) }

  private func number(_ value: (some BinaryInteger)?) -> Table.Cell { Table.Cell(value.map { "\($0)" }) }
}
