import RathenaProtocol
import Wire

/// What a restore or release makes of a loaded character.
package struct CharacterEdit: Sendable {
  package private(set) var result: CharacterState
  /// What the operator should know about the result.
  package private(set) var notes: [String] = []
  private let present: CharacterState
  private var mails: [[UInt8]] = []

  /// The changed parts, then a final save, which also sets the character offline.
  var frames: [[UInt8]] {
    let player = result.player
    var frames = result.storages.sorted { $0.key < $1.key }.filter { present.storages[$0.key] != $0.value }.map {
      SaveFrames.storage($0.value, $0.key, of: player)
    }
    if let old = present.variables, let new = result.variables {
      frames += old.frames(to: new, for: player)
    } else if let balances {
      frames.append(balances)
    }
    return frames + mails + (result.status.map { [SaveFrames.status($0, of: player, isFinal: true)] } ?? [])
  }

  /// The 3004 of changed balances. Three variables always fit.
  private var balances: [UInt8]? {
    result.balances == present.balances ? nil : try? result.balances.frame(for: result.player)
  }

  private mutating func copyBalancesToVariables() {
    if let balances { result.variables?.append(Array(balances.dropFirst(VariableChange.headerSize))) }
  }

  /// Replaces the parts that `version` has.
  package init(restoring version: CharacterState, over present: CharacterState, _ layout: SaveLayout)
    throws(EditFailure)
  {
    self.present = present
    result = present
    try CharacterEdit.checkSizes(version, present)
    result.storages.merge(version.storages) { $1 }
    if version.status != nil {
      guard var status = CharacterStatus(version.status, layout), let current = CharacterStatus(present.status, layout)
      else { throw .unknownLayout }
      if status.guild != 0, status.guild != current.guild,
        let list = ItemList(storage: version.storages[.inventory], layout), list.withoutGuildBoundItems != list.packed
      {
        result.storages[.inventory] = list.withoutGuildBoundItems
        notes.append("guild-bound items are left out, because they went to the guild's storage when the character left")
      }
      status.takeIdentity(of: current)
      result.status = status.packed
    }
    for variable in Balances.Variable.allCases {
      result.balances[variable] = version.balances[variable] ?? present.balances[variable]
    }
    if version.variables != nil, present.variables != nil {
      result.variables = version.variables
      return
    }
    copyBalancesToVariables()
    let reason =
      version.variables == nil ? "this version has none" : "the login-server did not answer or there are too many"
    notes.append("script variables other than bank and cash points stay as they are, because \(reason)")
  }

  /// Adds what was withheld to the character as it is now.
  package init(releasing held: HeldSave, over present: CharacterState, wall: UInt64, _ layout: SaveLayout)
    throws(EditFailure)
  {
    self.present = present
    result = present
    try CharacterEdit.checkSizes(held.claimed, present)
    guard !held.needsOverwrite else { throw .needsOverwrite }
    let zeny = try addStatus(held, layout)
    var items: [ItemList.Stack] = []
    for (key, storage) in held.claimed.storages.sorted(by: { $0.key < $1.key }) {
      guard let claimed = ItemList(storage: storage, layout),
        let passed = ItemList(storage: held.passed.storages[key], layout),
        let current = ItemList(storage: present.storages[key], layout)
      else { throw .unknownLayout }
      if current.amounts == passed.amounts {
        result.storages[key] = storage
      } else if current.amounts != claimed.amounts {
        items += claimed.withoutGains(over: passed).gains
      }
    }
    var excess: Int64 = 0
    for variable in Balances.Variable.allCases {
      guard let claimed = held.claimed.balances[variable], let passed = held.passed.balances[variable] else { continue }
      let sum = (present.balances[variable] ?? 0) + claimed - passed
      let fitting = min(sum, Int64(Int32.max))
      result.balances[variable] = fitting
      if variable == .bank {
        excess = sum - fitting
      } else if fitting < sum {
        notes.append("\(variable.rawValue) is at its maximum")
      }
    }
    copyBalancesToVariables()
    mails = Parcel.mails(zeny: zeny + excess, items: items, to: present.player.character, wall: wall, layout)
    if zeny + excess > 0 { notes.append("\(zeny + excess) zeny did not fit and went by mail") }
    if !items.isEmpty { notes.append("the items went by mail, because their container has changed since") }
  }

  /// Returns the zeny that the character cannot carry.
  private mutating func addStatus(_ held: HeldSave, _ layout: SaveLayout) throws(EditFailure) -> Int64 {
    guard held.claimed.status != nil else { return 0 }
    guard let claimed = CharacterStatus(held.claimed.status, layout),
      let passed = CharacterStatus(held.passed.status, layout),
      let current = CharacterStatus(present.status, layout)
    else { throw .unknownLayout }
    var status = current
    if claimed.hasProgress(of: passed) {
      // Only zeny is worth the risk of undoing what the player has changed since.
    } else if current.hasProgress(of: passed) {
      status = claimed
      status.takeIdentity(of: current)
      status.takeSituation(of: current)
    } else if claimed.hasLevels(of: passed), current.hasLevels(of: passed) {
      status.addExperience(from: passed, to: claimed)
    } else {
      notes.append("experience and levels were not added, because the character has advanced since")
    }
    let sum = current.zeny + max(0, claimed.zeny - passed.zeny)
    status.zeny = sum
    result.status = status.packed
    return sum - status.zeny
  }

  private static func checkSizes(_ kept: CharacterState, _ present: CharacterState) throws(EditFailure) {
    guard kept.status == nil || kept.status?.size == present.status?.size,
      kept.storages.allSatisfy({ $0.value.size == present.storages[$0.key]?.size })
    else { throw .otherBuild }
  }
}

extension HeldSave {
  /// Part of it was withheld whole, so its gains are unknown.
  package var needsOverwrite: Bool {
    if frame != nil { return mail == nil && passedStorage == nil }
    return (claimed.status != nil && passed.status == nil)
      || claimed.storages.keys.contains { passed.storages[$0] == nil }
      || Balances.Variable.allCases.contains { claimed.balances[$0] != nil && passed.balances[$0] == nil }
  }

  /// What releases a held frame, or nil for the parts of a character. A guild storage may have changed since, so its
  /// withheld items go by mail to the character that saved it.
  package func releaseFrames(overwrites: Bool, wall: UInt64, _ layout: SaveLayout) throws(EditFailure) -> [[UInt8]]? {
    guard var frame else { return nil }
    if mail != nil {
      // The char-server deletes old mail.
      frame.set(8 + layout.mailTime, to: wall / Nanoseconds.seconds(1))
      return [frame.whole]
    }
    if overwrites { return [frame.whole] }
    guard let claimed = ItemList(storage: guildStorage, layout), let passed = ItemList(storage: passedStorage, layout),
      player.character != 0
    else { throw .needsOverwrite }
    return Parcel.mails(
      zeny: 0, items: claimed.withoutGains(over: passed).gains, to: player.character, wall: wall, layout)
  }
}
