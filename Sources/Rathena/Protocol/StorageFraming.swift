import Wire

/// Converts the four frames that carry an `s_storage` between a build's form and upstream's.
///
/// Pandas gives them a 32-bit length, and has the struct's flags in other places. Hosts and the bridge convert at their
/// sockets to rAthena, so messages, logs and the firewall see upstream's form only. A frame still has at most
/// `FrameTable.largest` bytes, so the low half of its length cuts the stream.
package struct StorageFraming: Sendable {
  /// Where upstream's frames have the struct.
  package static let starts: [UInt16: Int] = [
    Command.storage: 10, Command.saveStorage: 13, Command.guildStorage: 13, Command.saveGuildStorage: 12,
  ]
  /// The fields in the struct's first `headSize` bytes, in upstream's order.
  package static let headFields: [(name: String, size: Int)] = [
    ("s_storage.dirty", 1), ("s_storage.status", 1), ("s_storage.amount", 2), ("s_storage.lock", 1),
  ]
  package static let headSize: Int = 8
  /// What a 32-bit length adds.
  package static let widening: Int = 2

  private let wide: Set<UInt16>
  /// For each byte of upstream's head, its place in the build's.
  private let places: [Int]
  private let isStock: Bool

  init(_ measured: [String: Int]) {
    wide = Set(Self.starts.filter { measured[LinkDialect.startKey($0.key)] == $0.value + Self.widening }.keys)
    let stock = Array(0..<Self.headSize)
    places = Self.places(measured) ?? stock
    isStock = wide.isEmpty && places == stock
  }

  /// Nil unless all fields are measured and lie apart within the head. Other bytes keep their order.
  package static func places(_ measured: [String: Int]) -> [Int]? {
    var places: [Int] = []
    for (name, size) in headFields {
      guard let offset = measured[name], (0...headSize - size).contains(offset) else { return nil }
      places += offset..<offset + size
    }
    return Set(places).count == places.count ? places + (0..<headSize).filter { !places.contains($0) } : nil
  }

  /// Lends one frame from rAthena in upstream's form. Returns false instead if its length needs more than 16 bits.
  package func read(_ frame: UnsafeRawBufferPointer, _ body: (UnsafeRawBufferPointer) -> Void) -> Bool {
    guard !isStock, frame.count >= Frame.variableHeader, let start = Self.starts[Self.word(frame, 0)] else {
      body(frame)
      return true
    }
    var bytes = [UInt8](frame)
    if wide.contains(Self.word(frame, 0)) {
      let highHalf = Frame.variableHeader..<Frame.variableHeader + Self.widening
      guard frame.count >= highHalf.upperBound, Self.word(frame, highHalf.lowerBound) == 0 else { return false }
      bytes.removeSubrange(highHalf)
      bytes.overwrite(at: 2) { $0.u16(UInt16(frame.count - Self.widening)) }
    }
    if bytes.count >= start + Self.headSize {
      let head = places.map { bytes[start + $0] }
      bytes.replaceSubrange(start..<start + Self.headSize, with: head)
    }
    bytes.withUnsafeBytes(body)
    return true
  }

  /// Whole frames in the build's form, or nil if they have it already. A frame too long for that form is left out.
  package func written(_ frames: UnsafeRawBufferPointer, table: FrameTable) -> [UInt8]? {
    guard !isStock else { return nil }
    var (cutter, result) = (FrameCutter(table: table), [UInt8]())
    try? cutter.cut(frames) { result += written(frame: $0) }
    return result + cutter.remainder
  }

  private func written(frame: UnsafeRawBufferPointer) -> [UInt8] {
    var bytes = [UInt8](frame)
    guard frame.count >= Frame.variableHeader, let start = Self.starts[Self.word(frame, 0)] else { return bytes }
    if frame.count >= start + Self.headSize {
      for (index, place) in places.enumerated() { bytes[start + place] = frame[start + index] }
    }
    guard wide.contains(Self.word(frame, 0)) else { return bytes }
    // A build with such frames is refused, so only a faulty host can have made it.
    guard let length = UInt16(exactly: frame.count + Self.widening) else { return [] }
    bytes.insert(contentsOf: [0, 0], at: Frame.variableHeader)
    bytes.overwrite(at: 2) { $0.u16(length) }
    return bytes
  }

  private static func word(_ bytes: UnsafeRawBufferPointer, _ offset: Int) -> UInt16 {
    UInt16(bytes[offset]) | UInt16(bytes[offset + 1]) << 8
  }
}
