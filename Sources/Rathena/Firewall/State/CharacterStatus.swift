/// The fields of an `mmo_charstatus` that the firewall reads.
package struct CharacterStatus {
  private(set) var packed: PackedStruct
  private let layout: SaveLayout

  /// Nil if the layout is unknown.
  package init?(_ packed: PackedStruct?, _ layout: SaveLayout) {
    guard let packed, layout.readsStatus(ofSize: packed.size) else { return nil }
    self.packed = packed
    self.layout = layout
  }

  package var zeny: Int64 {
    get { Int64(packed.integer(layout.zeny, as: Int32.self)) }
    set { packed.set(layout.zeny, to: Int32(clamping: newValue)) }
  }
  package var baseLevel: Int64 { Int64(packed.integer(layout.baseLevel, as: UInt32.self)) }
  package var name: [UInt8] { Array(packed.field(layout.name, count: 24).prefix { $0 != 0 }) }
  var guild: UInt32 { packed.integer(layout.guild) }
  private var slot: UInt8 { packed.integer(max(0, layout.sex - 1)) }
  var jobLevel: Int64 { Int64(packed.integer(layout.jobLevel, as: UInt32.self)) }
  var job: Int64 { Int64(packed.integer(layout.job, as: Int16.self)) }
  var baseExperience: Int64 { experience(at: layout.baseExperience) }
  var jobExperience: Int64 { experience(at: layout.jobExperience) }

  /// The low half of the next unique id that this character issues.
  var itemCounter: UInt32? { layout.itemCounter(inStatusOfSize: packed.size).map { packed.integer($0) } }

  /// Capped so that sums cannot overflow.
  private func experience(at offset: Int) -> Int64 { Int64(min(packed.integer(offset, as: UInt64.self), 1 << 56)) }

  func hasLevels(of other: CharacterStatus) -> Bool {
    baseLevel == other.baseLevel && jobLevel == other.jobLevel && job == other.job
  }

  func hasProgress(of other: CharacterStatus) -> Bool {
    hasLevels(of: other) && baseExperience == other.baseExperience && jobExperience == other.jobExperience
  }

  /// A lower bound: without the experience tables, a new level counts only the experience earned in it.
  func experience(since old: CharacterStatus) -> Int64 {
    func gain(_ before: Int64, _ after: Int64, levels: Int64) -> Int64 {
      levels > 0 ? after : levels == 0 ? max(0, after - before) : 0
    }
    return gain(old.baseExperience, baseExperience, levels: baseLevel - old.baseLevel)
      + gain(old.jobExperience, jobExperience, levels: job == old.job ? jobLevel - old.jobLevel : 1)
  }

  /// Adds what `later` has over `earlier`. All three must have the same levels.
  mutating func addExperience(from earlier: CharacterStatus, to later: CharacterStatus) {
    assert(hasLevels(of: earlier) && hasLevels(of: later))
    packed.set(layout.baseExperience, to: baseExperience + max(0, later.baseExperience - earlier.baseExperience))
    packed.set(layout.jobExperience, to: jobExperience + max(0, later.jobExperience - earlier.jobExperience))
  }

  /// Takes what refers to other records (ids, family, party, guild, name, sex) and the unique id counter, which must never
  /// go back.
  mutating func takeIdentity(of other: CharacterStatus) {
    // A rename or a move that the player has made since stays used up.
    if let range = layout.allowances, name != other.name || slot != other.slot {
      packed.copy(range.lowerBound, count: range.count, from: other.packed)
    }
    packed.copy(0, count: 24, from: other.packed)
    packed.copy(layout.name, count: 24, from: other.packed)
    // The slot precedes the sex.
    packed.copy(max(0, layout.sex - 1), count: 2, from: other.packed)
    takeMemberships(of: other)
  }

  /// Takes health, position and memberships.
  mutating func takeSituation(of other: CharacterStatus) {
    // Hit points, spell points and their maxima.
    packed.copy(layout.hitPoints, count: 16, from: other.packed)
    packed.copy(layout.lastPoint, count: layout.savePoint - layout.lastPoint, from: other.packed)
    takeMemberships(of: other)
  }

  private mutating func takeMemberships(of other: CharacterStatus) {
    for offset in [layout.party, layout.guild] { packed.copy(offset, count: 4, from: other.packed) }
    if let offset = layout.itemCounter(inStatusOfSize: packed.size) {
      packed.set(offset, to: max(itemCounter ?? 0, other.itemCounter ?? 0))
    }
  }

  /// This save without its gains: the earlier character in this situation, with the lower of the two amounts of zeny.
  func withoutGains(over old: CharacterStatus) -> CharacterStatus {
    var reduced = old
    reduced.takeSituation(of: self)
    if zeny >= 0 { reduced.zeny = min(zeny, old.zeny) }
    return reduced
  }
}
