import RathenaProtocol
import ScriptPermits
import Wire

/// Decides what becomes of a volunteer's write to a shared value.
struct VariableRights {
  enum Verdict {
    case share
    /// Every map-server computes this value itself, so only the writer gets it.
    case keepLocal
    /// Honest map-servers offer all that they have at a start or reload, and may not know that their lead has ended.
    case ignore
    case refuse
  }

  let gate: ScriptGate
  let shard: ShardID
  let isLeader: Bool
  let time: UInt64

  func verdict(on message: RelayMessage, stored: SharedVariable?, hasGM: () -> Bool) -> Verdict {
    let key = message.target
    if gate.allows(at: time, { $0.allows(.write, key: key, on: shard) }) { return .share }
    // The leader forgets old deletions.
    if message.body.isEmpty { return isLeader && stored?.isDeletion == true ? .share : .ignore }
    let head = key.prefix { $0 != UInt8(ascii: "\t") }
    switch String(decoding: head, as: UTF8.self) {
    case "home": return isLeader ? .share : .ignore
    // The shard that has the clock passes it on.
    case "clock": return isLeader || stored?.writer == shard ? .share : .ignore
    case "start-up":
      return gate.allows(at: time) { $0.allows(.own, key.dropFirst(head.count + 1), on: shard) } ? .share : .ignore
    case "sale": return isLeader || hasGM() ? .share : .ignore
    case "war": return hasGM() ? .share : .refuse
    case "export": return gate.isForeign(key.dropFirst(head.count + 1), to: shard, at: time) ? .refuse : .share
    default: break
    }
    if head.starts(with: ".n".utf8), gate.allows(at: time, { $0.allows(.own, head.dropFirst(2), on: shard) }) {
      return .share
    }
    if gate.allows(at: time, { $0.allows(.initialise, key: key, on: shard) }) {
      // A volunteer's copy of `mapreg` is outdated, so it would count from another value than class 0.
      return PermanentVariable.isPermanent(key) ? .ignore : .keepLocal
    }
    let offer = SharedVariable(message, version: 0, writer: shard)
    return offer.initialScripts != nil || offer.isDeletion ? .ignore : .refuse
  }
}

// The fields of `SharedValue` in `extension/mesh/pure/variables/shared_values.hpp`.
extension SharedVariable {
  /// The extension's checksums are odd.
  private static let unknownScripts: UInt64 = 2

  var isDeletion: Bool { (try? RecordFields(bytes: value))?.text(1).isEmpty == true }

  /// For a value from start-up, the checksum of its writer's scripts.
  var initialScripts: UInt64? { (try? RecordFields(bytes: value))?.numbers[2].flatMap { $0 == 0 ? nil : $0 } }

  /// What a new map-server of class 0 is told. A volunteer's value that only `OnInit` can set is marked as outdated, so
  /// the NPC's new host replaces it with its own.
  func message(checkedBy gate: ScriptGate, at time: UInt64) -> RelayMessage {
    var message = message
    guard trustClass > 0, key.first == UInt8(ascii: "."),
      !gate.allows(at: time, { $0.allows(.write, key: key, on: nil) }),
      var fields = try? RecordFields(bytes: value)
    else { return message }
    fields.numbers[2] = Self.unknownScripts
    if fields.encoded.count > RelayMessage.bodyLimit { fields = RecordFields(numbers: [2: Self.unknownScripts]) }
    message.body = fields.encoded
    return message
  }
}
