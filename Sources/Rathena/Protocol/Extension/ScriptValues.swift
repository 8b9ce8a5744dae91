package import Wire

/// A forwarded script command, as `extension/mesh/pure/commands/call.hpp` encodes it.
package struct ScriptCall {
  private static let argumentLimit: Int = 256
  /// The extension accepts no longer text from a volunteer.
  private static let textLimit: Int = 500

  package let command: [UInt8]
  package let npc: [UInt8]
  /// Numbers are in decimal. An array or the id of an NPC is a NUL, which no script can spell.
  package let arguments: [[UInt8]]

  package init(_ bytes: [UInt8]) throws(WireError) {
    let fields = try RecordFields(bytes: bytes)
    (command, npc) = (fields.text(1), fields.text(2))
    arguments = try fields.messages(3).map { argument throws(WireError) in
      let (kind, text) = (argument.numbers[1] ?? 0, argument.text(3))
      // The receiver sometimes reads a text without looking at the kind.
      guard text.count <= Self.textLimit, text.isEmpty || kind == 1 || kind == 2 else { throw .invalid }
      return kind == 0 ? Array(String(argument.integer(2)).utf8) : kind == 1 ? text : [0]
    }
    guard arguments.count <= Self.argumentLimit, npc.count <= Self.textLimit else { throw .tooLarge }
  }
}

/// The stack of a waiting script, as `extension/mesh/rathena/scripts/script_stack.hpp` encodes it.
package enum ScriptStack {
  /// The texts in its variables and arguments that name an event of an NPC other than `npc`.
  package static func events(in stack: RecordFields, besides npc: [UInt8]) throws(WireError) -> [[UInt8]] {
    var texts: [[UInt8]] = []
    for frame in try stack.messages(1) {
      texts += try (frame.messages(4) + frame.messages(6)).map { $0.text(3) }
      for variable in try frame.messages(5) { texts.append(try variable.message(2).text(2)) }
    }
    return texts.filter { text in
      text.indices.contains { text[$0...].starts(with: "::on".utf8) { $0 | 0x20 == $1 } }
        && !text.starts(with: npc + "::".utf8) && !text.starts(with: "dup_".utf8)
    }
  }
}

/// A player's session, as `extension/mesh/rathena/players/session_state.hpp` encodes it. It is field 1 of a `carry`
/// message and of a record.
package enum ScriptSession {
  package static func keepTimers(in holder: inout RecordFields, where isKept: ([UInt8]) -> Bool) throws(WireError) {
    var session = try holder.message(1)
    session.lists[4] = try session.messages(4).filter { isKept($0.text(1)) }.map(\.encoded)
    holder.lists[1] = [session.encoded]
  }
}
