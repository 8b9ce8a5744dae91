import EventLoop
import GameLogs
import Wire

/// A host's side of log forwarding: passes uploads from `mesh-logs` to the bridge and receipts back, at most once a second.
/// Any of these messages may be lost or repeated.
final class LogUploader {
  static let longestPauseSeconds: UInt64 = 30
  private static let idlePauseSeconds: UInt64 = 3
  private static let receiptLimitSeconds: UInt64 = 20

  private(set) var progress: LogProgress = LogProgress()
  private let loop: Loop
  private let helper: LogHelper
  private unowned let node: any LogForwardingNode
  private var nextAt: UInt64 = 0
  private var unanswered: LogUpload?
  private var receipt: LogReceipt?
  /// The receiver of the last upload.
  private var bridge: HostID?
  private var standbyReceipt: LogReceipt?

  init(_ loop: Loop, _ helper: LogHelper, node: any LogForwardingNode) {
    (self.loop, self.helper, self.node) = (loop, helper, node)
  }

  /// Once a second.
  func tick() {
    helper.tick()
    guard !helper.isBusy, loop.now.monotonic >= nextAt else { return }
    if unanswered != nil { progress.note(LogReceipt(.failed, reason: "the bridge does not answer")) }
    let isAnswering: Bool = receipt?.files != nil && bridge == node.servingBridge
    (unanswered, bridge) = (nil, node.servingBridge)
    helper.ask(LogTurn(bridge, isAnswering ? .answering : .serving, after: receipt.take()).bytes) {
      [weak self] answer in
      switch answer {
      case .success(let bytes):
        self?.forward((try? LogUpload(bytes)) ?? LogUpload(.failed, reason: "mesh-logs has sent a malformed upload"))
      case .failure(let failure): self?.forward(LogUpload(.failed, reason: failure.reason))
      }
    }
  }

  func received(_ bytes: [UInt8]) {
    guard let upload = unanswered else { return }
    let receipt = (try? LogReceipt(bytes)) ?? LogReceipt(.failed, reason: "the bridge has sent a malformed receipt")
    (unanswered, self.receipt) = (nil, receipt)
    progress.note(receipt)
    let isNeedless = receipt.state == .off || (upload.state == .shared && upload.session == receipt.session)
    if upload.chunks?.isEmpty == false, receipt.files != nil, receipt.reason.isEmpty {
      pause(0)
    } else if isNeedless, upload.chunks == nil {
      pause(LogUploader.longestPauseSeconds)
    } else {
      let hasMore = upload.state == .forwarding && (!upload.rows.isEmpty || upload.session != receipt.session)
      pause(hasMore && receipt.state == .collecting ? 0 : LogUploader.idlePauseSeconds)
    }
  }

  func receivedFromStandby(_ bytes: [UInt8]) { standbyReceipt = try? LogReceipt(bytes) }

  func stop() { helper.stop() }

  private func forward(_ upload: LogUpload) {
    progress.note(upload, at: loop.now.wall)
    guard upload.state != .off else {
      helper.stop()
      _ = send(upload)
      return pause(LogUploader.longestPauseSeconds)
    }
    if let awaited = upload.awaited, bridge != nil { settle(with: awaited) }
    unanswered = upload
    pause(LogUploader.receiptLimitSeconds)
    guard !send(upload) else { return }
    unanswered = nil
    progress.note(LogReceipt(.failed, reason: "the bridge is unreachable or busy"))
    pause(LogUploader.idlePauseSeconds)
  }

  private func send(_ upload: LogUpload) -> Bool {
    guard let bridge else { return false }
    return node.sendLogUpload(upload.bytes, to: bridge)
  }

  /// Nothing waits for a standby's answer. The lines are offered again after each upload until it comes.
  private func settle(with earlier: HostID) {
    let turn: LogTurn = LogTurn(earlier, node.isRetired(earlier) ? .retired : .standby, after: standbyReceipt.take())
    helper.ask(turn.bytes) { [weak self] answer in
      guard let bytes = try? answer.get(), (try? LogUpload(bytes))?.chunks?.isEmpty == false else { return }
      self?.node.sendLogUpload(bytes, toStandby: earlier)
    }
  }

  private func pause(_ seconds: UInt64) { nextAt = loop.now.monotonic &+ seconds * 1_000_000_000 }
}
