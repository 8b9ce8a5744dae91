import Control
import KeyStore
import MeshLab

/// Passes on what a lab says, and starts a dashboard for the node that the lab recommends to the user.
final class DemoDashboard {
  private static let recommendation: String = "  export MESH_DIR="

  private let say: (String) -> Void
  private var process: LabProcess?
  private var news: String?

  init(say: @escaping (String) -> Void) { self.say = say }

  func relay(_ line: String) {
    if line.hasPrefix(Self.recommendation) { news = start(node: String(line.dropFirst(Self.recommendation.count))) }
    // Last but one, where it is seen.
    if line.hasPrefix("Ctrl-C"), let news { say(news) }
    say(line)
  }

  private func start(node folder: String) -> String {
    do throws(LabError) {
      let port = try Lab.freePorts(1)[0]
      let url = "http://127.0.0.1:\(port)/"
      // setpriv ends the dashboard if the lab is killed.
      let command = ["setpriv", "--pdeathsig", "KILL", ProgramFolder.path + "/mesh-ctl", "dashboard"]
      let process = try LabProcess(
        name: "dashboard", executable: "/usr/bin/env",
        arguments: command + ["--dir", folder, "--listen", "127.0.0.1:\(port)"], logPath: folder + "/dashboard.log")
      self.process = process
      _ = LabClock.wait(upTo: 10) { process.logTail().contains(url) || !process.isRunning }
      guard process.isRunning else { throw LabError(process.logTail(lines: 3)) }
      let token: String = LabFiles.text(folder + "/data/dashboard/token").filter { !$0.isWhitespace }
      return "Watch it in a browser: \(url)#token=\(token)"
    } catch {
      return "The dashboard did not start: \(error)"
    }
  }
}
