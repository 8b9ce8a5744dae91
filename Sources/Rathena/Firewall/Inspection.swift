import RathenaProtocol
import Wire

/// Books one frame from a host and decides what passes of it.
struct Inspection {
  /// A dialogue may take the items on one page, and pay on a later one.
  private static let saleTime: UInt64 = Nanoseconds.seconds(60)

  var state: FirewallState = FirewallState()
  private(set) var effects: [FirewallEffect] = []
  private let frame: Frame
  private let origin: Origin
  private let now: Now
  /// Set once the frame's gains must not pass.
  private var holdRule: FirewallFinding.Rule?

  init(_ frame: Frame, from origin: Origin, now: Now) {
    self.frame = frame
    self.origin = origin
    self.now = now
  }

  private var layout: SaveLayout { state.layout }
  private var settings: FirewallSettings { state.books.settings }

  mutating func run() throws(WireError) -> FirewallVerdict {
    state.serial += 1
    switch frame.command {
    case Command.saveCharacter, Command.saveStorage, Command.saveRegistry:
      let offset = frame.command == Command.saveStorage ? 5 : 4
      let player = PlayerKey(account: try frame.u32(at: offset), character: try frame.u32(at: offset + 4))
      guard open(player) else { return .pass }
      state.counters.checked += 1
      if frame.command == Command.saveCharacter { return try saveStatus(of: player) }
      return frame.command == Command.saveStorage ? try saveStorage(of: player) : try saveVariables(of: player)
    case Command.saveGuildStorage: return try saveGuildStorage()
    case Command.sendMail: return try sendMail()
    case Command.openAuction:
      return send(zeny: 0, items: try frame.auctionedItem(layout), by: sender(try frame.u32(at: 8)))
    case Command.bid:
      let zeny = max(0, Int64(Int32(bitPattern: try frame.u32(at: 12))))
      return send(zeny: zeny, items: [], by: sender(try frame.u32(at: 4)))
    case Command.claimReward:
      // The char-server mails the item that the host names.
      let item = ItemChange(key: ItemKey(id: try frame.u32(at: 10), unique: 0), amount: Int64(try frame.u16(at: 14)))
      return send(zeny: 0, items: [item], by: sender(try frame.u32(at: 2)))
    case Command.changeServer:
      state.sessions.update(try frame.u32(at: 2)) { if $0.host == origin.host { $0.isClosed = true } }
    case Command.authRequest: state.sessions.update(try frame.u32(at: 2)) { $0.isSavedSinceRequest = false }
    default: break
    }
    return .pass
  }

  /// Makes sure that the player has a session at the sender. False for a replay.
  private mutating func open(_ player: PlayerKey) -> Bool {
    if !state.sessions.has(player, at: origin.host) {
      state.end(account: player.account, now: now, into: &effects)
      state.sessions.remove(player.account)
      state.adopt(player, at: origin.host)
      // No presence row may ever end this one.
      state.sessions.update(player.account) { $0.endedAt = now.monotonic }
    }
    var isReplay = false
    state.sessions.update(player.account) { session in
      if session.unrecorded == .entry { session.record(at: now.wall, into: &effects) }
      session.isPristine = false
      if session.endedAt != nil { session.endedAt = now.monotonic }
      guard !session.replays.isEmpty, let index = session.replays.firstIndex(of: PackedStruct(frame.bytes)) else {
        return
      }
      session.replays.removeSubrange(...index)
      isReplay = true
    }
    holdRule = standingRule(for: player)
    return !isReplay
  }

  private func standingRule(for player: PlayerKey) -> FirewallFinding.Rule? {
    guard !origin.isTrusted else { return nil }
    let own = state.sessions.has(player, at: origin.host) ? state.sessions[player.account]?.holdRule : nil
    return own ?? (state.books.quarantined[origin.host] == nil ? nil : .quarantine)
  }

  private func sender(_ character: UInt32) -> PlayerKey {
    state.sessions.session(ofCharacter: character)?.player ?? PlayerKey(account: 0, character: character)
  }

