import RathenaProtocol
import Wire

/// A shard has one map-server on a host. While that one plays with old files, its successor may load beside it.
struct MapServerSlot: Hashable {
  let shard: ShardID
  var isSuccessor: Bool = false

  var other: MapServerSlot { MapServerSlot(shard: shard, isSuccessor: !isSuccessor) }
}

/// What the keeper knows of one map-server.
struct KeptMapServer {
  enum Phase: Hashable {
    /// No process; one may be started from this moment on.
    case none(from: UInt64)
    /// Asked for, and not yet there.
    case starting
    case running
    /// SIGTERM was sent; SIGKILL follows.
    case ending(killAt: UInt64)
    case killed
    /// The process is gone, and its char-link is still being read: final saves may be in it.
    case ended(MapServerExit, until: UInt64)
  }

  /// What is wanted now; `nil`: no map-server.
  var wish: MapServerWish?
  var phase: Phase
  var server: MapServer?
  /// With what it was started.
  var maps: [String] = []
  var edition: UInt32 = 0
  var startedAt: UInt64 = 0
  /// Ends in a row that nobody had asked for.
  var failures = 0
  var isLinked = false
  /// It has been linked in this life: everything is loaded.
  var isLoaded = false
  /// It has been let in in this life: it may have players.
  var hasServed = false
  var isFrozen = false
  /// It plays with old maps or files: from when on its players may be asked to leave it, or, once they are, when they are
  /// asked again.
  var replacement: (at: UInt64, hasBegun: Bool)?
  /// It is told to end, whatever is wished for.
  var mustStop: MapServerStop?
  /// Why it is being stopped.
  var stop: MapServerStop?
  /// When it was heard last, or began to be waited for.
  var quietSince: UInt64 = 0
  /// When it has printed something last.
  var printedAt: UInt64 = 0
  /// When SIGTERM was sent.
  var askedToEndAt: UInt64 = 0

  init(_ wish: MapServerWish, from moment: UInt64) {
    self.wish = wish
    phase = .none(from: moment)
  }

  var hasProcess: Bool {
    if case .none = phase { false } else { true }
  }

  /// It takes a processor and the disk for itself.
  var isLoading: Bool {
    switch phase {
    case .starting: true
    case .running: !isLoaded
    case .none, .ending, .killed, .ended: false
    }
  }

  /// Players wait for it, so it does not wait for standbys and empty shards to load.
  var isUrgent: Bool { wish.map { ($0.isOwner || $0.isAwaited) && $0.players > 0 } ?? false }

  /// Why a running one has to end.
  var reasonToStop: MapServerStop? {
    guard let wish else { return .notWished }
    if let mustStop { return mustStop }
    if hasServed { return wish.isOwner ? nil : .demoted }
    return isOutdated ? .otherFiles : nil
  }

  private var isOutdated: Bool { wish.map { $0.maps != maps || $0.edition != edition } ?? false }

  /// It may have players, who are not to be sent away all at once.
  var isToBeReplaced: Bool { phase == .running && hasServed && !isFrozen && wish?.isOwner == true && wish?.isLeaving == false && isOutdated }

  /// For one whose players need not wait for any start. A request is repeated at most twice a second.
  func canHandOver(at now: UInt64) -> Bool {
    guard let (due, hasBegun) = replacement else { return false }
    return now >= (hasBegun ? due &- MapServerKeeper.replacementPause &+ Nanoseconds.milliseconds(500) : due)
  }

  /// Before it serves nobody plays there, and it may go on loading.
  var isToBeFrozen: Bool { hasServed && wish?.isHeld == true }

  /// When its silence is a hang. A frozen one has a right to it.
  var hangsAt: UInt64? {
    guard phase == .running, !isFrozen else { return nil }
    guard isLinked else { return max(quietSince, isLoaded ? 0 : printedAt) &+ MapServerKeeper.linkLimit }
    let longest = quietSince &+ MapServerKeeper.standbySilenceLimit
    // One that reads all its scripts anew prints and does nothing else.
    return hasServed ? min(longest, max(quietSince, printedAt) &+ MapServerKeeper.silenceLimit) : longest
  }

  mutating func excuse(for span: UInt64, at now: UInt64) {
    func shift(_ moment: inout UInt64) { if moment > 0 { moment = min(moment &+ span, now) } }
    shift(&quietSince)
    shift(&printedAt)
    shift(&askedToEndAt)
    if case .ending(let killAt) = phase { phase = .ending(killAt: killAt &+ span) }
  }

  mutating func begin(_ server: MapServer, _ wish: MapServerWish) {
    self.server = server
    maps = wish.maps
    edition = wish.edition
    phase = .starting
    isLinked = false
    isLoaded = false
    hasServed = false
    isFrozen = false
    replacement = nil
    mustStop = nil
    stop = nil
  }
}
