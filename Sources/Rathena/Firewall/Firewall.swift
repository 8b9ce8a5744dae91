package import RathenaProtocol
package import Wire

/// Compares what the char-server hands to each host with what the host saves, and bounds what a host can create.
///
/// A pure state machine inside the bridge; `docs/volunteers.md#the-firewall` describes what it does.
package struct Firewall {
  package struct Counters: Hashable, Sendable {
    package var checked: UInt64 = 0
    /// Parts that were saved before this bridge had seen them.
    package var withoutBaseline: UInt64 = 0
    package var unknownLayout: UInt64 = 0
    /// Storages and unique items that were not followed, and frames refused because too many saves are held.
    package var limitsHit: UInt64 = 0
  }

  private static let reviewPeriod: UInt64 = Nanoseconds.seconds(5)
  /// Item ledgers are larger, and are reviewed every minute.
  private static let reviewsPerItemReview: UInt64 = 12
  private static let attachmentsPerHost: Int = 64
  private static let replayLimit: Int = 64

  private var state: FirewallState = FirewallState()
  private var measured: [String: Int] = [:]
  private var reviews: (count: UInt64, next: UInt64) = (0, 0)

  package init() {}

  package var counters: Counters { state.counters }
  package var layout: SaveLayout { state.layout }

  package var settings: FirewallSettings {
    get { state.books.configured }
    set { state.books.configured = newValue }
  }

  /// `settings`, with the limits that the game's economy has raised.
  package var settingsInForce: FirewallSettings { state.books.settings }

  /// The volunteers whose shards belong on class 0 for now.
  package var recalled: [HostID] { state.books.recalls.hosts }

  /// Since when, in Unix nanoseconds.
  package var quarantined: [HostID: UInt64] { state.books.quarantined }

  package func figures(now: Now) -> [HostFigures] { state.books.figures(at: now.monotonic) }

  // MARK: - Orders

  package mutating func use(_ measured: [String: Int]) {
    guard measured != self.measured else { return }
    self.measured = measured
    state.layout = SaveLayout(measured)
  }

  package mutating func resume(_ holds: [(player: PlayerKey, host: HostID)]) {
    for (player, host) in holds { state.resumed[player] = host }
  }

  /// Returns the hosts that have room again.
  package mutating func setFull(_ hosts: Set<HostID>) -> [HostID] {
    defer { state.writes.fullHosts = hosts }
    return state.writes.fullHosts.subtracting(hosts).sorted()
  }

  package mutating func inherit(_ host: HostID, since: UInt64) { state.books.inherit(host, since: since) }

  package mutating func inherit(_ economy: Economy) { state.books.economy = economy }

  /// Ends a quarantine and clears the host's account against the limits.
  package mutating func lift(_ host: HostID, into effects: inout [FirewallEffect]) {
    state.books.lift(host, into: &effects)
  }

  /// The operator is about to change the character, so its last session is no baseline any more.
  package mutating func forget(account: UInt32) { state.sessions.remove(account) }

  /// This bridge stops serving. Whatever another bridge passes meanwhile makes the baselines wrong.
  package mutating func standBy(now: Now, into effects: inout [FirewallEffect]) {
    recordAll(now, into: &effects)
    for session in state.sessions.all where session.hold != nil { state.resumed[session.player] = session.host }
    state.sessions = SessionTable()
    state.duplicates = Duplicates()
    state.guildStorages.removeAll()
    state.writes.forgetAcknowledgements()
    state.books.standBy()
  }

  // MARK: - Acknowledgements

  package var isAwaitingDisk: Bool { !state.writes.isIdle }

  /// True if the host must not hear of this sequence before `stored` returns it.
  package mutating func delays(_ sequence: UInt64, of reign: Reign) -> Bool { state.writes.delays(sequence, of: reign) }

  package mutating func stored(through write: UInt64) -> [(reign: Reign, sequence: UInt64)] {
    state.writes.stored(through: write)
  }

  // MARK: - Sessions

  /// A player is at a host, perhaps without having entered through this bridge.
  package mutating func adopt(_ player: PlayerKey, at host: HostID) { state.adopt(player, at: host) }

  /// The account has left the game.
  package mutating func end(account: UInt32, now: Now, into effects: inout [FirewallEffect]) {
    state.end(account: account, now: now, into: &effects)
  }

  /// A save that has passed goes into the outbox of the player's next host, which will send it again.
  package mutating func expectReplay(_ save: PackedStruct) {
    let command: UInt16 = save.integer(0)
    guard [Command.saveCharacter, Command.saveStorage, Command.saveRegistry].contains(command) else { return }
    state.sessions.update(save.integer(command == Command.saveStorage ? 5 : 4)) {
      if $0.replays.count < Firewall.replayLimit { $0.replays.append(save) }
    }
  }

  /// - Parameter nearBudgets: the volunteers that are near a limit outside the firewall, each with a sentence about it.
  package mutating func tick(now: Now, nearBudgets: [HostID: String] = [:], into effects: inout [FirewallEffect]) {
    guard now.monotonic >= reviews.next else { return }
    reviews = (reviews.count + 1, now.monotonic + Firewall.reviewPeriod)
    state.books.settle(
      state.sessions, withItems: reviews.count.isMultiple(of: Firewall.reviewsPerItemReview), now: now, into: &effects)
    state.books.followEconomy(at: now.monotonic, into: &effects)
    state.books.reviewRecalls(nearBudgets: nearBudgets, at: now.monotonic, into: &effects)
    let found = state.duplicates.review(
      state.sessions, state.layout, settleTime: settings.settleTime, at: now.monotonic
    ) { [books = state.books] in
      books[$0].items.balance(of: $1) > 0
    }
    for duplicate in found { respond(to: duplicate, now: now, into: &effects) }
    recordAll(now, into: &effects)
    state.sessions.expire(after: settings.settleTime, at: now.monotonic)
  }

  private mutating func recordAll(_ now: Now, into effects: inout [FirewallEffect]) {
    for account in state.sessions.all.lazy.filter({ $0.unrecorded != nil }).map(\.player.account).sorted() {
      state.sessions.update(account) { $0.record(at: now.wall, into: &effects) }
    }
  }

  private mutating func respond(to duplicate: Duplicates.Duplicate, now: Now, into effects: inout [FirewallEffect]) {
    let summary =
      "character \(duplicate.gainer.character) gained item \(duplicate.key.id) with unique id \(duplicate.key.unique), and no character lost it"
    let place = duplicate.isCertain ? "still has it after a later save" : "has it too"
    let finding = FirewallFinding(
      host: duplicate.host, rule: .duplicateItem,
      response: duplicate.isCertain ? settings.duplicateResponse : min(.alert, settings.duplicateResponse),
      player: duplicate.gainer,
      evidence: [summary] + duplicate.owners.prefix(5).map { "character \($0.character) \(place)" })
    guard state.books.respond(to: finding, from: nil, now: now, into: &effects),
      state.sessions.has(duplicate.gainer, at: duplicate.host)
    else { return }
    state.sessions.update(duplicate.gainer.account) {
      $0.holdRule = $0.holdRule ?? .duplicateItem
      $0.barred.insert(duplicate.key)
    }
  }

  // MARK: - From the char-server

  /// Whether `handOut` reads frames with this command.
  package static func isHandOut(_ command: UInt16) -> Bool {
    switch command {
    case Command.authAccepted, Command.storage, Command.registry, Command.guildStorage, Command.attachment,
      Answer.mail, Answer.auction, Answer.bid:
      true
    default: false
    }
  }

  /// A frame that goes to a map-server of `host`.
  package mutating func handOut(_ frame: Frame, to host: HostID, now: Now, into effects: inout [FirewallEffect])
    throws(WireError)
  {
    switch frame.command {
    case Command.authAccepted:
      let status = try frame.packed(from: state.layout.entry.characterStart(in: frame))
      begin(
        PlayerKey(account: try frame.u32(at: 4), character: status.integer(0)), status, at: host, now: now,
        into: &effects)
    case Command.storage where try frame.u8(at: 9) == 1:
      let (storage, isFull) = (try frame.packed(from: 10), state.sessions.isFull)
      let key = StorageKey(table: try frame.u8(at: 4), of: storage)
      if isFull { state.counters.limitsHit += 1 }
      // A part that is known stays: a save may have overtaken this answer.
      load(try frame.u32(at: 5), at: host, now: now, into: &effects) {
        guard $0.state.storages[key] == nil, $0.state.storages.count < CharacterState.storageLimit else { return false }
        if isFull { $0.mayLackBaseline = true } else { $0.state.storages[key] = storage }
        return !isFull
      }
    case Command.registry:
      let (account, character) = (try frame.u32(at: 4), try frame.u32(at: 8))
      state.sessions.update(account) {
        if $0.host == host, $0.player.character == character { $0.learn(variables: frame) }
      }
      guard let old = state.sessions[account]?.state.balances, !old.isComplete else { return }
      var balances = old
      try balances.learn(frame)
      load(account, at: host, now: now, into: &effects) {
        $0.state.balances = balances
        return balances != old
      }
    case Command.guildStorage:
      let content = try frame.packed(from: 13)
      // A locked one is the bridge's placeholder.
      guard content.integer(4, as: UInt8.self) == 0 else { return }
      // A member who has left the guild may have left the game by the time that the storage comes for the items.
      let account = try frame.u32(at: 4)
      let opener = state.sessions[account]?.player ?? PlayerKey(account: account, character: 0)
      state.keep(
        FirewallState.GuildStorage(content: content, opener: opener, usedAt: now.monotonic), of: try frame.u32(at: 8))
    case Command.attachment:
      guard let (zeny, items) = try goods(in: frame) else { return }
      let attachment = FirewallState.Attachment(character: try frame.u32(at: 4), zeny: zeny, items: items)
      state.attachments[host] = (state.attachments[host] ?? []).suffix(Firewall.attachmentsPerHost - 1) + [attachment]
      credit(zeny: zeny, items: items, to: host, now: now)
    default: if let (zeny, items) = try goods(in: frame) { refund(zeny: zeny, items: items, to: host, now: now) }
    }
  }

  /// An answer that was handed out to `former` goes to `host`. Whatever `former` has taken from it now counts as created.
  package mutating func handOn(_ frame: Frame, from former: HostID, to host: HostID, now: Now) throws(WireError) {
    guard let (zeny, items) = try goods(in: frame) else { return }
    charge(zeny, of: .zeny, to: former, insteadOf: host, now: now)
    for item in items where item.amount > 0 { state.books[former].items.add(item, at: now.monotonic) }
    credit(zeny: 0, items: items, to: host, now: now)
  }

  /// Of an attachment or a refund.
  private func goods(in frame: Frame) throws(WireError) -> (zeny: Int64, items: [ItemChange])? {
    let layout = state.layout
    switch frame.command {
    case Command.attachment:
      let items = layout.readsAttachedItems ? ItemList(try frame.packed(from: 16), layout).contents : []
      return (Int64(try frame.u32(at: 12)), items)
    case Answer.mail where try frame.u32(at: 4) == 0:
      let mail = Parcel(mail: try frame.packed(from: 0), at: 4)
      return (mail.zeny(layout), layout.readsAttachedItems ? mail.items(layout).contents : [])
    case Answer.auction where try frame.u32(at: 4) == 0: return (0, try frame.auctionedItem(layout))
    case Answer.bid: return (Int64(try frame.u32(at: 6)), [])
    default: return nil
    }
  }

  private mutating func begin(
    _ player: PlayerKey, _ status: PackedStruct, at host: HostID, now: Now, into effects: inout [FirewallEffect]
  ) {
    state.layout.confirm(by: status)
    state.resumed[player] = nil
    // A save has overtaken the request, so the char-server now has that save and not this answer.
    if state.sessions.has(player, at: host), let old = state.sessions[player.account], old.isSavedSinceRequest,
      old.payer != nil
    {
      return
    }
    end(account: player.account, now: now, into: &effects)
    state.serial += 1
    var session = Session(player, at: host, mayLackBaseline: false, serial: state.serial)
    session.state.status = status
    session.firstNewItem = CharacterStatus(status, state.layout)?.itemCounter
    session.unrecorded = .entry
    session.countPurse(state.layout)
    state.sessions.insert(session)
  }

  /// `body` returns whether it added a part.
  private mutating func load(
    _ account: UInt32, at host: HostID, now: Now, into effects: inout [FirewallEffect], _ body: (inout Session) -> Bool
  ) {
    state.sessions.update(account) { [layout = state.layout] session in
      guard session.host == host else { return }
      let known = session.state
      guard body(&session) else { return }
      session.countPurse(layout)
      // A restore trusts entries, so an entry must not contain anything that the host has saved.
      guard session.isPristine else {
        let parts = session.state.parts(missingIn: known)
        return effects.append(.version(CharacterVersion(.entry, at: now.wall, host: host, state: parts)))
      }
      session.unrecorded = .entry
      if session.state.isComplete { session.record(at: now.wall, into: &effects) }
    }
  }

  private mutating func credit(zeny: Int64, items: [ItemChange], to host: HostID, now: Now) {
    state.books.credit(zeny, of: .zeny, .paid, to: host, at: now.monotonic)
    for item in items where item.amount > 0 {
      state.books[host].items.add(ItemChange(key: item.key, amount: -item.amount), at: now.monotonic)
    }
  }

  /// A refund earns no more credit than the host has sent.
  private mutating func refund(zeny: Int64, items: [ItemChange], to host: HostID, now: Now) {
    let share = min(zeny, state.books[host].refundable)
    state.books[host].refundable -= share
    credit(zeny: share, items: items, to: host, now: now)
  }

  // MARK: - From hosts

  /// Whether `inspect` reads frames with this command.
  package static func inspects(_ command: UInt16) -> Bool {
    switch command {
    case Command.saveCharacter, Command.saveStorage, Command.saveRegistry, Command.saveGuildStorage, Command.sendMail,
      Command.openAuction, Command.bid, Command.claimReward, Command.changeServer, Command.authRequest:
      true
    default: false
    }
  }

  /// For a 2b01, the character as the char-server has it. Nil if this bridge has not seen it.
  package func character(savedBy frame: Frame) -> PackedStruct? {
    guard frame.command == Command.saveCharacter, let account = try? frame.u32(at: 4),
      let character = try? frame.u32(at: 8)
    else { return nil }
    return state.sessions.status(of: PlayerKey(account: account, character: character))
  }

  /// The bridge has refused this frame, or will pass it to `inspect` without the value.
  package mutating func reportNegativeValue(
    in frame: Frame, from origin: Origin, now: Now, into effects: inout [FirewallEffect]
  ) {
    let ids = try? frame.subject()
    let session = ids?.account.flatMap { state.sessions[$0] } ?? ids?.character.flatMap(state.sessions.session)
    let finding = FirewallFinding(
      host: origin.host, rule: .impossibleValue, response: settings.hardResponse, player: session?.player,
      evidence: ["frame \(String(frame.command, radix: 16)) had negative zeny or a negative amount of an item"])
    guard state.books.respond(to: finding, from: origin, now: now, into: &effects), let session,
      session.host == origin.host
    else { return }
    state.sessions.update(session.player.account) { $0.holdRule = $0.holdRule ?? .impossibleValue }
  }

  /// An item that `author` left on the ground has been picked up at `finder`.
  package mutating func charge(
    item: UInt32, amount: Int16, unique: UInt64, to author: HostID, insteadOf finder: HostID, now: Now
  ) {
    let gain = ItemChange(key: ItemKey(id: item, unique: unique), amount: Int64(amount))
    state.books[author].items.add(gain, at: now.monotonic)
    credit(zeny: 0, items: [gain], to: finder, now: now)
  }

  /// A dialogue that `author` left has given this at `finder`.
  package mutating func charge(_ amount: Int64, of asset: Asset, to author: HostID, insteadOf finder: HostID, now: Now)
  {
    guard amount > 0 else { return }
    state.books.charge(amount, of: asset, to: author, serial: state.serial, at: now.monotonic)
    state.books.credit(amount, of: asset, .paid, to: finder, at: now.monotonic)
  }

  /// A frame that the bridge has authorised.
  package mutating func inspect(_ frame: Frame, from origin: Origin, now: Now, into effects: inout [FirewallEffect])
    throws(WireError) -> FirewallVerdict
  {
    // The inspection gets the only reference to the tables, so that it changes them in place.
    var inspection = Inspection(frame, from: origin, now: now)
    swap(&state, &inspection.state)
    defer {
      swap(&state, &inspection.state)
      effects += inspection.effects
    }
    return try inspection.run()
  }
}

/// The char-server's answers to requests that carry value.
private enum Answer {
  static let mail: UInt16 = 0x384d
  static let auction: UInt16 = 0x3851
  static let bid: UInt16 = 0x3855
}

extension Frame {
  /// The item in a 3051 or 3851.
  func auctionedItem(_ layout: SaveLayout) throws(WireError) -> [ItemChange] {
    guard layout.readsAttachedItems else { return [] }
    return ItemList(PackedStruct(try bytes(at: 4 + layout.auctionItem, count: layout.itemSize)), layout).contents
  }

  /// Everything from `start` on.
  func packed(from start: Int) throws(WireError) -> PackedStruct {
    PackedStruct(try bytes(at: start, count: count - start))
  }
}
