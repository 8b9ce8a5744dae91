import Messenger
import Wire

/// What another host sends to a messenger that has a call open.
enum MessengerFuzz {
  private struct Question: Call {
    typealias Answer = [HostID]

    static let subject: MessageSubject = .consoleText
    static let route: Route = .amongOperators
    static let patience: Duration? = .seconds(1)

    let text: String
  }

  private struct Value: Publication {
    static let subject: MessageSubject = .limit
    static let route: Route = .toBridge

    let key: UInt64
    let shards: [ShardID: Double]
    var life: Duration { .seconds(1) }
  }

  private static let (own, other): (HostID, HostID) = (HostID(rawValue: 1), HostID(rawValue: 2))

  private static func view(of host: HostID, second: UInt64 = 0) -> MessengerView {
    MessengerView(
      host: host, now: Now(monotonic: Nanoseconds.seconds(second), wall: 0), bridge: own, canSendToBridge: true)
  }

  private static func messenger(of host: HostID, calling peer: HostID) -> MessengerCore {
    var messenger = MessengerCore(run: host.rawValue)
    messenger.accept(Question.self)
    messenger.accept(Value.self)
    _ = messenger.call(Question(text: "a"), to: .host(peer), in: view(of: host))
    return messenger
  }

  static var seeds: [[UInt8]] {
    var (caller, peer): (MessengerCore, MessengerCore) = (
      messenger(of: own, calling: other), messenger(of: other, calling: own)
    )
    peer.publish([(Value(key: 1, shards: [ShardID(rawValue: 3): 0.5]), [.bridge])], in: view(of: other))
    for case .send(let bytes, let route, _) in caller.takeEffects() {
      peer.receive(bytes, from: own, by: route, in: view(of: other))
    }
    let effects: [MessengerEffect] = peer.takeEffects()
    for case .called(_, let ticket) in effects { peer.answer(call: ticket, with: .answer([own]), in: view(of: other)) }
    return (effects + peer.takeEffects()).compactMap { if case .send(let bytes, _, _) = $0 { bytes } else { nil } }
  }

  static func run(_ input: UnsafeRawBufferPointer) {
    var messenger: MessengerCore = messenger(of: own, calling: other)
    for route in Route.allCases + Route.allCases {
      messenger.receive(Array(input), from: other, by: route, in: view(of: own))
    }
    let later: MessengerView = view(of: own, second: 1)
    precondition(messenger.latest(Value.self, now: later.now).isEmpty)
    messenger.tick(in: later)
    var (calls, endings): (Int, Int) = (0, 0)
    for effect in messenger.takeEffects() {
      if case .called = effect { calls += 1 }
      guard case .ended(_, let result) = effect else { continue }
      endings += 1
      keep((try? result.get().answer(to: Question.self))?.count ?? 0)
    }
    precondition(calls <= 1 && endings == 1)
  }
}
