import RathenaFirewall
import RathenaProtocol
import Wire

/// Judges the content of an authorised frame. Saves are corrected rather than refused, so that the player's progress is kept.
enum Corrections {
  private typealias Correction = (bytes: [UInt8], denial: Denial?)

  /// - Parameter stored: for a 2b01, the character as the char-server has it.
  static func all(_ judgement: Judgement, over stored: PackedStruct?) -> Policy.Verdict {
    let verdict = ofFields(of: judgement.frame, over: stored, judgement.dialect, judgement.policy.rules.saveLimits)
    switch verdict {
    case .pass: return ofRights(in: judgement.frame, over: stored, judgement).map { .passCorrected($0, $1) } ?? .pass
    case .passCorrected(let bytes, let denial):
      let more = bytes.asFrame(judgement.dialect.toCharServer) { ofRights(in: $0, over: stored, judgement) }
      return more?.map { .passCorrected($0, denial ?? $1) } ?? verdict
    default: return verdict
    }
  }

  static func ofFields(of frame: Frame, over stored: PackedStruct?, _ dialect: LinkDialect, _ limits: SaveLimits)
    -> Policy.Verdict
  {
    let check = FieldCheck(frame, dialect.fields)
    let denial: Denial?
    switch check.fault {
    case nil: denial = nil
    case .length: return .refuse(.malformed)
    case .number: denial = .badValue
    case .text: denial = .badText
    case .mapName: denial = .badMapName
    case .variable: denial = .badVariable
    case .negativeValue: denial = .negativeValue
    }
    if let denial, !SaveKind.isKept(frame.command) { return .refuse(.unauthorised(denial)) }
    guard var bytes = check.corrected else {
      // No refusal: a deploy may have removed a quest, and a script may have set the value.
      guard let limited = limits.corrected(frame, dialect.fields) else { return .pass }
      return .passCorrected(limited, nil)
    }
    for offset in check.emptiedMaps {
      // The name and its two coordinates.
      let point = Array(stored?.whole.dropFirst(offset - SaveFrame.statusOffset).prefix(LinkMapName.size + 4) ?? [])
      if FieldCheck.isMapName(point) { bytes.overwrite(at: offset) { $0.append(point) } }
    }
    let limited: [UInt8]?? = bytes.asFrame(dialect.toCharServer) { limits.corrected($0, dialect.fields) }
    if case .some(.some(let safe)) = limited { bytes = safe }
    return .passCorrected(bytes, denial)
  }

  private static func ofRights(in frame: Frame, over stored: PackedStruct?, _ judgement: Judgement) -> Correction? {
    switch frame.command {
    case Command.saveBonusScripts: ofBonusScripts(frame, judgement)
    case Command.saveCharacter: ofCharacter(frame, over: stored, judgement)
    case Command.itemAnnouncement: ofItemAnnouncement(frame)
    default: nil
    }
  }

  /// Every map-server crashes at an empty name. Type 2 names no source, and its receiver reads the name from a second
  /// field, which rAthena's own sender leaves uninitialised. The receiving extension checks the monster of type 1.
  private static func ofItemAnnouncement(_ frame: Frame) -> Correction? {
    guard frame.count >= 35, let type = try? frame.u8(at: 10) else { return nil }
    var bytes = [UInt8](frame.bytes.prefix(35))
    guard type == 2 || bytes[11] == 0 else { return nil }
    if bytes[11] == 0 { bytes.overwrite(at: 11) { $0.linkText("?", size: 24) } }
    let name = Array(bytes[11...])
    bytes += name
    bytes[10] = 2
    bytes.overwrite(at: 2) { $0.u16(59) }
    return (bytes, nil)
  }

  private static func ofBonusScripts(_ frame: Frame, _ judgement: Judgement) -> Correction? {
    let layout = judgement.dialect.bonusScript
    let stated = judgement.scene.backend.cache.list(like: frame).map { BonusScripts.texts(inList: $0, layout: layout) }
    let filtered = BonusScripts.filtered(frame, layout: layout) {
      BonusScripts.isPlain($0) || judgement.policy.rules.bonusScripts.contains($0) || stated?.contains($0) ?? false
    }
    guard let filtered else { return nil }
    return (filtered, Denial.bonusScript)
  }

