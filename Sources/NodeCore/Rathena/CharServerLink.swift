import RathenaBridge
import RathenaProtocol
import Wire

/// The bridge's connection to the char-server: opened anew for as long as this host is a bridge.
struct CharServerLink {
  /// A stock map-server tries again after 1 s, then every 10 s; a char-server that has just started refuses links until
  /// the login-server has it, about a second.
  static let firstWait = Nanoseconds.milliseconds(500)
  static let longestWait = Nanoseconds.seconds(5)

  var connection: PlainConnectionID?
  var wait = firstWait
}

extension Node {
  mutating func openCharServer(into effects: inout NodeEffects) {
    guard rathena.charServer.connection == nil else { return }
    rathena.charServer.connection = rathena.open(.charServer(from: nil), as: .charServer, into: &effects.rathena)
  }

  mutating func charServerClosed(now: Now, into effects: inout NodeEffects) {
    rathena.charServer.connection = nil
    tellBridge(.upstreamClosed, now: now, into: &effects)
    schedule(RathenaJoint.TimerKind.charServer, at: now.monotonic &+ rathena.charServer.wait, into: &effects)
    rathena.charServer.wait = min(2 * rathena.charServer.wait, CharServerLink.longestWait)
  }

  /// What the bridge has said to it in this turn, in one write.
  mutating func writeToCharServer(_ effects: inout NodeEffects) {
    guard let connection = rathena.charServer.connection else {
      return effects.rathena.toCharServer.removeAll(keepingCapacity: true)
    }
    if !effects.rathena.toCharServer.isEmpty {
      // Mostly there is one: it goes without a copy.
      var said = effects.rathena.toCharServer.removeFirst()
      for more in effects.rathena.toCharServer { said.append(contentsOf: more) }
      effects.rathena.toCharServer.removeAll(keepingCapacity: true)
      effects.rathena.actions.append(.write(connection, said))
    }
    if effects.rathena.closesCharServer {
      effects.rathena.closesCharServer = false
      effects.rathena.actions.append(.reset(connection))
    }
    if rathena.charServer.wait > CharServerLink.firstWait, rathena.multiplexer?.isLinked == true {
      rathena.charServer.wait = CharServerLink.firstWait
    }
  }
}
