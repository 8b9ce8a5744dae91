package import Wire

/// A node asks its `mesh-logs` for the next upload.
package struct LogTurn: Hashable, Sendable {
  package enum Standing: UInt8, Sendable {
    case serving
    /// It serves, and has answered the previous upload, so it may get lines that no bridge has been offered.
    case answering
    /// It gets only the lines that it was offered while it served.
    case standby
    /// It will never store a line again, so another bridge may have its lines.
    case retired
  }

  /// The receiver of the upload; `nil` while no bridge serves.
  package let bridge: HostID?
  package let standing: Standing
  /// The answer to the previous upload of this kind.
  package let receipt: LogReceipt?

  package init(_ bridge: HostID?, _ standing: Standing, after receipt: LogReceipt?) {
    (self.bridge, self.standing, self.receipt) = (bridge, standing, receipt)
  }

  package var takesRows: Bool { standing == .serving || standing == .answering }

  package init(_ bytes: [UInt8]) throws(WireError) {
    self = try readAll(bytes) { reader throws(WireError) in
      let bridge: HostID? = try reader.optionalHost()
      guard let standing = Standing(rawValue: try reader.u8()) else { throw .invalid }
      let rest: [UInt8] = Array(try reader.take(reader.remaining))
      return LogTurn(bridge, standing, after: rest.isEmpty ? nil : try LogReceipt(rest))
    }
  }

  package var bytes: [UInt8] { written(9) { $0.optionalHost(bridge) } + [standing.rawValue] + (receipt?.bytes ?? []) }
}

extension Reader {
  mutating func optionalHost() throws(WireError) -> HostID? { try count(atMost: 1) == 1 ? try hostID() : nil }
}

extension Writer {
  mutating func optionalHost(_ host: HostID?) {
    u8(host == nil ? 0 : 1)
    if let host { hostID(host) }
  }
}