  /// The char-server repeats what is saved, so a forged name or partner would later count as its own word.
  private static func ofCharacter(_ frame: Frame, over stored: PackedStruct?, _ judgement: Judgement) -> Correction? {
    guard let record = judgement.policy.accounts.record(of: judgement.subject), !record.name.isEmpty,
      let saved = Identity(frame, from: SaveFrame.statusOffset, judgement.dialect.character)
    else { return nil }
    let isMarriage = saved.partner == 0 || judgement.visitor(PlayerIDs(character: saved.partner)) != nil
    let partner = isMarriage ? saved.partner : record.partner
    let homunculus = stored.flatMap { ownHomunculus(in: frame, over: $0, of: record, judgement.dialect) }
    let party = stored.flatMap { ownParty(in: frame, over: $0, of: record.player, judgement) }
    let guild = ownGuild(in: saved, of: record.player, judgement)
    let isForged = saved.name != record.name || saved.partner != partner || homunculus != nil
    guard isForged || party != nil || guild != nil else { return nil }
    var bytes = [UInt8](frame.bytes)
    bytes.overwrite(at: SaveFrame.statusOffset + Identity.partnerOffset) { $0.u32(partner) }
    bytes.overwrite(at: SaveFrame.statusOffset + judgement.dialect.character.name) {
      $0.append(record.name)
      $0.zeros(24 - record.name.count)
    }
    if let homunculus { bytes.overwrite(at: homunculus.offset) { $0.u32(homunculus.id) } }
    if let party { bytes.overwrite(at: SaveFrame.statusOffset + judgement.dialect.character.party) { $0.u32(party) } }
    if let guild { bytes.overwrite(at: SaveFrame.statusOffset + judgement.dialect.character.guild) { $0.u32(guild) } }
    // An honest save can name a party from which the player has just been removed, or lack a guild just joined.
    return (bytes, isForged ? Denial.wrongIdentity : nil)
  }

  /// The char-server loads a party's members from their saves. It sends the new roster before it confirms a new member.
  /// Nil if the saved party may stay.
  private static func ownParty(in frame: Frame, over stored: PackedStruct, of player: PlayerKey, _ judgement: Judgement)
    -> UInt32?
  {
    func isMember(_ id: UInt32) -> Bool? {
      judgement.policy.rosters[Group(kind: .party, id: id)]?.has(character: player.character)
    }
    let offset = judgement.dialect.character.party
    let own: UInt32 = stored.integer(offset)
    guard let saved = try? frame.u32(at: SaveFrame.statusOffset + offset), saved != 0, saved != own,
      judgement.dialect.measured["mmo_charstatus"] == stored.size
    else { return nil }
    // The roster may have gone to the previous bridge.
    let isNewBridge = judgement.time &- judgement.scene.sessions.activeSince <= Judgement.visitGrace
    if isMember(saved) ?? isNewBridge { return nil }
    return isMember(own) == false ? 0 : own
  }

  /// Nil if the saved guild may stay.
  private static func ownGuild(in saved: Identity, of player: PlayerKey, _ judgement: Judgement) -> UInt32? {
    let policy = judgement.policy
    guard let own = policy.guildMemberships.guild(of: player.character, policy.rosters, at: judgement.time)
    else { return nil }
    return saved.groups.contains(Group(kind: .guild, id: own)) ? nil : own
  }

  /// The next map-server gives a character whichever homunculus it names. Nil if the saved one is its own.
  private static func ownHomunculus(
    in frame: Frame, over stored: PackedStruct, of record: AccountRecord, _ dialect: LinkDialect
  ) -> (offset: Int, id: UInt32)? {
    guard let offset = dialect.fields.homunculusOffset, let saved = try? frame.u32(at: SaveFrame.statusOffset + offset),
      saved != 0,
      !record.isInherited, !record.possessions.contains(Possession(.homunculus, saved))
    else { return nil }
    let own: UInt32 = stored.integer(offset)
    return saved == own ? nil : (SaveFrame.statusOffset + offset, own)
  }
}
