import RathenaProtocol
import Wire

/// How each player's connection reaches its map-server: inside that server's play link, or as a socket of its own.
struct PlayLinks {
  private struct Link {
    let shard: ShardID
    let process: ProcessNumber
    /// Nil while the link is being read, and after a malformed frame.
    var input: (cutter: FrameCutter, decoder: BundleDecoder)? = (FrameCutter(table: PlayFrame.table), BundleDecoder())
  }

  private static let loopback: UInt32 = 0x7f00_0001

  private var links: [PlainConnectionID: Link] = [:]
  private var linkOfConnection: [PlainConnectionID: PlainConnectionID] = [:]
  private var malformed: [ShardID] = []

  /// A shard whose link was reset because of a malformed frame.
  mutating func takeMalformed() -> ShardID? { malformed.popLast() }

  func contains(_ link: PlainConnectionID) -> Bool { links[link] != nil }

  func link(of shard: ShardID, _ process: ProcessNumber?) -> PlainConnectionID? {
    links.filter { $0.value.shard == shard && $0.value.process == process }.keys.max()
  }

  /// A process has one link, so it has given up an earlier one.
  mutating func add(
    _ id: PlainConnectionID, _ shard: ShardID, _ process: ProcessNumber, _ effects: inout RathenaEffects
  ) {
    if let earlier = link(of: shard, process) { effects.actions.append(.reset(earlier)) }
    links[id] = Link(shard: shard, process: process)
  }

  /// Returns the connections that have ended with the link.
  mutating func remove(_ link: PlainConnectionID) -> [PlainConnectionID] {
    links[link] = nil
    let ended = linkOfConnection.filter { $0.value == link }.keys.sorted()
    for connection in ended { linkOfConnection[connection] = nil }
    return ended
  }

  /// Calls `output` with each piece of a player's output, and returns the connections that the map-server has closed.
  mutating func read(
    _ bytes: UnsafeRawBufferPointer, from link: PlainConnectionID, _ effects: inout RathenaEffects,
    output: (PlainConnectionID, UnsafeRawBufferPointer) -> Void
  ) -> [PlainConnectionID] {
    guard let shard = links[link]?.shard, var (cutter, decoder) = links[link]?.input.take() else { return [] }
    var (closed, isSound): ([PlainConnectionID], Bool) = ([], true)
    try? cutter.cut(bytes) { frame in
      guard isSound else { return }
      switch try? PlayFrame(frame) {
      case .data(let connection, let payload): if linkOfConnection[connection] == link { output(connection, payload) }
      case .shared(let connection, let items):
        isSound = decoder.expand(items: items) { if linkOfConnection[connection] == link { output(connection, $0) } }
      case .close(let connection):
        guard linkOfConnection[connection] == link else { return }
        linkOfConnection[connection] = nil
        closed.append(connection)
      case .open, nil: isSound = PlayFrame.isAnnounced(in: frame)
      }
    }
    if isSound, cutter.fault == nil {
      links[link]?.input = (cutter, decoder)
    } else {
      malformed.append(shard)
      effects.actions.append(.reset(link))
    }
    return closed
  }

  mutating func open(
    _ connection: PlainConnectionID, from alias: AddressAlias?, on link: PlainConnectionID,
    _ effects: inout RathenaEffects
  ) {
    linkOfConnection[connection] = link
    effects.write(PlayFrame.open(connection, address: alias?.endpoint.ipv4 ?? PlayLinks.loopback), to: link)
  }

  func write(_ bytes: UnsafeRawBufferPointer, to connection: PlainConnectionID, _ effects: inout RathenaEffects) {
    guard let link = linkOfConnection[connection] else { return effects.write(bytes, to: connection) }
    for start in stride(from: 0, to: bytes.count, by: PlayFrame.payloadLimit) {
      let part = UnsafeRawBufferPointer(rebasing: bytes[start...].prefix(PlayFrame.payloadLimit))
      effects.write(PlayFrame.data(connection, part), to: link)
    }
  }

  mutating func close(_ connection: PlainConnectionID, _ effects: inout RathenaEffects) {
    guard let link = linkOfConnection.removeValue(forKey: connection) else {
      return effects.actions.append(.close(connection))
    }
    effects.write(PlayFrame.close(connection), to: link)
  }
}
