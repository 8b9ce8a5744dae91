import Control
import Glibc

/// Watches a drain: on a terminal one line that changes each second, elsewhere a line for each tenth and at least every
/// ten seconds. With `--json` every reply is printed as it comes.
struct DrainWatch {
  private static let quietLimit = Duration.seconds(10)
  private static let step = Duration.seconds(1)

  private let console: Console
  /// `nil`: until it is over.
  private let patience: Duration?
  private let plan: DrainPlanReply
  private let isTerminal = isatty(STDERR_FILENO) == 1
  private let began = ContinuousClock.now

  init(_ console: Console, patience: Duration?, plan: DrainPlanReply) {
    self.console = console
    self.patience = patience
    self.plan = plan
  }

  var seconds: Double { (ContinuousClock.now - began) / .seconds(1) }

  /// The last reply: of a drain that is over, or the first one when nothing is to be waited for. `nil`: patience is over.
  func follow(_ client: ControlClient, until firstAnswer: Duration) throws(Fault) -> DrainReply? {
    guard var reply = try client.next(DrainReply.self, within: firstAnswer) else { throw gone() }
    if reply.done || patience == .zero { return reply }
    // It has answered; from now on quiet means that nothing moves.
    client.onSlow = nil
    if !console.options.json { console.say("draining \(reply.host.shown); Ctrl-C ends the watching, not the drain") }
    var lastTold = began
    var lastTenth = -1
    defer { if isTerminal { Console.write("\r\u{1b}[K", to: STDERR_FILENO) } }
    while !reply.done {
      if console.options.json { console.print(String(decoding: reply.line(), as: UTF8.self)) }
      repeat {
        if let patience, ContinuousClock.now - began >= patience { return nil }
        tell(reply, &lastTold, &lastTenth)
      } while try !update(&reply, client)
    }
    return reply
  }

  /// Waits a second for news.
  private func update(_ reply: inout DrainReply, _ client: ControlClient) throws(Fault) -> Bool {
    do throws(Fault) {
      guard let next = try client.next(DrainReply.self, within: DrainWatch.step) else { throw gone() }
      reply = next
      return true
    } catch {
      guard error.code == ErrorCode.noAnswer.rawValue else { throw error }
      try requireWorkLeft()
      return false
    }
  }

  /// Ends a wait that would never end. The plan must have announced a limit, because a host that is only slow for a
  /// moment also takes no shards.
  private func requireWorkLeft() throws(Fault) {
    guard patience == nil, !plan.limits.isEmpty, let client = try? console.connect() else { return }
    client.onSlow = nil
    guard let rest: DrainPlanReply = try? client.ask(DrainPlanRequest(host: plan.host.id)), rest.hasReachedLimits
    else { return }
    throw Fault(.drainIncomplete, ["host": rest.host.shown], evidence: rest.limits)
  }

  private func gone() -> Fault {
    Fault(
      .noNode, ["socket": (try? console.socketPath()) ?? "its socket"],
      evidence: ["the node closed the connection; the order stands"])
  }

  private func tell(_ reply: DrainReply, _ lastTold: inout ContinuousClock.Instant, _ lastTenth: inout Int) {
    guard !console.options.quiet, !console.options.json else { return }
    let now = ContinuousClock.now
    let progress = DrainScreen.progress(reply, seconds: seconds, expected: plan.forecast?.seconds)
    if isTerminal {
      Console.write("\r\(progress)\u{1b}[K", to: STDERR_FILENO)
      return
    }
    let tenth = DrainScreen.tenths(reply)
    guard tenth > lastTenth || now - lastTold >= DrainWatch.quietLimit else { return }
    (lastTenth, lastTold) = (tenth, now)
    console.say("\(console.now)  \(progress)")
  }
}
