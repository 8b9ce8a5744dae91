import RathenaProtocol
import Wire

/// What a refused message wanted, and which script sent it. All fields are the sender's untrusted bytes, and may be empty.
package struct RefusedCall: Hashable, Sendable {
  private static let textLimit: Int = 100
  private static let tab: UInt8 = UInt8(ascii: "\t")

  /// A script command, a typed command, or else the name of the topic.
  package private(set) var command: [UInt8] = []
  package private(set) var target: [UInt8] = []
  package private(set) var npc: [UInt8] = []
  /// The NPC's file, and after a colon its first line.
  package private(set) var place: [UInt8] = []

  init() {}

  /// - Parameters:
  ///   - message: as its sender wrote it, with the NPC and its place in `name`.
  ///   - part: what was refused, if that is not the whole message.
  init(_ message: RelayMessage, part: MissedCall? = nil) {
    let call: MissedCall = part ?? RefusedCall.call(in: message)
    let origin: [ArraySlice<UInt8>] = message.name.split(separator: RefusedCall.tab, omittingEmptySubsequences: false)
    func cut(_ bytes: some Sequence<UInt8>) -> [UInt8] { Array(bytes.prefix(RefusedCall.textLimit)) }
    (command, target, npc) = (cut(call.command), cut(call.target), cut(call.npc))
    if origin.count == 2 { (npc, place) = (cut(origin[0]), cut(origin[1])) }
  }

  private static func call(in message: RelayMessage) -> MissedCall {
    let topic: RelayTopic? = RelayTopic(rawValue: message.topic)
    var call: MissedCall?
    switch topic {
    case .call, .trustedCall, .playerCall: call = scriptCall(message.body)
    case .startUpCalls, .trustedStartUpCalls:
      call = (try? RecordFields(bytes: message.body))?.lists[1]?.first.flatMap(scriptCall)
    case .variable, .initialVariable: call = assignment(to: message.target)
    case .scriptMove: call = MissedCall("attachrid or addrid".utf8, target: [])
    case .gmCommand, .scriptCommand:
      // The arguments may be private.
      call = message.typedText.map { MissedCall($0.prefix { $0 != UInt8(ascii: " ") }, target: []) }
    default: break
    }
    return call ?? MissedCall((topic.map { "\($0)" } ?? "topic \(message.topic)").utf8, target: [])
  }

  /// Also for a call whose arguments `ScriptCall` does not accept.
  private static func scriptCall(_ bytes: [UInt8]) -> MissedCall? {
    guard let fields = try? RecordFields(bytes: bytes), !fields.text(1).isEmpty else { return nil }
    return MissedCall(fields.text(1), npc: fields.text(2), target: (try? ScriptCall(bytes))?.arguments.first ?? [])
  }

  /// All elements of an array are one target.
  private static func assignment(to key: [UInt8]) -> MissedCall {
    let parts: [ArraySlice<UInt8>] = key.split(separator: tab, maxSplits: 1)
    let isOwned: Bool = key.first == UInt8(ascii: ".") && parts.count == 2
    let name: ArraySlice<UInt8> = (isOwned ? parts[1] : key[...]).prefix { $0 != UInt8(ascii: "[") }
    return MissedCall("set".utf8, target: Array(name) + (isOwned ? " of ".utf8 + parts[0].dropFirst(2) : []))
  }
}

extension RelayMessage {
  /// Of a message with an `@` command.
  var typedText: [UInt8]? {
    body.withUnsafeBytes { body in
      var reader = Reader(body)
      return (try? reader.take(Int(try reader.u16()))).map { [UInt8]($0) }
    }
  }
}
