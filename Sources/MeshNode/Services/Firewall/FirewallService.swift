import Configuration
import Control
import EventLoop
import NodeCore
import NodeRuntime
import RathenaBridge
import RathenaFirewall
import RathenaProtocol
import SecureChannel
import Wire

/// Connects the anti-cheat firewall of the bridge to its files and to the control socket.
final class FirewallService: Service {
  unowned let shell: Shell
  /// At a bridge only.
  private var desk: FirewallDesk?

  init(_ shell: Shell) throws(Fault) {
    self.shell = shell
    let isBridge = shell.rathena?.duties.bridge != nil
    desk = isBridge ? try FirewallDesk(shell.loop, folder: shell.settings.node.dataDirectory) : nil
  }

  func start() { desk?.begin(self, settings.firewall) }

  func tick(_ count: UInt64) { desk?.tick(settings.firewall) }

  func follow(_ event: NodeEvent) {
    if case .rathena(.bridge(.firewall(let effect))) = event { desk?.follow(effect) }
  }

  /// A replica's files are copies of the earlier home's.
  func homeRoleChanged(from before: HomeRole) {
    guard before == .replica else { return }
    do throws(Fault) {
      desk = try FirewallDesk(loop, folder: settings.node.dataDirectory)
      start()
    } catch {
      shell.end(.failed(error))
    }
  }

  var warnings: [Warning] { shell.rathena?.homeRole == .replica ? [] : desk?.warnings ?? [] }

  /// Those with a held save that waits for the operator.
  var heldPlayers: [PlayerKey] { desk?.heldPlayers ?? [] }

  func answer(_ request: any ServiceRequest, for connection: ControlConnection) throws(Fault) -> ControlAnswer? {
    guard let request = request as? any FirewallRequest else { return nil }
    return ask(request, for: connection) { _ in }
  }

  func change(
    _ request: any ServiceRequest, for connection: ControlConnection, audit: @escaping (Change) -> Void
  ) throws(Fault) -> ControlAnswer? {
    guard let request = request as? any FirewallRequest else { return nil }
    let target: String? = request.target
    audit(Change(.begun, target: target))
    return ask(request, for: connection) { fault in
      audit(fault.map { Change($0, target: target) } ?? Change(.done, target: target))
    }
  }

  /// `ended` gets the fault, if any.
  private func ask(_ request: any FirewallRequest, for connection: ControlConnection, ended: @escaping (Fault?) -> Void)
    -> ControlAnswer
  {
    var (isLate, line): (Bool, [UInt8]?) = (false, nil)
    func finish(_ result: Result<any Reply, Fault>) {
      switch result {
      case .success(let reply):
        ended(nil)
        line = reply.line()
      case .failure(let fault):
        ended(fault)
        line = fault.line()
      }
      if isLate, let line { connection.send(line) }
    }
    if let desk, shell.rathena?.homeRole != .replica {
      desk.answer(request, done: finish)
    } else {
      let bridge = shell.roles.bridge.map { "; run the command on \(name(of: $0))" } ?? ""
      finish(
        .failure(Fault(.firewallRefused, ["reason": "this host is not \(desk == nil ? "a bridge" : "home")" + bridge])))
    }
    isLate = true
    return line.map(ControlAnswer.line) ?? .later
  }
}

extension FirewallService: FirewallDeskClient {
  var firewallSight: (firewall: Firewall, isActive: Bool)? {
    shell.roles.multiplexer.map { ($0.firewall, shell.isActiveBridge) }
  }

  func tellFirewall(_ input: FirewallInput) { gather(.rathena(.firewall(input))) }

  func trustClass(of host: HostID) -> Int? { identity.roster.certificate(of: host).map { Int($0.trustClass) } }

  func host(named text: String) throws(Fault) -> HostID { try shell.host(named: text) }

  func holdings(of host: HostID) -> (shards: Int, copies: Int) { shell.holdings(of: host) }
}
