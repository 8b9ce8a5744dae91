import RathenaProtocol
import Wire

// While the char-server is away the bridge itself lets players onto another map-server, with what has passed last of them.
// The char-server hears who is where when it is back (2aff, 2b19), and then all that was saved meanwhile, in order.
extension Multiplexer {
  var isCharServerAway: Bool { upstream.phase != .ready }

  /// The next map-server may come for him: it will be told of this place.
  mutating func vouch(
    for login: KnownLogin, at place: DoorPlace, _ reign: Reign, _ door: DoorID, into effects: inout MultiplexerEffects
  ) {
    guard kept.isComplete(login.player.key) else { return }
    counters.vouched &+= 1
    vouched[login.player.key.account] = place
    doors.update(door) { $0.isOnHisWay = true }
    set(PresenceRow(player: login.player.key, reign: reign, state: .crossing), into: &effects)
    answer(door, .route(reign, map: place.map), into: &effects)
  }

  /// 2b26 for somebody who was vouched for: answered with 2afd. False: it is the char-server's.
  ///
  /// What he comes with is kept by this bridge, and by the host that he comes from. Now it becomes the first that his new
  /// host keeps of him: should the bridge die, saves from before he came are refused.
  mutating func admit(
    _ request: AuthRequestFrame, to stream: Downstream, into effects: inout MultiplexerEffects
  ) -> Bool {
    let account = request.player.account
    guard let place = vouched[account], let login = logins[account], login.player.key == request.player,
      login.player.loginID1 == request.loginID1, let status = kept.status(of: request.player),
      let row = presence.row(account: account), row.state == .crossing, row.reign == stream.reign
    else { return false }
    vouched[account] = nil
    counters.answeredHere &+= 1
    let placed = status.moved(to: place, layout: dialect.character)
    written(25 + placed.count) { $0.authAcceptedFrame(login, placed) }.withUnsafeBytes { bytes in
      if let accepted = try? Frame(bytes, table: .toMapServer) { forward(accepted, to: stream.id, into: &effects) }
    }
    for save in sent.goesAlong(request.player, to: stream.reign)
      + waiting.goesAlong(request.player, to: stream.reign)
    {
      effects.comeAlong.append((stream.id, save.notFinal))
    }
    set(PresenceRow(player: request.player, reign: stream.reign), into: &effects)
    if let door = doors.holder(of: login.player) {
      doors.update(door) {
        $0.isOnHisWay = false
        $0.isStranded = false
      }
    }
    noteHolder(of: request.player.character, stream.reign, into: &effects)
    diary.note(account, .served(stream.reign), at: wall)
    return true
  }

  /// What a map-server asks of a player who enters, as far as it is kept. False: the question waits for the char-server.
  /// Mail and cooldowns do: a map-server takes them late.
  mutating func answerFromKept(
    _ frame: Frame, from stream: Downstream, into effects: inout MultiplexerEffects
  ) throws(WireError) -> Bool {
    switch frame.command {
    case Command.askRegistry:
      let player = PlayerKey(account: try frame.u32(at: 2), character: try frame.u32(at: 6))
      guard let variables = kept.variables(of: player), variables.isComplete else { return false }
      for scope in ScriptVariables.Scope.allCases.reversed()
      where try frame.u8(at: scope.wish) != 0 {
        for answer in variables.frames(of: scope, player) {
          send(to: stream.id, upTo: answer.count, into: &effects) { $0.append(answer) }
        }
      }
    case Command.askStorage:
      let player = PlayerKey(account: try frame.u32(at: 3), character: try frame.u32(at: 7))
      let (table, number, mode) = (try frame.u8(at: 2), try frame.u8(at: 11), try frame.u8(at: 12))
      guard let storage = kept.storage(of: player, table: table, number: number) else { return false }
      send(to: stream.id, upTo: 10 + storage.size, into: &effects) {
        $0.storageFrame(storage, table: table, account: player.account, mode: mode)
      }
    case Command.askStatusChanges, Command.askBonusScripts, Command.askQuests, Command.askAchievements:
      guard let list = CharacterList(frame), let content = kept.content(of: list) else { return false }
      send(to: stream.id, upTo: 4 + content.size, into: &effects) { $0.listFrame(list, content) }
    case Command.changeServer: return try letCross(frame, from: stream, into: &effects)
    default:
      guard let refund = Refund.answer(to: frame) else { return false }
      send(to: stream.id, upTo: refund.count, into: &effects) { $0.append(refund) }
    }
    counters.answeredHere &+= 1
    return true
  }

