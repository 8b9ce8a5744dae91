/// `mesh-ctl crashes`: the measures, a list of crashes, and all about the newest one.
package struct CrashesScreen {
  private let reply: CrashesReply
  private let terminal: Terminal

  package init(_ reply: CrashesReply, for terminal: Terminal) { (self.reply, self.terminal) = (reply, terminal) }

  package var verdict: String {
    let count = reply.crashes.count
    let crashes = count == 0 ? "no crashes" : count == 1 ? "1 crash" : "\(count) crashes"
    return reply.coversAllHosts
      ? "\(crashes) shown, \(Plural.of(reply.measures.count, "measure")) in force\n"
      : "\(crashes) shown, not of all hosts; the bridge has the measures, and the hosts that run its release\n"
  }

  package var text: String {
    let parts: [String] = [
      verdict, reply.measures.map(line).joined(), reply.crashes.count > 1 ? table.text(for: terminal) : "",
      reply.crashes.first.map(details) ?? "",
    ]
    return parts.filter { !$0.isEmpty }.joined(separator: "\n")
  }

  /// Tab-separated, with the columns of the table.
  package func plain(header: Bool) -> String { table.plain(header: header) }

  private func time(_ moment: Timestamp) -> String { terminal.when(moment, today: reply.at) }

  private func line(_ measure: CrashMeasure) -> String {
    let end = measure.until.map { ", until \(time($0)) (reported by volunteer \(measure.volunteer?.shown ?? "-"))" }
    return terminal.paint(.yellow, measure.sentence.printable())
      + " since \(time(measure.since))\(end ?? "")\n  mesh-ctl crashes lift \(measure.id)\n"
  }

  private var table: Table {
    var table = Table(columns: ["ID", "TIME", "SHARD", "HOST", "CAUSE", "SUSPECT"].map { .init(title: $0) })
    table.rows = reply.crashes.map { crash in
      let cells: [String] = [
        "\(crash.id)", time(crash.at), crash.shard, crash.host.shown, crash.cause, crash.suspects ?? "-",
      ]
      return cells.map { .init($0.printable()) }
    }
    return table
  }

  private func details(_ crash: CrashReport) -> String {
    let facts: KeyValuePairs<String, [String?]> = [
      "time": [time(crash.at)], "shard": [crash.shard + (crash.wasServing ? "" : " (starting or standby)")],
      "host": [crash.host.shown + (crash.trusted ? "" : " (a volunteer, so this report is unproven)")],
      "handling": [crash.input], "player": [crash.player.map { "\($0.shown), account \($0.account)" }, crash.place],
      "script": [crash.event, crash.source], "function": [crash.function], "command": [crash.command],
      "core": [crash.core, crash.coreNote], "backtrace": crash.backtrace, "console": crash.lastLines,
    ]
    var text = terminal.paint(.bold, "crash \(crash.id): \(crash.cause)") + "\n"
    for (title, values) in facts {
      for (index, value) in values.compactMap(\.self).enumerated() {
        let head = index == 0 ? title : ""
        text += "  \(head)\(String(repeating: " ", count: 11 - head.count))\(value.printable())\n"
      }
    }
    return text
  }
}
