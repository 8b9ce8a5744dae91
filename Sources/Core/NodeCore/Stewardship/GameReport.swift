package import RathenaProtocol
package import Wire

/// Whether a host's map-server can be used, for `status`. Sent with each `HostReport` to the voters and to the hosts that
/// share a shard with the sender.
///
/// Layout: {kind 135, extension 1 (0 absent, 1 active, 2 mismatch), its version 1, reserved 2}.
package struct GameReport: Hashable, Sendable {
  package let extensionState: ExtensionState

  package init(extensionState: ExtensionState) { self.extensionState = extensionState }

  var size: Int { 5 }

  func write(into writer: inout Writer) {
    let (state, version): (UInt8, UInt8) =
      switch extensionState {
      case .absent: (0, 0)
      case .active: (1, ExtensionState.version)
      case .mismatch(let version): (2, version)
      }
    writer.u8(StewardMessage.Kind.games.rawValue)
    writer.u8(state)
    writer.u8(version)
    writer.u16(0)
  }

  /// After the kind.
  init(_ reader: inout Reader) throws(WireError) {
    switch try (reader.u8(), reader.u8()) {
    case (0, _): extensionState = .absent
    case (1, _): extensionState = .active
    case (2, let version): extensionState = .mismatch(version: version)
    default: throw .invalid
    }
    _ = try reader.u16()
  }
}

/// The latest game report of each host, including this one.
package struct GameReports: Sendable {
  private var received: [HostID: (report: GameReport, at: UInt64)] = [:]

  package init() {}

  package mutating func note(_ report: GameReport, from host: HostID, now: Now) {
    received[host] = (report, now.monotonic)
  }

  mutating func forget(_ host: HostID) { received[host] = nil }

  /// Of the hosts that have reported recently.
  package func extensionStates(now: Now) -> [HostID: ExtensionState] {
    received.filter { now.monotonic &- $0.value.at < Stewardship.reportLife }.mapValues(\.report.extensionState)
  }
}
