/// Collects, file by file, how the map-server's sources use the added fields.
struct FieldUses {
  struct Evidence {
    /// Each with a function that shows it.
    var senses: [NumberSense: String] = [:]
    var writers: Set<String> = []
    /// The writers that do more than empty it, and the functions that may change what it points to.
    var fillers: Set<String> = []
    var isWrittenForLogin: Bool = false
    /// Those of the timers whose ids it gets. An empty name stands for a lambda or a variable.
    var timerFunctions: Set<String> = []
    /// The fields on which a function relies to follow this pointer, without a test of the pointer itself.
    var guards: Set<Int> = []
  }

  /// What all calls of `add_timer` with one function have in common.
  struct TimerStarts {
    /// Some call names a player.
    var isForPlayer: Bool = false
    var isNeverStored: Bool = true
    /// Each call names its unit by an id, and passes nothing that only this process understands.
    var isPortable: Bool = true
    /// The functions that start it, except for a login.
    var starters: Set<String> = []
  }

  /// These run at every entry.
  static let entryFunctions: Set<String> = [
    "clif_parse_WantToConnection", "pc_setnewpc", "pc_authok", "pc_reg_received", "intif_parse_StorageReceived",
    "pc_scdata_received", "status_calc_pc_sub",
  ]
  /// These follow the moment at which an entering player gets the fields.
  private static let lateFunctions: Set<String> = ["intif_parse_StorageReceived", "pc_scdata_received"]
  private static let loginConditions: [String] = ["connect_new", "SCO_FIRST"]
  private static let mapFunction: String = "clif_parse_LoadEndAck"
  private static let changes: Set<String> = ["=", "+=", "-=", "*=", "/=", "%=", "|=", "&=", "^=", "++", "--"]
  private static let insertions: Set<String> = [
    "push_back", "push_front", "emplace_back", "emplace", "insert", "insert_or_assign",
  ]
  private static let harmlessMethods: Set<String> = [
    "size", "empty", "find", "count", "begin", "end", "get", "clear", "reset", "c_str",
  ]

  private(set) var evidence: [Evidence]
  /// By the timer's function.
  private(set) var timerStarts: [String: TimerStarts] = [:]
  /// The timer functions that name a player's added field.
  private(set) var timersWithFields: Set<String> = []
  /// Each of these sets has rAthena's own functions, and those that they call directly.
  private(set) var ofEntry: Set<String> = FieldUses.entryFunctions
  private(set) var ofLateLogin: Set<String> = FieldUses.lateFunctions
  private(set) var ofEachMap: Set<String> = [FieldUses.mapFunction]
  private let fields: [AddedField]
  private let fieldsByName: [String: [Int]]

  init(of fields: [AddedField]) {
    (self.fields, evidence) = (fields, fields.map { _ in Evidence() })
    fieldsByName = Dictionary(grouping: fields.indices) { fields[$0].member.name }
  }

  mutating func read(_ file: [UInt8]) {
    guard (["add_timer"] + FieldUses.entryFunctions + fieldsByName.keys).contains(where: file.contains(text:)) else {
      return
    }
    let source: SourceTokens = PlainCode.tokens(of: file)
    for function in source.functions {
      let isOfEntry: Bool = FieldUses.entryFunctions.contains(function.name) || function.name == FieldUses.mapFunction
      let isOfInterest: (Int) -> Bool = { [fieldsByName] in
        fieldsByName[source[$0]] != nil || source[$0].hasPrefix("add_timer")
      }
      guard isOfEntry || function.body.contains(where: isOfInterest) else { continue }
      let code = FunctionCode(function, in: source)
      if isOfEntry { noteCalls(of: code) }
      read(code)
    }
  }

  private mutating func noteCalls(of code: FunctionCode) {
    for index in code.body where code.source[index].isIdentifier && code.source[index + 1] == "(" {
      let callee: String = code.source[index]
      let isLate: Bool =
        FieldUses.lateFunctions.contains(code.name) || code.isGuarded(index, by: FieldUses.loginConditions)
      if isLate, callee != FieldUses.mapFunction { ofLateLogin.insert(callee) }
      if code.name != FieldUses.mapFunction || isLate { ofEntry.insert(callee) } else { ofEachMap.insert(callee) }
    }
  }

  private mutating func read(_ code: FunctionCode) {
    let source: SourceTokens = code.source
    let named: (Int) -> [Int] = { [fields, fieldsByName] index in
      fieldsByName[source[index]]?.filter { code.names(fields[$0].steps[...], of: fields[$0].owner, at: index) } ?? []
    }
    let reader = ExpressionReader(code: code) { named($0).first }
    var (conditions, tested, guards): (Set<Int>, Set<Int>, [Int: Set<Int>]) = ([], [], [:])
    for index in code.body {
      if ["add_timer", "add_timer_interval"].contains(source[index]) { noteTimer(at: index, reader) }
      for field in named(index) {
        let access: Range<Int> = code.access(at: index)
        if code.isTimer, fields[field].owner == .player { timersWithFields.insert(code.name) }
        note(field, at: access, reader)
        if fields[field].form == .plain {
          if code.isInCondition(index) { conditions.insert(field) }
        } else if source[index + 1] == "->" || source[index + 1] == "[" {
          guards[field, default: []].formUnion(conditions.union((index + 1..<access.upperBound).flatMap(named)))
        } else {
          tested.insert(field)
        }
      }
    }
    for (pointer, others) in guards where !tested.contains(pointer) { evidence[pointer].guards.formUnion(others) }
  }

