/// Explains the column titles and states of a table that are not plain words. Only a terminal shows it.
struct Legend: Sendable {
  /// These mean the same in every table.
  private static let common: [String: String] = [
    "EPOCH": "rises with each change of owner", "SEQUENCE": "number of the last write",
  ]

  private let meanings: [String: String]

  init(_ meanings: [String: String] = [:]) { self.meanings = meanings }

  /// Explains only `words`, once each and in their order. A line breaks between entries where it can.
  func text(explaining words: [String], for terminal: Terminal) -> String {
    guard terminal.isTerminal else { return "" }
    var explained: Set<String> = []
    var lines: [String] = []
    for word in words {
      guard let meaning = meanings[word] ?? Legend.common[word], explained.insert(word).inserted else { continue }
      let entry: String = "\(word): \(meaning)."
      if let last = lines.last, last.count + entry.count < terminal.width {
        lines[lines.count - 1] = "\(last) \(entry)"
      } else {
        lines += terminal.wrap(entry, first: terminal.width, rest: terminal.width)
      }
    }
    return lines.map { terminal.paint(.dim, $0) + "\n" }.joined()
  }
}

extension Legend {
  static let members: Legend = Legend([
    "CPU": "use of the whole machine", "MEM": "memory in use", "LAG": "how late the node runs",
    "RTT": "round trip from here", "LOSS": "lost probes", "SEEN": "time since the last message",
    "suspect": "has missed probes", "impaired": "responds slowly",
  ])
  static let maps: Legend = Legend([
    "REPLICAS": "in sync / wanted", "HOLDERS": "hosts with a replica",
    "PIN": "host that the operator has chosen", "acting": "running", "held": "paused",
  ])
  static let ring: Legend = Legend([
    "WEIGHT": "size of the machine", "SHARE": "its part of all weights", "LOAD": "1.00 is the fair load for that share",
    "REPLICAS": "kept on this host", "HEAVIEST": "shard with the most load",
  ])
  static let placement: Legend = Legend([
    "SCORE": "hash of shard and host, raised by the host's size", "LOAD": "1.00 is the host's fair load",
  ])
  static let drain: Legend = Legend(["REPLICAS": "that this host gets", "LOAD THEN": "1.00 is the host's fair load"])
  static let players: Legend = Legend([
    "HOST": "runs the map", "DOOR": "holds the player's connection", "limbo": "waiting for a map-server",
    "crossing": "changing shard", "leaving": "last save is under way",
  ])
  static let mapServers: Legend = Legend([
    "standby": "loaded spare map-server", "missing": "the owner has no linked map-server",
    "fenced": "replaced, so its messages are refused",
  ])
  static let frames: Legend = Legend([
    "FRAME": "type of the refused message to the char-server", "stale epoch": "sent by a replaced map-server",
  ])
  static let queue: Legend = Legend(["WAITING": "messages at the bridge", "OUTBOX": "unconfirmed saves of this host"])
  static let gameLogs: Legend = Legend([
    "WAITING": "log rows not yet in your database", "LAG": "age of the oldest one",
    "REJECTED": "rows with an invalid value", "ALTERED": "values changed to fit your table",
    "shared": "logs directly into your database", "limited": "has reached its daily limit", "silent": "does not report",
  ])
  static let drills: Legend = Legend([
    "PLAYED ON": "players who stayed connected", "MEDIAN": "typical wait for a map-server",
    "LONGEST": "longest wait for a map-server", "OLDEST SAVE": "longest time since a player was saved",
    "NO ANSWER": "longest time until a player could play again",
  ])
  static let home: Legend = Legend([
    "WRITES": "transactions that the database lacks", "LAG": "age of the oldest missing transaction",
    "primary": "is home now", "replica": "home candidate with a secondary database",
    "cloning": "copying the primary database", "waiting": "its database starts, or waits for a primary",
    "away": "does not answer",
  ])
  static let voters: Legend = Legend([
    "SEAT": "ids of the host and of its data folder", "opening": "copying the ownership records",
    "lost": "its records are damaged or gone", "away": "does not answer",
    "unknown": "alive, but only a voter can tell more",
  ])
  static let takeover: Legend = Legend([
    "member": "recorded as an in-sync replica", "REPLICA": "its state",
    "whole": "undamaged, but may lack the latest writes", "silent": "does not answer",
  ])
  static let firewall: Legend = Legend([
    "CLASS": "trust class, 0 for your own hosts", "HELD": "saves that wait for your decision",
    "ZENY/H": "created in the last hour, as in each /H column",
    "PENDING ZENY": "gains whose other side may still be saved",
  ])
  static let touched: Legend = Legend([
    "RESTORE TO": "version before the first save from this host",
    "ELSEWHERE SINCE": "a restore also undoes play on other hosts",
  ])
  static let clients: Legend = Legend([
    "GOOD": "round trip under 100 ms", "FAIR": "under 250 ms", "POOR": "slower",
    "RESUMED": "have reconnected at least once",
  ])
  static let worlds: Legend = Legend(["ROOT": "start of the checksum"])
}
