import Hashing
package import Wire

/// An answer of the char-server that carries value, and that no map-server has given to its player yet.
///
/// Layout: number 8, account 4, character 4, a flag and a host 8, and the frame to the end.
package struct KeptAnswer: Hashable, Sendable {
  private static let (headerSize, tagSize): (Int, Int) = (25, 16)
  package static let frameLimit: Int = RelayMessage.bodyLimit - 8
  package static let sizeLimit: Int = headerSize + frameLimit

  package let number: UInt64
  package let player: PlayerKey
  package let frame: [UInt8]
  /// The last host that was sent the answer. The firewall has credited its value to that host.
  package var host: HostID?

  package init(number: UInt64, player: PlayerKey, frame: [UInt8]) {
    (self.number, self.player, self.frame) = (number, player, frame)
  }

  package init(_ bytes: UnsafeRawBufferPointer) throws(WireError) {
    var reader = Reader(bytes)
    (number, player) = try (reader.u64(), PlayerKey(account: reader.u32(), character: reader.u32()))
    let (hasHost, last) = try (reader.u8() != 0, reader.hostID())
    host = hasHost ? last : nil
    guard reader.remaining <= KeptAnswer.frameLimit, number < 1 << 63 else { throw .tooLarge }
    frame = [UInt8](try reader.take(reader.remaining))
  }

  package var command: UInt16 { frame.withUnsafeBytes(Command.of) }
  /// The frame is still the request or an `AttachmentClaim`, which holds the place and the number of its answer.
  package var isRequest: Bool { PaidRequest(command) != nil }

  /// The same at every bridge, so that a map-server recognises the answer to a repeated request. It has 60 bits, to stay
  /// below the numbers that are times. The secret keeps a host from choosing another answer's number.
  package static func number(ofRequest sequence: UInt64, in reign: Reign, secret: String) -> UInt64 {
    let origin = written(32) {
      $0.reign(reign)
      $0.u64(sequence)
    }
    return tag(of: origin, secret).prefix(8).reduce(UInt64(0)) { $0 << 8 | UInt64($1) } >> 4
  }

  package var bytes: [UInt8] {
    written(KeptAnswer.headerSize + frame.count) {
      $0.u64(number)
      $0.u32(player.account)
      $0.u32(player.character)
      $0.u8(host == nil ? 0 : 1)
      $0.hostID(host ?? HostID(rawValue: 0))
      $0.append(frame)
    }
  }

  /// For the extension.
  package var message: RelayMessage {
    var message = RelayMessage(.answer, body: written(8) { $0.u64(number) } + frame)
    (message.actor, message.account) = (player.character, player.account)
    return message
  }

  /// Nil for a message of another topic.
  package static func frame(in message: RelayMessage) -> ArraySlice<UInt8>? {
    message.topic == RelayTopic.answer.rawValue ? message.body.dropFirst(8) : nil
  }

  // MARK: In the bridge's state

  /// Any host may hold a replica of that state, so a secret of the bridges authenticates the entry.
  /// The second tag lets the writer read it after that secret has changed.
  package func stored(secret: String, hostSecret: String? = nil) -> [UInt8] {
    let body = bytes
    return KeptAnswer.tag(of: body, secret) + KeptAnswer.tag(of: body, hostSecret ?? secret) + body
  }

  /// Nil for an entry that no bridge with one of these secrets has written.
  package init?(stored: [UInt8], secret: String, hostSecret: String? = nil) {
    let body = Array(stored.dropFirst(2 * KeptAnswer.tagSize))
    let isOwn = stored.dropFirst(KeptAnswer.tagSize).starts(with: KeptAnswer.tag(of: body, hostSecret ?? secret))
    guard isOwn || stored.starts(with: KeptAnswer.tag(of: body, secret)) else { return nil }
    self.init(unverified: stored)
  }

  /// What a stored entry claims. It must not be given to a player.
  package init?(unverified stored: [UInt8]) {
    let body = stored.dropFirst(2 * KeptAnswer.tagSize)
    guard let answer = body.withUnsafeBytes({ try? KeptAnswer($0) }) else { return nil }
    self = answer
  }

  private static func tag(of body: [UInt8], _ secret: String) -> [UInt8] {
    Array(secret.utf8.prefix(64)).withUnsafeBytes { key in
      var hash = Blake2b(outputSize: tagSize, key: key)
      hash.update(body)
      return hash.finish()
    }
  }
}