  private mutating func book(_ change: Int64, of asset: Asset, for player: PlayerKey) {
    // A gain that is held anyway does not reach the char-server.
    guard change < 0 || holdRule == nil else { return }
    let host = origin.host
    let isSale: Bool = state.sessions[player.account]?.lostItemsAt.map { now.monotonic < $0 + Self.saleTime } ?? false
    let rule = state.books.book(
      change, of: asset, for: player, isSale: isSale, from: origin, serial: state.serial, now: now,
      payers: { [sessions = state.sessions] in sessions.all.lazy.filter { $0.host == host }.compactMap(\.payer) },
      into: &effects)
    holdRule = holdRule ?? rule
  }

  private mutating func book(_ items: [ItemChange], for player: PlayerKey, isSent: Bool) {
    let (host, time) = (origin.host, now.monotonic)
    if items.contains(where: { $0.amount < 0 }) { state.sessions.update(player.account) { $0.lostItemsAt = time } }
    var gained: Int64 = 0
    for item in items {
      state.books[host].items.add(item, at: time)
      guard item.amount > 0, state.books[host].items.balance(of: item.key) > 0 else { continue }
      gained += item.amount
      guard item.amount == 1, item.key.unique != 0, !isNew(item.key.unique, at: host) else { continue }
      if !state.duplicates.suspect(
        item.key, gainedBy: player, isSent: isSent, at: host, serial: state.serial, now: time)
      {
        state.counters.limitsHit += 1
      }
    }
    book(gained, of: .items, for: player)
  }

  /// A failover takes a character's counter back, so an id that is issued again is no duplicate.
  private func isNew(_ unique: UInt64, at host: HostID) -> Bool {
    guard let issuer = state.sessions.session(ofCharacter: UInt32(unique >> 32)), issuer.host == host else {
      return false
    }
    return UInt32(truncatingIfNeeded: unique) >= issuer.firstNewItem ?? 0
  }

  private mutating func reportImpossible(_ evidence: String, of player: PlayerKey) {
    let finding = FirewallFinding(
      host: origin.host, rule: .impossibleValue, response: settings.hardResponse, player: player,
      evidence: ["character \(player.character) was saved with \(evidence)"])
    if state.books.respond(to: finding, from: origin, now: now, into: &effects) {
      holdRule = holdRule ?? .impossibleValue
    }
  }

  /// Updates the session's held save. `change` runs only if there is a held save or `isWithheld`. False: no room.
  private mutating func hold(for player: PlayerKey, isWithheld: Bool, _ change: (inout HeldSave) -> Void) -> Bool {
    guard let rule = holdRule else { return true }
    let old = state.sessions[player.account]?.hold
    guard isWithheld || old != nil else { return true }
    state.sessions.update(player.account) { $0.holdRule = rule }
    guard old != nil || hasRoom() else { return false }
    var save = old?.save ?? HeldSave(host: origin.host, rule: rule, player: player)
    change(&save)
    guard save != old?.save else { return true }
    let key = state.writes.write(save, key: old?.key, of: origin.reign, into: &effects)
    state.sessions.update(player.account) { $0.hold = (key, save) }
    return true
  }

  /// Holds the frame by itself.
  private mutating func holdFrame(for player: PlayerKey, by rule: FirewallFinding.Rule) -> FirewallVerdict {
    // A release would deliver the mail without the bridge's check against the database.
    if origin.mayBeRepeated, frame.command == Command.sendMail { return .refund }
    guard hasRoom() else { return .noRoom }
    var save = HeldSave(host: origin.host, rule: rule, player: player)
    save.frame = PackedStruct(frame.bytes)
    _ = state.writes.write(save, key: nil, of: origin.reign, into: &effects)
    return .withhold
  }

  private mutating func hasRoom() -> Bool {
    guard state.writes.fullHosts.contains(origin.host) else { return true }
    state.counters.limitsHit += 1
    return false
  }

