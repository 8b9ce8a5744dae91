import Wire

/// Tests one frame against the types of its fields, and makes a corrected copy if it must.
package struct FieldCheck {
  package enum Fault: Hashable, Sendable {
    /// The fields do not fill the frame. This cannot be corrected.
    case length
    case number, text, mapName, variable
    /// Zeny or an amount of items below zero.
    case negativeValue
  }

  /// Nil if an honest map-server can have sent the frame. It may still be corrected.
  package private(set) var fault: Fault?
  package private(set) var corrected: [UInt8]?
  /// The offsets of the map names that `corrected` has emptied.
  package private(set) var emptiedMaps: [Int] = []
  private let bytes: UnsafeRawBufferPointer

  package init(_ frame: Frame, _ layouts: FrameLayouts) {
    bytes = frame.bytes
    guard let row = layouts[frame.command] else { return }
    if bytes.count < row.head.size || !checkAll(frame, row, layouts.variables) { (fault, corrected) = (.length, nil) }
  }

  /// False for a wrong length.
  private mutating func checkAll(_ frame: Frame, _ row: FrameLayouts.Row, _ variables: VariableRules) -> Bool {
    let (start, rest) = (row.head.size, bytes.count - row.head.size)
    check(row.head, at: 0)
    switch row.tail {
    // A fork's frame may be longer.
    case .nothing, .opaque: break
    case .line(let limit):
      guard (1...limit).contains(rest) else { return false }
      checkText(at: start, size: rest)
    case .record(let record):
      guard rest == record.size || !record.isMeasured else { return false }
      if rest == record.size, record.isCertain { check(record, at: start) } else { checkMapNames(record, at: start) }
    case .list(let record, let isCounted):
      return checkList(of: record, at: start, counter: isCounted ? row.head.fields.last : nil)
    case .variables:
      do {
        guard var kept = try variables.filtered(frame) else { break }
        // The two ids.
        if let corrected { kept[4..<12] = corrected[4..<12] }
        (fault, corrected) = (.variable, kept)
      } catch { return false }
    }
    return true
  }

  // MARK: Structs

  /// Returns false if a field that carries value was invalid.
  @discardableResult @inline(__always)
  private mutating func check(_ record: RecordLayout, at start: Int) -> Bool {
    var isValid = true
    for bound in record.bounds {
      let value = number(at: start + bound.offset, size: bound.size)
      guard !bound.range.contains(value) else { continue }
      correct(value, bound, at: start)
      if bound.role == .value { isValid = false }
    }
    if !record.parts.isEmpty { checkParts(of: record, at: start) }
    return isValid
  }

  private mutating func checkParts(of record: RecordLayout, at start: Int) {
    for part in record.parts {
      let offset = start + part.offset
      switch part.content {
      case .text: checkText(at: offset, size: part.size)
      case .mapName: checkMapName(at: offset, size: part.size)
      case .record(let inner):
        guard let count = part.count else {
          check(inner, at: offset)
          continue
        }
        for element in rejected(of: inner, at: offset, count: count, skipsEmpty: true) {
          set(0, at: element, size: inner.size)
        }
      case .number, .opaque: break
      }
    }
  }

  /// For a struct of unknown layout. Its map names are ahead of what differs between builds, or were measured.
  private mutating func checkMapNames(_ record: RecordLayout, at start: Int) {
    for part in record.parts {
      for offset in part.offsets where start + offset + part.size <= bytes.count {
        if case .mapName = part.content { checkMapName(at: start + offset, size: part.size) }
        guard case .record(let inner) = part.content, inner.key == nil else { break }
        checkMapNames(inner, at: start + offset)
      }
    }
  }

  private mutating func checkList(of record: RecordLayout, at start: Int, counter: RecordLayout.Field?) -> Bool {
    let (room, spare) = (bytes.count - start).quotientAndRemainder(dividingBy: record.size)
    let count = counter.map { Int(number(at: $0.offset, size: $0.size)) & (1 << (8 * $0.size) - 1) } ?? room
    guard count <= room, spare == 0 else { return false }
    guard record.isCertain else { return true }
    let removed = Set(rejected(of: record, at: start, count: count, skipsEmpty: false))
    guard !removed.isEmpty else { return true }
    let whole = corrected ?? Array(bytes)
    let kept = stride(from: start, to: start + count * record.size, by: record.size).filter { !removed.contains($0) }
    corrected = whole[..<start] + kept.flatMap { whole[$0..<$0 + record.size] }
    set(Int64(start + kept.count * record.size), at: 2, size: 2)
    if let counter { set(Int64(kept.count), at: counter.offset, size: counter.size) }
    return true
  }

  /// Checks consecutive records. Returns the offsets of those with an invalid amount or key, or with a repeated key.
  private mutating func rejected(of record: RecordLayout, at start: Int, count: Int, skipsEmpty: Bool) -> [Int] {
    let (size, end, isUnique) = (record.size, start + count * record.size, record.isUnique)
    guard let key = record.key else {
      for index in 0..<count { check(record, at: start + index * size) }
      return []
    }
    var (rejected, offset) = ([Int](), start)
    var keys = SeenKeys()
    while true {
      if skipsEmpty { offset = nextKey(from: offset + key.offset, to: end, by: size, size: key.size) - key.offset }
      guard offset < end else { return rejected }
      var isKept = check(record, at: offset)
      if isUnique {
        let value = number(at: offset + key.offset, size: key.size)
        // The correction of an id could repeat another one.
        if value < 0 && key.size > 2 || !keys.insert(value) { isKept = false }
      }
      if !isKept { rejected.append(offset) }
      offset += size
    }
  }

  /// Most slots of a storage or a skill list are empty, so this loop decides the cost of a save.
  @inline(__always)
  private func nextKey(from start: Int, to end: Int, by step: Int, size: Int) -> Int {
    var offset = start
    if size <= 4 {
      let (mask, last) = (UInt32.max >> (32 - 8 * size), end - 3 * step - 4)
      func word(_ index: Int) -> UInt32 {
        bytes.loadUnaligned(fromByteOffset: offset &+ index &* step, as: UInt32.self)
      }
      while offset <= last, (word(0) | word(1) | word(2) | word(3)).littleEndian & mask == 0 { offset &+= 4 &* step }
    }
    while offset < end, number(at: offset, size: size) == 0 { offset += step }
    return offset
  }

  // MARK: Single fields

  private mutating func checkText(at offset: Int, size: Int) {
    guard bytes[offset + size - 1] != 0, !bytes[offset..<offset + size].contains(0) else { return }
    fault = fault ?? .text
    set(0, at: offset + size - 1, size: 1)
  }

  private mutating func checkMapName(at offset: Int, size: Int) {
    guard !FieldCheck.isMapName(bytes[offset..<offset + size]) else { return }
    fault = fault ?? .mapName
    emptiedMaps.append(offset)
    set(0, at: offset, size: size)
  }

  package static func isMapName(_ field: some Collection<UInt8>) -> Bool {
    field.prefix(12).first {
      $0 <= 0x20 || $0 >= 0x7f || $0 == UInt8(ascii: "'") || $0 == UInt8(ascii: "\"") || $0 == UInt8(ascii: "\\")
    } == 0
  }

  private mutating func correct(_ value: Int64, _ bound: RecordLayout.Bound, at start: Int) {
    if bound.role != .clamped { fault = bound.role == .value && value < 0 ? .negativeValue : fault ?? .number }
    set(min(max(value, bound.range.lowerBound), bound.range.upperBound), at: start + bound.offset, size: bound.size)
  }

  /// With its sign. No range goes beyond the largest signed number of its field.
  @inline(__always)
  private func number(at offset: Int, size: Int) -> Int64 {
    if size == 1 { return Int64(Int8(bitPattern: bytes[offset])) }
    if size == 2 { return Int64(bytes.loadUnaligned(fromByteOffset: offset, as: Int16.self).littleEndian) }
    if size == 4 { return Int64(bytes.loadUnaligned(fromByteOffset: offset, as: Int32.self).littleEndian) }
    return bytes.loadUnaligned(fromByteOffset: offset, as: Int64.self).littleEndian
  }

  private mutating func set(_ value: Int64, at offset: Int, size: Int) {
    if corrected == nil { corrected = Array(bytes) }
    for index in 0..<size { corrected?[offset + index] = UInt8(truncatingIfNeeded: value >> (8 * index)) }
  }
}

/// A set for the keys of one frame. They are few and mostly rise, so a sorted array is faster than hashing.
private struct SeenKeys {
  private var keys: [Int64] = []

  /// False if the key is there already.
  mutating func insert(_ key: Int64) -> Bool {
    guard let last = keys.last, last >= key else {
      if keys.isEmpty { keys.reserveCapacity(120) }
      keys.append(key)
      return true
    }
    var (low, high) = (0, keys.count - 1)
    while low < high {
      let middle = (low + high) / 2
      if keys[middle] < key { low = middle + 1 } else { high = middle }
    }
    guard keys[low] != key else { return false }
    keys.insert(key, at: low)
    return true
  }
}
