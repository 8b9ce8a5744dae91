import Control
import EventLoop
import NodeCore
import NodeRuntime
import RathenaBridge
import RathenaDoor
import RathenaProtocol
import Wire

/// What the control socket answers about clients and their blocks.
final class ClientService: Service {
  unowned let shell: Shell
  private let bridge: BridgeService

  init(_ shell: Shell, bridge: BridgeService) {
    self.shell = shell
    self.bridge = bridge
  }

  func answer(_ request: any ServiceRequest, for connection: ControlConnection) throws(Fault) -> ControlAnswer? {
    var view: BridgeView { bridge.bridgeReporter.view }
    switch request {
    case let request as ClientsRequest: return .line(try clientsReply(about: request.name, view).line())
    case let request as BlockRequest:
      return .line(try obeyBlock(of: request.name, seconds: request.seconds, view).line())
    case let request as UnblockRequest: return .line(try obeyBlock(of: request.name, seconds: nil, view).line())
    default: return nil
    }
  }

  private func clientsReply(about text: String?, _ view: BridgeView) throws(Fault) -> ClientsReply {
    let (subject, now) = (try text.map(ClientService.subject), SystemClock.now)
    var reply = ClientsReply(at: Timestamp(nanoseconds: now.wall), view: view)
    reply.subject = subject?.description
    guard let ledger = shell.roles.clients else { return reply }
    ClientsReporter(ledger: ledger, now: now, subject: subject, names: hostName).fill(&reply)
    return reply
  }

  /// Without `seconds`, lifts the block.
  private func obeyBlock(of text: String, seconds: Int?, _ view: BridgeView) throws(Fault) -> ClientsReply {
    let subject = try ClientService.subject(text)
    let order: BlockOrder = seconds.map { .add(subject, seconds: UInt32($0)) } ?? .lift(subject)
    guard var trial = shell.roles.clients else { throw Fault(.clientBlockRefused, ["reason": view.whoKnows]) }
    guard trial.obey(order, at: loop.now.monotonic) else {
      let reason = seconds == nil ? "\(subject) is not blocked" : "the table of blocks is full"
      throw Fault(.clientBlockRefused, ["reason": reason])
    }
    gather(.rathena(.block(order)))
    return try clientsReply(about: text, view)
  }

  private static func subject(_ text: String) throws(Fault) -> BlockSubject {
    guard let subject = BlockSubject(text) else {
      throw Fault(.clientSubjectInvalid, ["subject": text.printable(limit: 64)])
    }
    return subject
  }
}