  private mutating func saveStatus(of player: PlayerKey) throws(WireError) -> FirewallVerdict {
    let (isFinal, packed) = (try frame.u8(at: 12) != 0, try frame.packed(from: SaveFrame.statusOffset))
    state.sessions.update(player.account) { [serial = state.serial] in
      $0.noteStatusSave(isFinal: isFinal, serial: serial)
    }
    let (old, new) = (
      CharacterStatus(state.sessions[player.account]?.state.status, layout), CharacterStatus(packed, layout)
    )
    if let new {
      if new.zeny < 0, new.zeny != old?.zeny { reportImpossible("\(new.zeny) zeny", of: player) }
      if let old {
        if new.zeny >= 0 { book(new.zeny - max(0, old.zeny), of: .zeny, for: player) }
        book(new.experience(since: old), of: .experience, for: player)
        book(max(0, new.baseLevel - old.baseLevel), of: .levels, for: player)
      } else {
        state.counters.withoutBaseline += 1
        state.books.credit(Int64(Int32.max) - new.zeny, of: .zeny, .unknown, to: origin.host, at: now.monotonic)
      }
    } else {
      state.counters.unknownLayout += 1
    }
    let passed = holdRule == nil ? packed : old.flatMap { new?.withoutGains(over: $0).packed }
    let isHeld = hold(for: player, isWithheld: passed != packed) {
      ($0.claimed.status, $0.passed.status) = (packed, passed)
    }
    guard isHeld else { return .noRoom }
    guard let passed else { return .withhold }
    state.sessions.update(player.account) { [layout = state.layout] in
      if $0.state.status != passed { $0.unrecorded = .save }
      $0.state.status = passed
      $0.countPurse(layout)
      $0.record(at: now.wall, into: &effects)
    }
    return passed == packed ? .pass : .replace(SaveFrames.status(passed, of: player, isFinal: isFinal))
  }

  private mutating func saveStorage(of player: PlayerKey) throws(WireError) -> FirewallVerdict {
    let packed = try frame.packed(from: SaveFrames.storageStart)
    let key = StorageKey(table: try frame.u8(at: 4), of: packed)
    // The char-server writes no other table.
    guard (1...3).contains(key.table) else { return .pass }
    state.sessions.update(player.account) { $0.noteSave(of: key) }
    guard let session = state.sessions[player.account] else { preconditionFailure("`open` made the session") }
    let old = session.state.storages[key]
    guard old != packed || holdRule != nil else { return .pass }
    let isKept = old != nil || (session.state.storages.count < CharacterState.storageLimit && !state.sessions.isFull)
    let passed = check(
      packed, against: old, isUnknown: session.mayLackBaseline, barring: session.barred, for: player, isSent: false)
    if let rule = holdRule,
      !isKept
        || session.hold?.save.claimed.storages.count == CharacterState.storageLimit
          && session.hold?.save.claimed.storages[key] == nil
    {
      return holdFrame(for: player, by: rule)
    }
    let isHeld = hold(for: player, isWithheld: passed != packed) {
      ($0.claimed.storages[key], $0.passed.storages[key]) = (packed, passed)
    }
    guard isHeld else { return .noRoom }
    guard let passed else { return .withhold }
    if !isKept {
      state.counters.limitsHit += 1
    } else if passed != old {
      state.sessions.update(player.account) {
        $0.state.storages[key] = passed
        $0.unrecorded = .save
      }
    }
    return passed == packed ? .pass : .replace(SaveFrames.storage(passed, key, of: player))
  }

