import Control
import EventLoop
import KeyStore
import Logging
import NodeRuntime
import Wire

/// Passes each control request to the host and the service that answer it, and audits changes.
final class ControlDesk: ControlAnswering {
  private unowned let shell: Shell
  private let services: [any Service]
  private let forwarding: ForwardingService

  init(_ shell: Shell, services: [any Service], forwarding: ForwardingService) {
    self.shell = shell
    self.services = services
    self.forwarding = forwarding
    shell.output.audit.failed = { [unowned self] fault in auditFailed(fault) }
  }

  var events: EventLog { shell.output.events }

  func answer(_ request: any ServiceRequest, for connection: ControlConnection) -> ControlAnswer {
    let user: UInt32 = connection.user
    let isAudited: Bool = request.changesSomething && type(of: request).isAudited
    let audit: (Change) -> Void = { [weak self] change in
      if isAudited { self?.write(change, request, by: user) }
    }
    if isAudited { announce(request, by: user, "asked for") }
    if let host = forwarding.forward(request, for: connection) {
      audit(Change(.begun, detail: "passed to \(shell.name(of: host))"))
      return .later
    }
    do throws(Fault) {
      for service in services {
        if isAudited, let answer = try service.change(request, for: connection, audit: audit) { return answer }
        guard let answer = try service.answer(request, for: connection) else { continue }
        audit(Change(.done, target: request.target))
        return answer
      }
    } catch {
      audit(Change(error, target: request.target))
      return .line(error.line())
    }
    preconditionFailure("no service answers `\(request.verb)`")
  }

  func refusedChange(_ request: any ServiceRequest, by user: UInt32) {
    announce(request, by: user, "was refused")
    write(Change(.refused), request, by: user)
  }

  /// Who asks for a change, in the log and among the events.
  private func announce(_ request: any ServiceRequest, by user: UInt32, _ words: String) {
    shell.tell(
      Announcement(
        name: .controlChange, level: .notice, subject: shell.identity.host,
        text: "user \(user) \(words) `\(request.verb)`"))
  }

  private func write(_ change: Change, _ request: any ServiceRequest, by user: UInt32) {
    shell.output.audit.append(
      AuditEntry(
        at: Timestamp(nanoseconds: SystemClock.wall), user: user, verb: request.verb,
        target: change.target?.printable(limit: 300), request: AuditTrail.digest(of: request),
        reason: request.auditReason, result: change.result, detail: change.detail?.printable(limit: 300)),
      monotonic: shell.loop.now.monotonic)
  }

  private func auditFailed(_ fault: Fault) {
    shell.tell(
      Announcement(
        name: .nodeAuditFailed, level: .error, health: .degraded, subject: shell.identity.host,
        text: "the audit log lacks a line: \(fault.sentence)", code: .stateNotWritten))
  }
}

/// What came of a change, for its line in the audit log.
package struct Change {
  var result: AuditEntry.Result
  var target: String?
  var detail: String?

  init(_ result: AuditEntry.Result, target: String? = nil, detail: String? = nil) {
    self.result = result
    self.target = target
    self.detail = detail
  }

  init(_ fault: Fault, target: String? = nil) { self.init(.failed, target: target, detail: fault.sentence) }
}
