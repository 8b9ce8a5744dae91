import RathenaProtocol
import ScriptPermits
import Wire

/// Holds volunteers' calls and carried scripts to the permits of their shards.
struct ScriptGate {
  struct Objection {
    let reason: RelayRefusal
    let call: MissedCall?

    init(_ reason: RelayRefusal, _ call: MissedCall? = nil) { (self.reason, self.call) = (reason, call) }
  }

  /// Map-servers run the scripts of the earlier world until a deploy has reached them.
  private static let grace: UInt64 = Nanoseconds.seconds(300)
  private static let retiredLimit: Int = 8
  /// The commands that leave something on a map, and the argument that says how many.
  private static let creations: [String: Int?] = ["monster": 5, "areamonster": 7, "guardian": nil, "setwall": nil]

  private var table: PermitTable?
  private var retired: [(table: PermitTable, until: UInt64)] = []
  private(set) var budget: HostBudget = HostBudget(
    for: "monsters and walls on other shards", burst: 5_000, period: Nanoseconds.milliseconds(500))
  /// By account: the events of the timers that the player had at the last crossing.
  private var timers: [UInt32: Set<[UInt8]>] = [:]

  var hasPermits: Bool { table != nil }

  mutating func adopt(_ permits: PermitTable?, at time: UInt64) {
    retired = retired.filter { $0.until > time }.suffix(Self.retiredLimit - 1)
    if let table { retired.append((table, time &+ Self.grace)) }
    table = permits
  }

  /// Always true in a world without permits.
  func allows(at time: UInt64, _ test: (PermitTable) -> Bool) -> Bool {
    table.map(test) ?? true || retired.contains { time < $0.until && test($0.table) }
  }

  /// Whether the NPC has variables and is on another shard.
  func isForeign(_ npc: some Sequence<UInt8>, to shard: ShardID, at time: UInt64) -> Bool {
    table?.allows(.own, npc, on: nil) == true && !allows(at: time) { $0.allows(.own, npc, on: shard) }
  }

  mutating func playerLeft(account: UInt32) { timers[account] = nil }

  /// Returns what may pass of a message that the bridge has stamped.
  mutating func screen(_ message: RelayMessage, from reign: Reign, at time: UInt64, _ objections: inout [Objection])
    -> RelayMessage?
  {
    var message = message
    do {
      // Whatever its topic, a carried message can be repeated as a session.
      if message.route == .carry, hasPermits { try screenTimers(&message, from: reign.shard, at: time, &objections) }
      guard message.trustClass > 0, message.route != .reply else { return message }
      if message.route == .carry, hasPermits { try sign(&message, by: reign.host) }
      switch RelayTopic(rawValue: message.topic) {
      case .call: return admit(message.body, from: reign, at: time, &objections) ? message : nil
      case .startUpCalls:
        var calls = try RecordFields(bytes: message.body)
        calls.lists[1] = calls.lists[1]?.filter { admit($0, from: reign, at: time, &objections) }
        message.body = calls.encoded
      case .exportNpc:
        let npc = try RecordFields(bytes: message.body).text(1)
        if isForeign(npc, to: reign.shard, at: time), !allows(at: time, { $0.allows(.copy, npc, on: reign.shard) }) {
          objections.append(Objection(.notInScripts, MissedCall("getvariableofnpc".utf8, target: npc)))
          return nil
        }
      default: break
      }
      return message
    } catch {
      objections.append(Objection(.malformed))
      return nil
    }
  }

  /// Takes the scripts that class 0 must not continue out of a volunteer's `carry` message, and returns them.
  func removeScripts(from message: inout RelayMessage) -> [MissedCall] {
    guard let table, var carried = try? RecordFields(bytes: message.body) else { return [] }
    var (kept, removed) = (RecordFields(), [MissedCall]())
    for script in (try? carried.message(5).messages(1)) ?? [] {
      guard let call = try? ScriptCall(script.text(2)) else { continue }
      let events = try? ScriptStack.events(in: script, besides: call.npc)
      if table.allows(.resumeWithPlayer, call.npc, on: nil),
        events?.allSatisfy({ table.allows(.event, event: $0, on: nil) }) == true
      {
        kept.lists[1, default: []].append(script.encoded)
      } else {
        removed.append(MissedCall(call.command, npc: call.npc, target: Array("a class 0 host".utf8)))
      }
    }
    if carried.lists[5] != nil { carried.lists[5] = [kept.encoded] }
    message.body = carried.encoded
    return removed
  }

  /// Class 0 counts what the carried scripts and timers give against this host.
  private func sign(_ message: inout RelayMessage, by host: HostID) throws(WireError) {
    var carried = try RecordFields(bytes: message.body)
    (carried.numbers[10], carried.lists[10]) = (host.rawValue, nil)
    message.body = carried.encoded
    guard message.body.count <= RelayMessage.bodyLimit else { throw .tooLarge }
  }

  private mutating func screenTimers(
    _ message: inout RelayMessage, from shard: ShardID, at time: UInt64, _ objections: inout [Objection]
  ) throws(WireError) {
    var (carried, kept) = (try RecordFields(bytes: message.body), Set<[UInt8]>())
    try ScriptSession.keepTimers(in: &carried) { event in
      guard
        message.trustClass == 0 || timers[message.account]?.contains(event) == true
          || allows(at: time, { $0.allows(.timer, event: event, on: shard) })
      else {
        objections.append(Objection(.notInScripts, MissedCall("addtimer".utf8, target: event)))
        return false
      }
      kept.insert(event)
      return true
    }
    timers[message.account] = kept.isEmpty ? nil : kept
    if !objections.isEmpty { message.body = carried.encoded }
  }

  private mutating func admit(_ bytes: [UInt8], from reign: Reign, at time: UInt64, _ objections: inout [Objection])
    -> Bool
  {
    guard let call = try? ScriptCall(bytes) else {
      objections.append(Objection(.malformed))
      return false
    }
    let isPermitted = allows(at: time) { $0.allows(.call, call.command, [call.npc] + call.arguments, on: reign.shard) }
    if isPermitted, charge(call, to: reign.host, at: time) { return true }
    let missed = MissedCall(call.command, npc: call.npc, target: call.arguments.first ?? [])
    objections.append(Objection(isPermitted ? .overBudget : .notInScripts, missed))
    return false
  }

  private mutating func charge(_ call: ScriptCall, to host: HostID, at time: UInt64) -> Bool {
    guard let position = Self.creations[String(decoding: call.command, as: UTF8.self)] else { return true }
    let text = position.flatMap { call.arguments.dropFirst($0).first }.map { String(decoding: $0, as: UTF8.self) }
    guard let amount = UInt16(text ?? "1") else { return false }
    return budget.spend(UInt64(amount), for: host, at: time)
  }
}
