import NodeCore
import RathenaProtocol
import StandIn
import Wire

/// TCP between players, servers and nodes. A machine that is cut off gets nothing and loses nothing: both sides send again.
extension Simulation {
  private var retry: UInt64 { Nanoseconds.milliseconds(20) }
  /// After which a kernel gives up a far side that answers nothing any more.
  private var vanished: UInt64 { Nanoseconds.seconds(20) }

  /// Where players find the char door: whoever serves as the bridge is made to answer there.
  static var charDoor: LinkAddress { LinkAddress(ipv4: 0x0a0a_0a0a, port: 6_121) }

  func connect(_ near: GameEnd, of machine: Int?, to far: (end: GameEnd, machine: Int?)?, _ game: Game) {
    let wire = game.add(GameWire(ends: [near, far?.end], machines: [machine, far?.machine]))
    guard let far else { return put(.closed, on: wire, to: 0, game) }
    if case .part = far.end { put(.opened, on: wire, to: 1, game) }
    put(.opened, on: wire, to: 0, game)
  }

  /// To a node that listens.
  func connect(_ part: GamePart, _ id: StandIn.ConnectionID, to machine: Int?, as guest: RathenaGuest, _ game: Game) {
    let near = GameEnd.part(part.number, id)
    guard let machine, let process = machines[machine].process else {
      return connect(near, of: part.machine, to: nil, game)
    }
    let id = PlainConnectionID(game.nextAccepted() | PlainConnectionID.acceptedBit)
    let far = GameEnd.node(Int32(machine), life: process.life, id)
    let wire = game.add(GameWire(ends: [near, far], machines: [part.machine, machine]))
    put(.guest(guest), on: wire, to: 1, game)
    put(.opened, on: wire, to: 0, game)
  }

  func say(_ words: GameWire.Words, from end: GameEnd, _ game: Game) {
    guard let number = game.wireOf[end], let wire = game.wires[number] else { return }
    put(words, on: number, to: wire.ends[0] == end ? 1 : 0, game)
  }

  /// The end closes the connection and hears no more of it.
  func leave(_ end: GameEnd, _ game: Game) {
    say(.closed, from: end, game)
    game.wireOf[end] = nil
  }

  /// What the end has said and nobody has got yet.
  func loseWords(from end: GameEnd, _ game: Game) {
    guard let number = game.wireOf[end], let wire = game.wires[number] else { return }
    wire.lines[wire.ends[0] == end ? 1 : 0] = []
  }

  private func put(_ words: GameWire.Words, on number: Int32, to side: Int, _ game: Game, after pause: UInt64 = 0) {
    guard let wire = game.wires[number] else { return }
    let isLocal = wire.machines[0] != nil && wire.machines[0] == wire.machines[1]
    let delay = isLocal ? 50_000 : 1_000_000 + chance.below(Nanoseconds.milliseconds(10))
    let at = max(time + pause + delay, wire.lastArrival[side])
    wire.lines[side].append(words)
    wire.lastArrival[side] = at
    queue.insert(.whole(.game(.arrives(wire: number, side: side))), at: at)
  }

  func arrives(on number: Int32, at side: Int, _ game: Game) {
    guard let wire = game.wires[number], let words = wire.lines[side].first else { return }
    if case .part(let part, _) = wire.ends[side], let end = game.parts[part]?.stalledUntil, time < end {
      queue.insert(.whole(.game(.arrives(wire: number, side: side))), at: end)
      return
    }
    if isHeld(wire, side, words, game) {
      queue.insert(.whole(.game(.arrives(wire: number, side: side))), at: time + retry)
      return
    }
    wire.lines[side].removeFirst()
    let end = wire.ends[side].flatMap { game.wireOf[$0] == number ? $0 : nil }
    if case .closed = words {
      if let end { game.wireOf[end] = nil }
      if wire.ends.allSatisfy({ $0.map { game.wireOf[$0] != number } ?? true }) { game.wires[number] = nil }
    }
    guard let end else { return }
    if case .bytes(let bytes) = words { trace.absorb(UInt64(bytes.count) ^ UInt64(number) << 32) }
    switch end {
    case .part(let part, let id): tell(part, id, words, game)
    case .node(let machine, let life, let id):
      guard let process = current(machine, life) else { return }
      let news: GameInput =
        switch words {
        case .opened: .opened(id)
        case .guest(let guest): .accepted(id, guest)
        case .bytes(let bytes): .received(id, bytes)
        case .closed: .closed(id)
        }
      input(.whole(.game(news)), to: Int(machine), process)
    }
  }

  private func tell(_ number: Int32, _ id: StandIn.ConnectionID, _ words: GameWire.Words, _ game: Game) {
    guard let part = game.parts[number] else { return }
    switch words {
    case .opened: handle(.opened(id), part, game)
    case .bytes(let bytes): bytes.withUnsafeBytes { handle(.received(id, $0), part, game) }
    case .closed: handle(.closed(id), part, game)
    case .guest: break  // of nodes
    }
  }

  private func isHeld(_ wire: GameWire, _ side: Int, _ words: GameWire.Words, _ game: Game) -> Bool {
    if case .part(let number, _) = wire.ends[side], game.parts[number]?.isFrozen == true { return true }
    if case .bytes = words, wire.isPaused[side] { return true }
    guard wire.machines[0] != wire.machines[1] else { return false }
    return wire.machines.contains { $0.map(network.isCutOff) ?? false }
  }

  func pause(_ end: GameEnd, _ isPaused: Bool, _ game: Game) {
    guard let number = game.wireOf[end], let side = game.wires[number]?.ends.firstIndex(of: end) else { return }
    game.wires[number]?.isPaused[side] = isPaused
  }

  // MARK: Ends of processes

  /// The process behind these ends is gone. Without power nobody is told: the far side waits for long.
  func end(_ isGone: (GameEnd) -> Bool, losesPower: Bool, _ game: Game) {
    for number in game.wires.keys.sorted() {
      guard let wire = game.wires[number] else { continue }
      for case let (side, end?) in wire.ends.enumerated() where isGone(end) && game.wireOf[end] == number {
        game.wireOf[end] = nil
        put(.closed, on: number, to: 1 - side, game, after: losesPower ? vanished : 0)
      }
    }
  }
}
