/// What happens to a field when its player or monster comes to another map-server.
package enum FieldTreatment: Equatable, Sendable {
  case keep, tick, unit, timer
  /// The entry sets it.
  case rebuilt
  case reset
  /// It is reset until the operator answers. With the reason.
  case undecided(String)

  var isCarried: Bool { [.keep, .tick, .unit, .timer].contains(self) }
}

/// Decides the treatment of each added field, from its uses and the operator's answers.
struct FieldTreatments {
  /// Names that suggest more than a plain number.
  private static let telltales: [String] = ["tid", "timer", "tick", "gid", "fd", "target", "target_id"]

  /// In the order of the fields.
  private(set) var all: [FieldTreatment] = []
  /// The functions whose timers travel with a player, each with whether a loaded map starts one.
  private(set) var timerFunctions: [String: Bool] = [:]
  private let fields: [AddedField]
  private let uses: FieldUses

  /// - Parameter answers: in the order of the fields.
  init(of fields: [AddedField], uses: FieldUses, answers: [FieldTreatment?]) {
    (self.fields, self.uses) = (fields, uses)
    all = fields.indices.map { answers[$0] ?? treatment(of: $0) }
    let held: Set<String> = Set(
      fields.indices.filter { all[$0] == .timer }.flatMap { uses.evidence[$0].timerFunctions })
    let unheld = uses.timerStarts.filter { $1.isNeverStored && $1.isForPlayer && uses.timersWithFields.contains($0) }
    for name in held.union(unheld.filter(\.value.isPortable).keys) {
      timerFunctions[name] = uses.timerStarts[name]?.starters.isDisjoint(with: uses.ofEachMap) == false
    }
    let lostTimers: Set<String> = Set(uses.evidence.flatMap(\.timerFunctions) + unheld.keys).subtracting(
      timerFunctions.keys)
    let lostPointers: [Int] = fields.indices.filter { fields[$0].form != .plain && all[$0] != .rebuilt }
    for index in fields.indices where answers[index] == nil && all[index].isCarried {
      if let function = uses.evidence[index].writers.intersection(lostTimers).min() {
        all[index] = .undecided("\(function) changes it, whose timer cannot be carried")
      } else if let pointer = lostPointers.first(where: { uses.evidence[$0].guards.contains(index) }) {
        all[index] = .undecided("the code may rely on it to follow \(fields[pointer].path), which is reset")
      }
    }
    // One shard would not help a monster, which never crosses.
    for index in fields.indices where fields[index].owner == .monster {
      if case .undecided = all[index] { all[index] = .reset }
    }
    resetIncompleteCollections()
  }

  /// Whether the fork's code for a login would overwrite the carried value.
  func isWrittenLate(_ index: Int) -> Bool {
    uses.evidence[index].isWrittenForLogin || !uses.evidence[index].writers.isDisjoint(with: uses.ofLateLogin)
  }

  /// No element may come back with some of its members empty.
  private mutating func resetIncompleteCollections() {
    for (field, treatment) in zip(fields, all) where !treatment.isCarried && field.collection != nil {
      for index in fields.indices
      where all[index].isCarried && fields[index].owner == field.owner && fields[index].collection == field.collection {
        all[index] = treatment == .rebuilt ? .undecided("\(field.path) beside it cannot be carried") : .reset
      }
    }
  }

  private func treatment(of index: Int) -> FieldTreatment {
    let (field, evidence): (AddedField, FieldUses.Evidence) = (fields[index], uses.evidence[index])
    let inPlay: String? = evidence.fillers.filter { !uses.ofEntry.contains($0) && !$0.hasPrefix("pc_bonus") }.min()
    switch field.form {
    case .unitPointer: return .reset
    case .opaque(let what): return inPlay.map { .undecided("it is \(what), and \($0) may change it") } ?? .rebuilt
    case .plain: break
    }
    let senses: [NumberSense: String] = senses(of: index)
    let found: [String] = senses.filter { $0.key.isSpecial || $0.key == .plain }.map { "\($0.text) in \($1)" }.sorted()
    guard let sense = senses.keys.first(where: \.isSpecial) else { return treatmentWithoutSigns(of: field, senses) }
    let isLocal: Bool = senses.keys.contains { if case .local = $0 { true } else { false } }
    if isLocal, inPlay == nil, !evidence.fillers.isEmpty { return .rebuilt }
    switch sense {
    case .tick where found.count == 1: return .tick
    case .unit where found.count == 1: return .unit
    case .timer where found.count == 1: return timerTreatment(of: field, evidence)
    default: return .undecided("it holds " + found.joined(separator: ", and "))
    }
  }

  private func treatmentWithoutSigns(of field: AddedField, _ senses: [NumberSense: String]) -> FieldTreatment {
    let name: String = field.member.name.map { $0.isUppercase ? "_" + $0.lowercased() : String($0) }.joined()
    let isSuspect: Bool =
      field.member.types.contains("t_tick") || FieldTreatments.telltales.contains { ("_" + name).hasSuffix("_" + $0) }
    guard isSuspect, senses[.plain] == nil, let function = senses[.unknown] else { return .keep }
    return .undecided("its name or type suggests a tick, a timer or an id, but \(function) does not show which")
  }

  private func timerTreatment(of field: AddedField, _ evidence: FieldUses.Evidence) -> FieldTreatment {
    if evidence.fillers.isEmpty { return .rebuilt }
    let isPortable: Bool = evidence.timerFunctions.allSatisfy { uses.timerStarts[$0]?.isPortable == true }
    guard field.owner == .player, field.collection == nil, !evidence.timerFunctions.isEmpty, isPortable else {
      let place: String = evidence.fillers.min() ?? ""
      return .undecided("\(place) stores a timer in it that needs more than a function's name, a player and a number")
    }
    return .timer
  }

  /// With the special ones of the fields from which it gets values.
  private func senses(of index: Int) -> [NumberSense: String] {
    var senses: [NumberSense: String] = uses.evidence[index].senses
    var (seen, waiting): (Set<Int>, [Int]) = ([index], [index])
    while let next = waiting.popLast() {
      for (sense, function) in uses.evidence[next].senses {
        if case .field(let other) = sense, seen.insert(other).inserted { waiting.append(other) }
        if sense.isSpecial, senses[sense] == nil { senses[sense] = function }
      }
    }
    return senses
  }
}
