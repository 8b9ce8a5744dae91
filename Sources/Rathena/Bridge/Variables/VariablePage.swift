import RathenaFirewall
import RathenaProtocol
package import Wire

/// The variables whose keys have one hash, packed into one entry of `@bridge`.
///
/// An item is {key length 1, key, version 4, topic 1, class 1, value length 2, value}. Extensions get the items as they
/// are. The stored form is {size of the items 2, the items as an LZ4 block}.
package struct VariablePage: Hashable, Sendable {
  private struct Item {
    let key: UnsafeRawBufferPointer
    let version: UInt32
    let topic: UInt8
    let trustClass: UInt8
    let value: UnsafeRawBufferPointer
    let bytes: UnsafeRawBufferPointer

    init(from reader: inout Reader, in page: UnsafeRawBufferPointer) throws(WireError) {
      let start = reader.offset
      key = try reader.take(Int(try reader.u8()))
      (version, topic, trustClass) = try (reader.u32(), reader.u8(), reader.u8())
      value = try reader.take(Int(try reader.u16()))
      bytes = UnsafeRawBufferPointer(rebasing: page[start..<reader.offset])
    }

    func hasKey(_ other: [UInt8]) -> Bool {
      // Keys of one page mostly differ at their ends.
      key.count == other.count && key.reversed().elementsEqual(other.reversed())
    }

    var variable: SharedVariable {
      var message = RelayMessage(topic: topic, .variable, target: [UInt8](key), body: [UInt8](value))
      message.trustClass = trustClass
      return SharedVariable(message, version: version, writer: nil)
    }
  }

  static let count: UInt16 = 8_192
  /// A page fits into a relay message.
  static let sizeLimit: Int = RelayMessage.bodyLimit - 1
  private static let itemHeaderSize: Int = 9

  package let number: UInt16
  private(set) var count: Int = 0
  /// The highest version.
  private(set) var newest: UInt32 = 0
  /// Empty for a page without variables.
  private(set) var stored: [UInt8] = []
  private var items: [UInt8] = []

  init(number: UInt16) { self.number = number }

  package init(number: UInt16, stored: [UInt8]) throws(WireError) {
    let items: [UInt8]? = stored.withUnsafeBytes { bytes in
      var reader = Reader(bytes)
      guard let size = try? reader.u16(), size <= VariablePage.sizeLimit else { return nil }
      return LZ4Block.decompress(UnsafeRawBufferPointer(rebasing: bytes[2...]), size: Int(size))
    }
    guard let items else { throw .invalid }
    (self.number, self.stored, self.items) = (number, stored, items)
    var (count, newest, size): (Int, UInt32, Int) = (0, 0, 0)
    forEachItem { item in
      guard VariablePage.number(for: item.key) == number, !item.value.isEmpty else { return }
      (count, newest, size) = (count + 1, max(newest, item.version), size + item.bytes.count)
    }
    guard size == items.count else { throw .invalid }
    (self.count, self.newest) = (count, newest)
  }

  /// FNV-1a. It leaves out the last two bytes, so that neighbours in an array share a page and compress well.
  static func number(for key: some Collection<UInt8>) -> UInt16 {
    let hash: UInt32 = key.dropLast(2).reduce(0x811c_9dc5) { ($0 ^ UInt32($1)) &* 0x0100_0193 }
    return UInt16(truncatingIfNeeded: hash ^ hash >> 16) % count
  }

  subscript(key: [UInt8]) -> SharedVariable? {
    var found: SharedVariable?
    forEachItem { if $0.hasKey(key) { found = $0.variable } }
    return found
  }

  /// The variables that were written with the topic after a version.
  func variables(topic: UInt8, after version: UInt32) -> [SharedVariable] {
    var found: [SharedVariable] = []
    if newest > version { forEachItem { if $0.topic == topic, $0.version > version { found.append($0.variable) } } }
    return found
  }

  func items(except keys: [[UInt8]]) -> [UInt8] {
    guard !keys.isEmpty else { return items }
    var kept: [UInt8] = []
    kept.reserveCapacity(items.count)
    forEachItem { item in if !keys.contains(where: item.hasKey) { kept += item.bytes } }
    return kept
  }

  /// Takes over as many of the changes as fit, and returns those.
  mutating func absorb(_ changes: [SharedVariable]) -> [SharedVariable] {
    var room: Int = VariablePage.sizeLimit - items.count
    let taken: [SharedVariable] = changes.filter { change in
      let size: Int = change.value.isEmpty ? 0 : VariablePage.itemHeaderSize + change.size
      guard size <= room else { return false }
      room -= size
      return true
    }
    guard !taken.isEmpty else { return [] }
    items = items(except: taken.map(\.key))
    for change in taken where !change.value.isEmpty {
      newest = max(newest, change.version)
      items += written(VariablePage.itemHeaderSize + change.size) {
        $0.u8(UInt8(change.key.count))
        $0.append(change.key)
        $0.u32(change.version)
        $0.u8(change.topic)
        $0.u8(change.trustClass)
        $0.u16(UInt16(change.value.count))
        $0.append(change.value)
      }
    }
    // Copies of the exact size, because a growing array reserves twice its content.
    items = items.withUnsafeBytes { [UInt8]($0) }
    let block: [UInt8] = LZ4Block.compress(items)
    stored = items.isEmpty ? [] : written(2) { $0.u16(UInt16(items.count)) } + block
    var count: Int = 0
    forEachItem { _ in count += 1 }
    self.count = count
    return taken
  }

  private func forEachItem(_ body: (Item) -> Void) {
    items.withUnsafeBytes { page in
      var reader = Reader(page)
      while !reader.isAtEnd, let item = try? Item(from: &reader, in: page) { body(item) }
    }
  }
}
