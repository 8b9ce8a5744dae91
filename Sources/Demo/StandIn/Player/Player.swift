import RathenaProtocol
import Wire

/// One player with his client: he logs in, chooses his character, plays, follows to other maps and map-servers, and comes
/// back when he is thrown out.
struct Player {
  /// At a login-server. Without one a player has made-up ids, which only the stand-in of a char-server takes.
  struct Login {
    var server: LinkAddress
    var user: String
    var password: String
  }

  enum State: Hashable {
    case offline
    /// At the login-server.
    case loggingIn
    /// At the char-server.
    case choosing
    /// At a map-server, not in the game yet.
    case entering
    case playing
    /// Done.
    case gone
  }

  enum Event: Hashable {
    case entered(Place, GameCharacter)
    case mapChanged(Place)
    case moved(Place)
    case said(String)
    case disconnected(code: UInt8)
    case refused(code: UInt8)
    case reconnecting
    /// The client was told to connect to another map-server.
    case redirected
    /// The client was let into the game a second time on one connection.
    case repeatedEntry
  }

  private(set) var account: UInt32
  private let login: Login?
  /// Nil: the first one that the login-server lists.
  private let charServer: LinkAddress?
  let wantedCharacter: UInt32?
  private(set) var state = State.offline
  /// The connection that counts; others are closing.
  private(set) var connection: ConnectionID?
  private(set) var place: Place?
  private(set) var zeny: UInt32 = 0
  /// Of what he had: nobody spends anything here, so it was not saved when its map-server died.
  private(set) var zenyLost: UInt64 = 0
  private(set) var items: UInt16 = 0
  var nextTry: UInt64 = 0
  var nextMove: UInt64 = 0
  private(set) var hasPlayed = false
  /// The last sign of life of the server that he is at.
  private(set) var heard: UInt64 = 0
  /// Since when something that he did, or his wish to play, has no answer.
  private(set) var unansweredSince: UInt64?
  private(set) var longestGap: UInt64 = 0
  /// How long answers took, in microseconds; the first of them.
  private(set) var answerTimes: [UInt32] = []
  private static let mostAnswerTimes = 100_000

  private var character: UInt32 = 0
  private var loginIDs: (UInt32, UInt32) = (0, 0)
  private var cutter: FrameCutter
  private var bareID: [UInt8] = []
  private var refusal: UInt8 = 0
  /// The map is not there yet, or not all that is on it.
  private(set) var isLoading = false
  private var stepsEast = true
  private var awaited: UInt16 = 0

  init(
    account: UInt32, character: UInt32?, charServer: LinkAddress?, login: Login?, packets: FrameTable, firstTry: UInt64
  ) {
    cutter = FrameCutter(table: packets)
    self.account = account
    self.charServer = charServer
    self.login = login
    wantedCharacter = character
    nextTry = firstTry
  }

  private mutating func use(_ connection: ConnectionID, _ state: State) {
    self.connection = connection
    self.state = state
    cutter = FrameCutter(table: cutter.table)
    bareID = []
    refusal = 0
  }

  /// Each login has new ids, as a login-server gives them.
  mutating func logIn(
    _ connection: ConnectionID, loginID1: UInt32, _ now: UInt64, _ effects: inout PartEffects
  ) {
    use(connection, login == nil ? .choosing : .loggingIn)
    heard = now
    loginIDs = (loginID1, ~loginID1)
    guard let server = login?.server ?? charServer else { preconditionFailure("a player needs a server") }
    effects.steps.append(.connect(connection, server))
  }

  func opened(_ now: UInt64, _ effects: inout PartEffects) {
    guard let connection else { return }
    switch state {
    case .loggingIn:
      effects.send(connection, 55) {
        $0.u16(ClientPacket.logIn)
        $0.u32(0)
        $0.linkText(login?.user ?? "", size: 24)
        $0.linkText(login?.password ?? "", size: 24)
        $0.u8(0)
      }
    case .choosing:
      effects.send(connection, 17) {
        $0.u16(ClientPacket.enter)
        $0.u32(account)
        $0.u32(loginIDs.0)
        $0.u32(loginIDs.1)
        $0.u16(0)
        $0.u8(1)
      }
    default:
      effects.send(connection, 23) {
        $0.u16(ClientPacket.enterMap)
        $0.u32(account)
        $0.u32(character)
        $0.u32(loginIDs.0)
        $0.u32(StockMapServer.tick(now))
        $0.u32(0)
        $0.u8(1)
      }
    }
  }

  // MARK: Playing

  /// One step to the east or back, or a question.
  mutating func move(_ script: Players.Script, times: Int = 1, _ now: UInt64, _ effects: inout PartEffects) {
    guard state == .playing, !isLoading, let connection, let place else { return }
    if unansweredSince == nil { unansweredSince = now }
    switch script {
    case .walk: awaited = ClientPacket.walks
    case .idle:
      // A door answers for a map-server that is gone, but only questions for the time.
      awaited = ClientPacket.tick
      return askTick(now, &effects)
    case .ask:
      awaited = ClientPacket.saidBySelf
      return say("@ask", &effects)
    }
    stepsEast.toggle()
    effects.send(connection, 5 * times) {
      for _ in 0..<times {
        $0.u16(ClientPacket.walk)
        $0.cell(x: stepsEast ? place.x &+ 1 : max(1, place.x) - 1, y: place.y)
      }
    }
  }

