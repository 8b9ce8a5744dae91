import RathenaFirewall
import RathenaProtocol
import Wire

/// Turns the multiplexer's effects into messages for hosts and writes to the state of `@bridge`.
struct BridgeOutput {
  /// How often progress is written. A restarted bridge receives at most this much twice.
  private static let keepTakenPeriod: UInt64 = Nanoseconds.milliseconds(250)

  var commitGate: CommitGate = CommitGate()
  /// Acknowledged sequences that are not yet in the bridge's state.
  private var unkept: [ShardID: StateWrite] = [:]
  private var isKeepingTaken: Bool = false
  private(set) var recentWrites: RecentWrites = RecentWrites()

  mutating func forgetRecentWrites() { recentWrites.forget() }

  /// Sends frames and relayed messages in their order. Returns inputs about players whom that exposes to an untrusted door.
  func sendFrames(
    of output: MultiplexerEffects, _ multiplexer: Multiplexer, _ streams: HostStreams, _ doors: BridgeDoors,
    _ mesh: any MeshView, _ effects: inout RathenaEffects
  ) -> [MultiplexerInput] {
    for origin in output.distrusted.compactMap({ streams[$0] }) {
      effects.send(.distrust(stream: origin.number), to: origin.host)
    }
    var exposed: [MultiplexerInput] = []
    var relays = output.relays[...]
    func sendRelays(before index: Int) {
      while let relay = relays.first, relay.before <= index {
        relays.removeFirst()
        if let origin = streams[relay.stream] {
          effects.send(.relay(stream: origin.number, relay.message), to: origin.host)
        }
      }
    }
    for (index, frame) in output.downstream.enumerated() {
      sendRelays(before: index)
      guard let origin = streams[frame.stream] else { continue }
      let redirected = doors.redirect(output.bytes(frame.message), multiplexer, mesh, exposed: &exposed)
      redirected?.withUnsafeBytes { effects.send(.frame(stream: origin.number, $0), to: origin.host) }
      if redirected == nil { effects.send(.frame(stream: origin.number, output.bytes(frame.message)), to: origin.host) }
    }
    sendRelays(before: .max)
    return exposed
  }

  /// Writes the changes of state, and sends the remaining messages.
  mutating func record(
    _ output: MultiplexerEffects, isActive: Bool, _ multiplexer: Multiplexer, _ streams: HostStreams,
    _ mesh: any MeshView, _ effects: inout RathenaEffects
  ) {
    let firstWrite = effects.writes.count
    for (stream, save) in output.comeAlong {
      guard let origin = streams[stream] else { continue }
      save.bytes.withUnsafeBytes { effects.send(.comeAlong(stream: origin.number, $0), to: origin.host) }
    }
    for taken in output.taken { acknowledge(taken, multiplexer, mesh, &effects) }
    for answer in output.doors {
      effects.send(.verdict(door: answer.door.number, answer.verdict), to: answer.door.host)
    }
    for id in output.closedStreams {
      guard let origin = streams[id] else { continue }
      effects.send(.close(stream: origin.number, isOutdated: output.events.contains(.outdated(id))), to: origin.host)
    }
    for host in output.calledAnew { effects.send(.serving, to: host) }
    effects.schedule(output.deadlines, for: .bridge)
    var entries: [StateEntry] = output.variables.map(StateEntry.variable) + output.entries
    for effect in output.firewall {
      switch effect {
      case .quarantine(let host, let since):
        entries.append(.quarantine(host, since: since))
        effects.commands.append(.announceQuarantines)
      case .recall: effects.commands.append(.announceQuarantines)
      case .economy(let economy): entries.append(.economy(economy))
      default: break
      }
    }
    for entry in entries.sorted(by: { $0.rank < $1.rank }) {
      let first = effects.writes.count
      BridgeState.write(entry, multiplexer.settings, mesh, &effects)
      // The repetition of an acknowledgement would undo the later ones of `keepTaken`.
      if case .acknowledgement = entry { continue }
      if isActive { recentWrites.note(effects.writes[first...]) }
    }
    if !output.awaitingCommit.isEmpty || output.commitTicket != nil, effects.writes.count > firstWrite,
      !multiplexer.settings.breaks(.entryNotCommitted)
    {
      commitGate.hold(output.awaitingCommit, shards: output.shardsAwaitingCommit, ticket: output.commitTicket, &effects)
    }
  }

  private mutating func acknowledge(
    _ taken: MultiplexerEffects.Taken, _ multiplexer: Multiplexer, _ mesh: any MeshView, _ effects: inout RathenaEffects
  ) {
    let (owner, kept) = (multiplexer.owner(of: taken.reign.shard), multiplexer.keptTargets(of: taken.reign))
    // Beyond the limit, the shard's outbox keeps all saves.
    guard kept.count <= SaveTarget.listLimit else { return }
    if owner == taken.reign {
      unkept[taken.reign.shard] = StateEntry.acknowledgement(taken, except: kept).write(multiplexer.settings)
    }
    let keeper = (multiplexer.settings.breaks(.takenToldToMaker) ? nil : owner?.host) ?? taken.reign.host
    effects.send(.taken(taken.reign, sequence: taken.sequence, except: kept), to: keeper)
  }

  mutating func scheduleKeeping(_ mesh: any MeshView, _ effects: inout RathenaEffects) {
    guard !isKeepingTaken, !unkept.isEmpty else { return }
    isKeepingTaken = true
    effects.schedule(
      BridgeTimer.keepTaken.rawValue, for: .bridge, at: mesh.now.monotonic &+ BridgeOutput.keepTakenPeriod)
  }

  mutating func keepTaken(isActive: Bool, _ effects: inout RathenaEffects) {
    isKeepingTaken = false
    guard isActive else { return }
    effects.writes += unkept.sorted { $0.key < $1.key }.map(\.value)
    unkept.removeAll(keepingCapacity: true)
  }
}

extension MultiplexerEffects {
  func bytes(_ message: MessageRange) -> UnsafeRawBufferPointer { UnsafeRawBufferPointer(buffer.bytes(of: message)) }
}
