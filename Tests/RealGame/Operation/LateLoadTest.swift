import MeshLab

/// A player asks twice for a premium storage, and takes items out before the second answer arrives.
struct LateLoadTest {
  private static let item: Int = 39_950

  static let content: SceneContent = SceneContent(
    verbs: [
      // A lock on the table `mail` holds the char-server between the two loads.
      "late_premium": """
      openstorage2 1, STOR_MODE_GET;
      mail getcharid(0), "Sender", "Note", "Text";
      openstorage2 1, STOR_MODE_GET;
      """
    ], items: [SceneContent.item(item)],
    files: ["conf/import/inter_server.yml": "\nBody:\n  - {ID: 1, Name: Premium, Table: premium_storage, Max: 100}\n"])

  let game: Game

  func play() throws {
    defer { game.meshed.dismissAll() }
    let (item, rathena) = (LateLoadTest.item, game.mesh.rathena)
    try game.mesh.settle()
    let player = try game.meshed.newPlayer(.init(place: .prontera))
    try rathena.query(
      """
      CREATE TABLE premium_storage LIKE storage;
      INSERT INTO premium_storage SET account_id = \(player.account), nameid = \(item), amount = 5, identify = 1
      """)
    func withdraw(_ amount: Int) throws {
      try player.receive(0x00f2)
      try player.withdraw(amount, of: item)
      try player.closeStorage()
      player.discardInbox()
    }

    let unlock = try rathena.lock("mail WRITE")
    defer { unlock() }
    try player.ask("late_premium")
    try withdraw(2)
    try game.loop.run(for: 0.5)
    unlock()
    try withdraw(1)
    var amounts: [Substring] = []
    try game.loop.wait(for: "3 items in the inventory and 2 in the storage, not \(amounts)", every: 0.5) {
      amounts = try rathena.query(
        "SELECT amount FROM inventory WHERE nameid = \(item); SELECT amount FROM premium_storage")
      return amounts == ["3", "2"]
    }
  }
}
