/// `mesh-ctl status`: the verdict, four lines, and what is wrong with the command that helps.
package enum StatusScreen {
  package static func text(_ reply: StatusReply, for terminal: Terminal) -> String {
    var text = verdict(reply, for: terminal) + "\n"
    if let play = reply.play { text += play.lines(for: terminal) }
    text += hostsLine(reply.hosts, terminal)
    if let shards = reply.shards { text += shardLines(shards, terminal) }
    if let extensions = reply.extensions { text += terminal.field("extension", extensionParts(extensions)) }
    if let home = reply.home { text += terminal.field("home", home.parts) }
    text += terminal.field("view", [viewPart(reply.view)])
    let own = reply.own
    text += terminal.field(
      "this",
      [
        "\(own.name.printable(limit: 31)) (\(own.roles.joined(separator: " ").printable()))",
        "on \(own.address.printable(limit: 64))",
        own.observedAddress.map { "seen as \($0.printable(limit: 64))" } ?? "", "host id \(own.id)",
        "class \(own.trustClass)",
        own.contributor != 0 ? "contributor \(own.contributor)" : own.trustClass == 0 ? "the operator's" : "",
      ])
    if own.trustClass > 0 {
      if let hours = own.hours { text += terminal.field("served", hours.parts) }
      if let rating = own.rating { text += terminal.field("rating", [rating.text]) }
    }
    text += terminal.field("up", [Figures.long(own.uptimeSeconds), certificatePart(own, at: reply.at)])
    if terminal.wide {
      text += terminal.field(
        "process",
        [
          "version \(own.version)", "pid \(own.processId)", "profile \(own.profile)",
          "instance \(own.generation).\(own.refutation)", "loop lag \(Figures.short(own.loopLagSeconds))",
          "memory \(Figures.bytes(own.residentBytes))", "received \(Figures.bytes(own.receivedBytes))",
          "sent \(Figures.bytes(own.sentBytes))", Plural.of(own.sessions, "session"), Plural.of(own.links, "link"),
        ])
    }
    if !reply.warnings.isEmpty { text += "\n" }
    for warning in reply.warnings where warning.cause == nil {
      text += WarningLines.text(warning, at: reply.at, terminal)
      text += WarningLines.folded(reply.warnings.filter { $0.cause == warning.key }, at: reply.at, terminal)
    }
    return text
  }

  /// The first line alone: `-q`.
  package static func verdict(_ reply: StatusReply, for terminal: Terminal) -> String {
    terminal.verdict(reply.network.name.printable(limit: 31), reply.verdict.health, reply.verdict.sentence)
  }

  /// Tab-separated names and values, pinned for scripts.
  package static func plain(_ reply: StatusReply) -> String {
    let own = reply.own
    let pairs: [(String, String)] = [
      ("network", reply.network.name), ("health", reply.verdict.health.rawValue), ("verdict", reply.verdict.sentence),
      ("alive", "\(reply.hosts.alive)"), ("suspect", "\(reply.hosts.suspect)"), ("dead", "\(reply.hosts.dead)"),
      ("left", "\(reply.hosts.left)"), ("revoked", "\(reply.hosts.revoked)"), ("digest", reply.view.digest),
      ("agreeing", "\(reply.view.agreeing)"), ("heard", "\(reply.view.heard)"), ("host", own.id), ("name", own.name),
      ("state", own.state.rawValue), ("address", own.address), ("roles", own.roles.joined(separator: ",")),
      ("class", "\(own.trustClass)"), ("contributor", "\(own.contributor)"),
      ("uptime_seconds", Figures.decimal(own.uptimeSeconds, 0)),
      ("certificate_not_after", own.certificateNotAfter.description),
    ]
    let shards = reply.shards.map { counts in
      [
        ("maps", counts.maps), ("maps_owned", counts.mapsOwned), ("maps_held", counts.mapsHeld),
        ("maps_here", counts.mapsHere), ("shards", counts.shards), ("shards_full", counts.shardsFull),
        ("shards_short", counts.shardsShort),
      ].map { ($0.0, "\($0.1)") }
    }
    let warnings = reply.warnings.map { "warning\t\($0.code)\t\($0.sentence.printable())\t\($0.command.printable())\n" }
    let ownExtension = reply.extensions?.first { $0.host.id == own.id }.map { [("extension", $0.state.rawValue)] }
    let home = reply.home.map { [("home", $0.primary?.shown ?? "-")] }
    let added: [(String, String)] = (ownExtension ?? []) + (reply.play?.plain ?? []) + (home ?? [])
    let standing: [(String, String)?] = [
      own.rating.map { ("rating", "\($0.score)") }, own.hours.map { ("player_seconds", "\($0.playerSeconds)") },
    ]
    return (pairs + (shards ?? []) + added + standing.compactMap(\.self)).map { "\($0)\t\($1.printable())\n" }.joined() + warnings.joined()
  }

  private static func hostsLine(_ hosts: HostCounts, _ terminal: Terminal) -> String {
    var parts = ["\(hosts.alive) alive", "\(hosts.suspect) suspect", "\(hosts.dead) dead"]
    if hosts.left > 0 { parts.append("\(hosts.left) left") }
    if hosts.revoked > 0 { parts.append("\(hosts.revoked) revoked") }
    return terminal.field("hosts", [parts.joined(separator: "  ")])
  }

  private static func shardLines(_ counts: ShardCounts, _ terminal: Terminal) -> String {
    return terminal.field(
      "maps",
      [
        "\(terminal.number(counts.mapsOwned)) of \(terminal.number(counts.maps)) owned",
        counts.mapsHeld > 0 ? "\(terminal.number(counts.mapsHeld)) paused" : "",
        "\(terminal.number(counts.mapsHere)) by this host",
      ])
      + terminal.field(
        "replicas", ["\(terminal.number(counts.shardsFull)) full  \(terminal.number(counts.shardsShort)) short"])
  }

  private static func extensionParts(_ extensions: [HostExtension]) -> [String] {
    let labels: [(HostExtension.State, String)] = [(.active, "active"), (.absent, "missing"), (.mismatch, "wrong version")]
    let parts = labels.compactMap { state, label -> String? in
      let hosts = extensions.filter { $0.state == state }.map(\.host.shown)
      guard !hosts.isEmpty else { return nil }
      return "\(label) on \(hosts.count > 3 ? Plural.of(hosts.count, "host") : hosts.joined(separator: " and "))"
    }
    return parts + (extensions.contains { $0.state == .active } ? [] : ["so a failover resets map state"])
  }

  private static func viewPart(_ view: ViewAgreement) -> String {
    let digest = "digest " + String(view.digest.printable().prefix(4))
    if view.heard <= 1 { return "no other host to compare with (\(digest))" }
    if view.agreeing >= view.heard { return "all \(view.heard) hosts agree (\(digest))" }
    let time = Figures.short(view.differingSeconds)
    return "\(view.agreeing) of \(view.heard) hosts agree, for \(time) now (\(digest))"
  }

  private static func certificatePart(_ own: OwnHost, at now: Timestamp) -> String {
    now < own.certificateNotAfter
      ? "certificate good \(own.certificateNotAfter.term(from: now))"
      : "certificate expired \(Figures.coarse(now.seconds(since: own.certificateNotAfter))) ago"
  }
}