  func askTick(_ now: UInt64, _ effects: inout PartEffects) {
    guard let connection else { return }
    effects.send(connection, 6) {
      $0.u16(ClientPacket.askTick)
      $0.u32(StockMapServer.tick(now))
    }
  }

  func say(_ words: String, _ effects: inout PartEffects) {
    guard state == .playing, let connection else { return }
    let sentence = "\(name) : \(words)"
    guard sentence.utf8.count <= ClientPacket.longestSentence else { return }
    let size = 4 + sentence.utf8.count + 1
    effects.send(connection, size) {
      $0.u16(ClientPacket.say)
      $0.u16(UInt16(size))
      $0.sentence(sentence)
    }
  }

  private var name = ""

  mutating func quit(_ now: UInt64, _ effects: inout PartEffects) {
    if let connection {
      if state == .playing {
        effects.send(connection, 4) {
          $0.u16(ClientPacket.quit)
          $0.u16(0)
        }
      }
      effects.steps.append(.close(connection))
    }
    if hasPlayed { answered(now) }
    connection = nil
    state = .gone
  }

  mutating func forgetAnswerTimes() { (answerTimes, unansweredSince) = ([], nil) }

  private mutating func answered(_ now: UInt64) {
    if let since = unansweredSince {
      longestGap = max(longestGap, now - since)
      if answerTimes.count < Player.mostAnswerTimes { answerTimes.append(UInt32(clamping: (now - since) / 1_000)) }
    }
    unansweredSince = nil
  }

  /// His connection is gone, or he has had enough of it.
  mutating func disconnected(_ now: UInt64) -> Event {
    let wasPlaying = state == .playing
    connection = nil
    state = .offline
    isLoading = false
    if hasPlayed, unansweredSince == nil { unansweredSince = now }
    if wasPlaying { return .disconnected(code: refusal) }
    return .refused(code: refusal)
  }

  // MARK: Receiving

  /// - Parameter next: the number for another connection.
  mutating func receive(
    _ bytes: UnsafeRawBufferPointer, _ now: UInt64, next: ConnectionID, _ effects: inout PartEffects
  ) -> [Event] {
    heard = now
    var bytes = bytes
    if state == .choosing, bareID.count < 4 {
      // The char-server begins with the account's bare id.
      let id = bytes.prefix(4 - bareID.count)
      bareID.append(contentsOf: id)
      bytes = UnsafeRawBufferPointer(rebasing: bytes.dropFirst(id.count))
    }
    var events: [Event] = []
    var cutter = cutter
    let own = connection
    do {
      try cutter.cut(bytes) { bytes in
        guard connection == own, let packet = try? Frame(bytes, table: self.cutter.table) else { return }
        do throws(WireError) { try receive(packet, now, next: next, &events, &effects) } catch {
          events.append(.said("packet \(String(packet.command, radix: 16)): \(error)"))
          hangUp(now, &events, &effects)
        }
      }
    } catch {
      events.append(.said("cannot read on: \(error)"))
      hangUp(now, &events, &effects)
    }
    if connection == own { self.cutter = cutter }
    return events
  }

  private mutating func hangUp(_ now: UInt64, _ events: inout [Event], _ effects: inout PartEffects) {
    guard let connection else { return }
    effects.steps.append(.close(connection))
    events.append(disconnected(now))
  }

