import RathenaProtocol
import Wire

/// Whether a cached character may replace a load while the char-server is linked.
enum CacheStanding {
  /// The char-server may have something that the cache lacks. Only its next entry ends this.
  case doubtful
  /// The char-server is answering an entry.
  case loading
  /// The cache has all that the map-server has loaded and saved, and the char-server has the player online.
  case current
  /// The cache is answering an entry.
  case entering
  /// The cache is answering an entry for which the char-server is too slow. The character is doubtful afterwards.
  case substituting

  /// True for the frames of ordinary play. The answer to any other frame about a player could arrive during a re-entry.
  static func isUnaffected(by frame: Frame) -> Bool {
    switch frame.command {
    case Command.saveQuests, Command.saveAchievements, Command.authRequest, Command.askInbox: return true
    default: break
    }
    switch SaveUrgency(frame) {
    case .unrelated, .urgentSave, .inventory, .status: return true
    case .afterPlayer, .afterShard, .afterStatus: return false
    }
  }

  var isInEntry: Bool { self == .loading || self == .entering }
}
