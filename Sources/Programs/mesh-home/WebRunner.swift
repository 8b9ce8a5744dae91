import Configuration
import EventLoop
import Glibc
import KeyStore

/// Keeps the web-server running and answering. The game goes on without it, so its failure is only reported.
///
/// A few slow clients can occupy all its threads. So it counts as hung only if it stays silent without any client.
final class WebRunner {
  private static let name: String = "web-server"
  /// Milliseconds. The web-server logs each probe.
  private static let (probePeriod, silenceLimit, retryPause): (UInt64, UInt64, UInt64) = (10_000, 20_000, 10_000)

  /// Must close the connections of all clients.
  var suspectClients: () -> Void = {}
  /// The running process has answered.
  private var isReady: Bool = false
  private var isSilent: Bool = false
  private let around: Surroundings
  private let lane: Lane
  private var isWanted: Bool = false
  private var process: ServerProcess?
  private var probe: SocketConduit?
  /// Of the next start, or of the next probe while the process runs.
  private var nextAt: UInt64 = 0
  /// From there, `silenceLimit` counts.
  private var waitingSince: UInt64 = 0

  init(_ around: Surroundings) { (self.around, lane) = (around, around.loop.lane(waiting: 1)) }

  var takesClients: Bool { isReady && !isSilent }

  func start() { (isWanted, nextAt) = (true, 0) }

  func stop() {
    isWanted = false
    kill(problem: nil)
  }

  func tick() {
    guard isWanted, around.now >= nextAt else { return }
    guard let process else { return spawn() }
    if around.now - waitingSince >= WebRunner.silenceLimit {
      guard !isSilent else { return fail("does not answer") }
      (isSilent, waitingSince) = (true, around.now)
      suspectClients()
    }
    guard probe == nil else { return }
    guard !isReady else { return ask() }
    // Another user's program may have the port.
    lane.run({ [port = around.site.ports.webServer] in LocalSockets.has(.listening, port: port) }) {
      [unowned self] isThere in
      if isThere == true, process === self.process, probe == nil { ask() }
    }
  }

  private func spawn() {
    guard PrivateFile.exists("\(around.site.tree)/\(WebRunner.name)") else { return stop() }
    (isSilent, waitingSince) = (false, around.now)
    do throws(UVError) {
      process = try ServerProcess(WebRunner.name, port: around.site.ports.webServer, around) {
        [unowned self] ended, exit in
        guard ended === process else { return }
        guard exit == .code(0), !isReady else { return fail("has ended (\(exit))") }
        around.log("the web-server has turned itself off, as it does for old clients")
        stop()
      }
    } catch {
      fail("cannot be started: \(error.message)")
    }
  }

  /// For a page that does not exist, and so needs no table.
  private func ask() {
    probe = SocketConduit(around.loop, port: around.site.ports.webServer)
    probe?.receive = { [unowned self] event in
      switch event {
      case .drained: return
      case .data:
        (isReady, isSilent, waitingSince, nextAt) = (true, false, around.now, around.now + WebRunner.probePeriod)
        around.setProblem(of: "web", nil)
      case .ended, .closed: break
      }
      endProbe()
    }
    probe?.write(Array("GET /mesh-check HTTP/1.0\r\n\r\n".utf8))
  }

  private func endProbe() {
    probe?.receive = { _ in }
    probe.take()?.reset()
  }

  private func fail(_ reason: String) {
    nextAt = around.now + (isReady ? 0 : WebRunner.retryPause)
    kill(problem: "the web-server \(reason); see \(around.site.log(of: WebRunner.name))")
  }

  private func kill(problem: String?) {
    isReady = false
    endProbe()
    process.take()?.signal(SIGKILL)
    around.setProblem(of: "web", problem)
  }
}
