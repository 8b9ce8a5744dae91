/// `mesh-ctl console`: oldest line first.
package struct ConsoleScreen {
  private let reply: ConsoleReply
  private let terminal: Terminal

  package init(_ reply: ConsoleReply, for terminal: Terminal) { (self.reply, self.terminal) = (reply, terminal) }

  package var text: String {
    reply.lines.map { line in
      let source = "\(line.shard.printable())@\(line.host.shown)\(line.wasServing ? "" : " (start)")"
      let words = terminal.paint(line.isError ? .yellow : nil, line.text.printable())
      let repeats = line.count > 1 ? terminal.paint(.dim, "  (\(line.count) times since \(time(line.firstAt)))") : ""
      return
        "\(time(line.at))  \(source)\(String(repeating: " ", count: max(2, 18 - source.count)))\(words)\(repeats)\n"
    }.joined()
  }

  package func plain(header: Bool) -> String {
    (header ? "TIME\tSHARD\tHOST\tCOUNT\tTEXT\n" : "")
      + reply.lines.map { "\($0.at)\t\($0.shard.printable())\t\($0.host.shown)\t\($0.count)\t\($0.text.printable())\n" }
      .joined()
  }

  private func time(_ moment: Timestamp) -> String { terminal.when(moment, today: reply.at) }
}
