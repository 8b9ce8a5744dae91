import RathenaProtocol
import StandIn
import Wire

/// Parts that talk to each other without sockets, in virtual time: what one says the other hears in the order in which it
/// was said.
final class PlayWorld {
  private struct End: Hashable {
    let part: Int
    let connection: ConnectionID
  }

  private(set) var now = Nanoseconds.seconds(1_000)
  private(set) var reports: [Int: [FlatObject]] = [:]
  private(set) var records: [FlatObject] = []
  private(set) var exitCodes: [Int: Int32] = [:]
  /// Bytes are handed over in pieces of this size at most.
  var pieceSize = 65_536
  /// Sees everything that is said.
  var listener: ((_ part: Int, _ bytes: [UInt8]) -> Void)?

  private var parts: [any Part] = []
  private var listeners: [LinkAddress: Int] = [:]
  private var wires: [End: End] = [:]
  private var frozen: Set<Int> = []
  private var accepted: UInt64 = 0
  private var queue: [() -> Void] = []

  static func address(_ port: UInt16) -> LinkAddress { LinkAddress(ipv4: 0x7f00_0001, port: port) }

  /// Returns the part's number.
  func start(_ part: some Part, port: UInt16? = nil) -> Int {
    parts.append(part)
    if let port { listeners[PlayWorld.address(port)] = parts.count - 1 }
    return parts.count - 1
  }

  func part<P: Part>(_ number: Int, as type: P.Type = P.self) -> P {
    guard let part = parts[number] as? P else { preconditionFailure("part \(number) is another one") }
    return part
  }

  private func handle(_ input: PartInput, _ number: Int) {
    guard exitCodes[number] == nil else { return }
    var effects = PartEffects()
    parts[number].handle(input, now: now, into: &effects)
    for step in effects.steps { perform(step, number) }
  }

  private func perform(_ step: PartStep, _ number: Int) {
    guard exitCodes[number] == nil else { return }
    switch step {
    case .send(let connection, let bytes):
      guard let far = wires[End(part: number, connection: connection)] else { return }
      listener?(number, bytes)
      queue.append { [weak self] in self?.carry(bytes, to: far) }
    case .connect(let connection, let address):
      let near = End(part: number, connection: connection)
      queue.append { [weak self] in self?.connect(near, to: address) }
    case .close(let connection): close(End(part: number, connection: connection))
    case .report(let object): reports[number, default: []].append(object)
    case .record(let object): records.append(object)
    case .end(let code), .die(let code): end(number, code)
    }
  }

  private func carry(_ bytes: [UInt8], to end: End) {
    for start in stride(from: 0, to: bytes.count, by: pieceSize) {
      guard wires[end] != nil else { return }
      bytes[start..<min(bytes.count, start + pieceSize)].withUnsafeBytes {
        handle(.received(end.connection, $0), end.part)
      }
    }
  }

  private func connect(_ near: End, to address: LinkAddress) {
    guard let part = listeners[address], exitCodes[part] == nil else {
      return handle(.closed(near.connection), near.part)
    }
    accepted += 1
    let far = End(part: part, connection: .accepted(accepted))
    wires[near] = far
    wires[far] = near
    handle(.opened(far.connection), far.part)
    handle(.opened(near.connection), near.part)
  }

  /// The far side hears of it after what was said.
  private func close(_ near: End) {
    guard let far = wires.removeValue(forKey: near) else { return }
    queue.append { [weak self] in
      guard let self, wires.removeValue(forKey: far) != nil else { return }
      handle(.closed(far.connection), far.part)
    }
  }

  private func end(_ number: Int, _ code: Int32) {
    exitCodes[number] = code
    for near in wires.keys.filter({ $0.part == number }) { close(near) }
    for (address, part) in listeners where part == number { listeners[address] = nil }
  }

  /// SIGKILL.
  func kill(_ number: Int) { end(number, 137) }

  /// SIGTERM.
  func stop(_ number: Int) { handle(.stop, number) }

  func direct<P: Part>(_ number: Int, as type: P.Type = P.self, _ body: (inout P, inout PartEffects) -> Void) {
    var part = part(number, as: type)
    var effects = PartEffects()
    body(&part, &effects)
    parts[number] = part
    for step in effects.steps { perform(step, number) }
    drain()
  }

  private func drain() {
    while !queue.isEmpty {
      let steps = queue
      queue = []
      for step in steps { step() }
    }
  }

  /// Everything that happens in this time.
  func pass(milliseconds: UInt64) {
    let end = now + Nanoseconds.milliseconds(milliseconds)
    while true {
      drain()
      let next = parts.indices.filter { exitCodes[$0] == nil }
        .compactMap { number in parts[number].deadline.map { (at: max($0, now), number: number) } }
        .min { ($0.at, $0.number) < ($1.at, $1.number) }
      guard let next, next.at <= end else { break }
      now = next.at
      handle(.due, next.number)
    }
    now = end
  }

  func pass(seconds: UInt64) { pass(milliseconds: seconds * 1_000) }
}

/// A connection that a test speaks on itself.
struct Speaker: Part {
  let address: LinkAddress
  private(set) var heard: [UInt8] = []
  private(set) var isClosed = false
  private var first: [UInt8]
  private var hasBegun = false

  init(to port: UInt16, saying first: [UInt8]) {
    address = PlayWorld.address(port)
    self.first = first
  }

  var deadline: UInt64? { hasBegun ? nil : 0 }

  mutating func handle(_ input: PartInput, now: UInt64, into effects: inout PartEffects) {
    switch input {
    case .due where !hasBegun:
      hasBegun = true
      effects.steps.append(.connect(.own(1), address))
    case .opened: effects.steps.append(.send(.own(1), first))
    case .received(_, let bytes): heard += bytes
    case .closed: isClosed = true
    case .due, .stop: break
    }
  }

  func say(_ bytes: [UInt8], into effects: inout PartEffects) { effects.steps.append(.send(.own(1), bytes)) }
}
