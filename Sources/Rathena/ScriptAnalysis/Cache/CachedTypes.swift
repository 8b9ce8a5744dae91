import Wire
import WorldData

// How `AnalysisCache` encodes the results of the parsers. A new property of these types needs two lines here.

extension ScriptFile: Cacheable {
  static func restored(from reader: inout CacheReader) throws -> ScriptFile {
    try ScriptFile(definitions: reader.next(), stop: reader.nextOptional(), hasByteOrderMark: reader.next())
  }

  func save(to writer: inout CacheWriter) {
    writer.add(definitions)
    writer.addOptional(stop)
    writer.add(hasByteOrderMark)
  }
}

extension ScriptFile.Stop: Cacheable {
  static func restored(from reader: inout CacheReader) throws -> ScriptFile.Stop {
    try ScriptFile.Stop(line: reader.next(), reason: reader.next())
  }

  func save(to writer: inout CacheWriter) {
    writer.add(line)
    writer.add(reason)
  }
}

extension ScriptFile.Definition: Cacheable {
  static func restored(from reader: inout CacheReader) throws -> ScriptFile.Definition {
    let fields: [String] = try reader.next()
    guard fields.count >= 3 else { throw WireError.invalid }
    return try ScriptFile.Definition(fields: fields, line: reader.next(), body: reader.nextOptional())
  }

  func save(to writer: inout CacheWriter) {
    writer.add(fields)
    writer.add(line)
    writer.addOptional(body)
  }
}

extension DatabaseScripts.Script: Cacheable {
  static func restored(from reader: inout CacheReader) throws -> DatabaseScripts.Script {
    let text = [UInt8](try reader.nextBytes())
    return try DatabaseScripts.Script(text: text, body: reader.next())
  }

  func save(to writer: inout CacheWriter) {
    writer.addBytes(text)
    writer.add(body)
  }
}

extension YAMLOutline.Entry: Cacheable {
  static func restored(from reader: inout CacheReader) throws -> YAMLOutline.Entry {
    try YAMLOutline.Entry(path: reader.next(), value: reader.next(), line: reader.next())
  }

  func save(to writer: inout CacheWriter) {
    writer.add(path)
    writer.add(value)
    writer.add(line)
  }
}

extension ScriptBody: Cacheable {
  static func restored(from reader: inout CacheReader) throws -> ScriptBody {
    var body = try ScriptBody(file: reader.next())
    body.uses = try reader.next()
    body.calls = try reader.next()
    body.flow = try reader.next()
    body.accesses = try reader.next()
    body.assignments = try reader.next()
    body.subroutineArguments = try reader.next()
    body.eventLabels = try reader.next()
    body.hasTimer = try reader.next()
    body.startsItself = try reader.next()
    body.afterSleeps = try reader.next()
    body.callSites = try CallSite.decode(reader.nextBytes())
    for _ in 0..<(try reader.nextCount()) {
      let label: String = try reader.next()
      let line: Int = try reader.next()
      body.playerEvents.append((label, line))
    }
    return body
  }

  func save(to writer: inout CacheWriter) {
    writer.add(file)
    writer.add(uses)
    writer.add(calls)
    writer.add(flow)
    writer.add(accesses)
    writer.add(assignments)
    writer.add(subroutineArguments)
    writer.add(eventLabels)
    writer.add(hasTimer)
    writer.add(startsItself)
    writer.add(afterSleeps)
    writer.addBytes(CallSite.encode(callSites))
    writer.addNumber(playerEvents.count)
    for (label, line) in playerEvents {
      writer.add(label)
      writer.add(line)
    }
  }
}

extension ScriptBody.Trigger: Cacheable {}
extension ScriptCommands.Role: Cacheable {}
extension ShardNeed: Cacheable {}

extension ScriptBody.Use: Cacheable {
  static func restored(from reader: inout CacheReader) throws -> ScriptBody.Use {
    try ScriptBody.Use(
      command: reader.next(), role: reader.next(), operand: reader.next(),
      line: reader.next(), trigger: reader.next(), position: reader.next(), need: reader.next())
  }

  func save(to writer: inout CacheWriter) {
    writer.add(command)
    writer.add(role)
    writer.add(operand)
    writer.add(line)
    writer.add(trigger)
    writer.add(position)
    writer.add(need)
  }
}

extension ScriptBody.Call: Cacheable {
  static func restored(from reader: inout CacheReader) throws -> ScriptBody.Call {
    try ScriptBody.Call(
      function: reader.next(), arguments: reader.next(), line: reader.next(),
      trigger: reader.next(), position: reader.next())
  }

  func save(to writer: inout CacheWriter) {
    writer.add(function)
    writer.add(arguments)
    writer.add(line)
    writer.add(trigger)
    writer.add(position)
  }
}

