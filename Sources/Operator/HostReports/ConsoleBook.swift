package import Control

/// The latest console lines of all hosts. No host can displace another's lines, and chatter cannot displace errors.
package struct ConsoleBook {
  package static let sectionLimit: Int = 1_000
  private static let totalLimit: Int = 30_000
  /// A line is folded into the same one of the last ten minutes.
  private static let foldSeconds: Double = 600

  private struct Section: Hashable {
    let host: String
    let isError: Bool
    let wasServing: Bool
  }

  private struct Wording: Hashable {
    let shard: String
    let text: String
  }

  private struct Lines {
    var bySequence: [UInt64: ConsoleEntry] = [:]
    var newest: [Wording: UInt64] = [:]

    mutating func add(_ new: ConsoleEntry, limit: Int) {
      var line = new
      if let sequence = newest.updateValue(line.sequence, forKey: Wording(shard: line.shard, text: line.text)),
        let old = bySequence[sequence], line.firstAt.seconds(since: old.at) <= ConsoleBook.foldSeconds
      {
        (line.firstAt, line.count) = (old.firstAt, UInt32(clamping: UInt64(old.count) + UInt64(line.count)))
        bySequence[sequence] = nil
      }
      bySequence[line.sequence] = line
      // A tenth at a time, because it takes a sort.
      if bySequence.count > limit { trim(to: limit - limit / 10) }
    }

    mutating func trim(to limit: Int) {
      guard bySequence.count > limit else { return }
      for sequence in bySequence.keys.sorted().dropLast(limit) { bySequence[sequence] = nil }
      newest = newest.filter { bySequence[$0.value] != nil }
    }
  }

  private var sections: [Section: Lines] = [:]
  private var lastSequence: UInt64

  /// Numbering starts at the time in microseconds, so numbers also rise across restarts.
  package init(at start: Timestamp) { lastSequence = start.nanoseconds / 1_000 }

  private var share: Int { min(Self.sectionLimit, Self.totalLimit / max(1, sections.count)) }

  package mutating func add(_ lines: [ConsoleEntry], of host: HostName) {
    let (before, limit) = (sections.count, share)
    for var line in lines {
      lastSequence += 1
      (line.sequence, line.host) = (lastSequence, host)
      let section = Section(host: host.id, isError: line.isError, wasServing: line.wasServing)
      sections[section, default: Lines()].add(line, limit: limit)
    }
    guard sections.count > before, case let smaller = share, smaller < limit else { return }
    for section in Array(sections.keys) { sections[section]?.trim(to: smaller) }
  }

  package func lines(for request: ConsoleRequest) -> [ConsoleEntry] {
    let (serving, starting) = (lines(for: request, wasServing: true), lines(for: request, wasServing: false))
    guard request.after == nil else {
      return Array((serving + starting).sorted { $0.sequence < $1.sequence }.prefix(request.limit))
    }
    // Every failover starts a standby, whose errors must not hide what has happened in play.
    let shown = serving + starting.suffix(max(request.limit / 4, request.limit - serving.count))
    return shown.sorted { $0.sequence < $1.sequence }.suffix(request.limit)
  }

  private func lines(for request: ConsoleRequest, wasServing: Bool) -> [ConsoleEntry] {
    let chosen = sections.filter { $0.key.wasServing == wasServing && ($0.key.isError || !request.errors) }
      .map(\.value.bySequence)
    var found: [(sequence: UInt64, section: Int)] = []
    for (index, lines) in chosen.enumerated() {
      for sequence in lines.keys where sequence > request.after ?? 0 {
        if request.shard == nil || lines[sequence]?.shard == request.shard { found.append((sequence, index)) }
      }
    }
    found.sort { $0.sequence < $1.sequence }
    let wanted = request.after == nil ? found.suffix(request.limit) : found.prefix(request.limit)
    return wanted.compactMap { chosen[$0.section][$0.sequence] }
  }
}