  /// Books the changes of a storage and returns what may pass of it; nil if its gains must be held and cannot be told apart.
  private mutating func check(
    _ packed: PackedStruct, against old: PackedStruct?, isUnknown: Bool, barring barred: Set<ItemKey>,
    for player: PlayerKey,
    isSent: Bool
  ) -> PackedStruct? {
    guard let new = ItemList(storage: packed, layout) else {
      state.counters.unknownLayout += 1
      return holdRule == nil ? packed : nil
    }
    let isHeldAlready = holdRule != nil
    if old == nil, isUnknown {
      state.counters.withoutBaseline += 1
    } else if !isHeldAlready {
      let (changes, negative) = new.changes(since: old)
      if let negative { reportImpossible("\(negative.amount) of item \(negative.key.id)", of: player) }
      book(changes, for: player, isSent: isSent)
    }
    guard holdRule != nil else { return packed }
    guard let before = ItemList(storage: old, layout) else { return nil }
    let kept = new.withoutGains(over: before, barring: barred).kept
    if isHeldAlready, let list = ItemList(storage: kept, layout) {
      book(list.changes(since: old).changes, for: player, isSent: isSent)
    }
    return kept
  }

  private mutating func saveVariables(of player: PlayerKey) throws(WireError) -> FirewallVerdict {
    // A map-server names the bank once at most. The frame needs room for a deletion in front of it.
    var banks = 0
    try VariableChange.forEach(in: frame.bytes) { if ValuableVariables.isBank($0) { banks += 1 } }
    guard banks == 0 || banks == 1 && frame.count <= VariableChange.frameLimit else { throw .invalid }
    var verdict = try saveBalances(of: player)
    guard verdict != .noRoom, var valuables = state.sessions[player.account]?.valuables else { return verdict }
    let isUnknown = state.sessions[player.account]?.mayLackBaseline == true
    var (entries, points, hasDeletion) = ([[UInt8]](), [ItemChange](), false)
    func read(_ passed: UnsafeRawBufferPointer) {
      // `saveBalances` has parsed or written it.
      try? VariableChange.forEach(in: passed) { change in
        if let gain = valuables.pointsGained(by: change, mayLackBaseline: isUnknown) { points.append(gain) }
        if let deletion = valuables.deletion(before: change) {
          entries.append(deletion)
          hasDeletion = true
        }
        entries.append(Array(change.entry))
      }
    }
    if case .replace(let bytes) = verdict { bytes.withUnsafeBytes(read) } else { read(frame.bytes) }
    let log = Array(entries.joined())
    if hasDeletion { verdict = .replace(VariableChange.frame(entries, for: player)) }
    state.sessions.update(player.account) {
      $0.valuables = valuables
      $0.noteSave(ofVariables: log)
    }
    book(points, for: player, isSent: false)
    return verdict
  }

  private mutating func saveBalances(of player: PlayerKey) throws(WireError) -> FirewallVerdict {
    let new = try Balances(changedBy: frame)
    guard !new.isEmpty, let session = state.sessions[player.account] else { return .pass }
    let old = session.state.balances
    let changed = Balances.Variable.allCases.compactMap { variable in
      new[variable].map { (variable: variable, value: $0) }
    }
    for (variable, value) in changed {
      if old[variable] == nil, session.mayLackBaseline {
        state.counters.withoutBaseline += 1
        // Cash points do not move between players, so no later gain depends on this loss.
        guard variable == .bank else { continue }
        state.books.credit(Int64(Int32.max) - value, of: .zeny, .unknown, to: origin.host, at: now.monotonic)
      } else {
        book(value - (old[variable] ?? 0), of: variable.asset, for: player)
      }
    }
    var passed = new
    if holdRule != nil { for (variable, value) in changed { passed[variable] = old[variable].map { min($0, value) } } }
    let verdict: FirewallVerdict = passed == new ? .pass : .replace(try passed.frame(for: player, replacing: frame))
    let isHeld = hold(for: player, isWithheld: passed != new) {
      for (variable, value) in changed {
        ($0.claimed.balances[variable], $0.passed.balances[variable]) = (value, passed[variable])
      }
    }
    guard isHeld else { return .noRoom }
    state.sessions.update(player.account) {
      for (variable, _) in changed { $0.state.balances[variable] = passed[variable] }
      if $0.state.balances != old { $0.unrecorded = .save }
    }
    return verdict
  }

