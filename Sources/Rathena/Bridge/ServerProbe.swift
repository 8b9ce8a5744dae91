import RathenaProtocol
import Wire

/// The first of home's servers that keeps players from logging in or being saved.
package enum HomeServerOutage: UInt8, CaseIterable, Sendable {
  case database, charServerAway, charServerRefuses, charServerSilent, loginServer
}

/// Asks for the variables of account 0, which cannot exist, over one link to the char-server.
///
/// The char-server reads `#` variables itself and asks the login-server for `##` variables. So one answer proves both main
/// loops and the link between them, without a connection that the login-server would log or count as an attack.
struct ServerProbe {
  private enum Scope: UInt8 { case loginServer = 1, charServer }

  /// With this many open questions, the oldest has waited two seconds.
  private static let patience: Int = 3

  /// Questions since each server's last answer. A new link has proved nothing.
  private var sinceCharServer: Int = patience
  private var sinceLoginServer: Int = patience

  var outage: HomeServerOutage? {
    if sinceCharServer >= ServerProbe.patience { return .charServerSilent }
    return sinceLoginServer >= ServerProbe.patience ? .loginServer : nil
  }

  /// Once a second. The char-server has to query only after the login-server has missed a question.
  mutating func ask(_ step: inout Step) {
    ServerProbe.readAccountZero(atCharServer: sinceLoginServer > 0, &step)
    sinceCharServer += 1
    sinceLoginServer += 1
  }

  static func readAccountZero(atCharServer: Bool, _ step: inout Step) {
    step.sendUp(.frame(Command.askRegistry, 0, 0) + [1, atCharServer ? 1 : 0, 0])
  }

  /// True if the frame answers a probe.
  mutating func takes(_ frame: Frame) -> Bool {
    guard frame.command == Command.registry, (try? frame.u32(at: 4)) == 0 else { return false }
    guard let scope = (try? frame.u8(at: 12)).flatMap(Scope.init) else { return true }
    sinceCharServer = 0
    if scope == .loginServer { sinceLoginServer = 0 }
    return true
  }
}
