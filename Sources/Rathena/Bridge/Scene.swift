import RathenaProtocol
import Wire

/// What the bridge knows of the game: the servers, where the players are, and what goes on between the shards.
///
/// It judges no frame. `Safeguards` does that, and no part of the scene can reach it.
struct Scene {
  let settings: MultiplexerSettings
  var backend: Backend
  var sessions: Sessions
  var guildStorages: GuildStorages = GuildStorages()
  var relay: Relay = Relay()
  var chat: Chat = Chat()

  init(settings: MultiplexerSettings) {
    self.settings = settings
    backend = Backend(servers: MapServers(settings: settings), upstream: Upstream(settings: settings))
    sessions = Sessions(settings: settings)
  }

  var presence: Presence { sessions.presence }
  var isActive: Bool { backend.shards.isActive }
  var isLinked: Bool { backend.upstream.isReady }

  /// Finds the player of a save, which may name only the account or only the character.
  func identifier(_ policy: Policy) -> (PlayerIDs) -> PlayerKey? {
    { [presence, accounts = policy.accounts] ids in
      if let account = ids.account, let character = ids.character {
        return PlayerKey(account: account, character: character)
      }
      return presence.row(of: ids)?.player ?? accounts.record(of: ids)?.player
    }
  }

  mutating func flush(_ step: inout Step) {
    backend.upstream.flush(presence: presence, servers: backend.servers, shards: &backend.shards, &step)
  }

  mutating func announceUserCount(_ step: inout Step) {
    if isActive { backend.upstream.link.announce(userCount: backend.servers.users, &step) }
  }

  mutating func refuseCrossing(of player: PlayerKey, _ address: LinkAddress, _ stream: StreamID, _ step: inout Step) {
    step.send(to: stream, upTo: ChangeServerFrame.answerSize) { $0.changeRefusedFrame(player, address) }
    sessions.crossingRefused(player.account)
  }

  /// The char-server has set a character online that no map-server gets.
  mutating func undoLoad(of player: PlayerKey, askedIn reign: Reign, _ step: inout Step) {
    guard !backend.upstream.requests.isEntering(player.account) else { return }
    let present = presence.row(account: player.account).flatMap { $0.state == .leaving ? nil : $0.player }
    guard present != player else { return }
    backend.upstream.setOffline(player, of: reign, &step)
    if let present { backend.upstream.link.setOnline(present, &step) }
  }
}

/// The servers on both sides of the bridge, which sessions act on.
struct Backend {
  var shards: ShardTable = ShardTable()
  var servers: MapServers
  var upstream: Upstream
  var cache: CharacterCache = CharacterCache()
  var tickets: CommitTickets = CommitTickets()

  /// Some outbox may have saves of players who have gone on since.
  var oweSaves: Bool { shards.oweSaves || upstream.checks.hasRejections }
  var hasUncommittedAttachment: Bool { upstream.paid.escrowTicket.map { !tickets.isCommitted($0) } ?? false }

  /// The host must keep a request until every later bridge can find what has become of it.
  func delayAcknowledgement(of reign: Reign, _ step: inout Step) {
    step.effects.awaitingCommit.append(shards[reign.shard].owner?.host ?? reign.host)
    step.effects.shardsAwaitingCommit.append(reign.shard)
  }

  /// Merges a save, sends a frame or adds it to the backlog. False without room.
  mutating func submit(
    _ frame: Frame, stream: StreamID?, reign: Reign, mayMerge: Bool, _ presence: Presence, _ step: inout Step
  ) -> Bool {
    if frame.command == Command.authRequest, let account = try? frame.subject().account {
      upstream.endRounds(holding: account, &step)
    }
    // Without room, frames must meet the backlog's limit.
    if mayMerge, upstream.isReady, upstream.hasRoomToSend, let stream,
      servers.mayDelaySaves(of: stream, in: reign, shards: shards, at: step.time)
    {
      let source = SaveMerger.Source(reign: reign, stream: stream, handled: shards[reign.shard].handled)
      if upstream.delays(frame, from: source, presence: presence, &step) { return true }
    } else {
      upstream.endRound(of: reign, &step)
    }
    // An entry from the cache asks only for status changes, of which no save waits.
    let overtakes = upstream.overtakesBacklog(frame, presence) || cache.enteringPlayer(of: frame, presence) != nil
    return upstream.submit(frame, stream: stream, reign: reign, shards: shards, overtakes: overtakes, &step)
  }
}
