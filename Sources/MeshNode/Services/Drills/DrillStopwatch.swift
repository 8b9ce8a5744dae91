import EventLoop
import HostReports
import NodeCore
import NodeRuntime
import RathenaBridge
import RathenaDoor
import RathenaProtocol
import SecureChannel
import Wire

/// At a door: tells the bridge when each player has been answered again after the start of a drill.
final class DrillStopwatch: Service {
  unowned let shell: Shell
  private var start: UInt64?
  private var unsent: DrillAnswers.Report = DrillAnswers.Report()

  init(_ shell: Shell) { self.shell = shell }

  func follow(_ event: NodeEvent) {
    switch event {
    // The bridge takes requests only from a host with this role.
    case .rathena(.reply(.drill, _)) where identity.certificate.roles.contains(.host):
      (start, unsent) = (loop.now.monotonic, DrillAnswers.Report())
      // The empty report tells the bridge to wait for this door's players.
      send()
    case .rathena(.door(.mapDoor(let account, .answered))):
      guard let start, unsent.milliseconds[account] == nil, unsent.milliseconds.count < DrillAnswers.Report.limit
      else { return }
      unsent.milliseconds[account] = UInt32(clamping: (loop.now.monotonic &- start) / Nanoseconds.milliseconds(1))
    default: break
    }
  }

  func tick(_ count: UInt64) {
    guard let start else { return }
    if !unsent.milliseconds.isEmpty { send() }
    if loop.now.monotonic &- start >= Drill.limit { self.start = nil }
  }

  private func send() {
    guard shell.canSendRequest else { return }
    gather(.rathena(.request(topic: .drill, unsent.bytes)))
    unsent = DrillAnswers.Report()
  }
}
