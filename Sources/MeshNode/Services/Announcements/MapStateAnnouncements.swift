import Control
import Logging
import NodeRuntime
import RathenaMapHost
import RathenaProtocol
import Wire

extension EventName {
  static let mapStateRestored: EventName = EventName(rawValue: "map-state.restored")
  static let mapStateDropped: EventName = EventName(rawValue: "map-state.dropped")
  static let mapStateLog: EventName = EventName(rawValue: "map-state.log")
  static let mapStateJoined: EventName = EventName(rawValue: "map-state.joined")
  static let gameLimit: EventName = EventName(rawValue: "map-state.limit")
  static let extensionFault: EventName = EventName(rawValue: "extension.fault")
}

extension Announcement {
  /// `ScriptWaitService` announces a wait, once.
  init?(_ event: MapStateEvent, shard: String, own: HostID) {
    let message: (name: EventName, level: Logger.Level, text: String)? =
      switch event {
      case .restored(let restore):
        (
          .mapStateRestored, restore.dropped > 0 ? .warning : .info,
          "restored \(Plural.of(restore.applied, "record")) of \(shard) in \(restore.microseconds / 1_000) ms; "
            + "dropped \(restore.dropped)"
        )
      case .reduced(let reason, let dropped):
        (
          .mapStateDropped, .warning,
          "only bosses and variables of \(shard) are restored, and \(Plural.of(dropped, "record")) dropped: \(reason.words)"
        )
      case .report(let text):
        (
          .mapStateDropped, .warning,
          "the extension of \(shard) reports: \(String(decoding: text, as: UTF8.self).printable(limit: 300))"
        )
      case .limit(let limit):
        (.gameLimit, .warning, "\(shard) is \(limit.isBeyond ? "beyond" : "near") a limit: \(limit.subject)")
      case .waiting: nil
      case .refused(let state):
        (
          .extensionFault, .error,
          "the map-server of \(shard) is refused, because it has "
            + (state == .absent ? "no extension" : "the extension of another release")
            + ". Run mesh-ctl rathena write --extension and rebuild"
        )
      case .fault(let error):
        (.extensionFault, .error, "the extension of \(shard) sent a bad message (\(error)); its link is closed")
      case .full(let dropped):
        (
          .mapStateDropped, .warning,
          "\(Plural.of(dropped, "record")) of \(shard) not kept: a shard's map state is limited to "
            + "\(MapJournal.recordLimit) records and \(MapJournal.bytesLimit >> 20) MiB"
        )
      case .joined(_, let records, dropped: 0):
        (.mapStateJoined, .notice, "\(shard) has taken over \(Plural.of(records, "record")) of a joined shard")
      case .joined:
        (
          .mapStateDropped, .warning,
          "\(shard) has lost the battleground teams of a joined shard, whose ids it uses too"
        )
      case .logged(true): (.mapStateLog, .notice, "the log of \(shard) takes its map state again")
      case .logged(false):
        (
          .mapStateLog, .error,
          "the log of \(shard) has refused map state, so a failover would restore only bosses and variables. "
            + "Check this host's disk"
        )
      }
    guard let (name, level, text) = message else { return nil }
    let code: ErrorCode? =
      switch event {
      case .refused(let state): state == .absent ? .extensionMissing : .extensionVersion
      case .limit(let limit): limit.isBeyond ? .beyondLimit : .nearLimit
      case .reduced, .full, .logged(false): .mapStateLost
      case .restored(let restore): restore.dropped > 0 ? .mapStateLost : nil
      case .joined(_, _, let dropped): dropped > 0 ? .mapStateLost : nil
      case .report, .waiting, .fault, .logged(true): nil
      }
    self.init(name: name, level: level, subject: own, text: text, code: code)
  }
}

extension RestoreReduction {
  var words: String {
    switch self {
    case .crashes: "two map-servers in a row crashed within a minute of a restore"
    case .damaged: "the stored state is incomplete"
    case .distrusted: "the previous owner is quarantined or could not write its log"
    }
  }
}
