import EventLoop
import GameLogs
import Wire

/// The bridge's side of log forwarding: queues uploads for `mesh-logs`, at most one per host, and returns the receipts.
final class LogCollector {
  /// An honest host sends once a second.
  private static let shortestInterval: UInt64 = 250_000_000
  /// With uploads of 128 KiB, at most 32 MiB.
  private static let queueLimit: Int = 256

  private(set) var progress: [HostID: LogProgress] = [:]
  /// Uploads that were malformed, too frequent or beyond the queue's limit.
  private(set) var refusedUploads: UInt64 = 0
  private let loop: Loop
  private let own: HostID
  private let helper: LogHelper?
  private let refusal: LogReceipt
  private let reply: (HostID, [UInt8]) -> Void
  private var queue: [LogDelivery] = []
  private var acceptedAt: [HostID: UInt64] = [:]

  /// - Parameter refusal: the answer to every upload if there is no helper.
  init(_ loop: Loop, own: HostID, _ helper: LogHelper?, refusal: LogReceipt, reply: @escaping (HostID, [UInt8]) -> Void)
  {
    (self.loop, self.own, self.helper, self.refusal, self.reply) = (loop, own, helper, refusal, reply)
  }

  /// - Parameter host: a member, as authenticated by the link.
  func received(_ bytes: [UInt8], from host: HostID, named name: String) {
    let now = loop.now
    guard acceptedAt[host].map({ now.monotonic &- $0 >= LogCollector.shortestInterval }) ?? true,
      queue.count < LogCollector.queueLimit, !queue.contains(where: { $0.host == host })
    else { return refusedUploads &+= 1 }
    acceptedAt[host] = now.monotonic
    // Only `mesh-logs` decodes the rows.
    guard let upload = try? LogUpload(bytes, readsRows: false) else {
      refusedUploads &+= 1
      return reply(host, LogReceipt(.failed, reason: "the bridge cannot decode this host's uploads").bytes)
    }
    progress[host, default: LogProgress()].note(upload, at: now.wall)
    guard upload.state != .off else { return }
    guard helper != nil else { return answer(host, refusal) }
    queue.append(LogDelivery(host: host, name: name, upload: bytes))
    deliverNext()
  }

  /// Once a second.
  func tick() { helper?.tick() }

  func stop() {
    helper?.stop()
    queue = []
  }

  private func deliverNext() {
    guard let helper, !helper.isBusy, let delivery = queue.first else { return }
    helper.ask(delivery.bytes) { [weak self] result in
      guard let self else { return }
      queue.removeFirst()
      switch result {
      case .success(let bytes):
        answer(delivery.host, (try? LogReceipt(bytes)) ?? LogReceipt(.failed, reason: "malformed receipt"))
      case .failure(let failure): answer(delivery.host, LogReceipt(.failed, reason: failure.reason))
      }
      deliverNext()
    }
  }

  private func answer(_ host: HostID, _ receipt: LogReceipt) {
    progress[host]?.note(receipt)
    // A database error names the operator's server and user.
    var shown = receipt
    if host != own, receipt.state != .off, !receipt.reason.isEmpty {
      shown.reason = "the bridge cannot store log rows at present"
    }
    reply(host, shown.bytes)
  }
}
