import Control
import NodeCore
import RathenaBridge
import RathenaFirewall
import SecureChannel
import Wire

extension Shell: FirewallDeskClient {
  var firewallSight: (firewall: Firewall, isActive: Bool)? {
    node.rathena.multiplexer.map { ($0.firewall, node.rathena.isActive) }
  }

  func tellFirewall(_ input: FirewallInput) { gather(.rathena(.firewall(input))) }

  func trustClass(of host: HostID) -> Int? { identity.roster.certificate(of: host).map { Int($0.trustClass) } }

  /// `ended` gets the fault, if any.
  func answer(_ request: FirewallRequest, for connection: ControlConnection, ended: @escaping (Fault?) -> Void)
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
    if let desk = rathena?.firewall {
      desk.answer(request, done: finish)
    } else {
      let bridge = node.rathena.bridge.map { "; run the command on \(name(of: $0))" } ?? ""
      finish(.failure(Fault(.firewallRefused, ["reason": "this host is not a bridge" + bridge])))
    }
    isLate = true
    return line.map(ControlAnswer.line) ?? .later
  }
}
