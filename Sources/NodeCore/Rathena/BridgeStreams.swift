package import RathenaBridge
import RathenaProtocol
import Wire

/// The bridge's side of the char-links of all hosts: which stream of which host is which one of the multiplexer, and what
/// the multiplexer says to whom.
package struct BridgeStreams {
  struct Origin: Hashable {
    var host: HostID
    /// As the host numbers its streams.
    var number: UInt32
  }

  /// Streams of one host: its map-servers and standbys.
  static let hostLimit = 1_024

  package private(set) var multiplexer: Multiplexer
  private var streams: [Origin: StreamID] = [:]
  private var origins: [StreamID: Origin] = [:]
  private var last: UInt64 = 0
  private struct Move {
    let reign: Reign
    let next: HostID
    /// When doors were told.
    var leavingSince: UInt64?
    var isEnding = false
  }

  /// Who fights goes when he has been quiet for 10 s, at most after 30. Then nobody is let in any more, and who is still there
  /// goes at once, with all who came meanwhile: else a town would never be empty. So do shops whose owners have logged out.
  static let leavingTime = Nanoseconds.seconds(31)

  /// Planned moves whose players have not all gone.
  private var moves: [ShardID: Move] = [:]
  /// Hosts with players at their doors.
  private(set) var doorHosts: Set<HostID> = []
  /// Sequences that have been told as taken and are not kept yet.
  private(set) var unkept: [ShardID: MultiplexerEffects.Taken] = [:]
  var drill: Drill?

  init(settings: MultiplexerSettings) { multiplexer = Multiplexer(settings: settings) }

  func owner(of shard: ShardID) -> Reign? { multiplexer.owner(of: shard) }

  // MARK: Hosts

  mutating func receive(
    _ message: CharLinkMessage.FromHost, from host: HostID, now: Now, into effects: inout RathenaEffects
  ) {
    switch message {
    case .begin:
      closeStreams(of: host, now: now, into: &effects)
      handle(.hostBegins(host), now: now, into: &effects)
    case .open(let number, let shard, let epoch, let process):
      let origin = Origin(host: host, number: number)
      guard streams[origin] == nil, streams.keys.count(where: { $0.host == host }) < BridgeStreams.hostLimit else {
        return tell(host, .close(stream: number, isOutdated: false), into: &effects)
      }
      last &+= 1
      let id = StreamID(last)
      streams[origin] = id
      origins[id] = origin
      let reign = Reign(shard: shard, host: host, epoch: epoch)
      handle(.streamOpened(id, reign, process: process, door: address(of: id)), now: now, into: &effects)
    case .frame(let number, let epoch, let sequence, let bytes):
      guard let id = streams[Origin(host: host, number: number)] else { return }
      handle(.frame(bytes, id, epoch, sequence: sequence), now: now, into: &effects)
    case .left(let reign, let epoch, let sequence, let bytes):
      guard multiplexer.owner(of: reign.shard) == Reign(shard: reign.shard, host: host, epoch: epoch) else { return }
      handle(.leftSave(bytes, reign, sequence: sequence), now: now, into: &effects)
    case .caughtUp(let shard, let epoch):
      handle(.caughtUp(Reign(shard: shard, host: host, epoch: epoch)), now: now, into: &effects)
    case .close(let number): close(Origin(host: host, number: number), now: now, into: &effects)
    case .gone(let shard, let epoch):
      let reign = Reign(shard: shard, host: host, epoch: epoch)
      let planned = moves[shard]?.next
      handle(.gone(reign), now: now, into: &effects)
      // Its host may have heard just now that it can give the shard to the planned one.
      guard multiplexer.owner(of: shard) == reign, planned == nil || moves[shard] != nil else { return }
      let standbys = multiplexer.standbys(of: shard)
      if let next = standbys.first(where: { $0 == planned }) ?? standbys.first {
        tell(host, .successor(shard, epoch, next), into: &effects)
        handle(.ending(reign), now: now, into: &effects)
      }
    case .moving(let shard, let epoch, let next):
      let reign = Reign(shard: shard, host: host, epoch: epoch)
      guard multiplexer.owner(of: shard) == reign else { return }
      // To the host that has it: it stays.
      moves[shard] = next == host ? nil : Move(reign: reign, next: next)
      goOnMoving(now: now, into: &effects)
    case .leaving(let shard, let epoch):
      let reign = Reign(shard: shard, host: host, epoch: epoch)
      if multiplexer.owner(of: shard) == reign { empty(reign, now: now, into: &effects) }
    case .prepare: break  // of the next owner
    case .door(let number, let report):
      doorHosts.insert(host)
      handle(.door(DoorID(host: host, number: number), report), now: now, into: &effects)
    case .chosen(let player, let map): handle(.chosen(player, map), now: now, into: &effects)
    }
  }

  /// The link to a host is gone, and with it all that its map-servers had.
  mutating func lose(_ host: HostID, now: Now, into effects: inout RathenaEffects) {
    closeStreams(of: host, now: now, into: &effects)
    if doorHosts.remove(host) != nil { handle(.doorsGone(host), now: now, into: &effects) }
  }

  /// This bridge serves no more: its hosts go to another one, and begin anew when they come back.
  mutating func closeStreams(now: Now, into effects: inout RathenaEffects) {
    for host in Set(streams.keys.map(\.host)).sorted() { closeStreams(of: host, now: now, into: &effects) }
  }

  private mutating func closeStreams(of host: HostID, now: Now, into effects: inout RathenaEffects) {
    for origin in streams.keys.filter({ $0.host == host }).sorted(by: { $0.number < $1.number }) {
      close(origin, now: now, into: &effects)
    }
  }

  private mutating func close(_ origin: Origin, now: Now, into effects: inout RathenaEffects) {
    guard let id = streams.removeValue(forKey: origin) else { return }
    origins[id] = nil
    handle(.streamClosed(id), now: now, into: &effects)
  }

  /// What other map-servers are told of a map-server: an address that nobody has (198.18.0.0/15 is for measurements, RFC
  /// 2544). Players go through doors, and a map-server ends when it hears its own.
  private func address(of stream: StreamID) -> LinkAddress {
    LinkAddress(ipv4: 0xc612_0000 | UInt32(truncatingIfNeeded: stream.rawValue & 0x1_ffff), port: 5121)
  }

  func tell(_ host: HostID, _ message: CharLinkMessage.FromBridge, into effects: inout RathenaEffects) {
    effects.toHosts.append((host, CharLinkMessage.encoded(message)))
  }

  private func tellDoors(_ message: CharLinkMessage.FromBridge, into effects: inout RathenaEffects) {
    for host in doorHosts.sorted() { tell(host, message, into: &effects) }
  }

  // MARK: The multiplexer

  mutating func handle(_ input: MultiplexerInput, now: Now, into effects: inout RathenaEffects) {
    multiplexer.handle(input, now: now, into: &effects.multiplexer)
    let said = effects.multiplexer
    func bytes(_ message: MessageRange) -> UnsafeRawBufferPointer {
      UnsafeRawBufferPointer(said.buffer.bytes(of: message))
    }
    if !said.upstream.isEmpty {
      var all: [UInt8] = []
      all.reserveCapacity(said.upstream.reduce(0) { $0 + $1.count })
      for message in said.upstream { all.append(contentsOf: bytes(message)) }
      effects.toCharServer.append(all)
    }
    for frame in said.downstream {
      guard let origin = origins[frame.stream] else { continue }
      if let change = ChangeAnswer(bytes(frame.message)) {
        effects.changeAnswers.append((origin, change))
        continue
      }
      tell(origin.host, .frame(stream: origin.number, bytes(frame.message)), into: &effects)
    }
    for (stream, save) in said.comeAlong {
      guard let origin = origins[stream] else { continue }
      save.bytes.withUnsafeBytes { tell(origin.host, .comeAlong(stream: origin.number, $0), into: &effects) }
    }
    for taken in said.taken {
      let owner = multiplexer.owner(of: taken.reign.shard)
      if owner == taken.reign { unkept[taken.reign.shard] = taken }
      let keeper = multiplexer.settings.breaks(.takenToldToMaker) ? nil : owner?.host
      tell(keeper ?? taken.reign.host, .taken(taken.reign, sequence: taken.sequence), into: &effects)
    }
    for save in said.journal {
      effects.journal.append(
        RefusedSave(
          reign: save.reign, refusal: save.refusal, account: save.account, character: save.character,
          frame: [UInt8](bytes(save.message))))
    }
    for answer in said.doors {
      tell(answer.door.host, .verdict(door: answer.door.number, answer.verdict), into: &effects)
    }
    effects.logins += said.logins
    for change in said.presence { effects.writes.append(BridgeState.write(change)) }
    if drill != nil { followDrill(said.presence, now: now, into: &effects) }
    for id in said.closedStreams {
      guard let origin = origins[id] else { continue }
      tell(origin.host, .close(stream: origin.number, isOutdated: said.events.contains(.outdated(id))), into: &effects)
    }
    for host in said.calledAnew { tell(host, .serving, into: &effects) }
    for var deadline in said.deadlines {
      deadline.timer.room = TimerRoom.rathena
      effects.deadlines.append(deadline)
    }
    for event in said.events { effects.events.append(.bridge(event)) }
    if said.closesUpstream { effects.closesCharServer = true }
    effects.multiplexer.removeAll()
    if !moves.isEmpty { goOnMoving(now: now, into: &effects) }
  }

  /// Players leave when the next map-server is there, and the owner hears when the last one has gone.
  private mutating func goOnMoving(now: Now, into effects: inout RathenaEffects) {
    for (shard, move) in moves.sorted(by: { $0.key < $1.key }) {
      // To a bridge that serves no more every map-server looks empty.
      guard multiplexer.isActive, multiplexer.owner(of: shard) == move.reign else {
        moves[shard] = nil
        continue
      }
      if move.leavingSince == nil, multiplexer.standbys(of: shard).contains(move.next) {
        moves[shard]?.leavingSince = now.monotonic
        tellDoors(.leave(move.reign, atOnce: false), into: &effects)
      }
      guard let since = moves[shard]?.leavingSince else { continue }
      if !multiplexer.presence.isAnybody(at: move.reign) {
        moves[shard] = nil
        tell(move.reign.host, .empty(shard, move.reign.epoch), into: &effects)
      } else if !move.isEnding, now.monotonic &- since >= BridgeStreams.leavingTime {
        moves[shard]?.isEnding = true
        tell(move.reign.host, .stop(shard, move.reign.epoch), into: &effects)
        empty(move.reign, now: now, into: &effects)
      }
    }
  }

  /// Nobody is let in any more, and who is there goes.
  private mutating func empty(_ reign: Reign, now: Now, into effects: inout RathenaEffects) {
    tellDoors(.leave(reign, atOnce: true), into: &effects)
    handle(.ending(reign), now: now, into: &effects)
  }

  /// Says once more, for whoever is bridge after this one, how far each reign has got.
  mutating func keepTaken(into effects: inout RathenaEffects) {
    for taken in unkept.values.sorted(by: { $0.reign.shard < $1.reign.shard }) {
      effects.writes.append(BridgeState.write(taken))
    }
    unkept.removeAll(keepingCapacity: true)
  }
}
