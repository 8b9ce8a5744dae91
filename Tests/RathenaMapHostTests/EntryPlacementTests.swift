import RathenaDoor
import RathenaMapHost
import RathenaProtocol
import Testing
import Wire

@testable import RathenaTestSupport

@Suite("Placing players who enter a map-server")
struct EntryPlacementTests {
  private let askStatusChanges = [UInt8](hex: "fc2a 81841e00 f1490200")

  private func entered(_ entry: [UInt8], dialect: LinkDialect = .stock) -> HostLinkRig {
    var rig = HostLinkRig.serving()
    rig.link.dialect = dialect
    rig.up(Made.authRequest(Made.player(1)))
    rig.down(entry)
    rig.up(askStatusChanges)
    return rig
  }

  private func script(_ rig: HostLinkRig) -> String {
    let frame = rig.toMapServer.first { $0.command == Command.bonusScripts } ?? []
    return String(decoding: frame.dropFirst(9).prefix { $0 != 0 }, as: UTF8.self)
  }

  @Test func destinationTravelsAsSavePoint() throws {
    let rig = entered(Made.entry(changing: true))
    try rig.toMapServer[0].frame(.toMapServer) { frame in
      let status = try AuthAcceptedFrame(frame).status
      #expect(try status.lastMap == Made.map("mesh_entry"))
      #expect(try (status.saveMap, status.saveX, status.saveY) == (Made.map("map1"), 30, 40))
    }
    #expect(script(rig).contains(#"savepoint "map2",7,8;"#) && script(rig).hasSuffix("@mesh_return=0;"))
    #expect(rig.toMapServer[1].count == 9 + 528)
  }

  @Test func borrowedSavePointIsNeverStored() {
    var rig = entered(Made.entry(changing: true))
    var save = Array(Made.save(Made.player(1), size: 8_816)[..<13] + rig.toMapServer[0][25...])
    for _ in 0..<5 { rig.up(save) }
    #expect(rig.saves.map { Array($0.bytes[277..<297]) } == Array(repeating: Made.point("map2", 7, 8), count: 5))
    #expect(rig.events == [.savePointNotRestored])
    // The player may really save on the cell of entry.
    save.replaceSubrange(277..<297, with: Made.point("map1", 30, 40))
    rig.up(save)
    #expect(rig.saves.last?.bytes == save)
  }

  @Test func loginReturnsToASavePointOnAnotherShard() {
    var entry = Made.entry(changing: false, saveMap: "eleven_long")
    #expect(script(entered(entry)).hasSuffix(#"mf_nosave) && strcharinfo(3)!="sec_pri");"#))
    entry[25 + 260] = 3
    let inInstance = entered(entry)
    #expect(inInstance.toMapServer[0][263..<283] == entry[263..<283])
    #expect(script(inInstance).hasSuffix(#"@mesh_return=(strcharinfo(3)=="map1");"#))
  }

  @Test func loginWithALocalSavePointIsUnchanged() {
    let entry = Made.entry(changing: false, saveMap: "in1")
    #expect(entered(entry).toMapServer == [entry])
  }

  @Test(arguments: [#"a";end;""#, #"a\"#, "a\nb"]) func mapNamesNeverBecomeCode(name: String) {
    let entry = Made.entry(changing: true, saveMap: name)
    #expect(entered(entry).toMapServer == [entry])
  }

  @Test(arguments: [[:], ["mmo_charstatus.save_point": 258]])
  func buildsOfJanuary2023AreUnchanged(layout: [String: Int]) {
    let entry = Made.entry(changing: true, saveMap: "prontera", saveOffset: 258, size: 8_104)
    #expect(entered(entry, dialect: LinkDialect(layout: layout)).toMapServer == [entry])
  }

  @Test func attendanceWindowOpensOnlyAtLogin() {
    let attendance = [UInt8](hex: "e20a 07 01000000")
    let status = [UInt8](hex: "bd00") + [UInt8](repeating: 0, count: 42)
    var rig = MapDoorRig.playing()
    rig.server(attendance)
    #expect(rig.toClient == attendance)
    rig.handle(.serverClosed)
    rig.reenter()
    rig.forget()
    rig.server(attendance + status + attendance)
    #expect(rig.toClient == status + attendance)
  }
}
