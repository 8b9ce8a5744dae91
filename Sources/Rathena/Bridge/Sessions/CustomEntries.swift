import RathenaProtocol
import Wire

/// Lets in the characters that a fork loads with frames of its own.
///
/// The bridge cannot write a fork's refusal. So it drops an answer whose account is in use, and asks again when it is free.
struct CustomEntries {
  private struct Postponed: Equatable {
    let request: [UInt8]
    let player: PlayerKey
    let reign: Reign
    let process: ProcessNumber
  }

  /// A longer frame is neither searched for ids nor repeated.
  static let longestRequest: Int = 256
  private static let postponedLimit: Int = 4_096

  private var postponed: [Postponed] = []

  /// Passes on any frame of a map-server that upstream does not have.
  static func send(
    _ request: Frame, from stream: Downstream, _ guards: inout Safeguards, _ scene: inout Scene, _ step: inout Step
  ) -> FrameRefusal? {
    // A row outlives its map-server, and a fork's char-server may refuse to load a character that is online.
    for offset in 0..<(request.count <= longestRequest ? request.count : 0) {
      guard let id = try? request.u32(at: offset),
        let row = scene.presence.row(character: id) ?? scene.presence.row(account: id), isAbandoned(row, scene)
      else { continue }
      scene.backend.upstream.setOffline(row.player, of: row.reign, &step)
    }
    return guards.take(request, stream: stream.id, reign: stream.reign, &scene, &step)
  }

  /// Returns the map-server that does not get the character, unless that only waits for the character's last saves.
  mutating func receive(
    _ entry: CustomEntry, in frame: Frame, _ guards: inout Safeguards, _ scene: inout Scene, _ step: inout Step
  ) -> (stream: Downstream, refusal: FrameRefusal)? {
    let (asked, shards) = (scene.backend.upstream.requests.openCustomRequest, scene.backend.shards)
    let reign = asked?.reign.map(shards.reignToday) ?? shards.owner(of: entry.lastMap)
    guard let reign, shards.isCurrent(reign), let id = shards.servingStream(of: reign), asked?.stream ?? id == id,
      let stream = scene.backend.servers[id]
    else {
      step.counters.withoutReceiver &+= 1
      if let reign { scene.undoLoad(of: entry.player, askedIn: reign, &step) }
      return nil
    }
    let row = scene.presence.row(account: entry.player.account)
    if guards.policy.isVolunteer(reign.host) {
      scene.undoLoad(of: entry.player, askedIn: reign, &step)
      return (stream, .unauthorised(.operatorOnly))
    } else if row?.reign == reign, row?.state == .playing {
      // That map-server has the account, and decides as it would alone.
      step.send([UInt8](frame.bytes), to: id)
    } else if CustomEntries.isFree(entry.player, scene) {
      CustomEntries.admit(entry, to: stream, &guards, &scene, &step)
    } else {
      scene.undoLoad(of: entry.player, askedIn: reign, &step)
      guard let request = asked?.customRequest, !request.isEmpty else { return (stream, .notHere) }
      postpone(Postponed(request: request, player: entry.player, reign: reign, process: stream.process), &step)
      if row?.state == .playing { return (stream, .notHere) }
    }
    return nil
  }

  mutating func retry(_ guards: inout Safeguards, _ scene: inout Scene, _ step: inout Step) {
    postponed.removeAll { load in
      let reign = scene.backend.shards.reignToday(load.reign)
      guard scene.backend.shards.isCurrent(reign) else { return true }
      guard let id = scene.backend.shards.servingStream(of: reign), let stream = scene.backend.servers[id] else {
        return false
      }
      guard stream.process == load.process,
        scene.presence.row(account: load.player.account)
          != PresenceRow(player: load.player, reign: reign)
      else { return true }
      guard CustomEntries.isFree(load.player, scene) else { return false }
      return load.request.asFrame(step.dialect.toCharServer) {
        CustomEntries.send($0, from: stream, &guards, &scene, &step) != .noRoom
      } ?? true
    }
  }

  private mutating func postpone(_ load: Postponed, _ step: inout Step) {
    guard !postponed.contains(load) else { return }
    guard postponed.count < CustomEntries.postponedLimit else { return step.hitLimit(.waitingFrames) }
    postponed.append(load)
  }

  /// The character has no client and no map-server, and the bridge has all its saves.
  private static func isAbandoned(_ row: PresenceRow, _ scene: Scene) -> Bool {
    scene.sessions.isClientless(row.player.account)
      && (row.state == .atDoor || !scene.backend.shards.isCurrent(row.reign))
      && !scene.sessions.awaitsSaves(of: row.player.account, scene.backend)
      && !scene.backend.upstream.requests.isEntering(row.player.account)
  }

  /// Nobody has the account, and the database has its newest saves.
  private static func isFree(_ player: PlayerKey, _ scene: Scene) -> Bool {
    guard !scene.backend.upstream.hasUnprovenSaves(of: player) else { return false }
    if let row = scene.presence.row(account: player.account) { return isAbandoned(row, scene) }
    return scene.sessions.door(of: player.account) == nil
      && !scene.sessions.awaitsSaves(of: player.account, scene.backend)
      && !scene.backend.upstream.requests.isEntering(player.account)
  }

  private static func admit(
    _ entry: CustomEntry, to stream: Downstream, _ guards: inout Safeguards, _ scene: inout Scene, _ step: inout Step
  ) {
    entry.stockFrame.asFrame(.toMapServer) { frame -> Void in
      guard let accepted = try? AuthAcceptedFrame(frame, step.dialect.character.entry) else { return }
      guards.deliver(entry: frame, as: entry, to: stream, &scene, &step)
      guards.noteEntry(accepted, ExpectedAnswers.Entry(.auth, stream: stream.id, reign: stream.reign), &scene, &step)
      // The end of an earlier stay may have followed the request.
      scene.backend.upstream.link.setOnline(entry.player, &step)
    }
  }
}
