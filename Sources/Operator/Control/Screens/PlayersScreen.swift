/// `mesh-ctl players`, `who -m MAP` and `player NAME`.
package struct PlayersScreen {
  private let terminal: Terminal

  package init(for terminal: Terminal) { self.terminal = terminal }

  // MARK: players, who

  package func verdict(_ reply: PlayersReply) -> String {
    var parts = [count(reply)]
    if let shard = reply.shard, reply.map != nil, reply.elsewhere > 0 {
      parts.append("\(terminal.number(reply.elsewhere)) on other maps of its shard \(shard.printable(limit: 31))")
    }
    let limbo = reply.players.count { $0.state == .limbo }
    if limbo > 0 { parts.append("\(terminal.number(limbo)) without a map-server") }
    if reply.view.role != .active { parts.append(reply.view.whoKnows) }
    return terminal.verdict(reply.view.subject, limbo > 0 ? .degraded : .ok, parts.joined(separator: "; "))
  }

  private func count(_ reply: PlayersReply) -> String {
    let count = "\(terminal.number(reply.players.count)) \(reply.players.count == 1 ? "player" : "players")"
    if let map = reply.map ?? reply.shard {
      return "\(count) on \(reply.map == nil ? "shard " : "")\(map.printable(limit: 31))"
    }
    return count + (reply.view.role == .active ? " in the game" : " at the door of this host")
  }

  package func text(_ reply: PlayersReply) -> String {
    let table = table(reply)
    guard terminal.isTerminal else { return table.text(for: terminal) }
    return verdict(reply) + (table.rows.isEmpty ? "" : "\n" + table.text(for: terminal))
  }

  /// Tab-separated: name, account, character, state, map, shard, epoch, host, door, since.
  package static func plain(_ reply: PlayersReply, header: Bool = false) -> String {
    PlayersScreen(for: Terminal(isTerminal: false)).table(reply).plain(header: header)
  }

  private func table(_ reply: PlayersReply) -> Table {
    var table = Table(columns: [
      .init(title: "NAME"), .init(title: "ACCOUNT", isNumber: true),
      .init(title: "CHARACTER", isNumber: true, dropRank: 1), .init(title: "STATE"), .init(title: "MAP"),
      .init(title: "SHARD", dropRank: 4), .init(title: "EPOCH", isNumber: true, dropRank: 2),
      .init(title: "HOST"), .init(title: "DOOR", dropRank: 5), .init(title: "SINCE", dropRank: 3),
    ])
    table.legend = .players
    table.rows = reply.players.sorted { ($0.rank, $0.shown, $0.account) < ($1.rank, $1.shown, $1.account) }.map {
      player in
      [
        .init(player.name?.printable(limit: 24)), .init("\(player.account)"), .init("\(player.character)"),
        .init(player.state.rawValue, player.state == .limbo ? .yellow : nil), .init(player.map?.printable(limit: 16)),
        .init(player.shard?.printable(limit: 31)), .init(player.epoch.map { "\($0)" }), .init(player.host?.shown),
        .init(player.door?.shown), .init(player.since.map { terminal.when($0, today: reply.at) }),
      ]
    }
    return table
  }

  // MARK: player NAME

  /// `Ayla plays on prontera, served by prt-1, since 19:58:40`
  package func verdict(_ reply: PlayerReply) -> String {
    let player = reply.player
    let map = player.map.map { " on \($0.printable(limit: 16))" } ?? ""
    let host = player.host?.shown ?? "a map-server"
    var text = player.shown
    switch player.state {
    case .playing: text += " plays\(map), served by \(host)"
    case .crossing: text += " is on the way to \(host)"
    case .limbo: text += " has no map-server; \(player.door?.shown ?? "a door") keeps the connection"
    case .leaving: text += " is leaving the game; the last save is under way from \(host)"
    case .away: text += " is not in the game" + (map.isEmpty ? "" : "; last seen\(map)")
    }
    return terminal.wrap(text, first: terminal.width, rest: terminal.width - 2).joined(separator: "\n  ") + "\n"
  }

  package func text(_ reply: PlayerReply) -> String {
    let player = reply.player
    var text = verdict(reply) + "\n"
    text += terminal.field("account", ["\(player.account)", "character \(player.character)"])
    if let map = player.map {
      let place = reply.x.flatMap { x in reply.y.map { " \(x),\($0)" } } ?? ""
      text += terminal.field("map", [map.printable(limit: 16) + place])
    }
    if let shard = player.shard {
      text += terminal.field(
        "shard", [shard.printable(limit: 31), player.epoch.map { "epoch \($0)" } ?? "", player.host?.shown ?? ""])
    }
    if let door = player.door { text += terminal.field("door", [door.shown]) }
    if let since = player.since {
      text += terminal.field(
        "in game", ["since \(terminal.when(since, today: reply.at))", Figures.long(reply.at.seconds(since: since))])
    }
    if reply.view.role != .active { text += terminal.field("told by", [reply.view.host.shown, reply.view.whoKnows]) }
    guard !reply.events.isEmpty else { return text }
    return text + "\n" + lines(reply)
  }

  /// Oldest first, so that the newest stands where the eye is.
  private func lines(_ reply: PlayerReply) -> String {
    var lost: Timestamp?
    return reply.events.map { event in
      let gap = event.kind == .served ? lost.map { event.at.seconds(since: $0) } : nil
      lost = event.kind == .limbo ? event.at : event.kind == .served ? nil : lost
      return "  \(terminal.when(event.at, today: reply.at))  \(words(event, gap))\n"
    }.joined()
  }

  private func words(_ event: PlayerReply.Event, _ gap: Double?) -> String {
    let server = event.host.map { host in
      "the map-server \(event.shard.map { "of \($0.printable(limit: 31)) " } ?? "")on \(host.shown)"
    }
    switch event.kind {
    case .entered: return "came into the game" + (server.map { ", to \($0)" } ?? "")
    case .limbo: return words(event.cause, server ?? "the map-server")
    case .served:
      return "plays on" + (server.map { " with \($0)" } ?? "") + (gap.map { " after \(Figures.short($0))" } ?? "")
    case .takenOver: return "logged in again, away from \(server ?? "a map-server")"
    case .left: return "left the game"
    }
  }

  private func words(_ cause: PlayerReply.Event.Cause?, _ server: String) -> String {
    switch cause {
    case .lost, nil: "lost \(server)"
    case .moved: "was taken from \(server), because its shard moved"
    case .crossing: "was sent to another one by \(server)"
    case .dismissed: "was sent away by \(server)"
    }
  }

  /// Tab-separated: name, account, character, state, map, x, y, shard, epoch, host, door, since; then a line an event:
  /// `event`, time, kind, shard, host, cause.
  package static func plain(_ reply: PlayerReply) -> String {
    let player = reply.player
    let cells: [String?] = [
      player.name, "\(player.account)", "\(player.character)", player.state.rawValue, player.map,
      reply.x.map { "\($0)" }, reply.y.map { "\($0)" }, player.shard, player.epoch.map { "\($0)" }, player.host?.shown,
      player.door?.shown, player.since?.description,
    ]
    let events = reply.events.map { event -> [String?] in
      [
        "event", event.at.description, event.kind.rawValue, event.shard, event.host?.shown, event.cause?.rawValue,
      ]
    }
    return ([cells] + events).map { line in
      line.map { $0.flatMap { $0.isEmpty ? nil : $0.printable(limit: 64) } ?? "-" }.joined(separator: "\t") + "\n"
    }.joined()
  }
}

extension PlayerReport {
  /// Worst first.
  fileprivate var rank: Int {
    switch state {
    case .limbo: 0
    case .crossing: 1
    case .leaving: 2
    case .playing, .away: 3
    }
  }
}
