import Control
import Monitoring

/// Asks the node for what must reach the page within a second. The large replies are fetched only when the small ones
/// show a change, or after a few seconds.
struct NodePoller {
  static let timeout: Duration = .seconds(3)

  /// The part of the small replies that changes with a failure.
  private struct Signs: Equatable {
    let hosts: HostCounts
    let shards: ShardCounts?
    let warnings: [String]
    let servers: Set<String>

    init(_ status: StatusReply, _ bridge: BridgeReply?) {
      hosts = status.hosts
      shards = status.shards
      warnings = status.warnings.map { $0.code + ($0.subject?.id ?? "") }
      servers = Set((bridge?.servers ?? []).map { "\($0.shard) \($0.host.id) \($0.state) \($0.epoch)" })
    }
  }

  private let socket: String
  private var client: ControlClient?
  private var last: (observation: Observation, signs: Signs, refreshedAt: ContinuousClock.Instant)?
  private var bridge: BridgeReply?
  private var reusedBridge: Bool = false
  private var lastEvent: (generation: UInt64, event: EventReport)?

  static func run(socket: String, board: Board, hooks: [HookQueue]) -> Never {
    var poller = NodePoller(socket: socket)
    var publisher = PagePublisher()
    var reported: String?
    while true {
      let notices: [Notice]
      let earlier: Signs? = poller.last?.signs
      do throws(Fault) {
        let (observation, events) = try poller.poll()
        notices = board.update { $0.observe(observation, events: events, at: .now) }
        if reported != nil { board.log("the node answers again") }
        reported = nil
      } catch {
        (poller.client, poller.last, poller.bridge) = (nil, nil, nil)
        notices = board.update { $0.loseNode(error, at: .now) }
        if reported != error.code { board.log("\(error.code): \(error.sentence)") }
        reported = error.code
      }
      let monitor: Monitor = board.monitor
      // The end of an outage is timed.
      if poller.last?.signs != earlier || !monitor.shards.allSatisfy(\.isServed) { board.noteActivity() }
      publisher.publish(monitor, to: board.feed)
      if !notices.isEmpty { for hook in hooks { hook.add(notices) } }
      board.awaitPoll()
    }
  }

  private mutating func poll() throws(Fault) -> (Observation, [EventReport]) {
    let client = if let client { client } else { try ControlClient(socket: socket, timeout: Self.timeout) }
    self.client = client
    let status: StatusReply = try client.ask(StatusRequest())
    // The node encodes replies on its event loop, so large ones are fetched less often.
    let reusesBridge = !reusedBridge && bridge?.servers.count ?? 0 > 200
    if !reusesBridge { bridge = try client.askIfAvailable(BridgeStatusRequest()) }
    reusedBridge = reusesBridge
    let signs = Signs(status, bridge)
    let maximumAge: Duration = .seconds(status.hosts.expected > 100 ? 4.6 : 1.5)
    var observation: Observation
    if let last, last.signs == signs, ContinuousClock.now - last.refreshedAt < maximumAge {
      observation = last.observation
      (observation.status, observation.bridge) = (status, bridge)
    } else {
      observation = try Observation(
        status: status, members: client.ask(MembersRequest()), bridge: bridge,
        maps: client.askIfAvailable(MapsRequest()))
      last = (observation, signs, .now)
    }
    return (observation, try newEvents(from: client, generation: status.own.generation))
  }

  private mutating func newEvents(from client: ControlClient, generation: UInt64) throws(Fault) -> [EventReport] {
    // A restarted node numbers its events from 1 again.
    let known = lastEvent?.generation == generation ? lastEvent?.event : nil
    let reply: EventsReply = try client.ask(EventsRequest(since: known?.at, limit: EventsRequest.limitMaximum))
    let events = reply.events.filter { $0.sequence > known?.sequence ?? 0 }
    if let newest = events.last { lastEvent = (generation, newest) }
    return events
  }
}

extension ControlClient {
  /// Nil if the node answers that it has no such thing, for example no world.
  func askIfAvailable<Answer: Reply>(_ request: any ServiceRequest) throws(Fault) -> Answer? {
    do {
      return try ask(request, for: Answer.self)
    } catch {
      guard error.isAboutConnection else { return nil }
      throw error
    }
  }
}

extension Fault {
  var isAboutConnection: Bool {
    [
      .noNode, .socketNotPermitted, .noAnswer, .controlVersion, .badReply, .socketPathTooLong, .tooManyClients,
      .startWaits, .descriptorsShort,
    ].contains(ErrorCode(rawValue: code))
  }
}
