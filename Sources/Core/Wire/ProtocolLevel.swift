/// The messages that a release understands. A mesh has the lowest level of its members.
package struct ProtocolLevel: Hashable, Comparable, Sendable {
  /// The previous release. A node refuses older peers.
  package static let oldest: ProtocolLevel = ProtocolLevel(major: 0, minor: 5)
  /// Shards' values are encrypted with a key that only their possible owners have.
  package static let sealedShards: ProtocolLevel = ProtocolLevel(major: 0, minor: 6)

  private let major: UInt8
  private let minor: UInt8

  package init(major: UInt8, minor: UInt8) { (self.major, self.minor) = (major, minor) }

  /// The first release with this level.
  package var release: String { "\(major).\(minor).0" }

  package static func < (left: ProtocolLevel, right: ProtocolLevel) -> Bool {
    (left.major, left.minor) < (right.major, right.minor)
  }
}
