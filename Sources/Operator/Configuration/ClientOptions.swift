/// `p2p_settings.clients`.
package struct ClientOptions: Sendable {
  package enum Response: String, CaseIterable, Sendable { case log, throttle, disconnect, block }

  package var allow: [String] = ["127.0.0.0/8", "::1"]
  package var playersPerAddress: Int = 50
  package var packetRate: Int = 60
  package var onFlood: Response = .block
  package var onKindRate: Response = .log
  package var onClock: Response = .log
  package var onRegularity: Response = .log
  package var blockTime: Span = Span(seconds: 600)

  /// An address, or a network as in `192.0.2.0/24`.
  static func isRange(_ text: String) -> Bool {
    let parts = text.split(separator: "/", maxSplits: 1, omittingEmptySubsequences: false).map(String.init)
    guard InternetAddress.isValid(parts[0]) else { return false }
    return parts.count == 1 || UInt8(parts[1]).map { $0 <= (InternetAddress.isV4(parts[0]) ? 32 : 128) } ?? false
  }
}
