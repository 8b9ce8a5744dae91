import RathenaBridge
import RathenaProtocol
import Wire

/// Each piece is a relay message of a volunteer who serves no player, a stored variable or page, a missed call and a chat line.
enum RelayFuzz {
  private static let pageOfShortKeys: UInt16 = 7385

  static var seeds: [[UInt8]] {
    let routes: [RelayMessage.Route] = [.all, .map, .name, .character, .reply, .player, .shard, .carry, .variable]
    let topics: [UInt8] = [4, 7, 8, 11, 16, 64, 66, 128, 192]
    // One item, as an LZ4 block of 12 literals.
    let page: [UInt8] = [12, 0, 0xc0, 2, 36, 97, 1, 0, 0, 0, 64, 0, 1, 0, 7]
    return [FuzzSeeds.led([page])]
      + routes.flatMap { route in
        topics.map { topic in
          var message = RelayMessage(topic: topic, route, target: [1, 0, 0, 0], body: [1, 65, 0, 0, 0])
          (message.actor, message.request) = (FuzzPlayers.player.key.character, 1)
          return FuzzSeeds.led([encoded(message)])
        }
      }
  }

  static func run(_ bytes: UnsafeRawBufferPointer) {
    var bridge = FuzzBridge(strangerOwnsShard: true)
    var pieces = Pieces(Reader(bytes))
    while let (piece, _) = pieces.next() {
      piece.withUnsafeBytes { piece in
        var (first, second, third) = (Reader(piece), Reader(piece), Reader(piece))
        if let call = try? MissedCall(from: &first) { precondition(call.encoded.elementsEqual(piece)) }
        _ = try? SharedVariable(key: Array(piece.suffix(6)), from: &second).permanent()
        _ = try? VariablePage(number: RelayFuzz.pageOfShortKeys, stored: [UInt8](piece))
        if piece.count >= 2 { _ = ClientIntent.typed(in: piece) }
        guard let message = try? RelayMessage(from: &third) else { return }
        precondition(encoded(message).elementsEqual(piece), "a message has one encoding")
        _ = ReloadAnswer(message)
        for passed in bridge.relay(message, from: FuzzPlayers.stranger) where passed.purpose != .mesh {
          precondition(passed.purpose == .script || passed.route == .reply, "a volunteer has acted for a player")
          precondition(
            passed.trustClass == 1 && passed.actor == 0 && passed.group == 0, "a volunteer has forged a sender")
        }
      }
    }
  }

  private static func encoded(_ message: RelayMessage) -> [UInt8] { written(message.size) { message.write(into: &$0) } }
}
