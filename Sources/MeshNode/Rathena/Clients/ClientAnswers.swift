import Configuration
import Control
import EventLoop
import NodeCore
import RathenaBridge
import RathenaDoor
import RathenaProtocol
import Wire

/// What the control socket answers about clients and their blocks.
extension Shell {
  /// At start, after a reload, and when home's rules change.
  func applyClientRules() {
    guard let rathena else { return }
    var rules = ClientRules(settings.clients)
    if let home = rathena.home?.current { rules.addressRules = home.rules }
    rathena.sockets.isExempt = rules.exempts
    gather(.rathena(.clientRules(rules)))
  }

  func clientsReply(about text: String?, _ view: BridgeView) throws(Fault) -> ClientsReply {
    let (subject, now) = (try text.map(Shell.subject), SystemClock.now)
    var reply = ClientsReply(at: Timestamp(nanoseconds: now.wall), view: view)
    reply.subject = subject?.description
    guard let ledger = node.rathena.clients else { return reply }
    ClientsReporter(ledger: ledger, now: now, subject: subject, names: hostName).fill(&reply)
    return reply
  }

  /// Without `seconds`, lifts the block.
  func changeBlock(of text: String, seconds: Int?) -> (ControlAnswer, Change) {
    do throws(Fault) {
      return (.line(try obeyBlock(of: text, seconds: seconds, bridgeReporter.view).line()), Change(.done, target: text))
    } catch {
      return (.line(error.line()), Change(error, target: text))
    }
  }

  private func obeyBlock(of text: String, seconds: Int?, _ view: BridgeView) throws(Fault) -> ClientsReply {
    let subject = try Shell.subject(text)
    let order: BlockOrder = seconds.map { .add(subject, seconds: UInt32($0)) } ?? .lift(subject)
    guard var trial = node.rathena.clients else { throw Fault(.clientBlockRefused, ["reason": view.whoKnows]) }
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
