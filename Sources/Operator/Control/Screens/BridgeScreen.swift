/// `mesh-ctl bridge status`, `frames` and `queue`: the link to the char-server, and what passes on it.
package struct BridgeScreen {
  private let terminal: Terminal

  package init(for terminal: Terminal) { self.terminal = terminal }

  // MARK: status

  package func verdict(_ reply: BridgeReply) -> String {
    terminal.verdict(reply.view.subject, reply.verdict.health, reply.verdict.sentence)
  }

  package func text(_ reply: BridgeReply) -> String {
    var text = verdict(reply) + "\n"
    if let charServer = reply.charServer {
      let heard = charServer.heardSecondsAgo.map { "last word \(Figures.short($0)) ago" } ?? ""
      text += terminal.field(
        "char-link", [charServer.address.printable(limit: 64), heard, charServer.linked ? "" : "not linked"])
    }
    if let maps = reply.maps {
      text += terminal.field(
        "maps",
        [
          "\(terminal.number(maps.announced)) of \(terminal.number(maps.world)) announced",
          maps.leftOut > 0 ? "\(terminal.number(maps.leftOut)) left out" : "",
        ])
    }
    if let rates = reply.rates {
      text += terminal.field(
        "frames",
        [
          "\(rate(rates.upPerSecond))/s up", "\(rate(rates.downPerSecond))/s down",
          rates.passedWithin.map { "99 % pass within \(Figures.decimal($0 * 1_000, 1)) ms" } ?? "",
        ])
    }
    text += refusedField(reply.refused)
    if let waiting = reply.waiting { text += terminal.field("waiting", words(waiting, at: reply.at)) }
    text += outboxField(reply.outbox)
    guard !reply.servers.isEmpty else { return text }
    text += "\n" + table(reply.servers).text(for: terminal)
    return terminal.isTerminal ? text + "next: mesh-ctl players   or   mesh-ctl bridge frames\n" : text
  }

  private func table(_ servers: [BridgeReply.MapServer]) -> Table {
    var table = Table(columns: [
      .init(title: "SHARD"), .init(title: "STATE"), .init(title: "HOST"),
      .init(title: "EPOCH", isNumber: true, dropRank: 1), .init(title: "PLAYERS", isNumber: true),
      .init(title: "MAPS", isNumber: true, dropRank: 2), .init(title: "WHY", isRemark: true),
    ])
    table.legend = .mapServers
    table.rows = servers.map { server in
      [
        .init(server.shard.printable(limit: 31)), .init(server.state.rawValue, colour(server.state)),
        .init(server.host.shown), .init(server.epoch == 0 ? nil : "\(server.epoch)"),
        .init(server.state == .serving ? terminal.number(server.players) : nil), .init(terminal.number(server.maps)),
        .init(server.why?.printable(limit: 200)),
      ]
    }
    return table
  }

  private func colour(_ state: BridgeReply.MapServer.State) -> Terminal.Colour? {
    switch state {
    case .missing: .red
    case .starting, .fenced: .yellow
    case .standby: .dim
    case .serving: nil
    }
  }

  /// Tab-separated names and values, then a line a map-server: `server`, shard, state, host, epoch, players, maps, why.
  package static func plain(_ reply: BridgeReply) -> String {
    var pairs = reply.view.pairs(reply.verdict) + [("players", "\(reply.players)")]
    if let charServer = reply.charServer {
      pairs += [
        ("char_server", charServer.address), ("linked", charServer.linked ? "yes" : "no"),
        ("since", charServer.since.description),
      ]
    }
    if let maps = reply.maps {
      pairs += [("maps", "\(maps.world)"), ("announced", "\(maps.announced)"), ("left_out", "\(maps.leftOut)")]
    }
    pairs += plainPairs(reply.rates) + plainPairs(reply.refused) + plainPairs(reply.waiting) + plainPairs(reply.outbox)
    return lines(pairs)
      + reply.servers.map { server in
        line(
          "server", server.shard, server.state.rawValue, server.host.shown, "\(server.epoch)", "\(server.players)",
          "\(server.maps)", server.why)
      }.joined()
  }

  // MARK: frames

  package func verdict(_ reply: BridgeFramesReply) -> String {
    let refused = reply.refused.reduce(0) { $0 &+ $1.count }
    var parts = [reply.rates.map(words) ?? reply.view.whoKnows]
    if reply.bridge != nil { parts.append("\(terminal.number(refused)) refused since the node began") }
    return terminal.verdict(reply.view.subject, .ok, parts.joined(separator: "; "))
  }

  package func text(_ reply: BridgeFramesReply) -> String {
    var text = verdict(reply) + "\n"
    if let bridge = reply.bridge {
      text += terminal.field(
        "up",
        [
          "\(terminal.number(bridge.up)) to the char-server", some(bridge.kept, "kept while it was away"),
          some(bridge.dropped, "dropped then"), some(bridge.repeated, "came twice"),
        ])
      text += terminal.field(
        "down",
        [
          "\(terminal.number(bridge.down)) to map-servers", some(bridge.mirrored, "mirrored"),
          some(bridge.undelivered, "for nobody"),
        ])
      text += terminal.field("answered", ["\(terminal.number(bridge.answered)) by the bridge itself"])
      text += refusedField(reply.refused, saves: bridge.savesRefused)
    }
    let links = reply.links
    text += terminal.field(
      "this host",
      [
        Plural.of(links.servers, "map-server"), "\(terminal.number(links.fromServers)) frames up",
        "\(terminal.number(links.toServers)) down", some(links.held, "kept while the bridge was away"),
        some(links.dropped, "dropped then"),
      ])
    if !reply.latest.isEmpty { text += "\n" + table(reply.latest, today: reply.at).text(for: terminal) }
    return text
  }

  private func table(_ refusals: [BridgeFramesReply.Refusal], today: Timestamp) -> Table {
    var table = Table(columns: [
      .init(title: "LAST"), .init(title: "HOST"), .init(title: "SHARD"),
      .init(title: "EPOCH", isNumber: true, dropRank: 1), .init(title: "FRAME"), .init(title: "TIMES", isNumber: true),
      .init(title: "REASON", isRemark: true),
    ])
    table.legend = .frames
    table.rows = refusals.map { refusal in
      [
        .init(terminal.when(refusal.at, today: today)), .init(refusal.host.shown),
        .init(refusal.shard.printable(limit: 31)), .init("\(refusal.epoch)"),
        .init(refusal.command.printable(limit: 8)),
        .init(terminal.number(refusal.count)), .init(refusal.detail?.printable(limit: 80) ?? refusal.reason.words),
      ]
    }
    return table
  }

  /// Tab-separated names and values, then a line a refusal: `refusal`, time, host, shard, epoch, frame, times, reason.
  package static func plain(_ reply: BridgeFramesReply) -> String {
    var pairs = reply.view.pairs(nil) + plainPairs(reply.rates)
    if let bridge = reply.bridge {
      pairs += [
        ("up", bridge.up), ("kept", bridge.kept), ("dropped", bridge.dropped), ("repeated", bridge.repeated),
        ("down", bridge.down), ("mirrored", bridge.mirrored), ("undelivered", bridge.undelivered),
        ("answered", bridge.answered), ("saves_refused", bridge.savesRefused),
      ].map { ($0.0, "\($0.1)") }
    }
    let links = reply.links
    pairs += [("servers", "\(links.servers)")]
    pairs += [
      ("from_servers", links.fromServers), ("to_servers", links.toServers), ("held", links.held),
      ("dropped_here", links.dropped),
    ].map { ($0.0, "\($0.1)") }
    return lines(pairs + plainPairs(reply.refused))
      + reply.latest.map { refusal in
        line(
          "refusal", refusal.at.description, refusal.host.shown, refusal.shard, "\(refusal.epoch)", refusal.command,
          "\(refusal.count)", refusal.reason.rawValue)
      }.joined()
  }

  // MARK: queue

  package func verdict(_ reply: BridgeQueueReply) -> String {
    let isWaiting = (reply.waiting?.frames ?? 0) > 0
    let sentence = reply.waiting.map { words($0, at: reply.at).joined(separator: ", ") } ?? reply.view.whoKnows
    return terminal.verdict(reply.view.subject, isWaiting ? .degraded : .ok, sentence)
  }

  package func text(_ reply: BridgeQueueReply) -> String {
    var text = verdict(reply) + "\n"
    if let waiting = reply.waiting {
      text += terminal.field("room", ["\(Figures.bytes(UInt64(clamping: waiting.limitBytes))) for the char-server"])
    }
    text += outboxField(reply.outbox)
    guard !reply.shards.isEmpty else { return text }
    var table = Table(columns: [
      .init(title: "SHARD"), .init(title: "HOST"), .init(title: "EPOCH", isNumber: true),
      .init(title: "WAITING", isNumber: true), .init(title: "OUTBOX", isNumber: true),
      .init(title: "SIZE", isNumber: true),
    ])
    table.legend = .queue
    table.rows = reply.shards.map { shard in
      [
        .init(shard.shard.printable(limit: 31)), .init(shard.host.shown), .init("\(shard.epoch)"),
        .init(terminal.number(shard.frames)), .init(terminal.number(shard.saves)),
        .init(Figures.bytes(UInt64(clamping: shard.bytes))),
      ]
    }
    return text + "\n" + table.text(for: terminal)
  }

  /// Tab-separated names and values, then a line a reign: `shard`, its name, host, epoch, frames, saves, bytes of these.
  package static func plain(_ reply: BridgeQueueReply) -> String {
    lines(reply.view.pairs(nil) + plainPairs(reply.waiting) + plainPairs(reply.outbox))
      + reply.shards.map { shard in
        line(
          "shard", shard.shard, shard.host.shown, "\(shard.epoch)", "\(shard.frames)", "\(shard.saves)",
          "\(shard.bytes)")
      }.joined()
  }
}

