import RathenaProtocol
import Wire

/// Sends saves so that the database's errors become known, and repeats the rejected ones. See "Rejected saves" in
/// `docs/design/bridge.md`.
struct SaveChecks {
  /// Per second, so that a broken table leaves the char-server time for other work.
  private static let retriedTargets: Int = 64

  private let settings: MultiplexerSettings
  private(set) var watch: SQLWatch = SQLWatch()
  private(set) var unwritten: UnwrittenSaves = UnwrittenSaves()
  private var preludes: SavePreludes = SavePreludes()

  init(settings: MultiplexerSettings) { self.settings = settings }

  var hasRoom: Bool { unwritten.bytes < settings.waitingLimit }
  var hasRejections: Bool { !unwritten.rejections.isEmpty }

  func isRejected(_ target: SaveTarget) -> Bool { unwritten.rejections[target] != nil }

  /// Whether a report is missing that can come after the answer to the player's final save.
  func awaitsReport(on player: PlayerKey) -> Bool {
    [Command.saveCharacter, Command.saveRegistry].map { SaveTarget($0, of: player.character) }.contains {
      unwritten.count(of: $0) > 0 && !isRejected($0)
    }
  }

  func connectionReady(_ step: inout Step) { if settings.checksSaves { watch.greet(&step) } }

  mutating func connectionLost() {
    (watch, preludes) = (SQLWatch(), SavePreludes())
    unwritten.connectionLost()
  }

  /// The hosts resend their saves to the next bridge.
  mutating func stopServing() { (unwritten, preludes) = (UnwrittenSaves(), SavePreludes()) }

  mutating func learn(from answer: Frame, _ layouts: FrameLayouts) { preludes.learn(from: answer, layouts) }

  /// Sends any frame, and follows it if it is a save. Returns the copy that it keeps, for the caller to share.
  mutating func send(
    _ frame: Frame, stream: StreamID?, reigns: [Reign], _ requests: inout ExpectedAnswers, _ link: UpstreamLink,
    _ step: inout Step
  ) -> PackedFrame? {
    guard settings.checksSaves, !settings.breaks(.rejectionIgnored), let target = SaveTarget(frame) else {
      requests.send(frame, stream: stream, reign: reigns[0], on: link, &step)
      return nil
    }
    let isSuspect = unwritten.count(of: target) > 0
    let asked = watch.ask(about: frame, to: target, isSuspect: isSuspect, provenBy: requests.asked + 1, &step) {
      preludes.eraseRenewedQuests(before: frame, &$0)
      requests.send(frame, stream: stream, reign: reigns[0], on: link, &$0)
    }
    return asked.map { unwritten.noteSent(frame, to: target, of: reigns, ticket: $0.ticket, reports: $0.reports) }
  }

  /// Another outbox has got these sent saves. If the database rejects one, that outbox must keep it too.
  mutating func noteCopies(of saves: [PackedFrame], in reign: Reign) {
    for case let target? in saves.map({ try? $0.unpacked(table: .toCharServer) { SaveTarget($0) } }) {
      unwritten.noteCopy(of: target, in: reign)
    }
  }

  mutating func read(_ answer: Frame, to marker: SQLMarker, now: Now, identify: (PlayerIDs) -> PlayerKey?)
    -> [UnwrittenSaves.Change]
  {
    watch.read(answer, to: marker, at: now.monotonic).compactMap { unwritten.note($0, now: now, identify: identify) }
  }

  mutating func expire(now: Now, identify: (PlayerIDs) -> PlayerKey?) -> [UnwrittenSaves.Change] {
    watch.expire(at: now.monotonic).compactMap { unwritten.note($0, now: now, identify: identify) }
  }

  mutating func postponeDeadlines(by span: UInt64) { watch.postponeDeadlines(by: span) }

  mutating func discard(_ target: SaveTarget) {
    unwritten.remove(target)
    preludes.forget(target)
  }

  /// Once a second.
  mutating func retry(presence: Presence, _ requests: inout ExpectedAnswers, _ link: UpstreamLink, _ step: inout Step) {
    var (size, watch) = (0, watch)
    defer { self.watch = watch }
    for target in unwritten.due(at: step.time).prefix(SaveChecks.retriedTargets) where size < settings.flushSlice {
      let row = unwritten.rejections[target]?.player.flatMap { presence.row(account: $0.account) }
      let isPlaying = row?.state == .playing
      preludes.forget(target)
      size += unwritten.retry(target) { save in
        var bytes = written(save.frameSize, save.write)
        // The char-server surely writes an offline character only from a final save.
        if target.command == Command.saveCharacter { bytes[SaveFrame.finalOffset] = isPlaying ? 0 : 1 }
        let asked = bytes.asFrame(.toCharServer) { frame in
          watch.ask(about: frame, to: target, isSuspect: true, provenBy: requests.asked + 1, &step) {
            if target.command == Command.saveCharacter, let player = try? SaveFrame(frame).player {
              SavePreludes.reload(player, isPlaying: isPlaying && row?.player == player, on: link, &$0)
            }
            preludes.eraseRenewedQuests(before: frame, &$0)
            requests.send(frame, stream: nil, reign: nil, on: link, &$0)
          }
        }
        guard case let asked?? = asked else { preconditionFailure("a kept save is a frame, and is always followed") }
        return asked
      }
    }
  }
}
