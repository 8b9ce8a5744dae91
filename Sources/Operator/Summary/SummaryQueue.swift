package import Control

/// What waits for the database: the newest word on each host and each shard, and measurements, of which the newest are
/// kept. So a database that is away for an hour costs some measurements and nothing else.
package struct SummaryQueue {
  /// Hosts, shards and measurements together.
  package static let limit = 4_096

  /// Since the beginning.
  package struct Counters: Hashable, Sendable {
    package var taken: UInt64 = 0
    /// A newer word came before the older one was written: nothing is lost.
    package var replaced: UInt64 = 0
    package var droppedSamples: UInt64 = 0
    /// Words on hosts and shards for which there was no room.
    package var droppedWords: UInt64 = 0
  }

  package private(set) var counters = Counters()
  private var words: [Subject: SummaryLine] = [:]
  /// Subjects that have a word, the first to be written first.
  private var order: [Subject] = []
  /// Oldest first.
  private var samples: [SummaryLine] = []

  private enum Subject: Hashable {
    case host(String)
    case shard(String)
    case hours(host: String, day: Timestamp, run: String)
  }

  package init() {}

  package var count: Int { order.count + samples.count }

  package mutating func put(_ line: SummaryLine) {
    counters.taken &+= 1
    guard let subject = SummaryQueue.subject(of: line) else { return put(sample: line) }
    if words.updateValue(line, forKey: subject) != nil {
      counters.replaced &+= 1
      return
    }
    guard makeRoom() else {
      words[subject] = nil
      counters.droppedWords &+= 1
      return
    }
    order.append(subject)
  }

  private mutating func put(sample: SummaryLine) {
    guard makeRoom() else {
      counters.droppedSamples &+= 1
      return
    }
    samples.append(sample)
  }

  /// The oldest measurement gives way to whatever is new.
  private mutating func makeRoom() -> Bool {
    guard count >= SummaryQueue.limit else { return true }
    guard !samples.isEmpty else { return false }
    samples.removeFirst()
    counters.droppedSamples &+= 1
    return true
  }

  /// How things are comes before how they were.
  package mutating func take(atMost limit: Int) -> [SummaryLine] {
    let subjects = order.prefix(limit)
    var taken = subjects.compactMap { words.removeValue(forKey: $0) }
    order.removeFirst(subjects.count)
    let measured = samples.prefix(limit - taken.count)
    taken += measured
    samples.removeFirst(measured.count)
    return taken
  }

  /// Gives back what could not be written. What has come meanwhile is newer.
  package mutating func putBack(_ lines: [SummaryLine]) {
    var subjects: [Subject] = []
    var measured: [SummaryLine] = []
    for line in lines {
      guard let subject = SummaryQueue.subject(of: line) else {
        measured.append(line)
        continue
      }
      if words[subject] == nil {
        words[subject] = line
        subjects.append(subject)
      } else {
        counters.replaced &+= 1
      }
    }
    order = subjects + order
    samples = measured + samples
    let excess = min(max(0, count - SummaryQueue.limit), samples.count)
    samples.removeFirst(excess)
    counters.droppedSamples &+= UInt64(excess)
    while count > SummaryQueue.limit, let last = order.popLast() {
      words[last] = nil
      counters.droppedWords &+= 1
    }
  }

  private static func subject(of line: SummaryLine) -> Subject? {
    switch line {
    case .host(let host): .host(host.id)
    case .shard(let shard): .shard(shard.name)
    case .hours(let hours): .hours(host: hours.host, day: hours.day, run: hours.run)
    case .sample: nil
    }
  }
}
