package import RathenaProtocol
package import Wire

package struct MapServerKeeperSettings: Sendable {
  /// Where map-servers listen, at 127.0.0.1.
  package var ports: ClosedRange<UInt16>
  /// How many may load at the same time: each takes a processor for a second or more, and those of a host that takes over
  /// many shards would all be late together.
  package var loadingAtOnce: Int

  package init(ports: ClosedRange<UInt16>, loadingAtOnce: Int) {
    self.ports = ports
    self.loadingAtOnce = max(1, loadingAtOnce)
  }
}

/// Decides about the map-servers of a host: which are started, frozen, continued and stopped, and when one is started
/// anew.
///
/// A pure value. A shard's next process is asked for when the one before has ended, except for the successor of an
/// outdated one (`MapServerSlot`). The caller keeps a successor from the bridge until its predecessor has ended.
package struct MapServerKeeper {
  /// As many char-links as a bridge takes from all hosts together.
  package static let limit = 1_024
  /// Without a char-link: since the start or, while it loads, since it has printed anything. A stock map-server with all
  /// maps takes 10 s on a small machine, and was seen to take minutes on a starved one.
  package static let linkLimit = Nanoseconds.seconds(120)
  /// One that serves is asked for a sign of life (`pingPeriod`), and has not answered three times.
  package static let silenceLimit = Nanoseconds.seconds(10)
  package static let pingPeriod = Nanoseconds.seconds(3)
  /// A standby asks for a sign of life itself after 60 s.
  package static let standbySilenceLimit = Nanoseconds.seconds(90)
  /// After SIGTERM; stock needs 1 to 3 s.
  package static let killPause = Nanoseconds.seconds(10)
  /// The pause starts again with each output, up to this time. The extension may wait 20 s for dialogues.
  package static let longestEnding: UInt64 = Nanoseconds.seconds(30)
  /// For more of what one that has ended had said before. While its shard is held that waits, unless the node ends.
  package static let lastWordsLimit = Nanoseconds.seconds(1)
  package static let longestPause = Nanoseconds.seconds(60)
  /// One that has lived so long is not one that cannot live.
  package static let goodLife = Nanoseconds.seconds(300)
  /// Until it is looked whether somebody has mended what a start was refused for.
  package static let refusalPause = Nanoseconds.seconds(30)
  /// Before one that plays is replaced because there are other files: other hosts hear of them, and withdraw their standbys.
  package static let noticeTime: UInt64 = Nanoseconds.seconds(3)
  /// For a successor that has been asked to load, and has not reported.
  package static let replacementPause = Nanoseconds.seconds(30)

  private let settings: MapServerKeeperSettings
  private var kept: [MapServerSlot: KeptMapServer] = [:]
  private var ports: MapServerPorts
  package private(set) var lastProcess: ProcessNumber
  /// How long the last one took to load everything, in nanoseconds; 0 before the first.
  package private(set) var loadingTime: UInt64 = 0
  package private(set) var isStopping = false
  private var hasSaidStopped = false
  private var refusedWishes = 0
  private var armed: Deadline?
  private var lastToken: UInt32 = 0

  /// - Parameter lastProcess: no process of this host had a greater number.
  package init(_ settings: MapServerKeeperSettings, lastProcess: ProcessNumber) {
    self.settings = settings
    self.lastProcess = lastProcess
    ports = MapServerPorts(settings.ports)
  }

  package mutating func handle(
    _ input: MapServerKeeperInput, now: Now, into effects: inout MapServerKeeperEffects
  ) {
    switch input {
    case .wishes(let wishes): take(wishes, now, into: &effects)
    case .started(let server): started(server, now, into: &effects)
    case .notStarted(let server, let obstacle): notStarted(server, obstacle, now)
    case .exited(let server, let exit):
      guard let entry = kept[slot(of: server)], entry.server == server, entry.hasProcess else { return }
      kept[slot(of: server)]?.phase = .ended(exit, until: now.monotonic &+ MapServerKeeper.lastWordsLimit)
    // These two come often, and nothing else follows from them.
    case .news(.heard, let server):
      guard kept[slot(of: server)]?.server == server else { return }
      kept[slot(of: server)]?.quietSince = now.monotonic
      if case .ended(let exit, _) = kept[slot(of: server)]?.phase {
        kept[slot(of: server)]?.phase = .ended(exit, until: now.monotonic &+ MapServerKeeper.lastWordsLimit)
      }
      return
    case .news(.printed, let server):
      if kept[slot(of: server)]?.server == server { kept[slot(of: server)]?.printedAt = now.monotonic }
      return
    case .news(.waited(let span), let server):
      if kept[slot(of: server)]?.server == server { kept[slot(of: server)]?.excuse(for: span, at: now.monotonic) }
      return
    case .stall(let span):
      for slot in kept.keys { kept[slot]?.excuse(for: span, at: now.monotonic) }
      return
    case .news(let news, let server): take(news, of: server, now)
    case .stopAll: isStopping = true
    case .deadline(let timer):
      guard timer == armed?.timer else { return }
      lookForHangs(now, into: &effects)
      armed = nil
    }
    settle(now, into: &effects)
  }

  // MARK: What is there

  /// The process that runs for a shard, or is being started or stopped.
  package func server(of shard: ShardID) -> MapServer? {
    kept[MapServerSlot(shard: shard)].flatMap { $0.hasProcess ? $0.server : nil }
  }

  /// Whether this process runs, and has served players.
  package func hasServed(_ server: MapServer) -> Bool { entry(of: server)?.hasServed ?? false }

  /// Whether this process is a standby or a successor that is still loading, and for which nobody waits.
  package func loadsAtLeisure(_ server: MapServer) -> Bool {
    entry(of: server).map { $0.isLoading && $0.wish?.isOwner == false && $0.wish?.isAwaited == false } ?? false
  }

  private func entry(of server: MapServer) -> KeptMapServer? {
    kept[slot(of: server)].flatMap { $0.server == server && $0.hasProcess ? $0 : nil }
  }

  private func slot(of server: MapServer) -> MapServerSlot {
    let first = MapServerSlot(shard: server.shard)
    return kept[first.other]?.server == server ? first.other : first
  }

  package var loadingCount: Int { kept.values.count(where: \.isLoading) }

  private var urgentCount: Int { kept.values.count { $0.isLoading && $0.isUrgent } }

  /// Processes that are wished for as standbys.
  package var standbyCount: Int { 
    kept.count { !$0.key.isSuccessor && $0.value.hasProcess && $0.value.wish?.isOwner == false }
  }

  package struct Report: Hashable, Sendable {
    package enum State: Hashable, Sendable {
      /// To be started in so many nanoseconds.
      case waiting(UInt64)
      case loading, standby, serving, frozen, ending
    }
    package var wish: MapServerWish?
    package var server: MapServer?
    package var state: State
    /// Ends in a row that nobody had asked for.
    package var failures: Int
  }

  /// Sorted by shard, and without successors.
  package func reports(now: Now) -> [Report] {
    sortedSlots.compactMap { slot in
      guard !slot.isSuccessor, let entry = kept[slot] else { return nil }
      let state: Report.State =
        switch entry.phase {
        case .none(let from): .waiting(from > now.monotonic ? from - now.monotonic : 0)
        case .starting: .loading
        case .running where entry.isFrozen: .frozen
        case .running where entry.hasServed: .serving
        case .running: entry.isLoaded ? .standby : .loading
        case .ending, .killed, .ended: .ending
        }
      return Report(
        wish: entry.wish, server: entry.hasProcess ? entry.server : nil, state: state, failures: entry.failures)
    }
  }

  // MARK: Inputs

  private mutating func take(_ wishes: [MapServerWish], _ now: Now, into effects: inout MapServerKeeperEffects) {
    let served = wishes.prefix(MapServerKeeper.limit)
    let refused = wishes.count - served.count
    if refused > 0, refused != refusedWishes { effects.events.append(.tooMany(refused)) }
    refusedWishes = refused
    for slot in kept.keys { kept[slot]?.wish = nil }
    for wish in served {
      let slot = MapServerSlot(shard: wish.shard)
      take(wish, for: slot, now)
      if kept[slot.other] != nil { take(wish.ofSuccessor, for: slot.other, now) }
    }
  }

  private mutating func take(_ wish: MapServerWish, for slot: MapServerSlot, _ now: Now) {
    var entry: KeptMapServer = kept[slot] ?? KeptMapServer(wish, from: now.monotonic)
    entry.wish = wish
    // The pause after a failed start was about other files.
    if !entry.hasProcess, !entry.isLoaded, entry.edition != wish.edition {
      (entry.phase, entry.edition) = (.none(from: now.monotonic), wish.edition)
    }
    kept[slot] = entry
  }

  private mutating func started(_ server: MapServer, _ now: Now, into effects: inout MapServerKeeperEffects) {
    guard var entry = kept[slot(of: server)], entry.server == server, entry.phase == .starting else { return }
    entry.phase = .running
    entry.startedAt = now.monotonic
    entry.quietSince = now.monotonic
    kept[slot(of: server)] = entry
    effects.events.append(.started(server))
  }

  private mutating func notStarted(_ server: MapServer, _ obstacle: MapServerObstacle, _ now: Now) {
    guard let entry = kept[slot(of: server)], entry.server == server, entry.phase == .starting else { return }
    switch obstacle {
    case .portTaken:
      ports.isTaken(server.port, for: slot(of: server))
      kept[slot(of: server)]?.phase = .none(from: now.monotonic)
    case .filesChange:
      kept[slot(of: server)]?.phase = .none(from: now.monotonic)
    case .refused:
      kept[slot(of: server)]?.phase = .none(from: now.monotonic &+ MapServerKeeper.refusalPause)
    }
  }

  private func end(
    _ entry: inout KeptMapServer, _ server: MapServer, _ exit: MapServerExit, _ now: Now,
    into effects: inout MapServerKeeperEffects
  ) {
    var pause: UInt64 = 0
    if entry.stop?.isFailure ?? true {
      if now.monotonic &- entry.startedAt >= MapServerKeeper.goodLife { entry.failures = 0 }
      pause = MapServerKeeper.pause(after: entry.failures)
      if entry.hasServed { pause = max(pause, MapServerKeeper.successionTime(players: entry.wish?.players ?? 0)) }
      entry.failures += 1
    }
    entry.phase = .none(from: now.monotonic &+ pause)
    let restarts = entry.wish != nil && !isStopping
    effects.events.append(.exited(server, exit, stop: entry.stop, restart: restarts ? pause : nil))
  }

  /// A standby elsewhere has the shard by then. A start before would be in vain, and take a processor while players wait.
  /// A crowd's saves make the handover longer.
  private static func successionTime(players: Int) -> UInt64 {
    Nanoseconds.milliseconds(UInt64(min(max(100, 2 * players), 2_000)))
  }

  /// 0, 1, 2, 4 … 60 s.
  static func pause(after failures: Int) -> UInt64 {
    failures == 0 ? 0 : min(Nanoseconds.seconds(1) << UInt64(min(failures - 1, 6)), longestPause)
  }

  private mutating func take(_ news: MapServerNews, of server: MapServer, _ now: Now) {
    guard var entry = kept[slot(of: server)], entry.server == server, entry.hasProcess else { return }
    entry.quietSince = now.monotonic
    switch news {
    case .linked:
      if !entry.isLoaded { loadingTime = now.monotonic &- entry.startedAt }
      entry.isLinked = true
      entry.isLoaded = true
    case .serving: entry.hasServed = true
    case .unlinked: entry.isLinked = false
    case .outdated: entry.mustStop = .outdated
    case .filesChange: if !entry.isLoaded { entry.mustStop = .otherFiles }
    case .moving: entry.mustStop = entry.replacement?.hasBegun ?? false ? .otherFiles : .moving
    case .heard, .printed, .waited: break
    }
    kept[slot(of: server)] = entry
  }

  private mutating func lookForHangs(_ now: Now, into effects: inout MapServerKeeperEffects) {
    for slot in sortedSlots {
      guard var entry = kept[slot], let server = entry.server else { continue }
      if let moment = entry.hangsAt, moment <= now.monotonic {
        let reason = entry.isLinked ? MapServerStop.silent : .notLinked
        effects.events.append(.stopping(server, reason))
        effects.actions.append(.signal(server, .kill))
        entry.phase = .killed
        entry.stop = reason
      }
      kept[slot] = entry
    }
  }

  // MARK: What follows

  /// Owners first, then those with more players, then by the shards' ids.
  private var sortedSlots: [MapServerSlot] {
    kept.sorted { left, right in
      let isOwner = (left.value.wish?.isOwner ?? false, right.value.wish?.isOwner ?? false)
      let players = (left.value.wish?.players ?? 0, right.value.wish?.players ?? 0)
      guard left.key.shard != right.key.shard || isOwner.0 != isOwner.1 else { return right.key.isSuccessor }
      return isOwner.0 != isOwner.1 ? isOwner.0 : (players.1, left.key.shard) < (players.0, right.key.shard)
    }.map(\.key)
  }

  private mutating func settle(_ now: Now, into effects: inout MapServerKeeperEffects) {
    kept = kept.filter { $0.value.wish?.isLeaving == false || $0.value.hasProcess }
    for slot in sortedSlots { steer(slot, now, into: &effects) }
    promoteSuccessors()
    if isStopping {
      if !hasSaidStopped, !kept.values.contains(where: \.hasProcess) {
        hasSaidStopped = true
        effects.events.append(.allStopped)
      }
    } else {
      addSuccessor(now)
      let slots: [MapServerSlot] = sortedSlots
      start(slots, now, into: &effects)
      replace(slots, now, into: &effects)
    }
    arm(now, into: &effects)
  }

  private mutating func steer(_ slot: MapServerSlot, _ now: Now, into effects: inout MapServerKeeperEffects) {
    guard var entry = kept[slot], let server = entry.server else { return }
    switch entry.phase {
    case .running:
      if let reason = isStopping ? .nodeEnds : entry.reasonToStop {
        effects.events.append(.stopping(server, reason))
        entry.stop = reason
        if entry.isLoaded {
          effects.actions.append(.signal(server, .terminate))
          // The signal waits for it: not one moment more is played.
          if entry.isFrozen { effects.actions.append(.signal(server, .thaw)) }
          entry.askedToEndAt = now.monotonic
          entry.phase = .ending(killAt: now.monotonic &+ MapServerKeeper.killPause)
        } else {
          // It hears SIGTERM only when everything is loaded, and has nobody to save.
          effects.actions.append(.signal(server, .kill))
          entry.phase = .killed
        }
      } else if entry.isFrozen != entry.isToBeFrozen {
        entry.isFrozen = entry.isToBeFrozen
        entry.quietSince = now.monotonic
        effects.actions.append(.signal(server, entry.isFrozen ? .freeze : .thaw))
      }
    case .ending(let killAt) where killAt <= now.monotonic:
      let later = min(entry.printedAt &+ MapServerKeeper.killPause, entry.askedToEndAt &+ MapServerKeeper.longestEnding)
      if later <= now.monotonic { effects.actions.append(.signal(server, .kill)) }
      entry.phase = later <= now.monotonic ? .killed : .ending(killAt: later)
    case .ended(let exit, _) where entry.isLinked && entry.wish?.isHeld == true && !isStopping:
      entry.phase = .ended(exit, until: now.monotonic &+ MapServerKeeper.lastWordsLimit)
    case .ended(let exit, let end) where !entry.isLinked || end <= now.monotonic:
      self.end(&entry, server, exit, now, into: &effects)
    case .none, .starting, .ending, .killed, .ended: return
    }
    kept[slot] = entry
  }

  private mutating func promoteSuccessors() {
    for slot in kept.keys.filter(\.isSuccessor) where kept[slot.other]?.hasProcess != true {
      guard var successor = kept.removeValue(forKey: slot), successor.hasProcess else { continue }
      successor.wish = kept[slot.other]?.wish
      kept[slot.other] = successor
      ports.exchange(slot)
    }
  }

  /// One at a time, because each takes memory and a processor from the game.
  private mutating func addSuccessor(_ now: Now) {
    guard !kept.keys.contains(where: \.isSuccessor) else { return }
    for slot in sortedSlots {
      guard let entry = kept[slot], entry.isToBeReplaced, let wish = entry.wish, wish.mayLoadSuccessor else { continue }
      return take(wish.ofSuccessor, for: slot.other, now)
    }
  }

  private func hasLoadedSuccessor(_ slot: MapServerSlot) -> Bool {
    kept[slot]?.wish?.hasSuccessor == true || kept[slot.other].map { $0.phase == .running && $0.isLoaded } ?? false
  }

  private mutating func start(_ slots: [MapServerSlot], _ now: Now, into effects: inout MapServerKeeperEffects) {
    var loading = loadingCount
    var urgent = urgentCount
    for slot in slots {
      guard let entry = kept[slot], let wish = entry.wish, !wish.isLeaving, case .none(let from) = entry.phase,
        from <= now.monotonic, (entry.isUrgent ? urgent : loading) < settings.loadingAtOnce
      else { continue }
      ports.forget(beyond: MapServerKeeper.limit) { kept[$0] != nil }
      guard let port = ports.port(for: slot) else {
        effects.events.append(.noPort(slot.shard))
        kept[slot]?.phase = .none(from: now.monotonic &+ MapServerKeeper.refusalPause)
        continue
      }
      lastProcess = ProcessNumber(lastProcess.rawValue &+ 1)
      let server = MapServer(shard: slot.shard, process: lastProcess, port: port)
      kept[slot]?.begin(server, wish)
      effects.actions.append(.start(server, wish))
      loading += 1
      if entry.isUrgent { urgent += 1 }
    }
  }

  /// Those that play with old files, one after the other. While one here cannot load the new ones, nobody has to play with them.
  private mutating func replace(_ slots: [MapServerSlot], _ now: Now, into effects: inout MapServerKeeperEffects) {
    for slot in slots {
      guard let entry = kept[slot] else { continue }
      let planned = entry.replacement ?? (at: now.monotonic &+ MapServerKeeper.noticeTime, hasBegun: false)
      kept[slot]?.replacement = entry.isToBeReplaced ? planned : nil
    }
    let isBusy = kept.values.contains { entry in
      !entry.isLoaded || entry.phase != .running
        || entry.replacement.map { $0.hasBegun && now.monotonic < $0.at } ?? false
    }
    let isSaving = kept.values.contains { $0.hasServed && $0.hasProcess && $0.phase != .running }
    let first = slots.first { kept[$0]?.replacement != nil && hasLoadedSuccessor($0) }
    let ready = first.flatMap { !isSaving && kept[$0]?.canHandOver(at: now.monotonic) == true ? $0 : nil }
    let due = isBusy ? nil : slots.first { kept[$0]?.replacement.map { $0.at <= now.monotonic } ?? false }
    guard let slot = ready ?? due, let server = kept[slot]?.server else { return }
    kept[slot]?.replacement = (now.monotonic &+ MapServerKeeper.replacementPause, true)
    effects.actions.append(.empty(server))
  }

  /// One deadline at a time, for whatever is due first.
  private mutating func arm(_ now: Now, into effects: inout MapServerKeeperEffects) {
    let isFull = loadingCount >= settings.loadingAtOnce
    let isFullOfUrgent = urgentCount >= settings.loadingAtOnce
    let moments = kept.values.compactMap { entry -> UInt64? in
      switch entry.phase {
      // Without room it is started when there is some.
      case .none(let from): isStopping || (entry.isUrgent ? isFullOfUrgent : isFull) || entry.wish == nil ? nil : from
      case .running:
        // One that is due already waits for others, not for the time.
        [entry.hangsAt, entry.replacement.map(\.at).flatMap { $0 > now.monotonic ? $0 : nil }].compactMap(\.self).min()
      case .ending(let killAt): killAt
      case .ended(_, let end): end
      case .starting, .killed: nil
      }
    }
    guard let first = moments.min(), armed.map({ first < $0.at }) ?? true else { return }
    lastToken &+= 1
    let deadline = Deadline(at: first, timer: Timer(kind: 0, token: lastToken))
    armed = deadline
    effects.deadlines.append(deadline)
  }
}

extension MapServerWish {
  /// It loads like a standby.
  fileprivate var ofSuccessor: MapServerWish {
    MapServerWish(shard: shard, name: name, maps: maps, edition: edition, isOwner: false, isHeld: false)
  }
}
