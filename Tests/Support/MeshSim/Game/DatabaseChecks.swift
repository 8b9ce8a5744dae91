import NodeCore
import RathenaBridge
import RathenaProtocol
import StandIn
import Wire

/// What `DatabaseService` does on home: it answers the bridge's checks, and reads the mail before each link.
extension Simulation {
  func beginDatabaseChecks(on machine: Int, _ process: Process<Channel>) {
    handle(.rathena(.storedMail(nil)), on: machine, process)
    handle(.rathena(.database(.writable)), on: machine, process)
  }

  func askDatabase(on machine: Int, _ process: Process<Channel>) {
    let answer: GameInput = .databaseAnswers(withMail: process.node.rathena.multiplexer?.isLinked == false)
    queue.insert(
      .whole(.game(.input(answer, machine: Int32(machine), life: process.life))),
      at: time + 200_000 + chance.below(Nanoseconds.milliseconds(3)))
  }

  func takeDatabaseAnswer(withMail: Bool, on machine: Int, _ process: Process<Channel>, _ game: Game) {
    if withMail {
      let table: MailTable = (game.charServer?.part as? StockCharServer)?.mail ?? game.mail
      handle(.rathena(.storedMail(table.mails.reversed().map { $0.stamp })), on: machine, process)
    }
    handle(.rathena(.database(.writable)), on: machine, process)
  }
}
