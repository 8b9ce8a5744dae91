import EventLoop
import MeshNode
import RathenaFirewall
import RathenaProtocol
import Testing
import Wire

@Suite("The history of characters on disk")
struct HistoryFolderTests {
  private func version(_ kind: CharacterVersion.Kind, of character: UInt32, named name: String = "Ann", at time: UInt64)
    -> CharacterVersion
  {
    var status = [UInt8](repeating: 0, count: 8_856)
    status.replaceSubrange(169..<169 + name.utf8.count, with: name.utf8)
    var state = CharacterState(player: PlayerKey(account: 2_000_000, character: character))
    state.status = PackedStruct(status)
    state.balances[.bank] = Int64(time)
    return CharacterVersion(kind, at: time, host: HostID(rawValue: 1), state: state)
  }

  @Test("a file is thinned, keeps its first entry and its numbering, and survives a cut record")
  func thinning() throws {
    let scratch = ScratchFolder()
    let folder = HistoryFolder(path: scratch.path)
    try folder.append(version(.entry, of: 7, at: 1), .stock)
    for time in 2...400 as ClosedRange<UInt64> {
      try folder.append(version(.save, of: 7, named: "Forged", at: time), .stock)
    }
    let file = try #require(try folder.read(7))
    #expect(file.records.count <= HistoryFolder.versionLimit && file.records.last?.number == 400)
    #expect(file.state(ofVersion: 1)?.balances[.bank] == 1)
    scratch.write("7", Array(try #require(scratch.read("7")).dropLast(3)))
    let next = HistoryFolder(path: scratch.path)
    #expect(try next.characters(called: "Ann") == [7] && next.characters(called: "Forged") == [])
    #expect(try next.append(version(.save, of: 7, at: 401), .stock) == 400)
    #expect(try next.read(7)?.state(ofVersion: 400)?.balances[.bank] == 401)
    #expect(next.usage.bytes == UInt64(scratch.read("7")?.count ?? 0))
  }

  @Test("beyond the size limit, the characters that have been away longest go")
  func sizeLimit() throws {
    let scratch = ScratchFolder()
    let folder = HistoryFolder(path: scratch.path)
    for character in 1...10 as ClosedRange<UInt32> {
      try folder.append(version(.entry, of: character, at: UInt64(character)), .stock)
    }
    let limit = folder.usage.bytes / 2
    try folder.shrink(to: limit)
    #expect(
      try folder.usage.bytes <= limit && folder.characters(called: "Ann") == [7, 8, 9, 10] && !scratch.exists("6"))
  }
}
