package import Wire

/// Links: opening, need, credit and keepalives. `LinkFrames` has what goes over them.
extension Channel {
  // MARK: Opening

  mutating func wantLink(_ host: HostID, _ wanted: Bool, now: Now, into effects: inout ChannelEffects) {
    guard host != self.host, let peer = peer(making: host, now: now) else { return }
    peers[peer].isLinkRequested = wanted
    if let link = peers[peer].link {
      if wanted { link.link?.neededAt = now.monotonic }
      sayKeepalive(to: peer, now: now, into: &effects)
    } else if wanted {
      peers[peer].linkRetryAt = 0
      openWantedLink(peer, now: now, into: &effects)
    }
  }

  mutating func sayKeepalive(to peer: Int, now: Now, into effects: inout ChannelEffects) {
    guard let link = peers[peer].link, link.phase == .open else { return }
    say(.keepalive(isNeeded: peers[peer].wantsLink), on: link, now: now, into: &effects)
  }

  mutating func openWantedLink(_ peer: Int, now: Now, into effects: inout ChannelEffects) {
    guard peers[peer].wantsLink, peers[peer].link == nil, peers[peer].linkRetryAt <= now.monotonic,
      streams.expectedLink(of: peer) == nil, !peers[peer].conduct.isBanned(at: now.monotonic)
    else { return }
    guard let current = peers[peer].current, sessions[current].maySend(at: now.monotonic) else {
      seekSession(peer, now: now, into: &effects)
      return
    }
    guard streams.links < StreamLimits.links else {
      counters.add(.linkLimitRefused)
      return postponeLink(peer, now: now)
    }
    let stream = newLink(to: peer, now: now)
    peers[peer].link = stream
    announce(stream, now: now, into: &effects)
  }

  mutating func newLink(to peer: Int, now: Now) -> Stream {
    let stream = Stream(
      peer: peer, host: peers[peer].host, isOpener: true, purpose: nil, phase: .waiting, now: now.monotonic)
    stream.link = LinkState(now: now.monotonic)
    streams.add(stream)
    return stream
  }

  /// Tries again later, and more and more rarely.
  mutating func postponeLink(_ peer: Int, now: Now) {
    let wait = min(LinkState.retry << UInt64(min(peers[peer].linkFailures, 5)), LinkState.longestRetry)
    peers[peer].linkFailures += 1
    peers[peer].linkRetryAt = now.monotonic + chance.jittered(wait, by: 0.25)
  }

  /// Whether the peer may open a link. Of two at once the one that the lower host id opens stays.
  mutating func refusalOfLink(_ peer: Int, now: Now, into effects: inout ChannelEffects) -> StreamRefusal? {
    // A later announcement replaces an earlier one that came to nothing.
    if let expected = streams.expectedLink(of: peer) { fail(expected, .connectionLost, now: now, into: &effects) }
    if let link = peers[peer].link, link.phase != .open {
      guard peers[peer].host < host else { return .crossed }
      fail(link, .refused, now: now, into: &effects)
    }
    guard streams.links < StreamLimits.links || peers[peer].link != nil else {
      counters.add(.linkLimitRefused)
      return .limit
    }
    return nil
  }

  mutating func linkIsOpen(_ stream: Stream, now: Now, into effects: inout ChannelEffects) {
    // The peer opens a new one only when it has lost the old, or to leave a relay.
    if let former = peers[stream.peer].link, former !== stream {
      fail(former, .connectionLost, now: now, into: &effects)
    }
    peers[stream.peer].link = stream
    peers[stream.peer].linkFailures = 0
    peers[stream.peer].hasLostPath = false
    // Each link begins with a new declaration.
    peers[stream.peer].isUnreachable = false
    stream.link?.heardAt = now.monotonic
    stream.link?.neededAt = now.monotonic
    sayKeepalive(to: stream.peer, now: now, into: &effects)
    declareReachability(on: stream, now: now, into: &effects)
    // The preface proves the side that has connected; the other has to be heard first.
    if !stream.hasSentPreface { linkIsUp(stream, into: &effects) }
  }

  private mutating func declareReachability(on stream: Stream, now: Now, into effects: inout ChannelEffects) {
    let isUnreachable = acceptsConnections == false
    guard stream.link?.isDeclaredUnreachable != isUnreachable else { return }
    stream.link?.isDeclaredUnreachable = isUnreachable
    say(.unreachable(isUnreachable), on: stream, now: now, into: &effects)
  }

