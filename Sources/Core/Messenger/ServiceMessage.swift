package import Wire

/// Identifies a type of message on the link. A retired number is never used again.
package enum MessageSubject: UInt8, Sendable {
  case census = 1
  case limit = 2
  case scriptWait = 3
  case ratings = 4
  case backupPiece = 5
  case consoleText = 6
  case crashReport = 7
  case settingReport = 16
  case settingReports = 17
}

/// Who may send a message to whom. The node checks certificates before it says by which route bytes have come.
package enum Route: Sendable, CaseIterable {
  /// From a host with the role `host` to the serving bridge. Volunteers use it, so it has a rate limit.
  case toBridge
  case fromBridge
  /// Between class 0 hosts.
  case amongOperators

  /// Of an answer.
  var back: Route {
    switch self {
    case .toBridge: .fromBridge
    case .fromBridge: .toBridge
    case .amongOperators: .amongOperators
    }
  }
}

package enum Destination: Hashable, Sendable {
  /// Whichever host serves as the bridge.
  case bridge
  case host(HostID)
}

/// It travels as JSON. A later release may add optional fields, which an earlier one ignores.
package protocol ServiceMessage: Codable, Sendable {
  static var subject: MessageSubject { get }
  static var route: Route { get }
  /// In bytes of JSON, and at most `MessengerCore.bodyLimit`.
  static var sizeLimit: Int { get }
}

extension ServiceMessage {
  package static var sizeLimit: Int { 16 << 10 }
}

/// It is repeated until it is answered. A host handles it once, unless its node restarts meanwhile.
package protocol Call: ServiceMessage {
  associatedtype Answer: Codable & Sendable = Receipt
  /// How long a host may take. Nil: for ever.
  static var patience: Duration? { get }
}

/// An answer without content.
package struct Receipt: Codable, Hashable, Sendable {
  package init() {}
}

/// Asks for a piece of a file, from the first of several hosts that has it. A host may handle it more than once.
package protocol Fetch: ServiceMessage {
  /// How long each host may take.
  static var patience: Duration { get }
}

/// Each receiver keeps a host's latest value for each key, until it expires.
package protocol Publication: ServiceMessage {
  var key: UInt64 { get }
  /// From the time of publishing.
  var life: Duration { get }
}

extension Publication {
  package var key: UInt64 { 0 }
}
