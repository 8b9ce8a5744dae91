import RathenaFirewall
import RathenaProtocol
import Testing
import Wire

@Suite struct VariableTests {
  private let player: Player = Player(1)
  private let idle: CharacterEditor.Situation = CharacterEditor.Situation(isLinkIdle: true, isOnline: false)

  private func answer(scope: UInt8, _ values: [(String, Int64)]) -> [UInt8] {
    let entries = values.flatMap { name, value -> [UInt8] in
      [UInt8(name.utf8.count + 1)] + Array(name.utf8) + [0, 0, 0, 0, 0] + bytes(value)
    }
    return frame(0x3804, player.ids + [scope, 0, UInt8(values.count), 0] + entries)
  }

  private func entered() throws -> Rig {
    var rig = Rig()
    // A restore leaves the game's claim on the account out.
    let shared: [(String, Int64)] = [("##votes", 2), ("##mesh[s1]", 9)]
    let variables = [answer(scope: 3, [("quest", 1), ("RouletteGold", 4)]), answer(scope: 1, shared)]
    for frame in [player.accepted] + variables + player.parts { try rig.handOut(frame) }
    return rig
  }

  /// The char-server has answered, and the login-server has not.
  private func loadingEditor(_ values: [(String, Int64)]) throws -> CharacterEditor {
    var editor = CharacterEditor()
    let query = try #require(
      editor.obey(.load(player.key, storages: [], disconnects: false), idle, now: Rig().now).frames.last)
    let marker = [0x09, 0x2b] + Array(query.dropFirst(2)) + [UInt8](repeating: 0, count: 24)
    for frame in [player.accepted, answer(scope: 3, values)] + player.parts + [marker] {
      let output = try frame.withFrame(.toMapServer) { editor.receive($0, idle) }
      #expect(try #require(output).outcome == nil)
    }
    return editor
  }

  @Test func aRestoreUndoesVariablesOfAllScopes() throws {
    let version = try #require(try entered().versions.first)
    let stored = try #require(HistoryFile.Record(version, number: 1).state)
    var editor = try loadingEditor([("Zeny", 9), ("RouletteGold", 4)])
    let output = try answer(scope: 1, [("##votes", 50)]).withFrame(.toMapServer) { editor.receive($0, idle) }
    guard case .loaded(let present) = output?.outcome else { throw WireError.invalid }
    let edit = try CharacterEdit(restoring: stored, over: present, .stock)
    #expect(
      present.differences(to: edit.result, .stock).map(\.field) == [
        "variable ##votes", "variable Zeny", "variable quest",
      ])
    let entries = [("##votes", 2), ("quest", 1)].map { Array(player.variableSave([$0]).dropFirst(14)) }
    let expected = VariableChange.frame([VariableChange.deletion(of: Array("Zeny\0".utf8))] + entries, for: player.key)
    #expect(editor.obey(.write(edit), idle, now: Rig().now).frames.first == expected)
  }

  @Test func aRestoreWithoutTheLoginServerSaysWhatItLeaves() throws {
    var (rig, editor) = (try entered(), try loadingEditor([]))
    rig.wait(6)
    guard case .loaded(let present) = editor.poll(idle, now: rig.now).outcome else { throw WireError.invalid }
    let edit = try CharacterEdit(restoring: try #require(rig.versions.first).state, over: present, .stock)
    #expect(edit.notes.first?.contains("login-server") == true)
  }

  @Test func manyChangesKeepTheLastValueInLittleRoom() throws {
    var rig = try entered()
    for value in Int64(1)...500 { try rig.send(player.variableSave([("a\u{1b}", value)])) }
    rig.end(player)
    let (first, last) = (try #require(rig.versions.first).state, try #require(rig.versions.last).state)
    #expect(first.differences(to: last, .stock).map { "\($0.field) \($0.after ?? 0)" } == ["variable a? 500"])
    #expect(last.byteCount - first.byteCount < 2_000)
  }

  @Test func roulettePointsCountAsItems() throws {
    var rig = try entered()
    try rig.send(player.variableSave([("RouletteGold", 104), ("RouletteBronze", 7 - 1 << 32)]))
    rig.wait(1_000)
    #expect(rig.created(.items) == 107)
  }

  @Test func theBankKeepsOneRow() throws {
    var rig = try entered()
    let save = player.variableSave([("#BankVault", 5)])
    let entries = [VariableChange.deletion(of: Array("#BANKVAULT\0".utf8)), Array(save.dropFirst(14))]
    #expect(try rig.send(save) == .replace(VariableChange.frame(entries, for: player.key)))
    #expect(try rig.send(save) == .pass)
  }
}
