import RathenaProtocol
import Wire

/// A map-server as rAthena (PACKETVER 20211103) with the extension behaves towards its node and its players, without a world in
/// it: players stand on cells, walk, talk, own zeny and an item.
package struct StockMapServer: Part {
  static let secondTry = Nanoseconds.seconds(1)
  static let laterTries = Nanoseconds.seconds(10)
  static let countInterval = Nanoseconds.seconds(10)
  /// Of silence, on the link and of a player. On the link a question follows, and as much again ends it.
  static let stallLimit = Nanoseconds.seconds(60)

  enum Link: Hashable {
    /// No connection.
    case away
    case connecting
    /// 2af8 is sent.
    case greeted
    /// 2afa is sent, and 2afb has not come: it does not count as connected.
    case listed
    case online
  }

  struct Client {
    var cutter = FrameCutter(table: ClientPacket.toMapServer)
    var account: UInt32?
    var heard: UInt64
  }

  package let settings: Settings
  var link = Link.away
  private var linkNumber: UInt64 = 0
  private var linkCutter = FrameCutter(table: .toMapServer)
  private var linkHeard: UInt64 = 0
  private var asksWhetherThere = false
  private var nextTry: UInt64 = 0
  private var nextCount: UInt64 = .max
  private var nextLook: UInt64 = 0
  /// For the saves of the input at hand.
  private(set) var stamp: UInt32 = 0

  var clients: [ConnectionID: Client] = [:]
  var players: [UInt32: MapPlayer] = [:]
  /// Maps of other map-servers.
  var routes: [LinkMapName: LinkAddress] = [:]
  /// Up with each 2b04, down with each 2b20. Below one nobody may leave.
  var others = 0

  var meshExtension: FakeExtension = FakeExtension()

  package init(settings: Settings) {
    self.settings = settings
  }

  package var field: FakeField { meshExtension.field }

  var playingCount: Int { players.values.count { $0.state == .playing } }

  /// Players whose variables have arrived. Only they are saved when they leave.
  package var loadedCount: Int { players.values.count { $0.state == .playing && $0.missingRegistry.isEmpty } }

  package var isOnline: Bool { link == .online }

  /// Those who are in the game here, by account.
  package var playing: [UInt32: GameCharacter] {
    players.filter { $0.value.state == .playing }.mapValues(\.character)
  }

  /// Of a player, for whoever looks for a mistake.
  package func situation(of account: UInt32) -> String? {
    players[account].map { "\($0.state) for \($0.connection == nil ? "no client" : "a client")" }
  }

  var charServer: ConnectionID { .own(linkNumber) }

  package var deadline: UInt64? {
    min(link == .away ? nextTry : nextCount, players.isEmpty && link == .away ? .max : nextLook, meshExtension.nextCheckpoint)
  }

  package mutating func handle(_ input: PartInput, now: UInt64, into effects: inout PartEffects) {
    if settings.stampsSaves { stamp = GameCharacter.stamp(at: now) }
    var stock = PartEffects()
    let isDue: Bool = if case .stop = input { true } else { now >= meshExtension.nextCheckpoint }
    switch input {
    case .opened(.own):
      handleAsStock(input, now, into: &stock)
      guard case .send(_, let login)? = stock.steps.first else {
        preconditionFailure("a link starts with its login frame")
      }
      return effects.steps.append(.send(charServer, meshExtension.beginLink(login: login)))
    case .received(charServer, let bytes):
      guard let pieces = try? meshExtension.receive(bytes) else { return effects.report("bad frame") }
      for (frames, answer) in pieces {
        frames.withUnsafeBytes { handleAsStock(.received(charServer, $0), now, into: &stock) }
        if let answer { meshExtension.answers.hold(answer) }
        giveKeptAnswers(now, into: &stock)
      }
      for request in meshExtension.takeRequests() {
        if request.topic == RelayTopic.lateLogout.rawValue {
          enterLate(request, now, into: &stock)
        } else {
          crossInPlace(request.actor, atOnce: request.body == [1], now, into: &stock)
        }
      }
    default: handleAsStock(input, now, into: &stock)
    }
    checkpoint(stock, isDue: isDue, into: &effects)
  }

  /// Sends the stock frames among `stock` as one batch with all changed characters and records.
  private mutating func checkpoint(_ stock: PartEffects, isDue: Bool, into effects: inout PartEffects) {
    guard link != .away, link != .connecting else {
      meshExtension.postponeCheckpoint()
      return effects.steps += stock.steps
    }
    let state: FakeExtension = meshExtension
    var saves = PartEffects()
    let isSaving = isDue || state.replacesAll || stock.sends(to: charServer)
    for account in (!isSaving ? [] : state.replacesAll ? Array(players.keys) : Array(state.changed)).sorted() {
      guard let player = players[account], player.state == .playing, player.missingStorage.isEmpty else { continue }
      if state.replacesAll { saves.steps.append(.send(charServer, state.answers.receipts(of: player.character.player))) }
      save(player, .checkpoint, into: &saves)
    }
    var (frames, others): ([UInt8], [PartStep]) = ([], [])
    for step in stock.steps + saves.steps {
      if case .send(charServer, let bytes) = step { frames += bytes } else { others.append(step) }
    }
    if isDue || !frames.isEmpty { effects.steps.append(.send(charServer, meshExtension.commit(frames))) }
    effects.steps += others
  }

  private mutating func handleAsStock(_ input: PartInput, _ now: UInt64, into effects: inout PartEffects) {
    switch input {
    case .opened(.own):
      link = .greeted
      linkHeard = now
      nextCount = now + StockMapServer.countInterval
      effects.send(charServer, 60) {
        $0.loginFrame(user: settings.user, password: settings.password, address: settings.address)
      }
    case .closed(.own(let number)): if number == linkNumber { loseLink(now, into: &effects) }
    case .received(.own(let number), let bytes):
      if number == linkNumber { receiveOfCharServer(bytes, now, into: &effects) }
    case .opened(let connection): clients[connection] = Client(heard: now)
    case .closed(let connection): left(connection, now, into: &effects)
    case .received(let connection, let bytes): receive(bytes, from: connection, now, into: &effects)
    case .due: passTime(now, into: &effects)
    // The players stay where they are, and their doors take them to the next map-server.
    case .stop: effects.steps.append(.end(0))
    }
  }

  private mutating func passTime(_ now: UInt64, into effects: inout PartEffects) {
    if link == .away, now >= nextTry { connect(now, into: &effects) }
    if now >= nextCount {
      nextCount = now + StockMapServer.countInterval
      let users = UInt16(clamping: playingCount)
      if link == .online { effects.send(charServer, 4) { $0.userCountFrame(users) } }
    }
    guard now >= nextLook else { return }
    nextLook = now + Nanoseconds.seconds(1)
    watchLink(now, into: &effects)
    let silent = clients.filter { now > $0.value.heard + StockMapServer.stallLimit }
    for (connection, client) in silent.sorted(by: { $0.key < $1.key }) {
      effects.report("silent client", client.account.map { ["account": .number($0)] } ?? [:])
      effects.steps.append(.close(connection))
      left(connection, now, into: &effects)
    }
    expire(now, into: &effects)
  }

  // MARK: The link's life

  private mutating func connect(_ now: UInt64, into effects: inout PartEffects) {
    linkNumber += 1
    link = .connecting
    linkHeard = now
    linkCutter = FrameCutter(table: .toMapServer)
    asksWhetherThere = false
    routes = [:]
    others = 0
    // The one after this; a success and a loss begin anew.
    nextTry = now + StockMapServer.laterTries
    effects.steps.append(.connect(charServer, settings.charServer))
  }

  private mutating func loseLink(_ now: UInt64, into effects: inout PartEffects) {
    if link == .online || link == .listed {
      effects.report("char-server lost")
      nextTry = now + StockMapServer.secondTry
    }
    link = .away
    nextCount = .max
  }

  private mutating func watchLink(_ now: UInt64, into effects: inout PartEffects) {
    guard link != .away, now > linkHeard + StockMapServer.stallLimit else { return }
    if now > linkHeard + 2 * StockMapServer.stallLimit {
      effects.steps.append(.close(charServer))
      loseLink(now, into: &effects)
    } else if !asksWhetherThere, link != .connecting {
      asksWhetherThere = true
      effects.send(charServer, 2) { $0.command(Command.keepalive) }
    }
  }

  private mutating func receiveOfCharServer(
    _ bytes: UnsafeRawBufferPointer, _ now: UInt64, into effects: inout PartEffects
  ) {
    linkHeard = now
    asksWhetherThere = false
    var cutter = linkCutter
    do {
      try cutter.cut(bytes) { bytes in
        guard link != .away, let frame = try? Frame(bytes, table: .toMapServer) else { return }
        do { try receive(frame, now, into: &effects) } catch {
          effects.report(
            "bad frame", ["command": .text(String(frame.command, radix: 16)), "because": .text("\(error)")])
        }
      }
    } catch {
      effects.report("link dropped", ["because": .text("\(error)")])
      effects.steps.append(.close(charServer))
      loseLink(now, into: &effects)
    }
    linkCutter = cutter
  }
}