/// `! M012  sentence` and below it the command.
enum WarningLines {
  static func text(_ warning: Warning, at now: Timestamp, _ terminal: Terminal) -> String {
    let since = warning.since.map { " since \(terminal.when($0, today: now))" } ?? ""
    let effect = warning.effect.map { "; " + $0 } ?? ""
    let mark = terminal.paint(warning.health == .ok ? nil : terminal.colour(of: warning.health), "!")
    let code = warning.code.printable(limit: 8)
    let indent = 2 + 1 + 1 + code.count + 2
    let lines = terminal.wrap(
      (warning.sentence + since + effect).printable(), first: terminal.width - indent, rest: terminal.width - indent)
    let blanks = String(repeating: " ", count: indent)
    return "  \(mark) \(code)  \(lines[0])\n" + lines.dropFirst().map { "\(blanks)\($0)\n" }.joined()
      + "\(blanks)\(warning.command.printable())\n"
  }

  /// A pipe gets every warning in full, because a script may search for one.
  static func folded(_ consequences: [Warning], at now: Timestamp, _ terminal: Terminal) -> String {
    guard !consequences.isEmpty else { return "" }
    let heading = String(repeating: " ", count: 10) + Plural.of(consequences.count, "consequence")
    guard terminal.wide || !terminal.isTerminal else { return terminal.paint(.dim, heading + "; see --wide") + "\n" }
    var narrower = terminal
    narrower.width -= 8
    let lines = consequences.flatMap { text($0, at: now, narrower).split(separator: "\n") }
    return heading + ":\n" + lines.map { "        \($0)\n" }.joined()
  }
}
