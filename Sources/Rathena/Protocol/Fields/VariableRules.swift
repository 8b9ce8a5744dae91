import Wire

/// Which variables a volunteer may save. The next map-server assigns each one by its name, as a script would.
///
/// Names are not limited to letters, because `setd` builds them from any text, such as a player's name.
package struct VariableRules: Sendable {
  /// An assignment to one of these changes the character.
  package static let parameters: [String] = """
    StatusPoint BaseLevel SkillPoint TraitPoint Class Upper Zeny Sex Weight MaxWeight JobLevel BaseExp JobExp Karma \
    Manner NextBaseExp NextJobExp Hp MaxHp Sp MaxSp Ap MaxAp BaseJob BaseClass killerrid killedrid killedgid Sitting \
    CharMoves CharRename Font BankVault AchievementLevel
    """.split(separator: " ").map(String.init)
  package static let roulettePoints: [String] = ["RouletteBronze", "RouletteSilver", "RouletteGold"]
  /// With the zero.
  private static let nameLimit: Int = 33

  private enum Meaning {
    case parameter
    /// A parameter that rAthena keeps in a variable of exactly this name. It ignores the index when it loads one.
    case storedParameter, points
    /// An ordinary variable, which scripts may spell differently.
    case bank
  }

  /// By the length of the name.
  private var reserved: [[(name: [UInt8], meaning: Meaning)]] = Array(repeating: [], count: nameLimit)

  init(_ measured: [String: Int]) {
    let prefix = FieldProfile.parameterPrefix
    let groups: [([String], Meaning)] = [
      (["#BANKVAULT"], .bank), (["#CASHPOINTS", "#KAFRAPOINTS"], .points),
      (Self.roulettePoints + ["PC_DIE_COUNTER", "COOK_MASTERY"], .storedParameter), (Self.parameters, .parameter),
      (measured.keys.filter { $0.hasPrefix(prefix) }.map { String($0.dropFirst(prefix.count)) }, .parameter),
    ]
    for (names, meaning) in groups {
      for name in names.map({ Array($0.utf8) }) where name.count < Self.nameLimit {
        reserved[name.count].append((name, meaning))
      }
    }
  }

  /// A 3004 without the entries that are not allowed. Nil when all are.
  func filtered(_ frame: Frame) throws(WireError) -> [UInt8]? {
    guard frame.count <= VariableChange.frameLimit else { throw .tooLarge }
    var isValid = true
    try VariableChange.forEach(in: frame.bytes) { isValid = isValid && allows($0) }
    guard !isValid else { return nil }
    var kept: [[UInt8]] = []
    try VariableChange.forEach(in: frame.bytes) { if allows($0) { kept.append(Array($0.entry)) } }
    return VariableChange.frame(kept, for: PlayerKey(account: try frame.u32(at: 4), character: try frame.u32(at: 8)))
  }

  private func allows(_ change: VariableChange) -> Bool {
    let name = change.name.dropLast()
    guard let first = name.first, change.name.count <= Self.nameLimit, change.name.firstIndex(of: 0) == name.count,
      !".'$@".utf8.contains(first), (name.last == UInt8(ascii: "$")) == (change.number == nil)
    else { return false }
    guard let number = change.number else { return change.text.map { $0.last == 0 } ?? true }
    // A database may cut a name at a byte that is invalid in its character set, and ignores spaces at the end.
    var stem = name.prefix { $0 < 0x80 }
    while stem.last == UInt8(ascii: " ") { stem = stem.dropLast() }
    guard let match = reserved[stem.count].first(where: { $0.name.elementsEqual(stem) { $0 | 0x20 == $1 | 0x20 } })
    else { return true }
    // rAthena takes the low 32 bits, so a number beyond them would be money that the firewall does not see.
    let (isMoney, isExact) = ((0...0x7fff_ffff).contains(number), change.index == 0 && match.name.elementsEqual(name))
    return switch match.meaning {
    case .parameter: false
    case .storedParameter: isExact
    case .points: isExact && isMoney
    case .bank: stem.count == name.count && isMoney
    }
  }
}
