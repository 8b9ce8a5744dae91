package import RathenaProtocol
package import Wire

/// Why only bosses and variables were restored.
package enum RestoreReduction: Hashable, Sendable {
  /// Two map-servers in a row have crashed soon after a restore.
  case crashes
  /// Journal entries were missing or unreadable.
  case damaged
  /// The bridge knows that the previous owner is quarantined, had no extension, or could not write its log.
  case distrusted
}

package struct RestoreSight: Hashable, Sendable {
  /// Unix nanoseconds.
  package let time: UInt64
  package let applied: Int
  /// Records that no longer match the scripts, or are invalid.
  package let dropped: Int
  package let microseconds: Int
  package let reduction: RestoreReduction?
}

package enum MapStateEvent: Hashable, Sendable {
  case restored(RestoreSight)
  /// Comes before the restore.
  case reduced(RestoreReduction, dropped: Int)
  /// A warning of the extension. Untrusted bytes.
  case report([UInt8])
  /// In place of a `report`.
  case limit(LimitReport)
  /// Likewise. It is repeated while the wait lasts.
  case waiting(WaitReport)
  /// A map-server has logged in without a usable extension, so its link is closed.
  case refused(ExtensionState)
  /// The extension has sent a malformed or oversized message, so its link is closed.
  case fault(WireError)
  /// Records beyond the limits of `MapJournal` are not kept.
  case full(dropped: Int)
  /// Whether the shard's log takes the state. While it does not, a failover restores only bosses and variables.
  case logged(Bool)
  /// The shard has taken over the records of one that has left the world. `dropped`: of battleground teams.
  case joined(ShardID, records: Int, dropped: Int)
}

/// The map state of a shard that this host owns, for status reports.
package struct MapStateSight: Sendable {
  package let records: MapRecords
  package let isLogged: Bool
  /// Nanoseconds that the oldest unreplicated batch has waited, or else that the latest batch took to replicate.
  package let lag: UInt64
  package let lastRestore: RestoreSight?
  /// The extension's latest warnings since that restore began. Untrusted bytes.
  package let reports: [[UInt8]]
}
