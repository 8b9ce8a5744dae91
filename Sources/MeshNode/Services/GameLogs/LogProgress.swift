import Control
import GameLogs

/// The last upload of one host and the last receipt for it, as reports need them.
struct LogProgress {
  /// A longer wait is reported as a problem. Rows normally wait a few seconds.
  private static let lagLimit: UInt64 = 60

  private var upload: LogUpload?
  private var uploadedAt: Timestamp?
  private var receipt: LogReceipt?
  private var positions: [LogTable: LogReceipt.Position] = [:]
  private var files: [LogFile: LogFilePosition] = [:]

  mutating func note(_ upload: LogUpload, at wall: UInt64) {
    self.upload = upload
    self.upload?.rows = [:]
    self.upload?.chunks = nil
    uploadedAt = Timestamp(nanoseconds: wall)
    if upload.state == .off { receipt = nil }
  }

  mutating func note(_ receipt: LogReceipt) {
    // A database that accepts connections but no rows alternates between both kinds of receipt.
    let isStuck =
      self.receipt?.state == .failed && upload?.waitingRows ?? 0 > 0
      && receipt.positions.allSatisfy { positions[$0] == $1 } && receipt.files ?? files == files
    if !isStuck || receipt.state != .collecting { self.receipt = receipt }
    if receipt.state == .collecting { positions.merge(receipt.positions) { $1 } }
    files = receipt.files ?? files
  }

  func report(of host: HostName, at wall: UInt64) -> GameLogsReply.Host {
    let (state, reason) = state(at: Timestamp(nanoseconds: wall))
    func total(_ count: KeyPath<LogReceipt.Position, UInt64>) -> UInt64 {
      positions.values.reduce(0) { $0 &+ $1[keyPath: count] }
    }
    return GameLogsReply.Host(
      host: host, state: state, reason: reason?.printable(limit: 300), reportedAt: uploadedAt,
      waitingRows: upload?.waitingRows ?? 0, lagSeconds: upload?.lagSeconds ?? 0,
      storedRows: files.values.reduce(total(\.stored)) { $0 &+ $1.stored },
      rejectedRows: total(\.rejected), alteredValues: total(\.altered))
  }

  private func state(at now: Timestamp) -> (GameLogsReply.State, reason: String?) {
    guard let upload, let uploadedAt, now.seconds(since: uploadedAt) < 3 * Double(LogUploader.longestPauseSeconds)
    else {
      return (.silent, "no recent report; the host is down or has just started")
    }
    if upload.state == .off { return (.off, upload.reason) }
    if let receipt, receipt.state == .off { return (.off, receipt.reason) }
    if upload.state == .failed { return (.failed, upload.reason) }
    if upload.state == .shared { return (.shared, nil) }
    let fullFile: String? = files.filter(\.value.isLimited).keys.map(\.name).min()
    if let full = LogTable.allCases.first(where: { positions[$0]?.allowance == 0 })?.rawValue ?? fullFile {
      return (.limited, "\(full) has reached its limit for today (bridge.log_rows_per_day)")
    }
    if let receipt, receipt.state == .failed || !receipt.reason.isEmpty { return (.failed, receipt.reason) }
    return (upload.lagSeconds > LogProgress.lagLimit ? .behind : .current, nil)
  }
}
