import Glibc
import MeshLab

/// A mail fails while the char-server is down, and another host becomes home before the sender's saves are written.
struct RefundedMailTest {
  let game: Game
  let homes: ThreeHomes

  func play() throws {
    defer { game.meshed.dismissAll() }
    let (first, apple) = (game.mesh.home, DatabaseOutageTests.apple)
    let sender = try game.meshed.newPlayer(.init(place: .prontera))
    let receiver = try game.meshed.newPlayer(.poor(at: .prontera))
    try sender.ask("win")
    let mail = try sender.writeMail("Apple", to: receiver.name, zeny: 0, item: apple, amount: 1)
    try withoutCharServer(at: first) {
      try sender.ask("win")
      sender.send(mail)
      try sender.receive(0x09ed) { $0.u8(at: 2) != 0 }
      sender.send(GamePacket(0x0a03))
      try sender.ask("win")
      try homes.move(to: homes.replicas[0])
    }
    try homes.awaitWhole()
    try sender.logOut()
    // This save follows the mail in the outbox.
    let inventory = "SELECT id FROM inventory WHERE char_id = \(sender.character) AND nameid = \(apple) AND amount = 3"
    try game.loop.wait(for: "the sender's three apples", every: 0.5) { try !game.mesh.rathena.query(inventory).isEmpty }
    let delivered = try game.mesh.rathena.query("SELECT id FROM mail WHERE send_id = \(sender.character)")
    try homes.move(to: first)
    try homes.awaitWhole()
    guard delivered.isEmpty else { throw LabError("the apple is DUPLICATED: its mail was refunded and delivered") }
  }

  /// Kills the char-server, and holds its successor before that listens.
  private func withoutCharServer(at host: Host, _ body: () throws -> Void) throws {
    func send(_ signal: Int32) { for process in host.machine.processes(named: "char-server") { kill(process, signal) } }
    var isOver = false
    defer { isOver = true }
    send(SIGKILL)
    game.loop.repeating(every: 0.02) {
      send(isOver ? SIGCONT : SIGSTOP)
      return !isOver
    }
    try body()
  }
}
