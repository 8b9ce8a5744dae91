import Wire

/// `mmo_charstatus` as it travels in 2afd and 2b01: a raw C struct whose size depends on how rAthena was built.
///
/// It is opaque but for fields at its front, whose places are those of PACKETVER 20211103 (the first two are the same in
/// every build). Its size is read off the first frame that has one.
package struct CharStatus {
  /// Of PACKETVER 20211103 and 20220406; 8,552 for older ones. For tests and stand-ins.
  package static let usualSize = 8_856
  static let partyOffset = 100
  static let guildOffset = 104

  private let frame: Frame
  private let start: Int

  /// Everything from `start` on is the struct.
  init(_ frame: Frame, from start: Int) {
    self.frame = frame
    self.start = start
  }

  package var size: Int { max(0, frame.count - start) }

  var bytes: UnsafeRawBufferPointer { get throws(WireError) { try frame.bytes(at: start, count: size) } }

  package var character: UInt32 { get throws(WireError) { try frame.u32(at: start) } }
  package var account: UInt32 { get throws(WireError) { try frame.u32(at: start + 4) } }
  package var zeny: UInt32 { get throws(WireError) { try frame.u32(at: start + 40) } }
  package var hitPoints: UInt32 { get throws(WireError) { try frame.u32(at: start + 60) } }
  package var party: UInt32 { get throws(WireError) { try frame.u32(at: start + CharStatus.partyOffset) } }
  package var guild: UInt32 { get throws(WireError) { try frame.u32(at: start + CharStatus.guildOffset) } }
  package var baseLevel: UInt32 { get throws(WireError) { try frame.u32(at: start + 196) } }
  /// 24 bytes, zero-padded.
  package var name: UnsafeRawBufferPointer { get throws(WireError) { try frame.bytes(at: start + 169, count: 24) } }
  /// The character's own, which may be another than the account's.
  package var sex: UInt8 { get throws(WireError) { try frame.u8(at: start + 229) } }
  package var lastMap: LinkMapName { get throws(WireError) { try frame.mapName(at: start + 238) } }
  package var lastX: UInt16 { get throws(WireError) { try frame.u16(at: start + 254) } }
  package var lastY: UInt16 { get throws(WireError) { try frame.u16(at: start + 256) } }
  package var saveMap: LinkMapName { get throws(WireError) { try frame.mapName(at: start + 264) } }
  package var saveX: UInt16 { get throws(WireError) { try frame.u16(at: start + 280) } }
  package var saveY: UInt16 { get throws(WireError) { try frame.u16(at: start + 282) } }

  /// Nil for a build whose fields may stand elsewhere.
  var savePoint: DoorPlace? {
    guard size == CharStatus.usualSize, let map = try? saveMap, !map.isEmpty, let x = try? saveX, let y = try? saveY
    else { return nil }
    return DoorPlace(map: map, x: x, y: y)
  }

  /// Whole, with another last map and place.
  static func moved(_ status: KeptCharacters.Struct, to place: DoorPlace) -> [UInt8] {
    var bytes = status.bytes + [UInt8](repeating: 0, count: status.size - status.bytes.count)
    bytes.withUnsafeMutableBytes {
      var writer = Writer(UnsafeMutableRawBufferPointer(rebasing: $0[238..<258]))
      writer.doorPlace(place)
    }
    return bytes
  }
}