  /// 2b05: he goes to the map-server of another shard, through his door. Who is not known whole waits there: his map-server
  /// would drop him after a minute without an answer.
  private mutating func letCross(
    _ frame: Frame, from stream: Downstream, into effects: inout MultiplexerEffects
  ) throws(WireError) -> Bool {
    let change = try ChangeServerFrame(frame)
    guard shards.hasMap(change.map), let row = presence.row(account: change.player.account) else { return false }
    send(to: stream.id, upTo: ChangeServerFrame.answerSize, into: &effects) { $0.changeGrantedFrame(frame) }
    setOnHisWay(row, to: change.map, into: &effects)
    return true
  }

  // MARK: What passes

  /// Saves of map-servers.
  mutating func keep(_ frame: Frame) {
    switch frame.command {
    case Command.saveCharacter:
      guard let save = try? SaveFrame(frame) else { return }
      kept.note(save.player, save.status.verified(dialect.character))
      memberships.note(save, layout: dialect.character)
    case Command.saveStorage:
      guard let table = try? frame.u8(at: 4), let account = try? frame.u32(at: 5), let character = try? frame.u32(at: 9)
      else { return }
      kept.noteStorage(PlayerKey(account: account, character: character), table: table, frame, from: 13)
    case Command.saveRegistry:
      guard let account = try? frame.u32(at: 4), let character = try? frame.u32(at: 8) else { return }
      kept.noteVariables(PlayerKey(account: account, character: character)) {
        (variables) throws(WireError) in try variables.change(frame)
      }
    default: kept.noteList(frame)
    }
  }

  /// Answers of the char-server to the map-server that has him.
  mutating func keep(_ frame: Frame, of player: PlayerKey) {
    try? memberships.note(frame, of: player.character, layout: dialect.character)
    switch frame.command {
    case Command.storage:
      guard let table = try? frame.u8(at: 4), (try? frame.u8(at: 9)) == 1 else { return }
      storageSize = frame.count - 10
      kept.noteStorage(player, table: table, frame, from: 10)
    case Command.registry:
      kept.noteVariables(player) { (variables) throws(WireError) in try variables.learn(frame) }
    default: kept.noteList(frame)
    }
  }
}

extension Writer {
  /// 2afd, for one who changes map-servers.
  fileprivate mutating func authAcceptedFrame(_ login: KnownLogin, _ status: [UInt8]) {
    command(Command.authAccepted)
    u16(UInt16(truncatingIfNeeded: 25 + status.count))
    u32(login.player.key.account)
    u32(login.player.loginID1)
    u32(login.loginID2)
    u32(0)
    u32(login.group)
    u8(1)
    append(status)
  }

  /// 388a. The struct is as the map-server before had it: open, locked and changed are that one's affairs.
  fileprivate mutating func storageFrame(_ storage: KeptCharacters.Struct, table: UInt8, account: UInt32, mode: UInt8) {
    command(Command.storage)
    u16(UInt16(truncatingIfNeeded: 10 + storage.size))
    u8(table)
    u32(account)
    u8(1)
    var bytes = storage.bytes
    if bytes.count < 24 { bytes += [UInt8](repeating: 0, count: 24 - bytes.count) }
    for flag in [0, 1, 4] { bytes[flag] = 0 }
    bytes[20] = mode & 3
    append(bytes)
    zeros(storage.size - bytes.count)
  }

  fileprivate mutating func listFrame(_ list: CharacterList, _ content: KeptCharacters.Struct) {
    command(list.kind)
    u16(UInt16(truncatingIfNeeded: 4 + content.size))
    append(content.bytes)
    zeros(content.size - content.bytes.count)
  }
}