  private mutating func receive(
    _ packet: Frame, _ now: UInt64, next: ConnectionID, _ events: inout [Event], _ effects: inout PartEffects
  ) throws(WireError) {
    guard let connection else { return }
    switch packet.command {
    case ClientPacket.loggedIn:
      loginIDs = (try packet.u32(at: 4), try packet.u32(at: 12))
      account = try packet.u32(at: 8)
      let server = if let charServer { charServer } else { try packet.clientAddress(at: ClientPacket.charServerListOffset) }
      follow(to: server, as: .choosing, from: connection, next, &effects)
    case ClientPacket.pincode: effects.send(connection, 2) { $0.u16(ClientPacket.askCharacters) }
    case ClientPacket.characterPage: try choose(packet, on: connection, &effects)
    case ClientPacket.towns: try chooseTown(packet, on: connection, &effects)
    case ClientPacket.mapServer:
      place = Place(map: try packet.clientMapName(at: 6), x: 0, y: 0)
      follow(to: try packet.clientAddress(at: 22), as: .entering, from: connection, next, &effects)
    case ClientPacket.changeServer:
      place = Place(map: try packet.clientMapName(at: 2), x: try packet.u16(at: 18), y: try packet.u16(at: 20))
      if unansweredSince == nil { unansweredSince = now }
      events.append(.redirected)
      follow(to: try packet.clientAddress(at: 22), as: .entering, from: connection, next, &effects)
    case ClientPacket.refused, ClientPacket.loginRefused:
      refusal = try packet.u8(at: 2)
      hangUp(now, &events, &effects)
    case ClientPacket.entered:
      if state == .playing { events.append(.repeatedEntry) }
      let (x, y) = try packet.cell(at: 6)
      place?.x = x
      place?.y = y
      state = .playing
      isLoading = true
      effects.send(connection, 2) { $0.u16(ClientPacket.loaded) }
    case ClientPacket.changeMap:
      place = Place(map: try packet.clientMapName(at: 2), x: try packet.u16(at: 18), y: try packet.u16(at: 20))
      isLoading = true
      effects.send(connection, 2) { $0.u16(ClientPacket.loaded) }
    case ClientPacket.dialogNext, ClientPacket.dialogClose, ClientPacket.dialogMenu:
      effects.steps.append(.send(connection, try ClientPacket.dismissal(ofDialog: packet)))
    case ClientPacket.largeValue:
      if try packet.u16(at: 2) == ClientPacket.zeny { see(zeny: try packet.u32(at: 4)) }
    case ClientPacket.inventoryBegins: items = 0
    case ClientPacket.inventoryItems: try count(packet)
    case ClientPacket.inventoryEnds: loaded(now, &events)
    case ClientPacket.tick: if awaited == ClientPacket.tick { answered(now) }
    case ClientPacket.walks:
      let (x, y) = try packet.wayEnd(at: 6)
      place?.x = x
      place?.y = y
      answered(now)
      if let place { events.append(.moved(place)) }
    case ClientPacket.saidBySelf where awaited == ClientPacket.saidBySelf: answered(now)
    case ClientPacket.saidBySelf: events.append(.said(try packet.sentence(from: 4)))
    case ClientPacket.saidByScript: events.append(.said(try packet.sentence(from: 12)))
    case ClientPacket.saidByOther: events.append(.said(try packet.sentence(from: 8)))
    default: break
    }
  }

  private mutating func see(zeny amount: UInt32) {
    if hasPlayed, amount < zeny { zenyLost += UInt64(zeny - amount) }
    zeny = amount
  }

  /// The map is there with all that is on it.
  private mutating func loaded(_ now: UInt64, _ events: inout [Event]) {
    guard isLoading, let place else { return }
    isLoading = false
    answered(now)
    hasPlayed = true
    if isNew { events.append(.entered(place, owned)) } else { events.append(.mapChanged(place)) }
    isNew = false
  }

  /// Since the last login.
  private var isNew = true

  var owned: GameCharacter {
    var owned = GameCharacter(
      player: PlayerKey(account: account, character: character), name: name,
      place: place ?? Place(map: StockCharServer.towns[0], x: 0, y: 0))
    owned.zeny = zeny
    owned.items = items
    return owned
  }

  private mutating func count(_ packet: Frame) throws(WireError) {
    for offset in stride(from: 5, to: packet.count, by: 34)
    where try packet.u32(at: offset + 2) == GameCharacter.countedItem {
      items &+= try packet.u16(at: offset + 7)
    }
  }

  private mutating func choose(_ packet: Frame, on connection: ConnectionID, _ effects: inout PartEffects)
    throws(WireError)
  {
    for offset in stride(from: 4, to: packet.count, by: ClientPacket.characterSize) {
      let number = try packet.u32(at: offset)
      guard wantedCharacter == nil || wantedCharacter == number else { continue }
      character = number
      // Later his map-server says what he has: the char-server may still be without his last save.
      if !hasPlayed { see(zeny: try packet.u32(at: offset + 12)) }
      isNew = true
      name = String(decoding: try packet.bytes(at: offset + 108, count: 24).prefix { $0 != 0 }, as: UTF8.self)
      let slot = try packet.u8(at: offset + 138)
      return effects.send(connection, 3) {
        $0.u16(ClientPacket.choose)
        $0.u8(slot)
      }
    }
    throw .invalid
  }

  /// The first that is there.
  private func chooseTown(_ packet: Frame, on connection: ConnectionID, _ effects: inout PartEffects) throws(WireError)
  {
    var town: UInt8 = 0
    for offset in stride(from: 4, to: packet.count, by: 20) {
      if try packet.u32(at: offset) == 0 { break }
      town &+= 1
    }
    effects.send(connection, 4) {
      $0.u16(ClientPacket.chooseTown)
      $0.u8(0)
      $0.u8(Int(town) * 20 + 4 < packet.count ? town : 0)
    }
  }

  private mutating func follow(
    to server: LinkAddress, as state: State, from old: ConnectionID, _ next: ConnectionID, _ effects: inout PartEffects
  ) {
    effects.steps.append(.close(old))
    use(next, state)
    effects.steps.append(.connect(next, server))
  }
}
