package import RathenaProtocol
package import Wire

/// What the relay has done since this bridge began to serve, for status reports.
package struct RelaySight: Sendable {
  package struct Miss: Hashable, Sendable {
    package let shard: ShardID
    package let call: MissedCall
    package let isOfVolunteer: Bool
  }

  package struct Refusal: Hashable, Sendable {
    package let host: HostID
    package let reason: RelayRefusal
    /// Nil, with an empty call, beyond `missLimit` different refusals.
    package let shard: ShardID?
    package let call: RefusedCall
  }

  /// Distinct misses beyond this number are only counted in `otherMisses`.
  package static let missLimit: Int = 1_000

  package internal(set) var relayed: UInt64 = 0
  package internal(set) var misses: [Miss: UInt64] = [:]
  package internal(set) var otherMisses: UInt64 = 0
  package internal(set) var refusals: [Refusal: UInt64] = [:]
  /// By a variable's key: writes that replaced another shard's write which their script had not seen.
  package internal(set) var conflicts: [[UInt8]: UInt64] = [:]
  package internal(set) var variables: Int = 0
  package internal(set) var variableBytes: Int = 0
  package internal(set) var variablePercent: Int = 0
  /// The key of a variable that has found no room.
  package internal(set) var refusedVariable: [UInt8]?
  /// A volunteer has sent messages in a world that has no permits.
  package internal(set) var lacksPermits: Bool = false
  package internal(set) var leader: ShardID?
  package internal(set) var timerMap: [UInt8]?
}
