package import Wire

/// A message between the extensions of different shards (`docs/design/bridge.md`).
///
/// The bridge sets the fields from `source` to `name`. `actor` is the character on whose behalf the message is sent, or
/// 0. `request` is the sender's number if it awaits replies, or 0. With the route `variable`, it is the value's
/// version.
package struct RelayMessage: Hashable, Sendable {
  package enum Route: UInt8, Sendable {
    /// To all other serving map-servers.
    case all
    /// To the map-server that has the target.
    case map, name, character, account
    /// To the map-server whose `source` is the target. A reply passes once, with its request's topic and number.
    case server, reply
    /// To all others. The bridge keeps the latest message while the actor is in the game, or by the target as a key
    /// while the sender serves. It repeats them at each `hello`. An empty body withdraws one.
    case player, shard
    /// To the actor's next map-server in this login, just before the entry.
    case carry
    /// To all, including the sender. `@bridge` stores it with the target as its key.
    case variable
  }

  /// What a topic's number says about who may send it.
  package enum Purpose: Sendable {
    case mesh, player, script, command, operatorOnly
  }

  package static let bodyLimit: Int = 60_000

  package let topic: UInt8
  package let route: Route
  package var actor: UInt32 = 0
  package var request: UInt32 = 0
  package var source: UInt32 = 0
  package var trustClass: UInt8 = 0
  package var group: UInt32 = 0
  package var account: UInt32 = 0
  package var name: [UInt8] = []
  package var target: [UInt8] = []
  package var body: [UInt8] = []

  package init(topic: UInt8, _ route: Route, target: [UInt8] = [], body: [UInt8] = []) {
    (self.topic, self.route, self.target, self.body) = (topic, route, target, body)
  }

  package init(_ topic: RelayTopic, body: [UInt8] = []) { self.init(topic: topic.rawValue, .server, body: body) }

  /// Reads to the end.
  package init(from reader: inout Reader) throws(WireError) {
    topic = try reader.u8()
    guard let route = Route(rawValue: try reader.u8()) else { throw .invalid }
    self.route = route
    (actor, request, source) = try (reader.u32(), reader.u32(), reader.u32())
    (trustClass, group, account) = try (reader.u8(), reader.u32(), reader.u32())
    (name, target) = try (reader.shortBytes(), reader.shortBytes())
    guard reader.remaining <= RelayMessage.bodyLimit else { throw .tooLarge }
    body = [UInt8](try reader.take(reader.remaining))
  }

  package var size: Int { 25 + name.count + target.count + body.count }

  package var purpose: Purpose { RelayTopic.purpose(of: topic) }

  /// The target of the routes that take a number.
  package var targetNumber: UInt32? {
    target.count == 4 ? target.withUnsafeBytes { UInt32(littleEndian: $0.loadUnaligned(as: UInt32.self)) } : nil
  }

  /// The answer that says how many map-servers have received this message. Nil if the sender expects none.
  package func receipt(receivers: Int) -> RelayMessage? {
    guard request != 0, route != .reply, route != .variable else { return nil }
    var receipt = RelayMessage(.receipt, body: written(2) { $0.u16(UInt16(clamping: receivers)) })
    receipt.request = request
    return receipt
  }

  /// The receipt while no bridge serves the sender, which has to ask again after the next `ready`.
  package var receiptWithoutBridge: RelayMessage? {
    var receipt: RelayMessage? = receipt(receivers: 0)
    receipt?.trustClass = .max
    return receipt
  }

  /// The reply if nothing was done, because the addressed character is between two map-servers.
  package static let absent: [UInt8] = [0]

  /// The first byte of a `variablePages` from the bridge: a further message follows, must be asked for, or does not exist.
  package static let (pagesFollow, pagesRemain, pagesEnd): (UInt8, UInt8, UInt8) = (0, 1, 2)

  /// Whether the sender understands `absent`, and then repeats the request.
  package var isRepeatable: Bool { route == .character && request >> 31 == 1 }

  package func write(into writer: inout Writer) {
    writer.u8(topic)
    writer.u8(route.rawValue)
    for field in [actor, request, source] { writer.u32(field) }
    writer.u8(trustClass)
    for field in [group, account] { writer.u32(field) }
    for part in [name, target] { writer.shortBytes(part) }
    writer.append(body)
  }
}

/// A script's or a GM's call that could not reach its target on another shard. All fields are untrusted bytes.
package struct MissedCall: Hashable, Sendable {
  package let command: [UInt8]
  package let npc: [UInt8]
  /// Of the calling NPC or player.
  package let map: [UInt8]
  package let target: [UInt8]

  /// A call that the bridge has refused.
  package init(_ command: some Sequence<UInt8>, npc: [UInt8] = [], target: [UInt8]) {
    let limit = Int(UInt8.max)
    (self.command, self.npc, map) = (Array(command.prefix(limit)), Array(npc.prefix(limit)), [])
    // A tab would announce a map.
    self.target = target.prefix(limit).map { $0 == UInt8(ascii: "\t") ? UInt8(ascii: " ") : $0 }
  }

  package init(from reader: inout Reader) throws(WireError) {
    (command, npc, map, target) = try (
      reader.shortBytes(), reader.shortBytes(), reader.shortBytes(), reader.shortBytes()
    )
    try reader.expectEnd()
  }

  package var encoded: [UInt8] {
    let parts = [command, npc, map, target]
    return written(parts.reduce(parts.count) { $0 + $1.count }) { for part in parts { $0.shortBytes(part) } }
  }
}

extension Reader {
  /// A length byte and that many bytes.
  mutating func shortBytes() throws(WireError) -> [UInt8] { [UInt8](try take(Int(try u8()))) }
}

extension Writer {
  mutating func shortBytes(_ bytes: [UInt8]) {
    precondition(bytes.count <= UInt8.max, "the length must fit into a byte")
    u8(UInt8(bytes.count))
    append(bytes)
  }
}
