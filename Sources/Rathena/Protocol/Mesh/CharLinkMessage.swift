package import Wire

/// What hosts and the bridge tell each other about map-servers and doors: one frame of link channel 2 each.
///
/// Layout: {kind 1, fields, frame of the char-link to the end}. Integers are little-endian. `stream` is a number that the
/// host gives to the char-link of one of its map-servers, never used twice in a life of its node.
package enum CharLinkMessage {
  /// A view of a received message; `frame` is valid as long as its bytes.
  package enum FromHost: MeshMessage {
    /// Whatever it has said before is over: its char-links begin anew.
    case begin
    /// A map-server has begun its char-link: for the reign that its host has, or as a standby behind this epoch.
    case open(stream: UInt32, ShardID, Epoch, ProcessNumber)
    case frame(stream: UInt32, Epoch, sequence: UInt64, UnsafeRawBufferPointer)
    /// A save that is left of an earlier reign, whoever had it. `by`: the epoch of this host's own reign.
    case left(Reign, by: Epoch, sequence: UInt64, UnsafeRawBufferPointer)
    case caughtUp(ShardID, Epoch)
    case close(stream: UInt32)
    /// The map-server of this reign is gone for good, and none takes its place here.
    case gone(ShardID, Epoch)
    /// It is about to give the shard to this host: players are to leave its map-server for the one there.
    case moving(ShardID, Epoch, to: HostID)
    /// Its host ends: players of this reign are to leave its map-server at once.
    case leaving(ShardID, Epoch)
    /// To the next owner instead of the bridge: a map-server of this shard should be ready soon.
    case prepare(ShardID)
    /// What the map door of one of its players has to say.
    case door(number: UInt64, DoorReport)
    /// To every bridge, serving or not.
    case offer(DoorOffer)
    case clients(CheckReport)
    /// The char door of a bridge, which may be another one than the bridge that serves, has sent a player to a map door: he
    /// will ask for this map. `isExposed`: that door is not of class 0.
    case chosen(PlayerKey, LinkMapName, isExposed: Bool)
    /// Ignored. A node of 0.5.0 begins each link with it.
    case hello
    /// For the bridge's shell.
    case request(topic: Topic?, UnsafeRawBufferPointer)
    /// A `frame` that is a save, as a difference.
    case update(stream: UInt32, Epoch, sequence: UInt64, SaveUpdate)
    /// Follows the map-server's login, and precedes its admission. It is repeated when `isLogged` changes, which is false
    /// while the shard's log does not take the map state.
    case extended(stream: UInt32, isLogged: Bool)
    case relay(stream: UInt32, RelayMessage)
    /// Answers `mark`, behind everything that the map-server has said before. `hasRecords`: its records are set aside.
    case marker(stream: UInt32, cut: UInt64, hasRecords: Bool)
    /// To the shell of another home host instead of the bridge.
    case home(UnsafeRawBufferPointer)
  }

  package enum FromBridge: MeshMessage {
    case frame(stream: UInt32, UnsafeRawBufferPointer)
    /// A save that a player has come with to this map-server, as `PackedFrame` has it: the char-server does not have it yet.
    case comeAlong(stream: UInt32, UnsafeRawBufferPointer)
    /// Everything of the reign up to this sequence has reached the char-server, or needed not to. Of an earlier reign than
    /// today's it is told to the host that has handed it in.
    /// The saves of the targets in `except` are not written, and stay in the outbox.
    case taken(Reign, sequence: UInt64, except: [SaveTarget] = [])
    /// The map-server is to begin its char-link anew; or, `isOutdated`, to be stopped: a younger one has its place.
    case close(stream: UInt32, isOutdated: Bool)
    case verdict(door: UInt64, DoorVerdict)
    case order(DoorOrder)
    case blocks(BlockList)
    /// No player of the reign is on its map-server any more, and all that it saved has come.
    case empty(ShardID, Epoch)
    /// The map-server of the reign has ended, and this host has one that stands by.
    case successor(ShardID, Epoch, HostID)
    /// The register has begun this reign: who was served by the one before is not any more.
    case reign(Reign)
    /// The map-server of this reign is to be killed, to see that its players go on.
    case kill(ShardID, Epoch)
    /// The map-server of this reign is to be stopped: its shard moves.
    case stop(ShardID, Epoch)
    /// The sender has begun to serve, or has room again: what it was told before and has not taken is lost.
    case serving
    /// Answers a `request`. In both, the topic of a later release is nil.
    case reply(topic: Topic?, UnsafeRawBufferPointer)
    /// The shard's map state may be forged or outdated. Precedes the map-server's admission.
    case distrust(stream: UInt32)
    case relay(stream: UInt32, RelayMessage)
    /// Asks for a `marker`. What the map-server says after that waits for `endCut`.
    case mark(stream: UInt32, cut: UInt64)
    case endCut(UInt64)
  }

  /// The largest body of a request or reply.
  package static let requestLimit: Int = 256 << 10

  /// 0x46 and 0x4b are retired.
  fileprivate enum Kind: UInt8 {
    case open = 1
    case frame = 2
    case left = 3
    case caughtUp = 4
    case close = 5
    case gone = 6
    case door = 7
    case offer = 24
    case clients = 32
    case moving = 8
    case prepare = 9
    case begin = 10
    case chosen = 11
    case leaving = 12
    case hello = 13
    case chosenExposed = 14
    case request = 15
    case update = 16
    case extended = 17
    case relay = 18
    case marker = 19
    case home = 20
    case frameDown = 0x41
    case taken = 0x42
    case closeDown = 0x43
    case verdict = 0x44
    case order = 0x58
    case blocks = 0x60
    case reign = 0x45
    case empty = 0x47
    case successor = 0x48
    case kill = 0x49
    case serving = 0x4a
    case stop = 0x4c
    case comeAlong = 0x4d
    case reply = 0x4e
    case distrust = 0x4f
    case relayDown = 0x50
    case mark = 0x51
    case endCut = 0x52
  }

  /// Fields in front of a frame of the char-link take no more.
  fileprivate static let fieldsLimit: Int = 16 + max(68, DoorVerdict.sizeLimit)

  /// Who sent it, by its first byte: a node that is host and bridge gets both.
  package static func isOfBridge(_ bytes: UnsafeRawBufferPointer) -> Bool { (bytes.first ?? 0) & 0x40 != 0 }

  /// Such frames carry login ids next to text that players choose: compressed, their size would tell of them.
  package static func holdsLoginIDs(_ message: UnsafeRawBufferPointer) -> Bool {
    let offset: Int
    switch message.first.flatMap(Kind.init) {
    case .frame: offset = 21
    case .frameDown: offset = 5
    // Logins and websites' statements travel in these.
    case .home: return true
    default: return false
    }
    guard message.count >= offset + 2 else { return false }
    switch UInt16(message[offset]) | UInt16(message[offset + 1]) << 8 {
    case Command.authRequest, Command.authAccepted, Command.authRefused, Command.changeServer,
      Command.changeServerAnswer, Command.backToCharSelect:
      return true
    default: return false
    }
  }
}

