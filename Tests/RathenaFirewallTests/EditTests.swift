import RathenaFirewall
import RathenaProtocol
import Testing
import Wire

@Suite("Release, restore and history")
struct EditTests {
  private let idle: CharacterEditor.Situation = CharacterEditor.Situation(isLinkIdle: true, isOnline: false)
  private let online: CharacterEditor.Situation = CharacterEditor.Situation(isLinkIdle: true, isOnline: true)
  private let now: Now = Rig().now

  /// A character before and after gains that a quarantine has held.
  private func heldSave() throws -> (before: Player, after: Player, held: HeldSave) {
    var (rig, before) = (Rig(), Player(1, zeny: 100))
    before.inventory = [Item(id: 501, amount: 5)]
    try rig.enter(before)
    rig.firewall.inherit(Rig.host, since: 1)
    var after = before
    (after.zeny, after.bank, after.cash, after.experience) = (600, 40, 3, 80)
    after.inventory = [Item(id: 501, amount: 9), Item(id: 1_101, unique: 77)]
    try rig.save(after)
    return (before, after, try #require(rig.held.first))
  }

  private func feed(_ editor: inout CharacterEditor, _ frames: [[UInt8]], after output: CharacterEditor.Output) throws
    -> CharacterEditor.Output
  {
    let marker =
      bytes(UInt16(0x2b09)) + (try #require(output.frames.last)).dropFirst(2) + [UInt8](repeating: 0, count: 24)
    let outputs = try (frames + [marker]).map { try $0.withFrame(.toMapServer) { editor.receive($0, idle) } }
    #expect(outputs.allSatisfy { $0 != nil }, "no answer reaches a host")
    return try #require(outputs.last ?? nil)
  }

  private func loadedEditor(_ player: Player) throws -> CharacterEditor {
    var editor = CharacterEditor()
    let requests = editor.obey(.load(player.key, storages: [], disconnects: false), idle, now: now)
    for request in requests.frames { try request.withFrame(.toCharServer) { _ in } }
    guard case .loaded(player.state) = try feed(&editor, [player.accepted] + player.parts, after: requests).outcome
    else { throw WireError.invalid }
    return editor
  }

  /// What the editor sends for an edit, without the closing query.
  private func frames(of edit: CharacterEdit, on player: Player) throws -> [[UInt8]] {
    var editor = try loadedEditor(player)
    let output = editor.obey(.write(edit), idle, now: now)
    guard case .done = try feed(&editor, [bytes(UInt16(0x2b21)) + player.ids], after: output).outcome else {
      throw WireError.invalid
    }
    return output.frames.dropLast()
  }

  @Test("releasing to an unchanged character writes the held save")
  func releaseUnchanged() throws {
    let (before, after, held) = try heldSave()
    let edit = try CharacterEdit(releasing: held, over: before.state, wall: now.wall, .stock)
    let sent = try frames(of: edit, on: before)
    #expect(edit.result == after.state && edit.notes.isEmpty)
    #expect(
      sent.count == 3 && sent.first == after.storageSave(1, after.inventory)
        && sent.last == after.statusSave(isFinal: true))
  }

  @Test("releasing to a character that has played on adds the gains, and mails what does not fit")
  func releaseLater() throws {
    var (player, _, held) = try heldSave()
    (player.zeny, player.bank, player.experience, player.inventory) = (.max - 200, 1, 7, [Item(id: 909)])
    let edit = try CharacterEdit(releasing: held, over: player.state, wall: now.wall, .stock)
    let letter = try #require(try frames(of: edit, on: player).first { $0.starts(with: [0x4d, 0x30]) })
    (player.zeny, player.bank, player.cash, player.experience) = (.max, 41, 3, 87)
    #expect(edit.result == player.state)
    let expected = mail(
      from: 0, to: player.key.character, zeny: 300, items: [Item(id: 501, amount: 4), Item(id: 1_101, unique: 77)])
    #expect(letter[40..<44] == expected[40..<44] && letter[640...] == expected[640...])
  }

  @Test("a restore never takes the unique id counter back, and refuses another build's structs")
  func restore() throws {
    var (old, present) = (Player(1, zeny: 5), Player(1, zeny: 1_000))
    (present.itemCounter, present.bank, present.cart) = (9, 70, [Item(id: 501)])
    let edit = try CharacterEdit(restoring: old.state, over: present.state, .stock)
    old.itemCounter = 9
    #expect(edit.result == old.state)
    var foreign = old.state
    foreign.status = PackedStruct(old.status + [0])
    #expect(throws: EditFailure.otherBuild) { try CharacterEdit(restoring: foreign, over: present.state, .stock) }
  }

  @Test("a restore brings back neither a used rename nor the items that a guild has taken", arguments: [true, false])
  func restoreAfterEdits(hasChanged: Bool) throws {
    let layout = SaveLayout(["mmo_charstatus.rename": 8_802, "mmo_charstatus.font": 8_828])
    var player = Player(1)
    player.inventory = [Item(id: 501), Item(id: 502)]
    var (version, present) = (player.state, player.state)
    var (status, inventory) = (player.status, box(player.inventory))
    (status[104], status[8_802], inventory[24 + 77 + 63]) = (7, 1, 2)
    (version.status, version.storages[.inventory]) = (PackedStruct(status), PackedStruct(inventory))
    status[8_802] = 0
    if hasChanged { (status[104], status[169]) = (0, UInt8(ascii: "I")) }
    present.status = PackedStruct(status)
    let edit = try CharacterEdit(restoring: version, over: present, layout)
    #expect(edit.result.status == (hasChanged ? present : version).status)
    #expect(edit.result.storages[.inventory] == PackedStruct(hasChanged ? box([Item(id: 501)]) : inventory))
    #expect(edit.notes.contains { $0.contains("guild-bound") } == hasChanged)
  }

  @Test("a storage that is loaded late completes the entry, and nothing that the host saved does")
  func lateStorage() throws {
    var (rig, player) = (Rig(), Player(1))
    try rig.enter(player)
    var (minted, loaded) = (box([Item(id: 607)]), box([Item(id: 501)]))
    (minted[18], loaded[18]) = (1, 2)
    try rig.send(frame(0x308b, [3] + player.ids + minted))
    try rig.handOut(frame(0x388a, [3] + bytes(player.key.account) + [1] + loaded))
    rig.end(player)
    let records = rig.versions.enumerated().flatMap { HistoryFile.Record($1, number: UInt32($0 + 1)).encoded }
    let entry = (HistoryFile.header(name: []) + records).withUnsafeBytes(HistoryFile.init)?.state(ofVersion: 1)
    #expect(entry.map { player.state.differences(to: $0, .stock).map(\.field) } == ["storage 2: all items"])
  }

  @Test("the editor writes nothing to a character that is or comes online")
  func refusesOnline() throws {
    let player = Player(1)
    var editor = CharacterEditor()
    guard
      case .failed(.online) = editor.obey(.load(player.key, storages: [], disconnects: false), online, now: now).outcome
    else { throw WireError.invalid }
    let kick = editor.obey(.load(player.key, storages: [], disconnects: true), online, now: now)
    let (early, late) = (editor.poll(online, now: now), editor.poll(idle, now: now))
    #expect(kick.disconnects && kick.frames.isEmpty && early.frames.isEmpty && late.frames.count == 6)
    editor = try loadedEditor(player)
    let output = editor.obey(
      .write(try CharacterEdit(restoring: player.state, over: player.state, .stock)), online, now: now)
    guard case .failed(.online) = output.outcome else { throw WireError.invalid }
    #expect(output.frames.isEmpty && editor.isIdle)
  }

  @Test("a cancelled edit sets the character offline, and a failed or lost write is reported")
  func endings() throws {
    let player = Player(1)
    var editor = try loadedEditor(player)
    #expect(editor.obey(.cancel, idle, now: now).frames.map { $0.prefix(2) } == [[0x17, 0x2b]])
    editor = try loadedEditor(player)
    let output = editor.obey(
      .write(try CharacterEdit(restoring: player.state, over: player.state, .stock)), idle, now: now)
    var lost = editor
    let failure = bytes(UInt16(0x388b)) + bytes(player.key.account) + [0, 1, 0]
    guard case .failed(.interrupted) = try feed(&editor, [failure], after: output).outcome,
      case .failed(.interrupted) = lost.linkLost().outcome
    else { throw WireError.invalid }
  }

  @Test("a flood of saves cannot push out the state in which a character came to a host")
  func retention() {
    let hour = Nanoseconds.seconds(3_600)
    let earlier = (0..<200 as Range<UInt64>).map {
      Retention.Entry(kind: .save, at: $0 * hour, host: HostID(rawValue: 10 + $0 % 40))
    }
    let flood = (0..<500 as Range<UInt64>).map {
      Retention.Entry(kind: $0.isMultiple(of: 2) ? .entry : .save, at: 300 * hour + $0, host: Rig.host)
    }
    let entries = earlier + flood
    let kept = Retention.kept(of: entries).map { entries[$0] }
    #expect(kept.count <= Retention.limit && kept.last == flood.last)
    #expect(Retention.touch(by: Rig.host, since: 299 * hour, in: kept)?.before.map { kept[$0] } == flood.first)
    #expect(Retention.touch(by: Rig.host, since: 301 * hour, in: kept) == nil)
  }

  @Test("held saves and history files read back, up to a cut or damaged record")
  func encoding() throws {
    let (before, after, held) = try heldSave()
    let copy = try held.encoded.withUnsafeBytes {
      var reader = Reader($0)
      return try HeldSave(&reader)
    }
    #expect(copy == held)
    let records = [before, after].enumerated().map {
      HistoryFile.Record(CharacterVersion(.save, at: 5, host: Rig.host, state: $1.state), number: UInt32($0 + 1))
        .encoded
    }
    var content = HistoryFile.header(name: Array("Ann".utf8)) + records.joined()
    #expect(content.withUnsafeBytes(HistoryFile.init)?.records.map(\.state) == [before.state, after.state])
    #expect(content.dropLast().withUnsafeBytes(HistoryFile.init)?.length == HistoryFile.headerSize + records[0].count)
    content[content.count - 20] ^= 1
    #expect(content.withUnsafeBytes(HistoryFile.init)?.records.count == 1)
  }
}
