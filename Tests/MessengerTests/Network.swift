import Messenger
import Wire

struct Order: Call, Hashable {
  typealias Answer = Int
  static let subject = MessageSubject.crashReport
  static let route = Route.toBridge
  static let patience: Duration? = nil
  var id: Int
  var text = ""
}

struct Inquiry: Call {
  static let subject = MessageSubject.consoleText
  static let route = Route.amongOperators
  static let patience: Duration? = .seconds(20)
}

struct Piece: Fetch {
  static let subject = MessageSubject.backupPiece
  static let route = Route.amongOperators
  static let patience = Duration.seconds(60)
  let offset: Int
}

struct Report: Publication {
  static let subject = MessageSubject.limit
  static let route = Route.toBridge
  var key: UInt64 = 0
  var number: Int
  var seconds = 600
  var life: Duration { .seconds(seconds) }
}

struct Notice: Publication {
  static let subject = MessageSubject.census
  static let route = Route.fromBridge
  let number: Int
  var life: Duration { .seconds(100) }
}

/// Messengers on links that lose, repeat and reorder. As in a node, only the serving bridge takes `toBridge`.
final class Network {
  struct Packet {
    let bytes: [UInt8]
    let route: Route
    let from: Int
    let to: Int
  }

  struct Handled: Hashable {
    let order: Int
    let host: Int
    let run: UInt64
  }

  var chance: Chance
  var messengers: [MessengerCore] = []
  var bridge: Int? = 0
  var faultRate = 0.0
  var silent: Set<Int> = []
  var files: [Int: [UInt8]] = [:]
  var postpones = false
  var packets: [Packet] = []
  private(set) var second: UInt64 = 0
  private(set) var sentCount = 0
  private(set) var handled: [Handled] = []
  private(set) var endings: [[(id: CallID, result: Result<CallResponse, CallFailure>)]]
  private(set) var drops: [DropReason] = []
  private var runs: [UInt64]

  init(hosts: Int = 3, seed: UInt64 = 1) {
    chance = Chance(seed: seed)
    runs = Array(repeating: 0, count: hosts)
    endings = Array(repeating: [], count: hosts)
    messengers = runs.map(MessengerCore.init)
    for host in 0..<hosts { restart(host) }
  }

  static func id(_ host: Int) -> HostID { HostID(rawValue: UInt64(host)) }

  func view(_ host: Int) -> MessengerView {
    MessengerView(
      host: Network.id(host), now: Now(monotonic: Nanoseconds.seconds(second), wall: second),
      bridge: bridge.map(Network.id), canSendToBridge: true)
  }

  func restart(_ host: Int) {
    runs[host] = chance.next()
    messengers[host] = MessengerCore(run: runs[host])
    let types: [any ServiceMessage.Type] = [Order.self, Inquiry.self, Piece.self, Report.self, Notice.self]
    for type in types { messengers[host].accept(type) }
    packets.removeAll { $0.from == host || $0.to == host }
    endings[host] = []
    for other in messengers.indices { messengers[other].linkBegan(to: Network.id(host)) }
  }

  @discardableResult
  func at<Value>(_ host: Int, _ body: (inout MessengerCore, MessengerView) -> Value) -> Value {
    let view = view(host)
    let value = body(&messengers[host], view)
    for effect in messengers[host].takeEffects() {
      switch effect {
      case .send(let bytes, let route, let to):
        sentCount += 1
        packets.append(Packet(bytes: bytes, route: route, from: host, to: Int(to.rawValue)))
      case .called(let message, let ticket): serve(message, ticket, at: host)
      case .ended(let id, let result): endings[host].append((id, result))
      case .dropped(let reason, _, _): drops.append(reason)
      }
    }
    return value
  }

  func latest<Value: Publication>(_ type: Value.Type, at host: Int) -> [Published<Value>] {
    messengers[host].latest(type, now: view(host).now)
  }

  func causes(at host: Int) -> [[CallFailure.Cause]] {
    endings[host].map { if case .failure(let failure) = $0.result { failure.attempts.map(\.cause) } else { [] } }
  }

  func deliver() {
    var delayed: [Packet] = []
    while !packets.isEmpty {
      let packet = packets.remove(at: faultRate > 0 ? chance.below(packets.count) : 0)
      if chance.happens(faultRate) { delayed.append(packet) }
      guard !chance.happens(faultRate), !silent.contains(packet.to),
        packet.route != .toBridge || packet.to == bridge, packet.route != .fromBridge || packet.from == bridge
      else { continue }
      at(packet.to) { $0.receive(packet.bytes, from: Network.id(packet.from), by: packet.route, in: $1) }
    }
    packets = delayed
  }

  func pass(seconds: Int) {
    for _ in 0..<seconds {
      deliver()
      second += 1
      for host in messengers.indices { at(host) { $0.tick(in: $1) } }
    }
    deliver()
  }

  private func serve(_ message: any ServiceMessage, _ ticket: CallTicket, at host: Int) {
    switch message {
    case let order as Order where !postpones:
      handled.append(Handled(order: order.id, host: host, run: runs[host]))
      at(host) { $0.answer(call: ticket, with: .answer(-order.id), in: $1) }
    case let piece as Piece:
      let bytes = files[host].map { Array($0.dropFirst(piece.offset).prefix(10)) }
      at(host) { $0.answer(fetch: ticket, with: bytes.map(CallOutcome.answer) ?? .refusal("no such file"), in: $1) }
    default: at(host) { $0.answer(call: ticket, with: CallOutcome<Receipt>.postponed, in: $1) }
    }
  }
}
