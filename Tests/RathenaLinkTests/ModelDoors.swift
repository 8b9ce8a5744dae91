import RathenaBridge
import RathenaDoor
import RathenaMapHost
import RathenaProtocol
import Wire

// Players who come through doors, and what their doors say to bridge and map-servers.
extension ModelMesh {
  private static let host = HostID(rawValue: 900)

  /// The char-server has sent him to a door.
  mutating func connectThroughDoor(_ player: PlayerKey, _ map: LinkMapName, _ loginID1: UInt32) {
    feed(.chosen(player, map))
    let number = doors.nextDoor
    doors.nextDoor += 1
    var settings = MapDoorSettings()
    // Map-servers die every second here.
    settings.lossLimit = 100
    #if MESH_PLANTED_BUGS
      settings.planted = size.planted
    #endif
    let door = MapDoor(
      id: DoorID(host: ModelMesh.host, number: number), packets: FrameTable.client(date: 2021_11_03),
      settings: settings)
    doors.add(ModelDoor(player: player, door: door), number)
    doors.current[player.account] = number
    let first = written(23) {
      $0.u16(0x0436)
      $0.u32(player.account)
      $0.u32(player.character)
      $0.u32(loginID1)
      $0.zeros(9)
    }
    first.withUnsafeBytes { tell(number, .client($0)) }
  }

  /// The client closes its socket.
  mutating func leaveDoor(_ player: PlayerKey) {
    if let number = doors.current[player.account] { tell(number, .clientClosed) }
  }

  private mutating func tell(_ number: UInt64, _ input: MapDoorInput) {
    guard let client = doors.clients[number] else { return }
    doors.effects.removeAll()
    var effects = doors.effects
    client.door.handle(input, now: Now(monotonic: now, wall: 0), into: &effects)
    client.reports += effects.reports
    for deadline in effects.deadlines { doors.timers.insert(deadline.timer, at: deadline.at) }
    for event in effects.events {
      guard case .reentered(let cause, let span) = event else { continue }
      doors.reentries[cause, default: 0] += 1
      doors.longest = max(doors.longest, span)
    }
    for message in effects.toServer {
      doors.work.append(.bytes(client.stream, [UInt8](effects.buffer.bytes(of: message))))
    }
    if effects.closesServer { close(client) }
    if let reign = effects.opensServer {
      close(client)
      client.stream = doors.nextStream
      doors.nextStream += 1
      doors.work.append(.open(client.stream, reign, account: client.player.account))
    }
    let said = effects.toClient.flatMap { [UInt8](effects.buffer.bytes(of: $0)) }
    if let end = effects.closesClient { return self.end(number, end) }
    if !said.isEmpty { show(number, said) }
  }

  private mutating func close(_ client: ModelDoor) {
    if client.stream != 0 { doors.work.append(.close(client.stream)) }
    client.stream = 0
    client.ofServer = []
  }

  private mutating func end(_ number: UInt64, _ reason: MapDoorEnd) {
    guard let client = doors.clients[number] else { return }
    doors.ends[reason, default: 0] += 1
    if reason != .clientClosed, client.welcomes > 0, !doors.dismissed.contains(number) {
      doors.lost.append("\(client.player.account) has lost his socket: \(reason)")
    }
    if doors.current[client.player.account] == number {
      doors.current[client.player.account] = nil
      clients[number: client.player.account] = .offline
    }
    // Its last words are on their way.
    doors.clients[number]?.verdicts = []
    doors.clients[number]?.ofServer = []
    doors.clients[number]?.moves = false
  }

  /// The client loads each map that it is told of, and says so.
  private mutating func show(_ number: UInt64, _ bytes: [UInt8]) {
    guard let table = FrameTable.client(date: 2021_11_03), let packets = try? frames(bytes, table) else {
      return violations.append("the client of \(number) gets something that is no packet")
    }
    for packet in packets {
      switch packet.command {
      case 0x02eb:
        doors.clients[number]?.welcomes += 1
        if let client = doors.clients[number], client.welcomes > 1 {
          violations.append("\(client.player.account) is let into the game twice")
        }
        if let account = doors.clients[number]?.player.account { tryingSince[account - 2_000_000] = nil }
      case 0x0091:
        doors.clients[number]?.map = LinkMapName(String(decoding: packet[2..<18].prefix { $0 != 46 }, as: UTF8.self))
        MapDoorRig.loadEnd.withUnsafeBytes { tell(number, .client($0)) }
      case 0x0081:
        guard let client = doors.clients[number], client.welcomes > 0, !doors.dismissed.contains(number) else {
          continue
        }
        violations.append("\(client.player.account) is sent away though nobody meant him")
      case 0x0ac7: violations.append("a client hears of another server")
      default: break
      }
    }
  }

