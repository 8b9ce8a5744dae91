import EventLoop
import Glibc
import NodeRuntime

/// The process of a map-server. If it is forked, that is first `mesh-sandbox`, which asks the template, and then the
/// fork, which is this node's child too.
final class MapServerProcess {
  private(set) var processID: Int32 = 0
  private(set) var isForked: Bool = false
  private var child: Child?
  /// The file in which `mesh-sandbox` names the fork.
  private let report: String?
  private var endsOfChildren: SignalWatch?
  /// Until the fork is known, they may reach only `mesh-sandbox`.
  private var earlySignals: [Int32] = []
  private let forked: () -> Void
  private let exited: (ChildExit) -> Void

  /// - Parameter report: `nil` if the plan starts the map-server itself.
  init(
    _ plan: ChildPlan, report: String?, output: MapServerOutput, on loop: Loop, forked: @escaping () -> Void = {},
    exited: @escaping (ChildExit) -> Void
  ) throws(UVError) {
    (self.report, self.forked, self.exited) = (report, forked, exited)
    var plan: ChildPlan = plan
    (plan.output, plan.errors) = (.piped, .piped)
    if report != nil { endsOfChildren = try loop.watch(signal: SIGCHLD) { self.collect() } }
    do throws(UVError) {
      let child: Child = try loop.spawn(plan, pipes: output) { _, exit in self.childEnded(exit) }
      (self.child, processID) = (child, child.processID)
      output.follow(child)
    } catch {
      endsOfChildren?.close()
      throw error
    }
  }

  /// Whether it may be waiting for the template.
  var awaitsFork: Bool { report != nil && child != nil }

  /// Does nothing after the end.
  func signal(_ number: Int32) {
    if let child {
      try? child.kill(signal: number)
      if report != nil { earlySignals = earlySignals.filter { $0 != number } + [number] }
    } else if endsOfChildren != nil {
      kill(processID, number)
    }
  }

  private func childEnded(_ exit: ChildExit) {
    child = nil
    var details = siginfo_t()
    guard let fork = report.flatMap({ ProcFile.text($0) }).flatMap({ Int32($0) }), fork > 0,
      waitid(P_PID, id_t(fork), &details, WEXITED | WNOHANG | WNOWAIT) == 0
    else { return end(exit) }
    (processID, isForked) = (fork, true)
    for number in earlySignals { signal(number) }
    forked()
    collect()
  }

  private func collect() {
    var status: Int32 = 0
    guard isForked, endsOfChildren != nil, waitpid(processID, &status, WNOHANG) == processID else { return }
    end(status & 0x7f == 0 ? .code(status >> 8 & 0xff) : .signal(status & 0x7f))
  }

  private func end(_ exit: ChildExit) {
    endsOfChildren.take()?.close()
    exited(exit)
  }
}
