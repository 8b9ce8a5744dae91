import RathenaProtocol
import SecureChannel
import Wire

/// What waits for room on the link to a host, in order: a frame that the link refuses would be lost, and neither a char-link
/// nor a player's stream may lose any.
///
/// Frames wait without the zeros at their end (as a `PackedFrame`): whole, the saves of a hundred players would fill it.
struct LinkQueue {
  /// Twice the credit of the char-link: a host that takes no more than that in time is not waited for.
  static let usualLimit = 2 * LinkChannel.charLink.credit
  /// Towards the bridge go the final saves of a whole town at once: 1,000 players with full inventories and carts.
  static let bridgeLimit = 32 << 20
  /// A frame counts for no less than this part of its size, which bounds the work that waits.
  private static let greatestPacking = 16

  struct Key: Hashable {
    var host: HostID
    var channel: LinkChannel
  }

  private struct Entry {
    let start: [UInt8]
    let size: Int

    var cost: Int { max(start.count, size / LinkQueue.greatestPacking) }
  }

  private var entries = Fifo<Entry>()
  private(set) var bytes = 0

  var isEmpty: Bool { entries.isEmpty }
  var next: [UInt8]? { entries.first.map { $0.start + [UInt8](repeating: 0, count: $0.size - $0.start.count) } }

  /// False when there is no room.
  mutating func append(_ frame: [UInt8], limit: Int = usualLimit) -> Bool {
    let entry = Entry(start: frame.withUnsafeBytes { [UInt8]($0.withoutZerosAtEnd()) }, size: frame.count)
    guard bytes + entry.cost <= limit else { return false }
    entries.append(entry)
    bytes += entry.cost
    return true
  }

  mutating func removeFirst() { bytes -= entries.popFirst()?.cost ?? 0 }
}

extension Node {
  /// One message, behind those that wait. False when the host has not taken the earlier ones in time.
  mutating func send(
    _ message: [UInt8], on channel: LinkChannel, to host: HostID, now: Now, into effects: inout NodeEffects
  ) -> Bool {
    // Whoever has something to say to a host says it anew when there is a link. What waited for one would never go out.
    guard rathena.linked.contains(host) else { return true }
    let key = LinkQueue.Key(host: host, channel: channel)
    let isFirst = rathena.queues[key]?.isEmpty ?? true
    if isFirst, self.channel.linkRoom(channel, to: host) >= message.count {
      give(message, key, now: now, into: &effects)
      return true
    }
    let limit = channel == .charLink && host == rathena.bridge ? LinkQueue.bridgeLimit : LinkQueue.usualLimit
    guard rathena.queues[key, default: LinkQueue()].append(message, limit: limit) else { return false }
    // Refused now, so that `linkReady` follows.
    if isFirst { give(message, key, now: now, into: &effects) }
    return true
  }

  mutating func flush(_ key: LinkQueue.Key, now: Now, into effects: inout NodeEffects) {
    while let message = rathena.queues[key]?.next {
      let fits = channel.linkRoom(key.channel, to: key.host) >= message.count
      give(message, key, now: now, into: &effects)
      guard fits else { return }
      rathena.queues[key]?.removeFirst()
    }
    rathena.queues[key] = nil
  }

  private mutating func give(_ message: [UInt8], _ key: LinkQueue.Key, now: Now, into effects: inout NodeEffects) {
    // Players' streams begin with login ids, and what players choose stands behind them.
    let isSecret = key.channel == .players || CharLinkMessage.holdsLoginIDs(message)
    channel.handle(
      .command(.linkFrame(key.channel, message, to: key.host, secret: isSecret)), now: now, into: &effects.channel)
  }
}
