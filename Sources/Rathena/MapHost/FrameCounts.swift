/// Char-link frames by command. The build's frame table limits the keys, and only a command's first frame can allocate.
package struct FrameCounts: Hashable, Sendable {
  package var fromMapServer: [UInt16: UInt64] = [:]
  package var toMapServer: [UInt16: UInt64] = [:]

  package init() {}

  mutating func add(_ other: FrameCounts) {
    fromMapServer.merge(other.fromMapServer, uniquingKeysWith: &+)
    toMapServer.merge(other.toMapServer, uniquingKeysWith: &+)
  }
}
