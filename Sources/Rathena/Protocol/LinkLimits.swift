/// Limits that hosts and the bridge share.
package enum LinkLimits {
  /// The user count of a map-server (2afe) is a 16-bit number.
  package static let players: Int = 65_535
  /// More guilds than a large server has.
  package static let guilds: Int = 16_384
  /// The longest time in nanoseconds that a door holds a player without a map-server.
  package static let limbo: UInt64 = 120_000_000_000
  /// How long, in nanoseconds, the session of a client with a ticket outlives its connection.
  package static let resumption: UInt64 = 15_000_000_000
}
