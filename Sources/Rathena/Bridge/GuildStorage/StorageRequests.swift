import RathenaProtocol
import Wire

/// The extensions that wait for a guild's storage, in the order in which they asked.
struct StorageRequests {
  struct Request {
    let stream: StreamID
    /// Whose storage the firewall takes it for.
    let account: UInt32
    let verb: StorageMessage.Verb
    let deadline: UInt64
    /// The present holder has heard of it.
    var isPassedOn: Bool = false
  }

  /// An extension repeats its request every second while it needs the storage.
  static let lifetime: UInt64 = Nanoseconds.seconds(3)

  private var queues: [UInt32: [Request]] = [:]

  var isEmpty: Bool { queues.isEmpty }
  var guilds: some Collection<UInt32> { queues.keys }

  func first(for guild: UInt32) -> Request? { queues[guild]?.first }

  /// A map-server's repeated request keeps its place. False when there is no room.
  mutating func add(_ request: Request, for guild: UInt32) -> Bool {
    if let place = queues[guild]?.firstIndex(where: { $0.stream == request.stream }) {
      queues[guild]?[place] = request
    } else if queues[guild] != nil || queues.count < LinkLimits.guilds {
      queues[guild, default: []].append(request)
    } else {
      return false
    }
    return true
  }

  /// Returns the map-servers of the removed requests.
  @discardableResult
  mutating func remove(for guild: UInt32, where matches: (Request) -> Bool) -> [StreamID] {
    guard let queue = queues[guild], queue.contains(where: matches) else { return [] }
    let rest = queue.filter { !matches($0) }
    queues[guild] = rest.isEmpty ? nil : rest
    return queue.filter(matches).map(\.stream)
  }

  /// The most forceful request that the holder has not heard of.
  mutating func takeNews(for guild: UInt32) -> StorageMessage.Verb? {
    let news = queues[guild]?.filter { !$0.isPassedOn }.map(\.verb).max { $0.rawValue < $1.rawValue }
    if news != nil { mark(guild, passedOn: true) }
    return news
  }

  mutating func holderChanged(of guild: UInt32) { mark(guild, passedOn: false) }

  private mutating func mark(_ guild: UInt32, passedOn: Bool) {
    for place in queues[guild]?.indices ?? 0..<0 { queues[guild]?[place].isPassedOn = passedOn }
  }
}