  private mutating func linkIsUp(_ stream: Stream, into effects: inout ChannelEffects) {
    guard stream.link?.isUp == false else { return }
    stream.link?.isUp = true
    counters.add(.linksOpened)
    effects.events.append(.linkUp(stream.host))
  }

  mutating func linkHasEnded(
    _ stream: Stream, wasOpen: Bool, now: Now, into effects: inout ChannelEffects
  ) {
    if peers[stream.peer].link === stream {
      peers[stream.peer].link = nil
      if stream.link?.silence.doubtedAt == nil {
        postponeLink(stream.peer, now: now)
      } else {
        peers[stream.peer].hasLostPath = true
      }
    }
    guard stream.link?.isUp == true else { return }
    counters.add(.linksClosed)
    effects.events.append(.linkDown(stream.host))
  }

  // MARK: Out

  /// Largest body that a link frame to a host may have now; 0 without a link.
  package func linkRoom(_ channel: LinkChannel, to host: HostID) -> Int {
    guard let peer = peers.slot(of: host), let link = peers[peer].link?.link, link.isUp else { return 0 }
    return link.outlets[Int(channel.rawValue)].room
  }

  package mutating func sendLinkFrame(
    _ channel: LinkChannel, _ body: UnsafeRawBufferPointer, to host: HostID, isSecret: Bool, now: Now,
    into effects: inout ChannelEffects
  ) {
    guard !channel.isInternal, !body.isEmpty, body.count <= LinkState.frameLimit else {
      return counters.add(.linkFramesRefused)
    }
    guard let peer = peers.slot(of: host), let stream = peers[peer].link, stream.link?.isUp == true else {
      return counters.add(.linkFramesRefused)
    }
    guard !enqueue(body, on: channel, of: stream, isSecret: isSecret) else { return }
    stream.link?.outlets[Int(channel.rawValue)].refuse(body.count)
    counters.add(.linkFramesRefused)
  }

  /// Queues a frame for the end of the turn. False if the channel has no room.
  mutating func enqueue(_ body: UnsafeRawBufferPointer, on channel: LinkChannel, of stream: Stream, isSecret: Bool)
    -> Bool
  {
    let place = Int(channel.rawValue)
    guard let room = stream.link?.outlets[place].room, body.count <= room else { return false }
    if let block = isSecret ? nil : compressed(body) {
      block.withUnsafeBytes {
        stream.link?.outlets[place].append($0, flags: LinkState.compressedFlag, cost: body.count)
      }
    } else {
      stream.link?.outlets[place].append(body, cost: body.count)
    }
    if stream.link?.awaitsPump == false { linksToPump.append(stream.peer) }
    stream.link?.awaitsPump = true
    return true
  }

  /// The turn of whoever drives this channel ends: what it has to say on links goes now, many frames in one chunk.
  package mutating func endTurn(now: Now, into effects: inout ChannelEffects) {
    guard !linksToPump.isEmpty else { return }
    // A link through a tunnel adds its relay's link to the list.
    var next = 0
    while next < linksToPump.count {
      if let stream = peers[linksToPump[next]].link {
        stream.link?.awaitsPump = false
        pumpLink(stream, now: now, into: &effects)
      }
      next += 1
    }
    linksToPump.removeAll(keepingCapacity: true)
  }

  /// {raw size 4, lz4 block}; nil when compression does not save a tenth.
  private func compressed(_ body: UnsafeRawBufferPointer) -> [UInt8]? {
    guard settings.compresses, body.count >= Channel.compressionThreshold else { return nil }
    let block = [UInt8](unsafeUninitializedCapacity: body.count - body.count / 10) { buffer, count in
      count = Compression.compress(body, into: UnsafeMutableRawBufferPointer(buffer)) ?? 0
    }
    return block.isEmpty ? nil : written(4) { $0.u32(UInt32(body.count)) } + block
  }

  private mutating func say(
    _ control: LinkControl, on stream: Stream, now: Now, into effects: inout ChannelEffects
  ) {
    control.body.withUnsafeBytes { stream.link?.outlets[Int(LinkChannel.keepalive.rawValue)].append($0, cost: 0) }
    pumpLink(stream, now: now, into: &effects)
  }

  /// Cuts chunks, the most urgent channel first, while the connection has room.
  mutating func pumpLink(_ stream: Stream, now: Now, into effects: inout ChannelEffects) {
    guard stream.phase == .open, let sealed = stream.sealed else { return }
    while sealed.hasRoom, let place = stream.link?.mostUrgentOutlet {
      guard let connection = stream.connection else { return }
      // The buffer of this turn is full: the next beat goes on.
      guard let chunk = stream.link?.outlets[place].sealChunk(with: sealed, into: effects.buffer) else {
        return counters.add(.droppedBuffer)
      }
      write(chunk, on: connection, now: now, into: &effects)
      stream.link?.saidAt = now.monotonic
    }
  }

