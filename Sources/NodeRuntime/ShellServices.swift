package import Control
package import MapShard
package import NodeCore
package import RathenaMapHost
package import Wire
package import WorldData

/// What the shell needs from the services. They may be compiled without optimisation, so the shell must not call them
/// for each packet of a player, each datagram or each turn of the loop.
package protocol ShellServices: AnyObject {
  /// The node has begun to take part in the mesh.
  func nodeStarted()
  /// Once a second.
  func tick()
  /// The node has stood still for so many nanoseconds. This comes before anything else of the turn.
  func stalled(by span: UInt64)
  /// Any event but a shard's commit.
  func follow(_ event: NodeEvent)
  func committed(_ shard: ShardID, through position: Position)
  /// After `Shell.settings` has changed.
  func settingsChanged()
  /// The operator has asked for the host's own files to be read again.
  func reloaded()
  /// The node is closing.
  func stop()
  var verdict: Verdict { get }

  func replied(_ reply: WorldOutcome, to request: UInt64)
  func replied(_ reply: ShardReply, to request: UInt64)
  func fetched(_ content: Result<ShardContent, SnapshotRefusal>, for request: UInt64)
  /// The far side of a speed test has taken `bytes` in `span` nanoseconds.
  func measured(_ bytes: UInt64, in span: UInt64)
  func doctorIsDue(now: Now)
  /// Before a leaving host releases its shards.
  func prepareHomeMove(whenDone done: @escaping () -> Void)

  var runsMapServers: Bool { get }
  /// The map-server that sent this first frame of a connection, or `nil` for a stranger.
  func mapServer(with login: UnsafeRawBufferPointer) -> MapServer?
  /// Whether an earlier map-server of its shard still runs on this host.
  func awaitsPredecessor(_ server: MapServer) -> Bool
  /// Called with `.heard` for each read from a char-link, so it must do little work.
  func note(_ news: MapServerNews, of server: MapServer)
  func killMapServer(of shard: ShardID)
  func stopMapServer(of shard: ShardID)
  func stopMapServers(whenDone done: @escaping () -> Void)
  /// For a timer of `ShellTimer.supervisorRoom`.
  func supervisorIsDue(_ timer: Wire.Timer, now: Now)
}
