/// `mesh-ctl drill run`, `history` and `schedule`.
package struct DrillScreen {
  private let terminal: Terminal

  package init(for terminal: Terminal) { self.terminal = terminal }

  // MARK: run

  /// `drill on prontera: all 12 players play on, after 41 ms at most`
  package func verdict(_ drill: DrillReport) -> String {
    terminal.verdict("drill on \(drill.shard.printable(limit: 31))", drill.health, drill.sentence)
  }

  package func text(_ drill: DrillReport) -> String {
    var text = verdict(drill)
    text += terminal.field("killed", ["the map-server on \(drill.host.shown)"])
    if let next = drill.next { text += terminal.field("plays now", [next.shown]) }
    let takeover = DrillScreen.times(drill.medianSeconds, drill.longestSeconds)
    if !takeover.isEmpty { text += terminal.field("failover", takeover) }
    if let silence = drill.silence, drill.playing > 0 {
      let missing = drill.playing - silence.measured
      let note = missing > 0 ? ["not measured for \(Plural.of(missing, "player"))"] : []
      text += terminal.field("no answer", DrillScreen.times(silence.medianSeconds, silence.longestSeconds) + note)
    }
    if drill.players > 0 {
      let periodic = "everyone was saved in the last \(Figures.short(drill.oldestSaveSeconds))"
      text += terminal.field("saves", [drill.savesEveryChange == true ? "made at every change" : periodic])
    }
    return text
  }

  private static func times(_ median: Double?, _ longest: Double?) -> [String] {
    guard let median, let longest else { return [] }
    return ["median \(Figures.short(median))", "longest \(Figures.short(longest))"]
  }

  // MARK: history, schedule

  package func verdict(_ reply: DrillsReply) -> String {
    let plan = reply.minute.map { "a drill begins every day at \(DrillScreen.time($0))" } ?? "no drill begins by itself"
    let health = reply.drills.last?.health ?? .ok
    let last = reply.drills.last.map { "; the last one: \($0.sentence)" } ?? "; there was none yet"
    return terminal.verdict("drills", health, plan + last)
  }

  package func text(_ reply: DrillsReply) -> String {
    let table = table(reply)
    guard terminal.isTerminal else { return table.text(for: terminal) }
    return verdict(reply) + (table.rows.isEmpty ? "" : "\n" + table.text(for: terminal))
  }

  /// Tab-separated: time, shard, killed on, plays now, players, returned, left, median, longest, oldest save,
  /// no answer.
  package static func plain(_ reply: DrillsReply, header: Bool = false) -> String {
    DrillScreen(for: Terminal(isTerminal: false)).table(reply).plain(header: header)
  }

  private func table(_ reply: DrillsReply) -> Table {
    var table = Table(columns: [
      .init(title: "TIME"), .init(title: "SHARD"), .init(title: "KILLED ON", dropRank: 3),
      .init(title: "PLAYS NOW", dropRank: 2), .init(title: "PLAYERS", isNumber: true),
      .init(title: "PLAYED ON", isNumber: true), .init(title: "LEFT", isNumber: true, dropRank: 1),
      .init(title: "MEDIAN", isNumber: true, dropRank: 4), .init(title: "LONGEST", isNumber: true),
      .init(title: "OLDEST SAVE", isNumber: true, dropRank: 5), .init(title: "NO ANSWER", isNumber: true),
    ])
    table.legend = .drills
    table.rows = reply.drills.map { drill in
      [
        .init(terminal.when(drill.at, today: reply.at)), .init(drill.shard.printable(limit: 31)),
        .init(drill.host.shown), .init(drill.next?.shown, drill.next == nil ? .red : nil), .init("\(drill.players)"),
        .init("\(drill.returned)", drill.returned < drill.players ? .yellow : nil), .init("\(drill.lost)"),
        .init(drill.medianSeconds.map(Figures.short)), .init(drill.longestSeconds.map(Figures.short)),
        .init(drill.players > 0 && !(terminal.isTerminal && drill.savesEveryChange == true)
          ? Figures.short(drill.oldestSaveSeconds) : nil),
        .init(drill.silence?.longestSeconds.map(Figures.short)),
      ]
    }
    return table
  }

  /// `04:30`
  package static func time(_ minute: Int) -> String {
    func two(_ number: Int) -> String { (number < 10 ? "0" : "") + "\(number)" }
    return two(minute / 60) + ":" + two(minute % 60)
  }

  /// `nil` when it is no time of a day.
  package static func minute(_ text: String) -> Int? {
    let parts = text.split(separator: ":", omittingEmptySubsequences: false)
    guard parts.count == 2,
      parts.allSatisfy({ (1...2).contains($0.utf8.count) && $0.utf8.allSatisfy { (48...57).contains($0) } }),
      let hour = Int(parts[0]), let minute = Int(parts[1]), hour < 24, minute < 60, parts[1].utf8.count == 2
    else { return nil }
    return hour * 60 + minute
  }
}
