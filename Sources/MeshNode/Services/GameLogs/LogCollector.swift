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
  private let reply: (LogDelivery, [UInt8]) -> Void
  private var queue: [LogDelivery] = []
  private var acceptedAt: [HostID: UInt64] = [:]

  /// - Parameter refusal: the answer to every upload if there is no helper.
  init(
    _ loop: Loop, own: HostID, _ helper: LogHelper?, refusal: LogReceipt,
    reply: @escaping (LogDelivery, [UInt8]) -> Void
  ) {
    (self.loop, self.own, self.helper, self.refusal, self.reply) = (loop, own, helper, refusal, reply)
  }

  func received(_ delivery: LogDelivery) {
    let (now, host) = (loop.now, delivery.host)
    guard acceptedAt[host].map({ now.monotonic &- $0 >= LogCollector.shortestInterval }) ?? true,
      queue.count < LogCollector.queueLimit, !queue.contains(where: { $0.host == host })
    else { return refusedUploads &+= 1 }
    acceptedAt[host] = now.monotonic
    // Only `mesh-logs` decodes the rows.
    guard let upload = try? LogUpload(delivery.upload, readsRows: false) else {
      refusedUploads &+= 1
      return reply(delivery, LogReceipt(.failed, reason: "the bridge cannot decode this host's uploads").bytes)
    }
    if !delivery.isForStandby { progress[host, default: LogProgress()].note(upload, at: now.wall) }
    guard upload.state != .off else { return }
    guard helper != nil else { return answer(delivery, refusal) }
    queue.append(delivery)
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
        answer(delivery, (try? LogReceipt(bytes)) ?? LogReceipt(.failed, reason: "malformed receipt"))
      case .failure(let failure): answer(delivery, LogReceipt(.failed, reason: failure.reason))
      }
      deliverNext()
    }
  }

  private func answer(_ delivery: LogDelivery, _ receipt: LogReceipt) {
    if !delivery.isForStandby { progress[delivery.host]?.note(receipt) }
    // A database error names the operator's server and user.
    var shown = receipt
    if delivery.host != own, receipt.state != .off, !receipt.reason.isEmpty {
      shown.reason = "the bridge cannot store log rows at present"
    }
    reply(delivery, shown.bytes)
  }
}
