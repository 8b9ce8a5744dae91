import Wire

/// `mmo_charstatus` as it travels in 2afd and 2b01: a raw C struct whose size depends on how rAthena was built.
///
/// It is opaque but for fields at its front, whose offsets a `CharacterLayout` gives (the first two are the same in
/// every build). Its size is read off the first frame that has one.
package struct CharStatus {
  /// Of PACKETVER 20211103 and 20220406; 8,552 for older ones. For tests and stand-ins.
  package static let usualSize = 8_856

  private let frame: Frame
  private let start: Int
  package private(set) var layout = CharacterLayout.stock

  /// Everything from `start` on is the struct.
  package init(_ frame: Frame, from start: Int) {
    self.frame = frame
    self.start = start
  }

  package var size: Int { max(0, frame.count - start) }

  package var bytes: UnsafeRawBufferPointer { get throws(WireError) { try frame.bytes(at: start, count: size) } }

  package var character: UInt32 { get throws(WireError) { try frame.u32(at: start) } }
  package var account: UInt32 { get throws(WireError) { try frame.u32(at: start + 4) } }
  package var zeny: UInt32 { get throws(WireError) { try frame.u32(at: start + 40) } }
  package var hitPoints: UInt32 { get throws(WireError) { try frame.u32(at: start + layout.hitPoints) } }
  /// Where the frame has HP, SP and AP, each followed by its maximum.
  package var vitalsRange: Range<Int> { start + layout.hitPoints..<start + layout.hitPoints + 24 }
  package var party: UInt32 { get throws(WireError) { try frame.u32(at: start + layout.party) } }
  package var guild: UInt32 { get throws(WireError) { try frame.u32(at: start + layout.guild) } }
  package var baseLevel: UInt32 { get throws(WireError) { try frame.u32(at: start + 196) } }
  /// 24 bytes, zero-padded.
  package var name: UnsafeRawBufferPointer {
    get throws(WireError) { try frame.bytes(at: start + layout.name, count: 24) }
  }
  /// The character's own, which may be another than the account's.
  package var sex: UInt8 { get throws(WireError) { try frame.u8(at: start + layout.sex) } }
  package var lastMap: LinkMapName { get throws(WireError) { try frame.mapName(at: start + layout.lastPoint) } }
  package var lastX: UInt16 { get throws(WireError) { try frame.u16(at: start + layout.lastPoint + 16) } }
  package var lastY: UInt16 { get throws(WireError) { try frame.u16(at: start + layout.lastPoint + 18) } }
  package var saveMap: LinkMapName { get throws(WireError) { try frame.mapName(at: start + layout.savePoint) } }
  package var saveX: UInt16 { get throws(WireError) { try frame.u16(at: start + layout.savePoint + 16) } }
  package var saveY: UInt16 { get throws(WireError) { try frame.u16(at: start + layout.savePoint + 18) } }

  package var lastInstance: UInt32? { layout.lastInstance.flatMap { try? frame.u32(at: start + $0) } }
  package var lastPoint: DoorPlace? { point(at: layout.lastPoint) }
  package var savePoint: DoorPlace? { point(at: layout.savePoint) }

  /// This struct read with `layout`, or nil when the content contradicts the layout.
  package func verified(_ layout: CharacterLayout) -> CharStatus? {
    var status = self
    status.layout = layout
    guard size >= layout.savePoint + CharacterLayout.pointSize else { return nil }
    if layout.isMeasured { return status }
    // Padding follows the last point. Builds before March 2023 have the save point there.
    let padding = try? frame.u8(at: start + layout.lastPoint + CharacterLayout.pointSize)
    return status.lastPoint != nil && padding == 0 ? status : nil
  }

  private func point(at offset: Int) -> DoorPlace? {
    guard let bytes = try? frame.bytes(at: start + offset, count: CharacterLayout.pointSize) else { return nil }
    var reader = Reader(bytes)
    guard let place = try? reader.doorPlace(), place.map.isPlain else { return nil }
    return place
  }
}
