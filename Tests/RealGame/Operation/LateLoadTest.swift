import MeshLab

/// A player asks twice for a premium storage, and takes items out before the second answer arrives.
struct LateLoadTest {
  private static let item: Int = 39_950

  static let content: SceneContent = SceneContent(
    verbs: [
      "late_premium": "openstorage2 1, STOR_MODE_GET;",
      "late_mail": #"mail getcharid(0), "Sender", "Note", "Text";"#,
    ], items: [SceneContent.item(item)],
    files: [
      "conf/import/inter_server.yml": "\nBody:\n  - {ID: 1, Name: Premium, Table: premium_storage, Max: 100}\n",
      "sql-files/real-game.sql": "\nCREATE TABLE premium_storage LIKE storage;\n",
    ])

  let game: Game

  func play() throws {
    defer { game.meshed.dismissAll() }
    let (item, rathena) = (LateLoadTest.item, game.mesh.rathena)
    try game.mesh.settle()
    let player = try game.meshed.newPlayer(.init(place: .prontera))
    try rathena.query(
      "INSERT INTO premium_storage SET account_id = \(player.account), nameid = \(item), amount = 5, identify = 1")
    func withdraw(_ amount: Int) throws {
      try player.receive(0x00f2)
      try player.withdraw(amount, of: item)
      try player.closeStorage()
      player.discardInbox()
    }

    // One lock holds the char-server at the first load, and the other between the two loads.
    let unlockStorage = try rathena.lock("premium_storage WRITE")
    defer { unlockStorage() }
    let unlockMail = try rathena.lock("mail WRITE")
    defer { unlockMail() }
    for verb in ["late_premium", "late_mail", "late_premium"] {
      try player.ask(verb)
      try game.loop.run(for: 0.5)
    }
    unlockStorage()
    try withdraw(2)
    try game.loop.run(for: 0.5)
    unlockMail()
    try withdraw(1)
    var amounts: [Substring] = []
    try game.loop.wait(for: "3 items in the inventory and 2 in the storage, not \(amounts)", every: 0.5) {
      amounts = try rathena.query(
        "SELECT amount FROM inventory WHERE nameid = \(item); SELECT amount FROM premium_storage")
      return amounts == ["3", "2"]
    }
  }
}
