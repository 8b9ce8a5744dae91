package import RathenaProtocol
import Wire

/// The char-link of one local map-server at its host: it numbers what the map-server says, keeps the link alive while the
/// bridge is away, and tells each bridge what it must know before the map-server can go on.
///
/// A pure value for one connection. A map-server that links anew gets a new one that counts on (`after`).
package struct HostLink {
  package enum State: UInt8, Hashable, Sendable {
    case notLoggedIn
    /// 2af9 and 388c are answered, 2afb is withheld.
    case standby
    case serving
    case gone
  }

  enum Bridge: Hashable {
    case away
    /// The handshake is being repeated, or made.
    case opening
    /// 2afb has come; the outbox sends what it has kept.
    case resending
    case there
  }

  /// 2b17, 2b26 and the like while the bridge is away: far more than a map-server says in a takeover.
  package static let heldLimit = 1 << 20
  static let (loadPet, pet): (UInt16, UInt16) = (0x3081, 0x3881)

  package internal(set) var counters = HostLinkCounters()
  var frameCounts: FrameCounts = FrameCounts()
  package internal(set) var state = State.notLoggedIn
  package internal(set) var reign: Reign
  /// Last sequence that was given.
  package internal(set) var sequence: UInt64

  package var dialect = LinkDialect.stock
  /// Belongs to the map-server's process: the next link of the same process takes it over.
  package var placement = EntryPlacement()
  /// Maps that are copied into instances, besides those named like `1@tower`.
  var templates: Set<LinkMapName> = []
  /// The map-server's shop tables are outdated, so the shops that it asks for may have closed since.
  var refusesShops: Bool = false
  /// Of the present input. Announced requests for companions are kept like saves.
  var announcements: [RelayMessage] = []
  var loadedMaps: Set<LinkMapName> = []

  var bridge = Bridge.away
  var cutter = FrameCutter(table: .toCharServer)
  /// 2af8 and 2afa as they came.
  var login: [UInt8] = []
  var mapList: [UInt8] = []
  var hasStorageTable = false
  /// The map-server has asked for clans, and has no answer yet.
  var awaitsClans = false
  /// 3040 as it came, until it is answered.
  var castles: [UInt8] = []
  var users = LinkUsers()
  /// Players of all map-servers, as it was told last.
  var worldCount: UInt32 = 0
  var held: HeldFrames = HeldFrames()
  var mailDates: MailDates = MailDates()
  var transfers: OpenTransfers = OpenTransfers()
  var logouts: Logouts = Logouts()
  var arrivals = Arrivals()
  var questions = EntryQuestions<Void>()
  /// Asked for and not answered. It outlives the player's stay: a list is saved behind his final save.
  var unreadLists: Set<CharacterList> = []
  /// Characters who have asked for the attachment of a mail during this stay.
  var mailReaders: Set<UInt32> = []
  /// Accounts whose pet has been asked for. A slow char-server may still owe an answer to the player's last map-server.
  var petOwners: Set<UInt32> = []
  var guildStorages: LentGuildStorages = LentGuildStorages()
  /// 2b00 so far, and the 2b23 that each brings: what was written before a ping has been read when it is answered.
  var pings: UInt64 = 0
  var answeredPings: UInt64 = 0

  package init(reign: Reign, after sequence: UInt64 = 0) {
    self.reign = reign
    self.sequence = sequence
  }

  /// Takes over from the previous link of the same process. The bridge gets a list of users before the map-server has
  /// sent its own, and would take everybody for gone.
  package mutating func succeed(_ previous: HostLink) {
    inherit(previous.guildStorages)
    (placement, mailDates, users) = (previous.placement, previous.mailDates, previous.users)
    logouts = previous.logouts
    // Their entries have ended with the link.
    for player in previous.arrivals.unlisted { users.remove(account: player.account) }
  }

  /// The bridge has taken the map-server in again and waits for what the outbox has kept.
  package var isResending: Bool { bridge == .resending }

  /// The map-server is letting in as many as it should at once.
  package var isCrowded: Bool { arrivals.isFull }

  package mutating func handle(_ input: HostLinkInput, into effects: inout HostLinkEffects) {
    switch input {
    case .reign(let reign): self.reign = reign
    case .taken(let taken): sequence = max(sequence, taken)
    default: break
    }
    guard state != .gone else { return }
    switch input {
    case .mapServer(let bytes): receive(bytes, into: &effects)
    case .mapServerClosed: end(into: &effects)
    case .bridgeOpened: openBridge(into: &effects)
    case .bridgeClosed: closeBridge(into: &effects)
    case .bridge(let bytes): receiveOfBridge(bytes, into: &effects)
    case .comeAlong(let save): keep(save, into: &effects)
    case .resent: resume(into: &effects)
    case .probe: ping(into: &effects)
    case .ping:
      arrivals.makeRoom()
      answerFinalSaves(into: &effects)
      ping(into: &effects)
    case .reign, .taken: break
    }
  }

  mutating func end(into effects: inout HostLinkEffects) {
    // The saves of a script that has sent a reward outlive this link, so its mail must too.
    for mail in held.frames where mail.withUnsafeBytes(Command.of) == Command.sendMail {
      let message = mail.withUnsafeBytes { effects.buffer.store($0) }
      effects.saves.append(HostLinkEffects.Save(message: message, sequence: nextSequence(), isSent: false))
    }
    state = .gone
    bridge = .away
    held = HeldFrames()
    transfers = OpenTransfers()
    _ = logouts.takeUnanswered()
    questions = EntryQuestions()
    awaitsClans = false
    castles = []
  }

  mutating func closeMapServer(_ event: HostLinkEvent, into effects: inout HostLinkEffects) {
    effects.events.append(event)
    effects.closesMapServer = true
    end(into: &effects)
  }

  // MARK: messages

  mutating func sendToBridge(_ bytes: UnsafeRawBufferPointer, sequence: UInt64, into effects: inout HostLinkEffects) {
    counters.toBridge &+= 1
    effects.toBridge.append(HostLinkEffects.ToBridge(message: effects.buffer.store(bytes), sequence: sequence))
  }

  mutating func sendToMapServer(_ bytes: UnsafeRawBufferPointer, into effects: inout HostLinkEffects) {
    counters.toMapServer &+= 1
    let native = dialect.storage.written(bytes, table: dialect.toMapServer)
    effects.toMapServer.append(native?.withUnsafeBytes { effects.buffer.store($0) } ?? effects.buffer.store(bytes))
  }

  mutating func nextSequence() -> UInt64 {
    sequence &+= 1
    return sequence
  }
}

extension HostLink {
  package var userCount: Int { users.count }
}
