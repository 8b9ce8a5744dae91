/// The turn of a map-server's MySQL connections, which do not say when a script has ended.
///
/// A game loop sleeps only between scripts or while it waits for an answer, so the turn ends when the process sleeps.
final class ImplicitTurn {
  /// Milliseconds after the last answer, for a process that is too busy to sleep.
  private static let idleLimit: UInt64 = 250

  private unowned let machine: any SQLMachine
  private let server: ProxiedServer
  private var turn: UInt64
  private var isInUse: Bool = false
  private var answeredAt: UInt64 = 0
  private var wasAsleep: Bool = false

  init(_ machine: any SQLMachine, _ server: ProxiedServer) {
    (self.machine, self.server, turn) = (machine, server, server.newTurn())
  }

  /// Others may be waiting, so `tick` is due every millisecond.
  var isLingering: Bool { !isInUse && server.isOpen(turn: turn) }

  func run(_ statement: SQLStatement, on channel: ProxiedServer.Channel, done: @escaping (SQLOutcome) -> Void) {
    // Only another thread of the map-server can find the turn in use.
    let joins = !isInUse
    isInUse = true
    server.run(ProxiedServer.Query(statement: statement, turn: joins ? turn : nil), on: channel) { [self] outcome in
      guard let outcome else { return }
      if joins {
        (isInUse, answeredAt, wasAsleep) = (false, machine.now, false)
        if !server.isOpen(turn: turn) { turn = server.newTurn() }
      }
      done(outcome)
    }
  }

  /// It takes two looks, because the process may have just sent a statement that is still unread.
  func tick() {
    guard isLingering else { return }
    let isAsleep = machine.isAsleep(server.user.process)
    if isAsleep && wasAsleep || machine.now - answeredAt >= ImplicitTurn.idleLimit { end() }
    wasAsleep = isAsleep
  }

  func end() {
    server.release(turn: turn)
    turn = server.newTurn()
  }
}