// Parts that several of these screens have.
extension BridgeScreen {
  private func some(_ count: UInt64, _ words: String) -> String {
    count > 0 ? "\(terminal.number(count)) \(words)" : ""
  }

  private func rate(_ value: Double) -> String { Figures.decimal(value, value < 9.95 ? 1 : 0) }

  private func words(_ rates: FrameRates) -> String {
    "\(rate(rates.upPerSecond)) frames/s up, \(rate(rates.downPerSecond)) down"
  }

  private func words(_ waiting: WaitingFrames, at now: Timestamp) -> [String] {
    guard waiting.frames > 0 else { return ["nothing waits for the char-server"] }
    let size = Figures.bytes(UInt64(clamping: waiting.bytes))
    return [
      "\(terminal.number(waiting.frames)) \(waiting.frames == 1 ? "frame" : "frames") for the char-server (\(size))",
      waiting.since.map { "the oldest for \(Figures.long(now.seconds(since: $0)))" } ?? "",
    ].filter { !$0.isEmpty }
  }

  private func refusedField(_ refused: [RefusalCount], saves: UInt64 = 0) -> String {
    guard !refused.isEmpty else { return "" }
    return terminal.field(
      "refused", refused.map { "\(terminal.number($0.count)) \($0.reason.words)" } + [some(saves, "of them saves")])
  }

