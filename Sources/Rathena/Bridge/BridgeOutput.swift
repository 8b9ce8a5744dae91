import RathenaFirewall
import RathenaProtocol
import Wire

/// Turns the multiplexer's effects into messages for hosts and writes to the state of `@bridge`.
struct BridgeOutput {
  /// How often progress is written. A restarted bridge receives at most this much twice.
  private static let keepTakenPeriod: UInt64 = Nanoseconds.milliseconds(250)

  var commitGate: CommitGate = CommitGate()
  /// Acknowledged sequences that are not yet in the bridge's state.
  private var unkept: [ShardID: (taken: MultiplexerEffects.Taken, except: [SaveTarget])] = [:]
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
    effects.writes += output.variables.map(BridgeState.write)
    for (stream, save) in output.comeAlong {
      guard let origin = streams[stream] else { continue }
      save.bytes.withUnsafeBytes { effects.send(.comeAlong(stream: origin.number, $0), to: origin.host) }
    }
    for taken in output.taken { acknowledge(taken, multiplexer, mesh, &effects) }
    for answer in output.doors {
      effects.send(.verdict(door: answer.door.number, answer.verdict), to: answer.door.host)
    }
    // Before the refunds are erased, because a bridge that finds neither would repeat the mail.
    for (serial, mail) in output.finishedMail {
      effects.writes.append(BridgeState.write(finished: mail, serial: serial))
    }
    for (number, answer) in output.answers {
      effects.writes.append(BridgeState.write(answer, number: number, multiplexer.settings))
    }
    // After the requests, because a mark without its request would lose it.
    for (shard, mark) in output.creationMarks {
      effects.writes.append(BridgeState.write(creationMark: mark, of: shard))
    }
    for (shard, mark) in output.marks { effects.writes.append(BridgeState.write(mark, of: shard)) }
    for change in output.presence { effects.writes.append(BridgeState.write(change)) }
    for (account, record) in output.accounts { effects.writes.append(BridgeState.write(record, of: account)) }
    for change in output.logins { BridgeState.write(change, mesh, &effects) }
    for id in output.closedStreams {
      guard let origin = streams[id] else { continue }
      effects.send(.close(stream: origin.number, isOutdated: output.events.contains(.outdated(id))), to: origin.host)
    }
    for host in output.calledAnew { effects.send(.serving, to: host) }
    effects.schedule(output.deadlines, for: .bridge)
    for case .quarantine(let host, let since) in output.firewall {
      effects.writes.append(BridgeState.write(quarantineOf: host, since: since))
      effects.commands.append(.announceQuarantines)
    }
    if isActive { recentWrites.note(effects.writes[firstWrite...]) }
    // Not among the recent writes, whose repetition would undo the later ones of `keepTaken`.
    for taken in output.storedTaken {
      let isOfOwner = multiplexer.owner(of: taken.reign.shard) == taken.reign
      let kept: [SaveTarget] = multiplexer.keptTargets(of: taken.reign)
      effects.writes.append(
        isOfOwner ? BridgeState.write(taken, except: kept) : BridgeState.write(orphans: taken, except: kept))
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
    if owner == taken.reign { unkept[taken.reign.shard] = (taken, kept) }
    let keeper = (multiplexer.settings.breaks(.takenToldToMaker) ? nil : owner?.host) ?? taken.reign.host
    guard kept.isEmpty || mesh.host(keeper).revision >= .version030 else { return }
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
    effects.writes += unkept.sorted { $0.key < $1.key }.map {
      BridgeState.write($0.value.taken, except: $0.value.except)
    }
    unkept.removeAll(keepingCapacity: true)
  }
}

extension MultiplexerEffects {
  func bytes(_ message: MessageRange) -> UnsafeRawBufferPointer { UnsafeRawBufferPointer(buffer.bytes(of: message)) }

  var refusedSaves: [RefusedSave] {
    journal.map {
      RefusedSave(
        reign: $0.reign, refusal: $0.refusal, account: $0.account, character: $0.character, request: $0.request,
        frame: [UInt8](bytes($0.message)))
    }
  }
}
