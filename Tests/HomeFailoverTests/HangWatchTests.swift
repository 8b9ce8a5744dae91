import Glibc
import HomeHost
import MeshLab
import Testing

@Suite struct HangWatchTests {
  private func watch(_ script: String, _ body: (LabProcess, inout HangWatch) throws -> Void) throws {
    let folder = try Lab.scratchFolder()
    defer { Lab.removeScratch(folder) }
    let process = try LabProcess(
      name: "server", executable: "/bin/bash", arguments: ["-c", script, folder], logPath: folder + "/log")
    defer { process.kill() }
    var watch = HangWatch(process: process.identifier)
    try body(process, &watch)
  }

  @Test(arguments: ["while :; do :; done", "kill -STOP $$", "exec sleep 600"])
  func aHangCounts(script: String) throws {
    try watch(script) { _, watch in
      let hasCounted = LabClock.wait(upTo: 120) { watch.sample() > 0 }
      #expect(hasCounted)
    }
  }

  @Test func waitingForAnAnswerDoesNotCount() throws {
    try watch(#"mkfifo "$0/answer"; echo asking; read <>"$0/answer""#) { process, watch in
      try #require(LabClock.wait(upTo: 60) { process.logTail().contains("asking") })
      let counts = (0..<1_000).map { _ in watch.sample() }
      #expect(counts.last == 0 && process.isRunning)
    }
  }
}
