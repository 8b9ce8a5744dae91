import RathenaProtocol
import Wire

/// Refunds a player's mail, auction or bid while the bridge is away.
///
/// The batch with the payment waits for the batch with the refund, and both count as one. A crash between the two would
/// otherwise keep only the payment.
struct HostRefunds {
  /// With so many refunds, a batch waits no longer, so that players cannot delay it without end.
  private static let limit: Int = 256
  /// Above the numbers of a bridge's answers.
  private static let numberBit: UInt64 = 1 << 62

  private struct Request {
    enum State { case open, refunded, senderLeft }

    let refund: KeptAnswer
    /// In the link bytes of the waiting batch.
    let place: Range<Int>
    var state: State = .open
  }

  private var waiting: ExtensionLink.Batch?
  private var requests: [Request] = []
  /// A refund that its player cannot carry yet gets no receipt. So many answers show that the map-server has read it.
  private var awaitedPings: UInt64 = 0
  private var answeredPings: UInt64 = 0
  private var lastNumber: UInt64 = 0

  var isIdle: Bool { waiting == nil }

  /// Returns the new refunds. The caller sends them and then a ping, if there are any.
  mutating func receive(_ batch: ExtensionLink.Batch, on link: HostLink, now: Now) -> [KeptAnswer] {
    let known: Int = requests.count
    var end: Int = waiting?.link.count ?? 0
    var cutter: FrameCutter = FrameCutter(table: link.dialect.toCharServer)
    // `HostLink` reports malformed bytes.
    try? batch.link.withUnsafeBytes { bytes in
      try cutter.cut(bytes) { bytes in
        end += bytes.count
        guard let frame = try? Frame(bytes, table: link.dialect.toCharServer) else { return }
        guard let refund = refund(for: frame, announcedIn: batch, link.users, now: now) else { return note(frame) }
        requests.append(Request(refund: refund, place: end - bytes.count..<end))
        awaitedPings = link.pings + 1 - link.answeredPings
      }
    }
    if waiting?.append(batch) == nil { waiting = batch }
    return requests[known...].map(\.refund)
  }

  /// Nil while a refund is on its way. The batch lacks the refunded requests.
  mutating func takeBatch() -> ExtensionLink.Batch? {
    let isFull: Bool = requests.count >= HostRefunds.limit || waiting?.size ?? 0 >= ExtensionLink.batchLimit
    guard isFull || answeredPings >= awaitedPings || requests.allSatisfy({ $0.state != .open }),
      var batch = waiting.take()
    else { return nil }
    for request in requests.reversed() where request.state != .senderLeft { batch.link.removeSubrange(request.place) }
    (requests, awaitedPings, answeredPings) = ([], 0, 0)
    return batch
  }

  private mutating func refund(for frame: Frame, announcedIn batch: ExtensionLink.Batch, _ users: LinkUsers, now: Now)
    -> KeptAnswer?
  {
    guard PaidRequest.isAnnounced(frame, by: batch.relays), let answer = Refund.answer(to: frame),
      let ids = try? frame.subject(), let player = users.sorted.first(where: ids.names)
    else { return nil }
    lastNumber = max(lastNumber + 1, now.wall | HostRefunds.numberBit)
    return KeptAnswer(number: lastNumber, player: player, frame: answer)
  }

  private mutating func note(_ frame: Frame) {
    if frame.command == Command.keepalive { answeredPings += 1 }
    let isDeparture: Bool =
      frame.command == Command.changeServer
      || frame.command == Command.saveCharacter && (try? SaveFrame(frame))?.isFinal == true
    for (index, request) in requests.enumerated() where request.state == .open {
      if VariableMark.answer.value(in: frame) == request.refund.number {
        requests[index].state = .refunded
      } else if isDeparture, (try? frame.subject())?.names(request.refund.player) == true {
        requests[index].state = .senderLeft
      }
    }
  }
}