  private func outboxField(_ outbox: BridgeReply.Outbox) -> String {
    let kept =
      outbox.saves == 0
      ? "no saves of this host are under way"
      : "\(Plural.of(outbox.saves, "save")) of this host under way (\(Figures.bytes(UInt64(clamping: outbox.bytes))))"
    return terminal.field("outbox", [kept, some(outbox.full, "had no room")])
  }

  fileprivate static func lines(_ pairs: [(String, String)]) -> String {
    pairs.map { "\($0)\t\($1.printable())\n" }.joined()
  }

  fileprivate static func line(_ cells: String?...) -> String {
    cells.map { $0.flatMap { $0.isEmpty ? nil : $0.printable() } ?? "-" }.joined(separator: "\t") + "\n"
  }

  fileprivate static func plainPairs(_ rates: FrameRates?) -> [(String, String)] {
    guard let rates else { return [] }
    return [
      ("up_per_second", Figures.decimal(rates.upPerSecond, 1)),
      ("down_per_second", Figures.decimal(rates.downPerSecond, 1)),
    ] + (rates.passedWithin.map { [("passed_within_ms", Figures.decimal($0 * 1_000, 3))] } ?? [])
  }

  fileprivate static func plainPairs(_ refused: [RefusalCount]) -> [(String, String)] {
    refused.map { ("refused_" + $0.reason.rawValue, "\($0.count)") }
  }

  fileprivate static func plainPairs(_ waiting: WaitingFrames?) -> [(String, String)] {
    guard let waiting else { return [] }
    return [("waiting", "\(waiting.frames)"), ("waiting_bytes", "\(waiting.bytes)")]
      + (waiting.since.map { [("waiting_since", $0.description)] } ?? [])
  }

  fileprivate static func plainPairs(_ outbox: BridgeReply.Outbox) -> [(String, String)] {
    [("outbox", "\(outbox.saves)"), ("outbox_bytes", "\(outbox.bytes)"), ("outbox_full", "\(outbox.full)")]
  }
}

extension BridgeView {
  /// What a verdict is about.
  var subject: String { role == .active ? "bridge on \(host.shown)" : host.shown }

  /// For a host that is asked for what only the bridge has.
  package var whoKnows: String {
    guard let bridge, bridge != host else { return "no host is the bridge to a char-server" }
    return "\(bridge.shown) is the bridge and knows all; ask there"
  }

  fileprivate func pairs(_ verdict: Verdict?) -> [(String, String)] {
    (verdict.map { [("health", $0.health.rawValue), ("verdict", $0.sentence)] } ?? [])
      + [("host", host.shown), ("role", role.rawValue), ("bridge", bridge?.shown ?? "-")]
  }
}
