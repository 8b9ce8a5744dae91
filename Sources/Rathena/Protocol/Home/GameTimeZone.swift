import Wire

/// A time zone in a form that needs no zone database: a POSIX rule, or the content of a zone file (RFC 8536).
///
/// Both are checked here, because another host's bytes end up in the C library of this host's servers.
package struct GameTimeZone: Hashable, Sendable {
  private struct Change: Hashable {
    let time: Int64
    /// Seconds east of UTC.
    let offset: Int32
  }

  /// The largest file of the zone database has under 5 KiB.
  package static let sizeLimit: Int = 16 << 10
  package static let utc: GameTimeZone = GameTimeZone(checkedRule: "UTC0")
  private static let ruleLimit: Int = 128
  private static let magic: [UInt8] = Array("TZif".utf8)

  /// Nil for a plain rule.
  package let file: [UInt8]?
  /// In a file, it applies after the last change and may be empty.
  package let rule: String
  /// The first is the offset before all changes.
  private var changes: [Change] = []
  private var leapSeconds: Int = 0

  private init(checkedRule: String) { (file, rule) = (nil, checkedRule) }

  /// Such as `PHT-8` or `CET-1CEST,M3.5.0,M10.5.0/3`.
  package init?(rule: String) {
    guard GameTimeZone.isRule(rule) else { return nil }
    self.init(checkedRule: rule)
  }

  package init?(file: [UInt8]) {
    guard file.count <= GameTimeZone.sizeLimit, let parts = file.withUnsafeBytes({ try? GameTimeZone.parts(of: $0) }),
      parts.rule.isEmpty || GameTimeZone.isRule(parts.rule)
    else { return nil }
    self.file = file
    (rule, changes, leapSeconds) = parts
  }

  /// A file or a rule, as `bytes` has it.
  package init?(bytes: [UInt8]) {
    if bytes.starts(with: GameTimeZone.magic), bytes.contains(0) {
      self.init(file: bytes)
    } else {
      self.init(rule: String(decoding: bytes, as: UTF8.self))
    }
  }

  package var bytes: [UInt8] { file ?? Array(rule.utf8) }

  /// Whether both agree from this Unix time on. A new zone database that only corrects the past changes nothing.
  package func agrees(with other: GameTimeZone, from seconds: UInt64) -> Bool {
    rule == other.rule && leapSeconds == other.leapSeconds && future(seconds) == other.future(seconds)
  }

  /// The present offset and the changes to come; empty if the rule says it all.
  private func future(_ seconds: UInt64) -> [Change] {
    let coming = changes.drop { $0.time <= Int64(clamping: seconds) }
    let present = changes.dropLast(coming.count).last?.offset ?? 0
    // Some files end with a mark in 2038 that changes nothing.
    let isSettled = coming.allSatisfy { $0.offset == present }
    return isSettled && !rule.isEmpty ? [] : [Change(time: 0, offset: present)] + coming
  }

  /// A name and an offset, then only the characters of rules. It cannot name a file outside the zone database.
  private static func isRule(_ text: String) -> Bool {
    func isLetter(_ byte: UInt8) -> Bool { (0x61...0x7a).contains(byte | 0x20) }
    func isDigit(_ byte: UInt8) -> Bool { (0x30...0x39).contains(byte) }
    let bytes = Array(text.utf8)
    guard bytes.count <= ruleLimit, !zip(bytes, bytes.dropFirst()).contains(where: { $0 == 0x2e && !isDigit($1) }),
      bytes.allSatisfy({ isLetter($0) || isDigit($0) || "<>+-,./:".utf8.contains($0) })
    else { return false }
    let isQuoted = bytes.first == UInt8(ascii: "<")
    let name = isQuoted ? bytes.dropFirst().prefix { $0 != UInt8(ascii: ">") } : bytes.prefix(while: isLetter)
    var offset = bytes.dropFirst(name.count + (isQuoted ? 2 : 0))
    if let sign = offset.first, "+-".utf8.contains(sign) { offset.removeFirst() }
    return name.count >= 3 && offset.first.map(isDigit) == true
  }

  private static func parts(of file: UnsafeRawBufferPointer) throws(WireError)
    -> (rule: String, changes: [Change], leapSeconds: Int)
  {
    var reader = Reader(file)
    let first = try block(&reader, timeSize: 4)
    guard first.version != 0 else { return ("", first.changes, first.leapSeconds) }
    let second = try block(&reader, timeSize: 8)
    let footer = try reader.take(reader.remaining)
    guard footer.count >= 2, footer.first == 0x0a, footer.last == 0x0a else { throw .invalid }
    return (String(decoding: footer.dropFirst().dropLast(), as: UTF8.self), second.changes, second.leapSeconds)
  }

  private static func block(_ reader: inout Reader, timeSize: Int) throws(WireError)
    -> (version: UInt8, changes: [Change], leapSeconds: Int)
  {
    guard try reader.take(magic.count).elementsEqual(magic) else { throw .invalid }
    let version = try reader.u8()
    _ = try reader.take(15)
    let counts = try (0..<6).map { _ throws(WireError) in Int(try reader.u32().byteSwapped) }
    let (leaps, times, types, letters) = (counts[2], counts[3], counts[4], counts[5])
    guard counts.allSatisfy({ $0 <= sizeLimit }), (1...256).contains(types),
      counts.prefix(2).allSatisfy({ $0 == 0 || $0 == types })
    else { throw .invalid }
    let moments = try (0..<times).map { _ throws(WireError) -> Int64 in
      if timeSize == 8 { return Int64(bitPattern: try reader.u64().byteSwapped) }
      return Int64(Int32(bitPattern: try reader.u32().byteSwapped))
    }
    let indices = try reader.take(times)
    let offsets = try (0..<types).map { _ throws(WireError) -> Int32 in
      let offset = Int32(bitPattern: try reader.u32().byteSwapped)
      guard offset.magnitude < 2 * 86_400, try reader.u8() <= 1, Int(try reader.u8()) < letters else { throw .invalid }
      return offset
    }
    guard try reader.take(letters).last == 0, indices.allSatisfy({ Int($0) < types }),
      zip(moments, moments.dropFirst()).allSatisfy({ $0 < $1 })
    else { throw .invalid }
    _ = try reader.take(leaps * (timeSize + 4) + counts[0] + counts[1])
    let changes = zip(moments, indices).map { Change(time: $0, offset: offsets[Int($1)]) }
    return (version, [Change(time: .min, offset: offsets[0])] + changes, leaps)
  }
}