  private mutating func note(_ field: Int, at access: Range<Int>, _ reader: ExpressionReader) {
    let (code, source): (FunctionCode, SourceTokens) = (reader.code, reader.code.source)
    let next: String = source[access.upperBound]
    var value: Range<Int>?
    if next == "=" { value = source.expression(from: access.upperBound + 1) }
    if next == ".", FieldUses.insertions.contains(source[access.upperBound + 1]) {
      value = source.items(at: access.upperBound + 2).last
    }
    let isCounted: Bool = [next, source[access.lowerBound - 1]].contains { $0 == "++" || $0 == "--" }
    let senses: Set<NumberSense> =
      value.map { reader.senses(of: $0) } ?? reader.senses(around: access).union([isCounted ? .plain : .unknown])
    for sense in senses where evidence[field].senses[sense] == nil { evidence[field].senses[sense] = code.name }
    let isEmptied: Bool = value.map { senses.isEmpty || source.text($0) == "INVALID_TIMER" } ?? false
    guard value != nil || isChanged(access, isPlain: fields[field].form == .plain, code) else { return }
    evidence[field].writers.insert(code.name)
    if !isEmptied { evidence[field].fillers.insert(code.name) }
    if code.isGuarded(access.lowerBound, by: FieldUses.loginConditions) { evidence[field].isWrittenForLogin = true }
    guard let value, senses.contains(.timer) else { return }
    let direct: [Range<Int>] =
      value.count == 1 ? source.assignments(to: source[value.lowerBound], in: code.body) ?? [] : [value]
    for index in direct.joined() where source[index].hasPrefix("add_timer") {
      evidence[field].timerFunctions.insert(FieldUses.timerFunction(at: index, in: source))
    }
  }

  private func isChanged(_ access: Range<Int>, isPlain: Bool, _ code: FunctionCode) -> Bool {
    let source: SourceTokens = code.source
    var end: Int = access.upperBound
    while source[end] == "." || source[end] == "->" { end = code.access(at: end + 1).upperBound }
    if FieldUses.changes.contains(source[end]) || ["++", "--"].contains(source[access.lowerBound - 1]) { return true }
    if source[end] == "(" { return !FieldUses.harmlessMethods.contains(source[end - 1]) }
    guard let call = code.call(taking: access) else { return !isPlain && source[access.lowerBound - 1] == "=" }
    return isPlain
      ? call.position == 0 && call.name == "memset" : !["if", "while", "aFree", "free"].contains(call.name)
  }

  private static func timerFunction(at call: Int, in source: SourceTokens) -> String {
    let words: [String] = source.items(at: call + 1).dropFirst().first?.map { source[$0] }.filter { $0 != "&" } ?? []
    return words.count == 1 && words[0].isIdentifier ? words[0] : ""
  }

  private mutating func noteTimer(at call: Int, _ reader: ExpressionReader) {
    let (code, source): (FunctionCode, SourceTokens) = (reader.code, reader.code.source)
    let arguments: [Range<Int>] = source.items(at: call + 1)
    guard arguments.count >= 4 else { return }
    let (id, data): (Range<Int>, Range<Int>) = (reader.bare(arguments[2]), arguments[3])
    let namesUnit: Bool = !id.isEmpty && ["id", "account_id", "char_id", "rid"].contains(source[id.upperBound - 1])
    let passesPointer: Bool = data.contains { index in
      let isWhole: Bool = !code.isMember(index) && !["->", ".", "["].contains(source[index + 1])
      return ["new", "aStrdup", "aMalloc", "aCalloc", "get", "c_str", "reinterpret_cast"].contains(source[index])
        || source[index] == "&" && (index == data.lowerBound || source[index - 1] == ")")
        || isWhole && (source[index] == "sd" || code.declaration(at: index)?.type.last == "*")
        || reader.field(index).map { fields[$0].form != .plain } == true
    }
    let function: String = FieldUses.timerFunction(at: call, in: source)
    var starts: TimerStarts = timerStarts[function] ?? TimerStarts()
    if namesUnit, source[id.upperBound - 1] == "rid" || code.isOwner(.player, at: id.lowerBound) {
      starts.isForPlayer = true
    }
    if ![";", "{", "}", ")", "else"].contains(source[call - 1]) { starts.isNeverStored = false }
    if !namesUnit || passesPointer || function.isEmpty || reader.senses(of: data).contains(where: \.isSpecial) {
      starts.isPortable = false
    }
    if !code.isGuarded(call, by: FieldUses.loginConditions) { starts.starters.insert(code.name) }
    timerStarts[function] = starts
  }
}
