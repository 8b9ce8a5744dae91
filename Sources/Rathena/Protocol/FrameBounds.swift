import Wire

/// How long a frame of variable length may be. A stock char-server copies some into buffers of fixed size, and reads as many
/// records as a frame names, without a look at its length; so do the map-servers that hear a frame from here. One wrong frame
/// of one host would end them all.
///
/// Source: `inter.cpp`, `int_party.cpp`, `int_guild.cpp`, `int_clan.cpp`, `char_mapif.cpp` and `intif.cpp` of rAthena.
package enum FrameBounds {
  private static let sizes: [UInt16: ClosedRange<Int>] = [
    0x3000: 17...FrameTable.largest,
    0x3001: 57...FrameTable.largest,
    0x3003: 33...2_048,
    0x3009: 35...59,
    0x3020: 30...FrameTable.largest,
    0x3022: 8...FrameTable.largest,
    0x3027: 12...512,
    0x3030: 32...FrameTable.largest,
    0x3032: 8...FrameTable.largest,
    0x3033: 8...32,
    0x3037: 12...512,
    0x3039: 12...2_048,
    0x303a: 20...2_048,
    0x303b: 12...FrameTable.largest,
    0x303f: 12...2_060,
    0x3050: 40...FrameTable.largest,
    0x3061: 8...FrameTable.largest,
    0x3063: 8...FrameTable.largest,
    0x3082: 8...FrameTable.largest,
    0x3090: 8...FrameTable.largest,
    0x3092: 8...FrameTable.largest,
    0x30a1: 12...500,
  ]

  /// Whether the servers that get this frame read nothing behind it, and write nothing behind what they have for it.
  package static func fit(_ frame: Frame) -> Bool {
    switch frame.command {
    case Command.saveCooldowns: return hasRecords(frame, try? frame.u16(at: 12), from: 14, ofAtLeast: 16)
    case Command.saveStatusChanges: return hasRecords(frame, try? frame.u16(at: 12), from: 14, ofAtLeast: 32)
    case Command.saveBonusScripts:
      return hasRecords(frame, (try? frame.u8(at: 8)).map(UInt16.init), from: 9, ofAtLeast: 256)
    case Command.saveRegistry:
      var variables = ScriptVariables()
      do throws(WireError) { try variables.change(frame) } catch { return false }
      return true
    default: return sizes[frame.command]?.contains(frame.count) ?? true
    }
  }

  /// The size of a record depends on how rAthena was built, and there may be more than are named.
  private static func hasRecords(_ frame: Frame, _ count: UInt16?, from start: Int, ofAtLeast size: Int) -> Bool {
    guard let count = count.map(Int.init), frame.count >= start else { return false }
    let rest = frame.count - start
    return count == 0 || rest / count >= size
  }
}
