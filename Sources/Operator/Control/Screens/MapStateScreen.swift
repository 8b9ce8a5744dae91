/// The part of `mesh-ctl map NAME` about the state that the extension keeps.
struct MapStateScreen {
  private let state: MapStateReply
  private let reply: PlacementReply
  private let terminal: Terminal

  init(_ state: MapStateReply, of reply: PlacementReply, for terminal: Terminal) {
    (self.state, self.reply, self.terminal) = (state, reply, terminal)
  }

  var text: String {
    let owner = reply.shard.owner?.shown ?? "the owner"
    guard state.source != .none else {
      return terminal.field("records", ["no replica on this host", "run this command on \(owner)"])
    }
    guard !state.counts.isEmpty || state.lastRestore != nil else {
      return terminal.field("records", ["none"])
    }
    let total = state.counts.reduce(0) { $0 &+ $1.records }
    let counts = state.counts.map {
      "\(terminal.number($0.records)) \($0.type.printable(limit: 20).replacing("_", with: " "))"
    }
    var text = terminal.field(
      "records", ["\(terminal.number(total)) in \(Figures.bytes(UInt64(clamping: state.bytes)))"] + counts)
    if state.source == .replica {
      text += terminal.field("lag", ["this is a replica", "\(owner) shows the lag and the last restore"])
    } else if state.isLogged == false {
      text += terminal.field("lag", [terminal.paint(.red, "not replicated"), "the shard's log refuses the state"])
    } else if let lag = state.lagSeconds {
      text += terminal.field("lag", [Figures.short(lag)])
    }
    if let restore = state.lastRestore { text += lines(of: restore) }
    for report in state.reports { text += wrapped("report", report.printable(limit: 300)) }
    return text + bosses
  }

  private func lines(of restore: MapStateReply.Restore) -> String {
    terminal.field(
      "restored",
      [
        terminal.when(restore.at, today: reply.at),
        "\(Plural.of(restore.applied, "record")) in \(Figures.short(restore.seconds))",
        "\(restore.dropped) dropped",
      ]) + (restore.reduction.map { wrapped("", "only bosses and variables: " + $0.printable(limit: 200)) } ?? "")
  }

  private func wrapped(_ label: String, _ text: String) -> String {
    let lines = terminal.wrap(text, first: terminal.width - 12, rest: terminal.width - 12)
    return lines.enumerated().map { terminal.field($0 == 0 ? label : "", [$1]) }.joined()
  }

  /// A map's name selects its bosses. A shard's name, which may also be a map's, selects all.
  private var bosses: String {
    let shown = state.bosses.filter { reply.map == reply.shard.name || $0.map == reply.map }
    var table = Table(columns: [.init(title: "MAP"), .init(title: "BOSS"), .init(title: "STATE", isRemark: true)])
    table.rows = shown.map {
      [.init($0.map.printable(limit: 40)), .init($0.name.printable(limit: 40)), .init(condition(of: $0))]
    }
    let others = state.bosses.count - shown.count
    let hint = "\(others) on other maps: mesh-ctl map \(reply.shard.name.printable(limit: 31))"
    return (others > 0 ? terminal.field("bosses", [hint]) : "")
      + (shown.isEmpty ? "" : "\n" + table.text(for: terminal))
  }

  private func condition(of boss: MapStateReply.Boss) -> String {
    guard let respawn = boss.respawnAt else {
      let place = (boss.x, boss.y) == (0, 0) ? "" : " at \(boss.x),\(boss.y)"
      return "\(terminal.number(boss.hp)) of \(terminal.number(boss.maximumHp)) HP\(place)"
    }
    guard respawn > reply.at else { return "respawn is due" }
    return
      "respawns in \(Figures.long(respawn.seconds(since: reply.at))), at \(terminal.when(respawn, today: reply.at))"
  }
}
