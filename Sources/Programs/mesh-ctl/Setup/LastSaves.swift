import Control
import Glibc

extension Console {
  /// In a closed game, waits until the database has the saves of this host and its bridge, for as long as they get fewer.
  func awaitLastSaves(patience: Duration) -> Bool {
    showIfSlow("waiting until the database has the last saves")
    var (fewest, since): (Int, ContinuousClock.Instant) = (.max, .now)
    while .now - since < patience {
      if let reply: BridgeReply = try? connect().ask(BridgeStatusRequest()) {
        // Without a link, the bridge's own requests wait too.
        let count: Int = reply.outbox.saves + (reply.charServer?.linked == true ? reply.waiting?.frames ?? 0 : 0)
        if count == 0 { return true }
        if count < fewest { (fewest, since) = (count, .now) }
      }
      usleep(100_000)
    }
    return false
  }
}
