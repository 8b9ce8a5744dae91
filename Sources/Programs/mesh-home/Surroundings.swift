import Control
import EventLoop
import HomeFailover
import Wire

/// What all parts of `mesh-home` share: the loop, timers, and the way to the node's log and status.
final class Surroundings {
  let site: HomeSite
  let loop: Loop
  var tell: (HomeNote) -> Void = { _ in }
  /// The newest ones of each host that has told any, and this host's own.
  var facts: [HostID: HostFacts] = [:]
  /// By the part that has it.
  private var problemsByPart: [String: String] = [:]
  private var counts: [String: Int] = [:]
  private var timers: [UInt64: () -> Void] = [:]
  private var lastTimer: UInt64 = 0

  init(_ site: HomeSite, _ loop: Loop) { (self.site, self.loop) = (site, loop) }

  /// Milliseconds.
  var now: UInt64 { loop.now.monotonic / 1_000_000 }
  var ownFacts: HostFacts {
    get { facts[site.own] ?? HostFacts(mariadb: "", treeStamp: 0) }
    set { facts[site.own] = newValue }
  }
  var problems: [String] { problemsByPart.sorted { $0.key < $1.key }.map(\.value) }

  func after(_ milliseconds: UInt64, _ action: @escaping () -> Void) {
    lastTimer += 1
    timers[lastTimer] = action
    loop.schedule(Deadline(at: (now + milliseconds) * 1_000_000, timer: Wire.Timer(kind: 0, subject: lastTimer)))
  }

  func fire(_ timer: Wire.Timer) { timers.removeValue(forKey: timer.subject)?() }

  func log(_ text: String) { tell(.event(isProblem: false, text)) }

  /// Logs the 1st, 2nd, 4th, 8th and so on of these problems. The text is one of a few fixed ones.
  func count(_ text: String) {
    let count = counts[text, default: 0] + 1
    counts[text] = count
    if count.nonzeroBitCount == 1 { tell(.event(isProblem: true, "\(text) (\(count) so far)")) }
  }

  /// A new problem is also logged. Nil ends the part's problem.
  func setProblem(of part: String, _ text: String?) {
    if let text, text != problemsByPart[part] { tell(.event(isProblem: true, text)) }
    problemsByPart[part] = text
  }
}

extension HostFacts {
  var series: DatabaseSeries? { DatabaseSeries(mariadb) }
}