extension ScriptBody.Access: Cacheable {
  static func restored(from reader: inout CacheReader) throws -> ScriptBody.Access {
    try ScriptBody.Access(variable: reader.next(), isWrite: reader.next(), trigger: reader.next())
  }

  func save(to writer: inout CacheWriter) {
    writer.add(variable)
    writer.add(isWrite)
    writer.add(trigger)
  }
}

extension ScriptFlow: Cacheable {
  static func restored(from reader: inout CacheReader) throws -> ScriptFlow {
    try ScriptFlow(steps: reader.next(), spans: reader.next(), results: reader.next(), writesArguments: reader.next())
  }

  func save(to writer: inout CacheWriter) {
    writer.add(steps)
    writer.add(spans)
    writer.add(results)
    writer.add(writesArguments)
  }
}

extension ScriptFlow.Step: Cacheable {
  static func restored(from reader: inout CacheReader) throws -> ScriptFlow.Step {
    try ScriptFlow.Step(
      position: reader.next(), line: reader.next(), action: reader.next(), rest: reader.next(), isInLoop: reader.next())
  }

  func save(to writer: inout CacheWriter) {
    writer.add(position)
    writer.add(line)
    writer.add(action)
    writer.add(rest)
    writer.add(isInLoop)
  }
}

extension ScriptFlow.Target: Cacheable {
  static func restored(from reader: inout CacheReader) throws -> ScriptFlow.Target {
    try ScriptFlow.Target(name: reader.next(), npc: reader.nextOptional())
  }

  func save(to writer: inout CacheWriter) {
    writer.add(name)
    writer.addOptional(npc)
  }
}

extension ScriptFlow.Action: Cacheable {
  static func restored(from reader: inout CacheReader) throws -> ScriptFlow.Action {
    switch try reader.nextNumber() {
    case 0: return try .command(reader.next(), reader.next())
    case 1: return try .write(reader.next())
    case 2: return try .call(reader.next(), reader.next(), references: reader.next())
    case 3: return try .jump(reader.next(), references: reader.next())
    case 4:
      guard let rule = TrustRule(rawValue: try reader.nextNumber()) else { throw WireError.invalid }
      return try .trust(rule, reader.next(), reader.next())
    default: throw WireError.invalid
    }
  }

  func save(to writer: inout CacheWriter) {
    switch self {
    case .command(let name, let arguments):
      writer.addNumber(0)
      writer.add(name)
      writer.add(arguments)
    case .write(let target):
      writer.addNumber(1)
      writer.add(target)
    case .call(let function, let arguments, let references):
      writer.addNumber(2)
      writer.add(function)
      writer.add(arguments)
      writer.add(references)
    case .jump(let label, let references):
      writer.addNumber(3)
      writer.add(label)
      writer.add(references)
    case .trust(let rule, let command, let operand):
      writer.addNumber(4)
      writer.addNumber(rule.rawValue)
      writer.add(command)
      writer.add(operand)
    }
  }
}

extension Expression: Cacheable {
  static func restored(from reader: inout CacheReader) throws -> Expression {
    switch try reader.nextNumber() {
    case 0: return try .text(reader.next())
    case 1: return .number
    case 2: return .unknown
    case 3: return .local
    case 4: return .mapOfOther
    case 5: return try .variable(reader.next())
    case 6: return try .npcInfo(reader.next())
    case 7: return try .argument(reader.next(), label: reader.next())
    case 8: return try .result(of: reader.next())
    case 9: return try .joined(reader.next())
    case 10: return try .oneOf(reader.next())
    case 11: return try .function(reader.next(), reader.next())
    default: throw WireError.invalid
    }
  }

  func save(to writer: inout CacheWriter) {
    switch self {
    case .text(let text):
      writer.addNumber(0)
      writer.add(text)
    case .number: writer.addNumber(1)
    case .unknown: writer.addNumber(2)
    case .local: writer.addNumber(3)
    case .mapOfOther: writer.addNumber(4)
    case .variable(let name):
      writer.addNumber(5)
      writer.add(name)
    case .npcInfo(let part):
      writer.addNumber(6)
      writer.add(part)
    case .argument(let index, let label):
      writer.addNumber(7)
      writer.add(index)
      writer.add(label)
    case .result(let name):
      writer.addNumber(8)
      writer.add(name)
    case .joined(let parts):
      writer.addNumber(9)
      writer.add(parts)
    case .oneOf(let choices):
      writer.addNumber(10)
      writer.add(choices)
    case .function(let name, let arguments):
      writer.addNumber(11)
      writer.add(name)
      writer.add(arguments)
    }
  }
}