extension CharLinkMessage.FromHost {
  package init(_ bytes: UnsafeRawBufferPointer) throws(WireError) {
    var reader = Reader(bytes)
    let kind = CharLinkMessage.Kind(rawValue: try reader.u8())
    switch kind {
    case .begin: self = .begin
    case .open: self = try .open(stream: reader.u32(), reader.shardID(), reader.epoch(), ProcessNumber(reader.u64()))
    case .frame: self = try .frame(stream: reader.u32(), reader.epoch(), sequence: reader.u64(), reader.rest())
    case .left: self = try .left(reader.reign(), by: reader.epoch(), sequence: reader.u64(), reader.rest())
    case .caughtUp: self = try .caughtUp(reader.shardID(), reader.epoch())
    case .close: self = try .close(stream: reader.u32())
    case .gone: self = try .gone(reader.shardID(), reader.epoch())
    case .leaving: self = try .leaving(reader.shardID(), reader.epoch())
    case .moving: self = try .moving(reader.shardID(), reader.epoch(), to: reader.hostID())
    case .prepare: self = try .prepare(reader.shardID())
    case .door: self = try .door(number: reader.u64(), DoorReport(from: &reader))
    case .offer: self = try .offer(DoorOffer(from: &reader))
    case .clients: self = try .clients(CheckReport(from: &reader))
    case .chosen, .chosenExposed:
      let player = try PlayerKey(account: reader.u32(), character: reader.u32())
      self = try .chosen(player, reader.linkMapName(), isExposed: kind == .chosenExposed)
    case .hello:
      _ = try reader.u16()
      self = .hello
    case .request: self = try .request(topic: Topic(rawValue: reader.u8()), reader.requestBody())
    case .update:
      self = try .update(
        stream: reader.u32(), reader.epoch(), sequence: reader.u64(),
        SaveUpdate(
          series: SaveSeries(character: reader.u32(), part: reader.u8()), number: reader.u32(), base: reader.u32(),
          difference: reader.rest()))
    case .relay: self = try .relay(stream: reader.u32(), RelayMessage(from: &reader))
    case .extended: self = try .extended(stream: reader.u32(), isLogged: reader.u8() != 0)
    case .marker: self = try .marker(stream: reader.u32(), cut: reader.u64(), hasRecords: reader.u8() != 0)
    case .home: self = try .home(reader.requestBody())
    default: throw .invalid
    }
    try reader.expectEnd()
  }