  mutating func returnCredit(
    _ channel: LinkChannel, _ count: Int, to host: HostID, now: Now, into effects: inout ChannelEffects
  ) {
    guard channel != .keepalive, let peer = peers.slot(of: host), let stream = peers[peer].link,
      stream.phase == .open
    else { return }
    stream.link?.inlets[Int(channel.rawValue)].consume(count)
    guard let owed = stream.link?.inlets[Int(channel.rawValue)].owed, owed >= LinkState.creditStep else { return }
    payCredit(channel, stream, now: now, into: &effects)
  }

  private mutating func payCredit(
    _ channel: LinkChannel, _ stream: Stream, now: Now, into effects: inout ChannelEffects
  ) {
    guard let owed = stream.link?.inlets[Int(channel.rawValue)].owed, owed > 0 else { return }
    stream.link?.inlets[Int(channel.rawValue)].owed = 0
    say(.credit(channel, owed), on: stream, now: now, into: &effects)
  }

  // MARK: In

  /// - Throws: when the peer breaks the rules.
  mutating func receiveLinkChunk(
    _ stream: Stream, _ chunk: SealedStream.Chunk, now: Now, into effects: inout ChannelEffects
  ) throws(WireError) {
    guard !chunk.isLast else { throw .invalid }
    stream.link?.heardAt = now.monotonic
    linkIsUp(stream, into: &effects)
    var reader = Reader(chunk.bytes)
    guard let channel = LinkChannel(rawValue: try reader.u8()) else { throw .invalid }
    let place = Int(channel.rawValue)
    var piece = try reader.take(reader.remaining)
    while let body = try stream.link?.inlets[place].nextFrame(from: &piece) {
      if channel == .keepalive {
        try obey(LinkControl(body), on: stream, now: now, into: &effects)
      } else if channel.isInternal {
        relayFrames.append((stream.peer, channel, body))
      } else {
        effects.events.append(.linkFrame(stream.host, channel, body))
      }
    }
  }

  private mutating func obey(
    _ control: LinkControl, on stream: Stream, now: Now, into effects: inout ChannelEffects
  ) throws(WireError) {
    switch control {
    case .keepalive(let isNeeded):
      stream.link?.isNeededByPeer = isNeeded
      if isNeeded { stream.link?.neededAt = now.monotonic }
    case .unreachable(let isUnreachable): peers[stream.peer].isUnreachable = isUnreachable
    case .credit(let channel, let count):
      guard stream.link?.outlets[Int(channel.rawValue)].restore(count) == true else { throw .tooLarge }
      if stream.link?.outlets[Int(channel.rawValue)].isReady() == true {
        effects.events.append(.linkReady(stream.host, channel))
      }
    }
  }

  // MARK: Time

  mutating func keepLink(_ stream: Stream, now: Now, into effects: inout ChannelEffects) {
    // Not the whole state: a second reference would copy the waiting bytes when they change.
    guard
      let link = stream.link.map({
        (heardAt: $0.heardAt, saidAt: $0.saidAt, neededAt: $0.neededAt, isNeededByPeer: $0.isNeededByPeer)
      })
    else { return }
    if now.monotonic &- link.heardAt >= LinkState.deadAfter {
      counters.add(.streamTimeouts)
      return fail(stream, .timedOut, now: now, into: &effects)
    }
    guard watchSilence(of: stream, now: now, into: &effects) else { return }
    leaveRelay(of: stream, now: now, into: &effects)
    let isNeeded = peers[stream.peer].wantsLink
    if isNeeded || link.isNeededByPeer { stream.link?.neededAt = now.monotonic }
    if !isNeeded, !link.isNeededByPeer, now.monotonic &- link.neededAt >= LinkState.needlessFor {
      return fail(stream, .refused, now: now, into: &effects)
    }
    declareReachability(on: stream, now: now, into: &effects)
    for channel in LinkChannel.byPriority { payCredit(channel, stream, now: now, into: &effects) }
    if now.monotonic &- link.saidAt >= LinkState.keepaliveInterval {
      say(.keepalive(isNeeded: isNeeded), on: stream, now: now, into: &effects)
    } else {
      pumpLink(stream, now: now, into: &effects)
    }
  }
}
