import Control
import Gossip
import Logging
import Messenger
import NodeCore
import NodeRuntime
import RathenaBridge
import RathenaProtocol
import SecureChannel
import Wire

/// Connects the messenger to the node's links, and to the services that talk to other hosts.
final class MessengerService: Service {
  static let dropEvent: EventName = EventName(rawValue: "message.dropped")

  unowned let shell: any ServiceShell
  private var core: MessengerCore
  private var handlers: [MessageSubject: (any ServiceMessage, CallTicket) -> Void] = [:]
  private var callers: [CallID: (Result<CallResponse, CallFailure>) -> Void] = [:]

  init(_ shell: any ServiceShell) {
    self.shell = shell
    core = MessengerCore(run: shell.loop.now.wall)
  }

  // MARK: Publications

  /// Keeps the values of this type for `latest`.
  func subscribe(to type: any Publication.Type) { core.accept(type) }

  /// For the serving bridge and this host.
  func publish(_ value: some Publication) { publish([(value, [.bridge, .host(identity.host)])]) }

  func publish<Value: Publication>(_ versions: [(value: Value, destinations: [Destination])]) {
    run { $0.publish(versions, in: $1) }
  }

  func latest<Value: Publication>(_ type: Value.Type) -> [Published<Value>] { core.latest(type, now: loop.now) }

  // MARK: Calls and fetches

  /// The handler answers once, now or later.
  func serve<Question: Call>(
    calls type: Question.Type,
    _ handler: @escaping (Question, HostID, @escaping (CallOutcome<Question.Answer>) -> Void) -> Void
  ) {
    accept(type) { [weak self] question, ticket in
      handler(question, ticket.host) { outcome in self?.run { $0.answer(call: ticket, with: outcome, in: $1) } }
    }
  }

  func serve<Question: Fetch>(
    fetches type: Question.Type, _ handler: @escaping (Question, @escaping (CallOutcome<[UInt8]>) -> Void) -> Void
  ) {
    accept(type) { [weak self] question, ticket in
      handler(question) { outcome in self?.run { $0.answer(fetch: ticket, with: outcome, in: $1) } }
    }
  }

  /// `done` may run before this returns.
  func call<Question: Call>(
    _ question: Question, to destination: Destination = .bridge,
    then done: @escaping (Result<Question.Answer, CallFailure>) -> Void
  ) {
    let id: CallID = core.call(question, to: destination, in: view)
    callers[id] = { result in done(Result { () throws(CallFailure) in try result.get().answer(to: Question.self) }) }
    carryOut()
  }

  /// `done` may run before this returns.
  func fetch(
    _ question: some Fetch, from hosts: [HostID], then done: @escaping (Result<CallResponse, CallFailure>) -> Void
  ) {
    let id: CallID = core.fetch(question, from: hosts, in: view)
    callers[id] = done
    carryOut()
  }

  /// For the operator.
  func text(of failure: CallFailure) -> String {
    let texts: [String] = failure.attempts.map { attempt in
      let host: String = attempt.host.map { name(of: $0) } ?? "the bridge"
      return switch attempt.cause {
      case .noAnswer:
        attempt.host.flatMap(releaseWithoutMessenger).map { "\(host) runs \($0), and must be upgraded to answer" }
          ?? "\(host) does not answer"
      case .refused(let reason): "\(host) says: \(reason.printable())"
      case .unreadableAnswer: "the answer of \(host) cannot be read"
      case .notEncodable: "the message is too large or invalid"
      case .tooManyCalls: "\(MessengerCore.callLimit) earlier messages are still waiting"
      case .noHost: "no host can be asked"
      }
    }
    return texts.joined(separator: "; ")
  }

  /// This host is the serving bridge, and no running host has a release whose reports it cannot read.
  var hearsAllHosts: Bool {
    shell.isActiveBridge && !memberViews.contains { $0.status.isLive && !canAnswer($0.host) }
  }

  func canAnswer(_ host: HostID) -> Bool { releaseWithoutMessenger(of: host) == nil }

  func releaseWithoutMessenger(of host: HostID) -> String? {
    let release: ReleaseStamp? = identity.roster.facts(of: host).map { ReleaseStamp(in: $0.configuration) }
    return release.flatMap { $0.level < ProtocolLevel(major: 0, minor: 6) ? $0.version : nil }
  }

  private func accept<Question: ServiceMessage>(
    _ type: Question.Type, _ handler: @escaping (Question, CallTicket) -> Void
  ) {
    core.accept(type)
    handlers[Question.subject] = { message, ticket in
      if let question = message as? Question { handler(question, ticket) }
    }
  }

  // MARK: The node

  func tick(_ count: UInt64) { run { $0.tick(in: $1) } }

  func follow(_ event: NodeEvent) {
    switch event {
    case .channel(.linkUp(let host)): core.linkBegan(to: host)
    case .rathena(.bridge(.request(.messenger, let host, let bytes))):
      run { $0.receive(bytes, from: host, by: .toBridge, in: $1) }
    case .rathena(.reply(.messenger, let bytes)):
      if let bridge = shell.bridgeHost { run { $0.receive(bytes, from: bridge, by: .fromBridge, in: $1) } }
    default:
      guard let (host, bytes) = event.message(about: .messenger) else { return }
      run { $0.receive(Array(bytes), from: host, by: .amongOperators, in: $1) }
    }
  }

  private var view: MessengerView {
    MessengerView(
      host: identity.host, now: loop.now, bridge: shell.bridgeHost,
      canSendToBridge: identity.certificate.roles.contains(.host) && shell.canSendRequest)
  }

  private func run(_ step: (inout MessengerCore, MessengerView) -> Void) {
    let view: MessengerView = view
    step(&core, view)
    carryOut()
  }

  private func carryOut() {
    for effect in core.takeEffects() where !shell.isClosing {
      switch effect {
      case .send(let bytes, .toBridge, _): gather(.rathena(.request(topic: .messenger, bytes)))
      case .send(let bytes, .fromBridge, let host): gather(.rathena(.reply(topic: .messenger, to: host, bytes)))
      case .send(let bytes, .amongOperators, let host): if sharesBook(host) { send(bytes, about: .messenger, to: host) }
      case .called(let message, let ticket): handlers[type(of: message).subject]?(message, ticket)
      case .ended(let id, let result): callers.removeValue(forKey: id)?(result)
      case .dropped(let reason, let host, let count):
        tell(
          Announcement(
            name: MessengerService.dropEvent, level: .warning, subject: host,
            text: "dropped a message of \(name(of: host)) that \(reason.text) (\(count) in all)"))
      }
    }
  }
}

extension DropReason {
  fileprivate var text: String {
    switch self {
    case .unreadable: "cannot be read"
    case .wrongRoute: "it may not send"
    case .tooLarge: "is too large or invalid"
    case .tooFrequent: "exceeds its rate limit"
    case .tooManyKeys: "exceeds its limit of \(MessengerCore.keyLimit) values"
    }
  }
}