  // MARK: what happens to map-servers

  /// A map-server process is gone or stands still, and its host or the mesh has noticed.
  mutating func closeStreams(of process: Int, _ players: [UInt32]) {
    // What it had not sent yet is lost.
    for account in players { doors.worth[account] = nil }
    for stream in doors.streams.filter({ $0.value.process == process }).keys.sorted() {
      doors.streams[stream] = nil
      say(.closed, on: stream)
    }
  }

  private mutating func say(_ what: ModelDoor.OfServer, on stream: Int) {
    guard let number = doors.clients.first(where: { $0.value.stream == stream })?.key else { return }
    doors.clients[number]?.ofServer.append(what)
  }

  /// What a client of a map-server would see.
  mutating func tellDoor(_ notice: ModelMapServer.Notice, of process: Int) {
    func stream(_ account: UInt32) -> Int? {
      doors.streams.first { $0.value.process == process && $0.value.account == account && $0.value.hasSaid }?.key
    }
    switch notice {
    case .entered(let account):
      guard let stream = stream(account) else {
        // His socket has closed meanwhile.
        processes[process]?.server.leave(account, now: now)
        return collect(process)
      }
      let value = processes[process]?.server.players[account]?.status.value ?? 0
      if let worth = doors.worth.removeValue(forKey: account), worth > value {
        violations.append("\(account) had \(worth), and comes back with \(value)")
      }
      say(.bytes([UInt8](hex: "180b 0000 eb02 01000000 1d0490 0505 0000")), on: stream)
    case .disconnected(let account):
      guard let stream = stream(account) else { return }
      doors.streams[stream] = nil
      say(.bytes([0x81, 0, 2]), on: stream)
      say(.closed, on: stream)
    case .sentTo(let account, let map, _, _):
      guard let stream = stream(account) else { return }
      warps += 1
      say(.bytes(MapDoorRig.otherServer(map.description, 7, 8)), on: stream)
    }
  }

  /// One thing that is on its way; false when there is none.
  mutating func deliverToDoors() -> Bool {
    let busy = doors.numbers.filter { doors.clients[$0]?.isIdle == false }
    let choice = chance.below(busy.count + (doors.work.isEmpty ? 0 : 2))
    if choice < busy.count { return deliver(to: busy[choice]) }
    guard !doors.work.isEmpty else { return false }
    switch doors.work.removeFirst() {
    case .open(let stream, let reign, let account):
      let process = processes.keys.sorted().last { number in
        guard let process = processes[number] else { return false }
        return process.reign == reign && !process.isFrozen && process.server.isOnline
      }
      if let process { doors.streams[stream] = ModelStream(process: process, account: account) }
      say(process == nil ? .closed : .opened, on: stream)
    case .bytes(let stream, let bytes):
      guard let process = doors.streams[stream]?.process else { return true }
      if bytes.command == 0x0360 { say(.bytes(MapDoorRig.tick(1)), on: stream) }
      guard bytes.command == 0x0436 else { return true }
      // What the client has said since comes with it.
      enter(Array(bytes.prefix(23)), process, stream)
    case .close(let stream):
      guard let closed = doors.streams.removeValue(forKey: stream), closed.hasSaid else { return true }
      let (process, account) = (closed.process, closed.account)
      if let player = processes[process]?.server.players[account], player.state == .playing {
        doors.worth[account] = player.status.value
      }
      processes[process]?.server.leave(account, now: now)
      collect(process)
    }
    return true
  }

  private mutating func enter(_ first: [UInt8], _ process: Int, _ stream: Int) {
    guard let player = try? first.frame(FrameTable.client(date: 2021_11_03) ?? .toMapServer, DoorPlayer.init(first:))
    else { return violations.append("a map-server gets another first packet") }
    say(.bytes([UInt8](hex: "8302 01000000")), on: stream)
    if processes[process]?.server.enter(player.key, loginID1: player.loginID1, now: now) == true {
      doors.streams[stream]?.hasSaid = true
      return collect(process)
    }
    doors.streams[stream] = nil
    say(.bytes([0x81, 0, 8]), on: stream)
    say(.closed, on: stream)
  }

