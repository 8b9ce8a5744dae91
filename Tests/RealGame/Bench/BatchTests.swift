import MeshLab
import RathenaProtocol

/// Sends packets, and checks that what a player loses and where it goes are committed together.
struct BatchTests {
  private static let item: Int = 39_860
  private static let place: Stage.Place = Stage.Place("prontera", 156, 240)

  static let content: SceneContent = SceneContent(items: [SceneContent.item(item)])

  let bench: Bench
  let game: Game

  func play() {
    game.test("batches.ground-item") { try withPlayers(1) { try dropAndPickUp($0[0]) } }
    game.test("batches.trade") { try withPlayers(2) { try trade(from: $0[0], to: $0[1]) } }
    game.test("unknown-monster") { try withPlayers(1) { try announceUnknownMonster(to: $0[0]) } }
  }

  /// It would crash a plain map-server. Type 1 names a monster, and type 2 no source.
  private func announceUnknownMonster(to player: GameClient) throws {
    bench.node.deliver(GamePacket(variable: 0x3809, .u32(BatchTests.item), .u16(999), .u8(1), .text("Ann", size: 24)))
    var types: [Int] = []
    try player.wait(for: "the announcement") {
      types += player.takeAll { $0.id == 0x07fd ? $0.u8(at: 4) : nil }
      return !types.isEmpty
    }
    try expect(types, [2], "the announcement's type")
  }

  private func dropAndPickUp(_ player: GameClient) throws {
    let drop = try bench.batch {
      try player.drop(3, of: BatchTests.item)
    } where: {
      !groundItems(in: $0).isEmpty || savedAmount(of: player, in: $0) == 7
    }
    try expect(savedAmount(of: player, in: drop), 7, "the saved amount in the drop's batch")
    try expect(groundItems(in: drop).count, 1, "the number of ground items in that batch")
    let record = groundItems(in: drop)[0]
    let content = try RecordFields(bytes: record.value ?? []).message(1)
    try expect([content.numbers[1], content.numbers[2]], [UInt64(BatchTests.item), 3], "the record's item and amount")

    let pickUp = try bench.batch {
      try player.pickUp(BatchTests.item)
    } where: {
      !groundItems(in: $0).isEmpty || savedAmount(of: player, in: $0) == 10
    }
    try expect(savedAmount(of: player, in: pickUp), 10, "the saved amount in the pick-up's batch")
    try expect(groundItems(in: pickUp), [MapRecordChange(record.key, nil)], "the change of ground items in that batch")
    try expect(bench.node.records[record.key], nil, "the node's record of the item")
  }

  private func trade(from seller: GameClient, to buyer: GameClient) throws {
    let batch = try bench.batch {
      try seller.trade(4, of: BatchTests.item, to: buyer, for: 100)
    } where: {
      savedAmount(of: seller, in: $0) == 6 || savedAmount(of: buyer, in: $0) == 14
    }
    try expect(
      [seller, buyer].map { savedAmount(of: $0, in: batch) }, [6, 14], "the saved amounts in the trade's batch")
  }

  /// Each has 10 of the item.
  private func withPlayers(_ count: Int, _ body: ([GameClient]) throws -> Void) throws {
    let character = Stage.Character(place: BatchTests.place, items: [BatchTests.item: 10])
    let players = try game.meshed.newPlayers(Array(repeating: character, count: count))
    defer { players.forEach(game.meshed.dismiss) }
    // The rows show names and ids, so both servers must go on numbering their accounts alike.
    for _ in players { _ = try game.single.newAccount(character) }
    try body(players)
  }

  private func groundItems(in batch: MapServerLink.Batch) -> [MapRecordChange] {
    batch.changes.filter { $0.key.type == .groundItem }
  }

  /// `nil` unless the batch saves the player's inventory with the item. In a slot, the amount follows the item's id.
  private func savedAmount(of player: GameClient, in batch: MapServerLink.Batch) -> Int? {
    let inventory = 1
    let save = batch.frames.last {
      $0.id == RathenaProtocol.Command.saveStorage && $0.u8(at: 4) == inventory && $0.u32(at: 9) == player.character
    }
    let id = GamePacket(0, .u32(BatchTests.item)).bytes.dropFirst(2)
    return save.flatMap { save in save.bytes.firstRange(of: id).map { save.u16(at: $0.upperBound) } }
  }

  private func expect<Value: Equatable>(_ found: Value, _ wanted: Value, _ what: String) throws {
    guard found == wanted else { throw LabError("\(what) is \(found), not \(wanted)") }
  }
}
