package import Wire

/// Script variables of a player and of his account, as 3804 has told them and 3004 has changed them since.
package struct ScriptVariables {
  /// Who keeps a variable, by the beginning of its name.
  package enum Scope: UInt8, CaseIterable {
    /// "##": the login-server.
    case allServers = 1
    /// "#"
    case account = 2
    case character = 3

    /// Where a 3005 says whether it asks for it.
    package var wish: Int { 9 + Int(rawValue) }

    package init(_ name: [UInt8]) {
      let hash = UInt8(ascii: "#")
      self = name.first != hash ? .character : name.dropFirst().first != hash ? .account : .allServers
    }
  }

  private struct Key: Hashable {
    /// With the zero at its end.
    let name: [UInt8]
    let index: UInt32

    static func comesBefore(_ left: Key, _ right: Key) -> Bool {
      left.name == right.name ? left.index < right.index : left.name.lexicographicallyPrecedes(right.name)
    }
  }

  /// Of one player; a script may make arrays of any length.
  package static let limit = 32_768
  /// Of the variables with which games that share a login-server claim an account. They are no part of a character.
  package static let claimPrefix: String = "##mesh["
  /// After it rAthena begins another frame.
  private static let frameLimit = 60_000
  /// Of an entry: a name of 32 bytes, an index, a text of 254 bytes.
  private static let entryLimit = 1 + 255 + 4 + 1 + 255

  private var numbers: [Key: UInt64] = [:]
  private var texts: [Key: [UInt8]] = [:]
  private var told: Set<Scope> = []

  package init() {}

  /// All three scopes have been told whole.
  package var isComplete: Bool { told.count == Scope.allCases.count }

  package func isComplete(_ scope: Scope) -> Bool { told.contains(scope) }

  /// In no order.
  package func numbers(beginningWith prefix: String) -> [(name: String, index: UInt32, value: UInt64)] {
    numbers.filter { $0.key.name.starts(with: prefix.utf8) }.map {
      (String(decoding: $0.key.name.dropLast(), as: UTF8.self), $0.key.index, $0.value)
    }
  }

  /// 3804: texts or numbers of one scope; the last frame of a scope names it.
  package mutating func learn(_ frame: Frame) throws(WireError) {
    var reader = Reader(frame.bytes)
    _ = try reader.take(12)
    let (ended, isText, count) = (try reader.u8(), try reader.u8() != 0, try reader.u16())
    for _ in 0..<count {
      let key = Key(name: [UInt8](try reader.text()), index: try reader.u32())
      if isText { texts[key] = [UInt8](try reader.text()) } else { numbers[key] = try reader.u64() }
    }
    if let scope = Scope(rawValue: ended) { told.insert(scope) }
    try checkLimit()
  }

  /// 3004.
  package mutating func change(_ frame: Frame) throws(WireError) {
    var reader = Reader(frame.bytes)
    _ = try reader.take(12)
    for _ in 0..<(try reader.u16()) {
      let key = Key(name: [UInt8](try reader.text()), index: try reader.u32())
      switch try reader.u8() {
      case 0: numbers[key] = try reader.u64()
      case 1: numbers[key] = nil
      case 2: texts[key] = [UInt8](try reader.text())
      case 3: texts[key] = nil
      default: throw .invalid
      }
    }
    try checkLimit()
  }

  /// Without all of them none are of use.
  private mutating func checkLimit() throws(WireError) {
    guard numbers.count + texts.count <= ScriptVariables.limit else { throw .invalid }
  }

  /// The 3804 frames that tell one scope: texts, then numbers.
  package func frames(of scope: Scope, _ player: PlayerKey) -> [[UInt8]] {
    func entries<Value>(_ all: [Key: Value]) -> [(Key, Value)] {
      all.filter { Scope($0.key.name) == scope }.sorted { Key.comesBefore($0.key, $1.key) }.map { ($0.key, $0.value) }
    }
    let (texts, numbers) = (entries(texts), entries(numbers))
    return frames(texts, isText: true, last: 0, player) { $0.text($1) }
      + frames(numbers, isText: false, last: scope.rawValue, player) { $0.u64($1) }
  }

  private func frames<Value>(
    _ entries: [(Key, Value)], isText: Bool, last: UInt8, _ player: PlayerKey, _ value: (inout Writer, Value) -> Void
  ) -> [[UInt8]] {
    var frames: [[UInt8]] = []
    var rest = entries[...]
    repeat {
      let frame = [UInt8](
        unsafeUninitializedCapacity: min(ScriptVariables.frameLimit, 16 + rest.count * ScriptVariables.entryLimit)
          + ScriptVariables.entryLimit
      ) { buffer, size in
        var writer = Writer(UnsafeMutableRawBufferPointer(buffer))
        writer.command(Command.registry)
        writer.u16(0)
        writer.u32(player.account)
        writer.u32(player.character)
        writer.u8(0)
        writer.u8(isText ? 1 : 0)
        writer.u16(0)
        var count: UInt16 = 0
        while writer.count <= ScriptVariables.frameLimit - ScriptVariables.entryLimit,
          let (key, entry) = rest.popFirst()
        {
          writer.text(key.name)
          writer.u32(key.index)
          value(&writer, entry)
          count += 1
        }
        size = writer.count
        let bytes = UnsafeMutableRawBufferPointer(buffer)
        bytes.storeBytes(of: UInt16(truncatingIfNeeded: size).littleEndian, toByteOffset: 2, as: UInt16.self)
        bytes.storeBytes(of: count.littleEndian, toByteOffset: 14, as: UInt16.self)
        if rest.isEmpty { buffer[12] = last }
      }
      frames.append(frame)
    } while !rest.isEmpty
    return frames
  }
}

extension Reader {
  /// Its length in one byte, then its bytes.
  fileprivate mutating func text() throws(WireError) -> UnsafeRawBufferPointer { try take(Int(try u8())) }
}

extension Writer {
  fileprivate mutating func text(_ bytes: [UInt8]) {
    u8(UInt8(truncatingIfNeeded: bytes.count))
    append(bytes)
  }
}
