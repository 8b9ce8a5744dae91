import Control
import Monitoring
import Synchronization

/// The latest encoding of each section of the page. A reader takes what changed since it last looked, so a slow reader
/// skips versions and costs no memory.
final class Feed: Sendable {
  static let readerLimit: Int = 16

  private struct State {
    var version: Int = 0
    var sections: [String: (version: Int, frame: [UInt8])] = [:]
    var readers: [Int: AsyncStream<Void>.Continuation] = [:]
    var lastReader: Int = 0
  }

  /// Holds one of the places for readers until it is released.
  final class Subscription: Sendable {
    let wakeups: AsyncStream<Void>
    private let release: @Sendable () -> Void

    fileprivate init(wakeups: AsyncStream<Void>, release: @escaping @Sendable () -> Void) {
      self.wakeups = wakeups
      self.release = release
    }

    deinit { release() }
  }

  private let state: Mutex<State> = Mutex(State())

  var readers: Int { state.withLock { $0.readers.count } }

  func publish(_ frames: [String: [UInt8]]) {
    state.withLock { state in
      state.version += 1
      for (name, frame) in frames { state.sections[name] = (state.version, frame) }
      for reader in state.readers.values { reader.yield() }
    }
  }

  /// Advances `version` to the current one.
  func frames(after version: inout Int) -> [UInt8] {
    let (sections, current) = state.withLock { ($0.sections, $0.version) }
    defer { version = current }
    // Small sections first, so that the verdict does not wait for the table of hosts.
    return sections.values.filter { $0.version > version }.map(\.frame).sorted { $0.count < $1.count }.reduce([], +)
  }

  /// Nil if all places are taken.
  func subscribe() -> Subscription? {
    state.withLock { state in
      guard state.readers.count < Self.readerLimit else { return nil }
      state.lastReader += 1
      let reader = state.lastReader
      let (wakeups, continuation) = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))
      state.readers[reader] = continuation
      continuation.yield()
      return Subscription(wakeups: wakeups) { self.state.withLock { $0.readers[reader] = nil } }
    }
  }
}

/// Encodes the sections of the page that have changed.
struct PagePublisher {
  private var published: [String: AnyHashable] = [:]

  mutating func publish(_ monitor: Monitor, to feed: Feed) {
    // The page takes silence for a lost connection.
    var frames = ["beat": serverSentEvent("beat", Timestamp.now)]
    func add(_ name: String, _ section: some Encodable & Hashable) {
      guard published.updateValue(AnyHashable(section), forKey: name) != AnyHashable(section) else { return }
      frames[name] = serverSentEvent(name, section)
    }
    add("overview", Overview(monitor))
    add("hosts", monitor.hosts)
    add("shards", monitor.shards)
    add("failovers", monitor.failovers.all)
    add("events", monitor.journal.notable)
    add("firewall", FirewallSummary(monitor.details))
    add("clients", ClientsSummary(monitor.details.clients))
    add("sparklines", monitor.recent.sparklines)
    if let forecast = monitor.forecast { add("forecast", forecast) }
    feed.publish(frames)
  }
}

/// Without a name, an `EventSource` delivers it as `message`.
func serverSentEvent(_ name: String?, id: UInt64? = nil, _ data: some Encodable) -> [UInt8] {
  let head = (name.map { "event: \($0)\n" } ?? "") + (id.map { "id: \($0)\n" } ?? "") + "data: "
  return Array(head.utf8) + JSONLine.encode(data) + [0x0a]
}
