import RathenaMapHost
import RathenaProtocol
import Testing
import Wire

@testable import RathenaTestSupport

@Suite struct EntryVitalsTests {
  private let vitals = [UInt8](1...24)

  /// The stored save of a character that has entered with `vitals`, when the map-server saves `saved` instead.
  private func stored(_ saved: [UInt8], at offset: Int = 60, isCrossing: Bool = false, isLoaded: Bool = false) throws
    -> (vitals: [UInt8], savePoint: [UInt8])
  {
    var rig = HostLinkRig.serving()
    rig.link.dialect = LinkDialect(layout: ["mmo_charstatus.hp": offset])
    var entry = Made.entry(changing: isCrossing, saveMap: "in1")
    entry.replaceSubrange(25 + offset..<49 + offset, with: vitals)
    rig.up(Made.authRequest(Made.player(1)))
    rig.down(entry)
    if isLoaded {
      rig.up([UInt8](hex: "fc2a 81841e00 f1490200"))
      rig.down([UInt8](hex: "1d2b 0e00 81841e00 f1490200 0000"))
    }
    var save = Array(Made.save(Made.player(1), final: true, size: 8_816)[..<13] + rig.toMapServer[0][25...])
    let field = 13 + offset..<37 + offset
    save.replaceSubrange(field, with: saved)
    rig.up(save)
    let bytes = try #require(rig.saves.last).bytes
    return (Array(bytes[field]), Array(bytes[277..<297]))
  }

  @Test(arguments: [60, 68], [true, false])
  func aPlayerWhoLeavesDuringTheEntryStaysAlive(offset: Int, isCrossing: Bool) throws {
    let save = try stored([UInt8](repeating: 0, count: 24), at: offset, isCrossing: isCrossing)
    #expect(save.vitals == vitals)
    #expect(save.savePoint == Made.point("in1", 7, 8))
  }

  @Test func valuesThatTheMapServerHasCalculatedAreKept() throws {
    let zeros = [UInt8](repeating: 0, count: 23)
    #expect(try stored([1] + zeros).vitals == [1] + zeros)
    #expect(try stored([0] + zeros, isLoaded: true).vitals == [0] + zeros)
  }
}