  package var sizeLimit: Int {
    switch self {
    case .offer(let offer): 1 + offer.size
    case .clients(let report): 1 + report.sizeLimit
    case .frame(_, _, _, let body), .left(_, _, _, let body), .request(_, let body), .home(let body):
      CharLinkMessage.fieldsLimit + body.count
    case .relay(_, let message): CharLinkMessage.fieldsLimit + message.size
    case .door: CharLinkMessage.fieldsLimit + DoorReport.sizeLimit
    case .update(_, _, _, let update): CharLinkMessage.fieldsLimit + update.difference.count
    default: CharLinkMessage.fieldsLimit
    }
  }

  package func write(into writer: inout Writer) {
    switch self {
    case .begin: writer.start(.begin)
    case .open(let stream, let shard, let epoch, let process):
      writer.start(.open, stream)
      for field in [shard.rawValue, epoch.rawValue, process.rawValue] { writer.u64(field) }
    case .frame(let stream, let epoch, let sequence, let frame):
      writer.start(.frame, stream)
      writer.u64(epoch.rawValue)
      writer.u64(sequence)
      writer.append(frame)
    case .left(let reign, let epoch, let sequence, let frame):
      writer.start(.left, reign)
      writer.u64(epoch.rawValue)
      writer.u64(sequence)
      writer.append(frame)
    case .caughtUp(let shard, let epoch): writer.start(.caughtUp, shard, epoch)
    case .close(let stream): writer.start(.close, stream)
    case .gone(let shard, let epoch): writer.start(.gone, shard, epoch)
    case .leaving(let shard, let epoch): writer.start(.leaving, shard, epoch)
    case .moving(let shard, let epoch, let host):
      writer.start(.moving, shard, epoch)
      writer.hostID(host)
    case .prepare(let shard):
      writer.start(.prepare)
      writer.shardID(shard)
    case .door(let number, let report):
      writer.start(.door)
      writer.u64(number)
      report.write(into: &writer)
    case .offer(let offer):
      writer.start(.offer)
      offer.write(into: &writer)
    case .clients(let report):
      writer.start(.clients)
      report.write(into: &writer)
    case .chosen(let player, let map, let isExposed):
      writer.start(isExposed ? .chosenExposed : .chosen, player.account)
      writer.u32(player.character)
      writer.linkMapName(map)
    case .hello:
      writer.start(.hello)
      writer.u16(0)
    case .request(let topic, let body):
      writer.start(.request)
      writer.u8(topic?.rawValue ?? 0)
      writer.append(body)
    case .update(let stream, let epoch, let sequence, let update):
      writer.start(.update, stream)
      for field in [epoch.rawValue, sequence] { writer.u64(field) }
      writer.u32(update.series.character)
      writer.u8(update.series.part)
      for field in [update.number, update.base] { writer.u32(field) }
      writer.append(update.difference)
    case .relay(let stream, let message):
      writer.start(.relay, stream)
      message.write(into: &writer)
    case .extended(let stream, let isLogged):
      writer.start(.extended, stream)
      writer.u8(isLogged ? 1 : 0)
    case .marker(let stream, let cut, let hasRecords):
      writer.start(.marker, stream)
      writer.u64(cut)
      writer.u8(hasRecords ? 1 : 0)
    case .home(let body):
      writer.start(.home)
      writer.append(body)
    }
  }
}

extension CharLinkMessage.FromBridge {
  package init(_ bytes: UnsafeRawBufferPointer) throws(WireError) {
    var reader = Reader(bytes)
    switch CharLinkMessage.Kind(rawValue: try reader.u8()) {
    case .frameDown: self = try .frame(stream: reader.u32(), reader.rest())
    case .comeAlong: self = try .comeAlong(stream: reader.u32(), reader.rest())
    case .taken: self = try .taken(reader.reign(), sequence: reader.u64(), except: reader.saveTargets())
    case .closeDown: self = try .close(stream: reader.u32(), isOutdated: reader.u8() != 0)
    case .verdict: self = try .verdict(door: reader.u64(), DoorVerdict(from: &reader))
    case .order: self = try .order(DoorOrder(from: &reader))
    case .blocks: self = try .blocks(BlockList(from: &reader))
    case .reign: self = try .reign(reader.reign())
    case .empty: self = try .empty(reader.shardID(), reader.epoch())
    case .serving: self = .serving
    case .kill: self = try .kill(reader.shardID(), reader.epoch())
    case .stop: self = try .stop(reader.shardID(), reader.epoch())
    case .successor: self = try .successor(reader.shardID(), reader.epoch(), reader.hostID())
    case .relayDown: self = try .relay(stream: reader.u32(), RelayMessage(from: &reader))
    case .distrust: self = try .distrust(stream: reader.u32())
    case .mark: self = try .mark(stream: reader.u32(), cut: reader.u64())
    case .endCut: self = try .endCut(reader.u64())
    case .reply: self = try .reply(topic: Topic(rawValue: reader.u8()), reader.requestBody())
    default: throw .invalid
    }
    try reader.expectEnd()
  }

