import RathenaProtocol
import Wire

/// Takes from a save what would crash or corrupt the map-server that loads it next, or make the database reject it.
package struct SaveLimits: Sendable {
  private struct Bound: Sendable {
    let field: String
    let least: Int
    let most: Int
  }

  /// From this flag on, an item has raised the skill, and the char-server stores the flag's excess as the level.
  private static let replacedSkill: Int = 10
  /// The char-server leaves out a temporary skill. For the flags 2 and 4 to 9, it would store
  /// a negative level. A plagiarised skill has such a flag, and comes back from the character's variables.
  private static let (temporarySkill, grantedSkill): (UInt8, UInt8) = (1, 3)

  /// For the operator's own hosts: corrects only the flags of skills.
  static let ofDatabase: SaveLimits = SaveLimits(lists: [])

  private var quests: Set<Int> = []
  private var achievements: Set<Int> = []
  private var skillLevels: [Int: Int] = [:]
  private var statuses: [Int: [Bound]] = [:]

  /// - Parameter lists: from `SaveFacts`. Quest ids; achievement ids; pairs of a skill (0 for all others) and its highest
  ///   level; and groups of a status, the number of one of its values, and both ends of that value's range.
  ///   An empty list limits nothing.
  package init(lists: [[Int]]) {
    guard lists.count >= 4 else { return }
    quests = Set(lists[0])
    achievements = Set(lists[1])
    let (levels, bounds) = (lists[2], lists[3])
    for index in stride(from: 0, to: levels.count - 1, by: 2) { skillLevels[levels[index]] = max(0, levels[index + 1]) }
    for index in stride(from: 0, to: bounds.count - 3, by: 4) {
      let bound = Bound(field: "val\(bounds[index + 1])", least: bounds[index + 2], most: bounds[index + 3])
      statuses[bounds[index], default: []].append(bound)
    }
  }

  /// Nil if the frame may stay as it is. Except for `ofDatabase`, it must have passed `FieldCheck`.
  func corrected(_ frame: Frame, _ layouts: FrameLayouts) -> [UInt8]? {
    guard !layouts.isOutdated, let row = layouts[frame.command], let record = row.record else { return nil }
    let start = row.head.size
    switch frame.command {
    case Command.saveCharacter: return withSafeSkills(frame, record, at: start, isCharacter: true)
    // A new and a saved homunculus.
    case 0x3090, 0x3092: return withSafeSkills(frame, record, at: start, isCharacter: false)
    case Command.saveQuests, Command.saveAchievements:
      let known = frame.command == Command.saveQuests ? quests : achievements
      guard !known.isEmpty, let key = record.key else { return nil }
      return filtered(frame, record, at: start, counter: nil) { known.contains(number(in: frame, at: $0 + key.offset)) }
    case Command.saveStatusChanges where !statuses.isEmpty:
      return filtered(frame, record, at: start, counter: start - 2) { isSafeStatus(frame, record, at: $0) }
    default: return nil
    }
  }

  private func isSafeStatus(_ frame: Frame, _ record: RecordLayout, at start: Int) -> Bool {
    guard let key = record.key, let type = try? frame.u16(at: start + key.offset), let bounds = statuses[Int(type)]
    else { return true }
    for bound in bounds {
      guard let field = record[bound.field] else { continue }
      let value = number(in: frame, at: start + field.offset)
      if value < bound.least || value > bound.most { return false }
    }
    return true
  }

  /// A map-server reads 32 bits, also of a wider field.
  private func number(in frame: Frame, at offset: Int) -> Int {
    let bits: UInt32 = (try? frame.u32(at: offset)) ?? 0
    return Int(Int32(bitPattern: bits))
  }

  /// - Parameter counter: the offset of the number of records, if the frame has one.
  private func filtered(_ frame: Frame, _ record: RecordLayout, at start: Int, counter: Int?, keeps: (Int) -> Bool)
    -> [UInt8]?
  {
    var count = (frame.count - start) / record.size
    if let counter, let stated = try? frame.u16(at: counter) { count = min(count, Int(stated)) }
    let kept: [Int] = stride(from: start, to: start + count * record.size, by: record.size).filter(keeps)
    guard kept.count < count else { return nil }
    var bytes = [UInt8](frame.bytes.prefix(start))
    for offset in kept { bytes.append(contentsOf: frame.bytes[offset..<(offset + record.size)]) }
    let length = UInt16(bytes.count)
    bytes.overwrite(at: 2) { $0.u16(length) }
    if let counter { bytes.overwrite(at: counter) { $0.u16(UInt16(kept.count)) } }
    return bytes
  }

  private func withSafeSkills(_ frame: Frame, _ record: RecordLayout, at start: Int, isCharacter: Bool) -> [UInt8]? {
    guard frame.count == start + record.size,
      let list = record[isCharacter ? "skill" : "hskill"], case .record(let skill) = list.content,
      let key = skill.key, key.size == 2, let level = skill["lv"], level.size == 1, let flag = skill["flag"]
    else { return nil }
    let (sent, general) = (frame.bytes, skillLevels[0] ?? 255)
    var bytes: [UInt8]?
    for slot in stride(from: start + list.offset, to: start + list.end, by: skill.size) {
      let id = sent.loadUnaligned(fromByteOffset: slot + key.offset, as: UInt16.self).littleEndian
      guard id != 0 else { continue }
      let most: Int = skillLevels[Int(id)] ?? general
      // The char-server hands its cached copy to the next map-server, so both levels matter.
      let isTooHigh = Int(sent[slot + level.offset]) > most
      let replaced = Int(sent[slot + flag.offset]) - SaveLimits.replacedSkill
      let wasTooHigh = isCharacter && replaced > most
      let kind = sent[slot + flag.offset]
      let isNegative =
        isCharacter && replaced < 0 && kind > SaveLimits.temporarySkill && kind != SaveLimits.grantedSkill
      guard isTooHigh || wasTooHigh || isNegative else { continue }
      if bytes == nil { bytes = [UInt8](sent) }
      if isTooHigh { bytes?[slot + level.offset] = UInt8(most) }
      if isNegative { bytes?[slot + flag.offset] = SaveLimits.temporarySkill }
      if wasTooHigh { bytes?[slot + flag.offset] = UInt8(most + SaveLimits.replacedSkill) }
    }
    return bytes
  }
}
