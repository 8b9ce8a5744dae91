/// `mesh-ctl drain`: what it will do, and how far it is.
package enum DrainScreen {
  private static let barLength = 16

  // MARK: Before

  package static func verdict(_ reply: DrainPlanReply) -> String {
    let name = reply.host.shown
    guard reply.shards + reply.copies > 0 else {
      return "Drain \(name): it has no shards, and gets none until it is undrained"
    }
    let maps = "\(Plural.of(reply.maps, "map")) in \(Plural.of(reply.shards, "shard"))"
    return "Drain \(name): \(maps) and \(Plural.of(reply.copies, "replica")) go to other hosts, "
      + "and it gets nothing until it is undrained"
  }

  package static func plan(_ reply: DrainPlanReply, for terminal: Terminal) -> String {
    let width = terminal.width - 2
    var text = terminal.wrap(verdict(reply), first: terminal.width, rest: width).joined(separator: "\n  ") + "\n"
    func say(_ sentence: String) {
      text += terminal.wrap(sentence, first: width, rest: width).map { "  \($0)\n" }.joined()
    }
    if let forecast = reply.forecast {
      var titled = terminal
      titled.wide = true
      if !forecast.takers.isEmpty {
        text += table(forecast.takers).text(for: titled).split(separator: "\n").map { "  \($0)\n" }.joined()
      }
      outlook(forecast).forEach(say)
    } else if reply.shards + reply.copies > 0 {
      say(
        reply.steward.map { "where they go is decided by \($0.shown), which does not answer now" }
          ?? "no voter is there to decide where they go: they stay until there is one")
    }
    if let obstacle = reply.obstacle { say(obstacle.printable(limit: 200)) }
    return text
  }

  private static func outlook(_ forecast: DrainPlanReply.Forecast) -> [String] {
    var lines: [String] = []
    if !forecast.takers.isEmpty {
      var time = "about \(Figures.short(forecast.seconds))"
      if forecast.bytes > 0 { time += " with \(Figures.bytes(forecast.bytes)) to copy" }
      if forecast.players > 0 {
        time += "; \(Plural.of(forecast.players, "player")) go along, and a fight may hold a map back for half a minute"
      }
      lines.append(time)
      lines.append(
        "afterwards the fullest host carries \(Figures.decimal(forecast.loadAfter, 2)) times its fair share "
          + "(now \(Figures.decimal(forecast.loadBefore, 2)))")
    }
    if !forecast.staying.isEmpty {
      lines.append("no other host may own \(named(forecast.staying)): they stay until one may")
    }
    if !forecast.degraded.isEmpty {
      lines.append("fewer replicas afterwards, or replicas less far apart: \(named(forecast.degraded))")
    }
    return lines
  }

  private static func named(_ shards: [String]) -> String {
    Plural.named(shards) { $0.printable(limit: 31) }
  }

  private static func table(_ takers: [DrainPlanReply.Taker]) -> Table {
    var table = Table(columns: [
      .init(title: "TO"), .init(title: "MAPS", isNumber: true), .init(title: "SHARDS", isNumber: true),
      .init(title: "REPLICAS", isNumber: true), .init(title: "LOAD THEN", isNumber: true),
    ])
    table.legend = .drain
    table.rows = takers.map { taker in
      [
        .init(taker.host.shown), .init("\(taker.maps)"), .init("\(taker.shards)"), .init("\(taker.copies)"),
        .init(taker.load.map { Figures.decimal($0, 2) }),
      ]
    }
    return table
  }

  /// Tab-separated, a line for each host that takes something: host, maps, shards, copies, load afterwards.
  package static func plain(_ reply: DrainPlanReply, header: Bool = false) -> String {
    table(reply.forecast?.takers ?? []).plain(header: header)
  }

  // MARK: Meanwhile

  /// `shards [####············] 3 of 12   copies [##··············] 4 of 31   00:00:04`
  package static func progress(_ reply: DrainReply, seconds: Double, expected: Double? = nil) -> String {
    var text = "shards \(bar(reply.shardsBefore, reply.shards))   replicas \(bar(reply.copiesBefore, reply.copies))"
    text += "   \(Figures.long(seconds))"
    if let expected { text += " of about \(Figures.short(expected))" }
    if let reason = reply.waitsFor { text += "  waits: \(reason.printable(limit: 80))" }
    return text
  }

  package static func result(_ reply: DrainReply, seconds: Double, expected: Double?) -> String {
    let name = reply.host.shown
    guard reply.done else {
      let copies = Plural.of(reply.copies, "replica")
      return "\(name) is being drained: \(Plural.of(reply.shards, "shard")) and \(copies) are there\n"
    }
    let forecast = expected.map { ", about \(Figures.short($0)) were expected" } ?? ""
    if let players = reply.players {
      return "\(name) has no shards and gets none until it is undrained\n"
        + "it took \(Figures.short(seconds))\(forecast); stopping the node disconnects \(Plural.of(players, "player")) "
        + "who cannot move to another door\n"
    }
    return "\(name) is empty and gets nothing until it is undrained\n"
      + "it took \(Figures.short(seconds))\(forecast); the node may be stopped now\n"
  }

  /// 0...10 of everything that is to go.
  package static func tenths(_ reply: DrainReply) -> Int {
    let all = max(reply.shardsBefore + reply.copiesBefore, 1)
    return min(max(10 * (all - reply.shards - reply.copies) / all, 0), 10)
  }

  private static func bar(_ before: Int, _ now: Int) -> String {
    let all = max(before, now)
    guard all > 0 else { return "none" }
    let gone = all - max(now, 0)
    let filled = gone * barLength / all
    let bar = String(repeating: "#", count: filled) + String(repeating: "-", count: barLength - filled)
    return "[\(bar)] \(gone) of \(all)"
  }
}