  private mutating func saveGuildStorage() throws(WireError) -> FirewallVerdict {
    let (account, guild) = (try frame.u32(at: 4), try frame.u32(at: 8))
    let packed = try frame.packed(from: SaveFrames.guildStorageStart)
    let old = state.guildStorages[guild]
    let player = state.sessions[account]?.player ?? old?.opener ?? PlayerKey(account: account, character: 0)
    state.counters.checked += 1
    holdRule = standingRule(for: player) ?? (origin.isTrusted ? nil : old?.hold?.rule)
    guard old?.content != packed || holdRule != nil else { return .pass }
    guard let passed = check(packed, against: old?.content, isUnknown: true, barring: [], for: player, isSent: true)
    else { return holdFrame(for: player, by: holdRule ?? .quarantine) }
    var storage = FirewallState.GuildStorage(content: passed, opener: player, usedAt: now.monotonic, hold: old?.hold)
    if let rule = holdRule, passed != packed || storage.hold != nil {
      guard storage.hold != nil || hasRoom() else { return .noRoom }
      var save = HeldSave(host: origin.host, rule: rule, player: player)
      (save.frame, save.passedStorage) = (PackedStruct(frame.bytes), passed)
      storage.hold = (state.writes.write(save, key: storage.hold?.key, of: origin.reign, into: &effects), rule)
    }
    state.keep(storage, of: guild)
    return passed == packed ? .pass : .replace(Array(frame.bytes.prefix(SaveFrames.guildStorageStart)) + passed.whole)
  }

  private mutating func sendMail() throws(WireError) -> FirewallVerdict {
    let (account, host) = (try frame.u32(at: 4), origin.host)
    let mail = Parcel(mail: try frame.packed(from: 0), at: 8)
    let (zeny, receiver, items) = (mail.zeny(layout), mail.receiver(layout), mail.items(layout).contents)
    guard zeny > 0 || mail.hasItems(layout) else { return .pass }
    if !layout.readsAttachedItems { state.counters.unknownLayout += 1 }
    let known = layout.readsAttachedItems ? items : []
    guard account == 0 else {
      return send(
        zeny: zeny, items: known, by: state.sessions[account]?.player ?? PlayerKey(account: account, character: 0))
    }
    let player = PlayerKey(account: 0, character: receiver)
    if let index = state.attachments[host]?.firstIndex(
      of: FirewallState.Attachment(character: receiver, zeny: zeny, items: known))
    {
      state.attachments[host]?.remove(at: index)
    } else if !origin.isTrusted, state.sessions.session(ofCharacter: receiver)?.host != host {
      // Honest event scripts do this too, so it is observed like a rate and never quarantines.
      let finding = FirewallFinding(
        host: host, rule: .scriptMail, response: min(.hold, settings.rateResponse), player: player,
        evidence: [
          "a script mailed \(zeny) zeny and \(known.count) item stacks to character \(receiver), which is not at this host"
        ])
      if state.books.respond(to: finding, from: origin, now: now, into: &effects) {
        return holdFrame(for: player, by: .scriptMail)
      }
    }
    guard send(zeny: zeny, items: known, by: player) == .refund, let rule = holdRule else { return .pass }
    return holdFrame(for: player, by: rule)
  }

  /// Value that leaves the host by mail or auction is a gain until the sender's loss is saved.
  private mutating func send(zeny: Int64, items: [ItemChange], by player: PlayerKey) -> FirewallVerdict {
    state.counters.checked += 1
    holdRule = standingRule(for: player)
    guard holdRule == nil else { return .refund }
    if let negative = items.first(where: { $0.amount < 0 }) {
      reportImpossible("\(negative.amount) of item \(negative.key.id) in a mail or auction", of: player)
    }
    state.books[origin.host].refundable = state.books[origin.host].refundable.saturating(plus: zeny)
    book(zeny, of: .zeny, for: player)
    book(items.filter { $0.amount > 0 }, for: player, isSent: true)
    return holdRule == nil ? .pass : .refund
  }
}
