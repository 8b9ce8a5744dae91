import RathenaProtocol
import SecureChannel
import Wire

/// The links as the rAthena roles use them: which hosts are linked, and what waits for room.
///
/// A link drops a frame for which it has no room, and neither a char-link nor a player stream may lose one.
struct LinkQueues {
  /// The final saves of a whole town go to the bridge at once: 1,000 players with full inventories and carts.
  static let bridgeLimit: Int = 32 << 20

  private struct Key: Hashable {
    let host: HostID
    let channel: LinkChannel
  }

  private var linked: Set<HostID> = []
  private var queues: [Key: MessageQueue] = [:]

  var hosts: [HostID] { linked.sorted() }

  func isLinked(to host: HostID) -> Bool { linked.contains(host) }
  func isCongested(_ host: HostID) -> Bool { queues[Key(host: host, channel: .charLink)] != nil }

  mutating func linkUp(_ host: HostID) { linked.insert(host) }

  mutating func linkDown(_ host: HostID) {
    linked.remove(host)
    for channel in [LinkChannel.charLink, .players] { queues[Key(host: host, channel: channel)] = nil }
  }

  /// Sends one message behind those that wait. False when the queue is full.
  mutating func send(
    _ message: UnsafeRawBufferPointer, on channel: LinkChannel, to host: HostID, isBridge: Bool,
    through link: inout some PeerChannel, now: Now, into effects: inout ChannelEffects
  ) -> Bool {
    // Roles repeat what matters when a link comes up.
    guard linked.contains(host) else { return true }
    let key = Key(host: host, channel: channel)
    if queues[key] == nil, offer(message, key, &link, now, &effects) { return true }
    let limit = channel == .charLink && isBridge ? LinkQueues.bridgeLimit : MessageQueue.usualLimit
    return queues[key, default: MessageQueue()].append(message, limit: limit)
  }

  mutating func flush(
    _ channel: LinkChannel, to host: HostID, through link: inout some PeerChannel, now: Now,
    into effects: inout ChannelEffects
  ) {
    let key = Key(host: host, channel: channel)
    while let message = queues[key]?.first {
      guard message.withUnsafeBytes({ offer($0, key, &link, now, &effects) }) else { return }
      queues[key]?.removeFirst()
    }
    queues[key] = nil
  }

  /// A message that does not fit is offered too, because the refusal makes the link announce its next room.
  private func offer(
    _ message: UnsafeRawBufferPointer, _ key: Key, _ link: inout some PeerChannel, _ now: Now,
    _ effects: inout ChannelEffects
  ) -> Bool {
    let fits = link.linkRoom(key.channel, to: key.host) >= message.count
    // Player streams begin with login ids, followed by text that the player chooses.
    let isSecret = key.channel == .players || CharLinkMessage.holdsLoginIDs(message)
    link.sendLinkFrame(key.channel, message, to: key.host, isSecret: isSecret, now: now, into: &effects)
    return fits
  }
}
