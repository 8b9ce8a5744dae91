package import Control
package import RathenaMapHost
package import Wire

/// One of this host's map-servers, for screens.
package struct MapServerReport: Hashable, Sendable {
  package var shard: ShardID
  package var name: String
  package var isOwner: Bool
  /// `nil`: no process now.
  package var server: MapServer?
  package var state: MapServerKeeper.Report.State
  /// Ends in a row that nobody had asked for.
  package var failures: Int
  /// How the one before has ended.
  package var lastEnd: String?
  /// Why it is not started.
  package var refusal: Fault?
}