  private mutating func deliver(to number: UInt64) -> Bool {
    guard let client = doors.clients[number] else { return true }
    if client.moves, chance.happens(0.5) {
      doors.clients[number]?.moves = false
      tell(number, .move(atOnce: number % 8 == 0))
    } else if let report = client.reports.first, chance.happens(0.5) {
      doors.clients[number]?.reports.removeFirst()
      feed(.door(client.door.id, report))
      if report == .closed { doors.remove(number) }
    } else if let verdict = client.verdicts.first, chance.happens(0.5) {
      doors.clients[number]?.verdicts.removeFirst()
      tell(number, .verdict(verdict))
    } else if let said = client.ofServer.first {
      doors.clients[number]?.ofServer.removeFirst()
      switch said {
      case .opened: tell(number, .serverOpened)
      case .bytes(let bytes): bytes.withUnsafeBytes { tell(number, .server($0)) }
      case .closed:
        doors.clients[number]?.stream = 0
        tell(number, .serverClosed)
      }
    }
    return true
  }

  // MARK: what players and operators do

  mutating func playThroughDoor(_ player: PlayerKey) {
    guard let number = doors.current[player.account] else {
      if chance.happens(0.6) { logIn(player) }
      return
    }
    guard let process = processThroughDoor(player.account) else {
      // Wherever he is just then.
      if chance.happens(0.02) { logOut(player) }
      return
    }
    switch chance.below(60) {
    case 0...2: logOut(player)
    case 3: logInElsewhere(player, number)
    case 4...36: warp(player, from: process)
    case 37...45:
      processes[process]?.server.autosave(player.account)
      collect(process)
    default: processes[process]?.server.earn(player.account)
    }
  }

  /// A second client of the account: the first attempt ends the stay of the first client.
  private mutating func logInElsewhere(_ player: PlayerKey, _ number: UInt64) {
    doors.dismissed.insert(number)
    logIn(player)
  }

  /// A planned move to another host, or a stop after which the process starts again; or only the way there is gone, while some
  /// lie dead.
  mutating func letGo(_ number: Int, _ other: UInt64) {
    guard let process = processes[number] else { return }
    if chance.happens(0.3) {
      for (stream, at) in doors.streams.filter({ $0.value.process == number }).sorted(by: { $0.key < $1.key }) {
        if chance.happens(0.5) { say(.bytes(MapDoorRig.death(of: at.account)), on: stream) }
        say(.closed, on: stream)
        doors.work.append(.close(stream))
      }
      return
    }
    let isMove = chance.happens(0.5)
    leaving[process.reign.shard.rawValue] = (number, isMove ? other : nil, now + Nanoseconds.seconds(3))
    if isMove {
      for door in doors.numbers where doors.clients[door]?.door.reign == process.reign {
        doors.clients[door]?.moves = true
      }
    } else {
      processes[number]?.server.stop(now: now)
      collect(number)
    }
  }

  /// What is to go goes when all that it had to say is said.
  private mutating func goOn() {
    for shard in leaving.keys.sorted() {
      guard let (number, next, due) = leaving[shard] else { continue }
      guard let process = processes[number], owners[shard] == process.reign else {
        leaving[shard] = nil
        continue
      }
      guard (process.up.isEmpty && process.server.players.isEmpty) || now >= due else { continue }
      leaving[shard] = nil
      kill(number)
      if let next { give(shard, to: next) } else { restart(process) }
    }
  }

  /// Time that has passed for doors and for what the bridge has promised them. A client asks for the time now and then.
  mutating func passAtDoors() {
    goOn()
    while let (_, timer) = doors.timers.popFirst(dueBy: now) {
      if timer.room == ModelDoors.ofBridge { feed(.deadline(timer)) } else { tell(timer.subject, .deadline(timer)) }
    }
    for number in doors.numbers {
      guard let client = doors.clients[number], now - client.ticked > Nanoseconds.seconds(8) else { continue }
      client.ticked = now
      MapDoorRig.askTick.withUnsafeBytes { tell(number, .client($0)) }
    }
  }

  /// Where an account's client is served now, if its socket is there and he plays.
  func processThroughDoor(_ account: UInt32) -> Int? {
    guard let number = doors.current[account], let client = doors.clients[number], client.welcomes == 1,
      let process = doors.streams[client.stream]?.process,
      processes[process]?.server.players[account]?.state == .playing
    else { return nil }
    return process
  }
}

extension DoorPlayer {
  init(first frame: Frame) throws(WireError) {
    self.init(
      key: PlayerKey(account: try frame.u32(at: 2), character: try frame.u32(at: 6)), loginID1: try frame.u32(at: 10))
  }
}