  package var sizeLimit: Int {
    switch self {
    case .taken(_, _, let targets): CharLinkMessage.fieldsLimit + targets.count * SaveTarget.size
    case .order: 1 + DoorOrder.sizeLimit
    case .blocks(let list): 1 + list.sizeLimit
    case .frame(_, let body), .comeAlong(_, let body), .reply(_, let body): CharLinkMessage.fieldsLimit + body.count
    case .relay(_, let message): CharLinkMessage.fieldsLimit + message.size
    default: CharLinkMessage.fieldsLimit
    }
  }

  package func write(into writer: inout Writer) {
    switch self {
    case .frame(let stream, let frame):
      writer.start(.frameDown, stream)
      writer.append(frame)
    case .comeAlong(let stream, let save):
      writer.start(.comeAlong, stream)
      writer.append(save)
    case .taken(let reign, let sequence, let targets):
      writer.start(.taken, reign)
      writer.u64(sequence)
      for target in targets { target.write(into: &writer) }
    case .close(let stream, let isOutdated):
      writer.start(.closeDown, stream)
      writer.u8(isOutdated ? 1 : 0)
    case .verdict(let number, let verdict):
      writer.start(.verdict)
      writer.u64(number)
      verdict.write(into: &writer)
    case .order(let order):
      writer.start(.order)
      order.write(into: &writer)
    case .blocks(let list):
      writer.start(.blocks)
      list.write(into: &writer)
    case .reign(let reign): writer.start(.reign, reign)
    case .empty(let shard, let epoch): writer.start(.empty, shard, epoch)
    case .kill(let shard, let epoch): writer.start(.kill, shard, epoch)
    case .stop(let shard, let epoch): writer.start(.stop, shard, epoch)
    case .serving: writer.start(.serving)
    case .relay(let stream, let message):
      writer.start(.relayDown, stream)
      message.write(into: &writer)
    case .distrust(let stream): writer.start(.distrust, stream)
    case .mark(let stream, let cut):
      writer.start(.mark, stream)
      writer.u64(cut)
    case .endCut(let cut):
      writer.start(.endCut)
      writer.u64(cut)
    case .successor(let shard, let epoch, let host):
      writer.start(.successor, shard, epoch)
      writer.hostID(host)
    case .reply(let topic, let body):
      writer.start(.reply)
      writer.u8(topic?.rawValue ?? 0)
      writer.append(body)
    }
  }
}

extension Writer {
  fileprivate mutating func start(_ kind: CharLinkMessage.Kind) { u8(kind.rawValue) }

  fileprivate mutating func start(_ kind: CharLinkMessage.Kind, _ number: UInt32) {
    start(kind)
    u32(number)
  }

  fileprivate mutating func start(_ kind: CharLinkMessage.Kind, _ reign: Reign) {
    start(kind)
    self.reign(reign)
  }

  fileprivate mutating func start(_ kind: CharLinkMessage.Kind, _ shard: ShardID, _ epoch: Epoch) {
    start(kind)
    shardID(shard)
    u64(epoch.rawValue)
  }
}

extension Reader {
  fileprivate mutating func epoch() throws(WireError) -> Epoch { Epoch(try u64()) }

  fileprivate mutating func requestBody() throws(WireError) -> UnsafeRawBufferPointer {
    guard remaining <= CharLinkMessage.requestLimit else { throw .tooLarge }
    return try take(remaining)
  }

  fileprivate mutating func saveTargets() throws(WireError) -> [SaveTarget] {
    guard remaining <= SaveTarget.listLimit * SaveTarget.size else { throw .tooLarge }
    var targets: [SaveTarget] = []
    while !isAtEnd { targets.append(try SaveTarget(from: &self)) }
    return targets
  }

  /// What is left, at least one byte.
  fileprivate mutating func rest() throws(WireError) -> UnsafeRawBufferPointer {
    guard remaining > 0 else { throw .truncated }
    return try take(remaining)
  }
}