/// One whom a map-server knows.
struct MapPlayer {
  enum State: Hashable {
    /// 2b26 is sent.
    case entering
    case playing
    /// The final save is sent; it is repeated after a break of the link, until 2b21 comes.
    case saving
    /// 2b05 is sent.
    case crossing(Place, LinkAddress)
  }

  var character: GameCharacter
  let loginID1: UInt32
  var loginID2: UInt32 = 0
  var group: UInt32 = 0
  let sex: UInt8
  var state = State.entering
  /// Of the state.
  var since: UInt64
  /// Until then his body stays, whether his client does or not: he has fought.
  var staysUntil: UInt64 = 0
  /// Nil when his client has gone.
  var connection: ConnectionID?
  var mailbox: Mailbox
  /// Kinds of variables and storages that have not come yet.
  var missingRegistry: Set<UInt8> = [1, 2, 3]
  var missingStorage: Set<UInt8> = [1, 2, 3]
  /// Loads of the cart for a shop. Their answers change nothing.
  var shopLoads: Int = 0
  var hasUnsavedCounter = false
  /// The login event has run, here or on an earlier map-server.
  var hasSession: Bool = false
  /// The character enters without a client, only to log out.
  var isLate: Bool = false
  /// Asked for once, on his first map.
  var hasStatusChanges = false
  /// His client has not loaded the map yet.
  var isChangingMap = true
  /// His client has loaded the map, and waits for what is on it.
  var waitsForMap = false

  var account: UInt32 { character.player.account }
}
