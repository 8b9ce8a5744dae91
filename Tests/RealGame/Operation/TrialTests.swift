import Control
import Glibc
import MeshLab

/// Other programs in the place of the map-server, in a game that has the extension. Nothing is deployed.
struct TrialTests {
  let game: Game
  private var mesh: Mesh { game.mesh }
  private var root: String { mesh.rathena.tree.root }

  func play() {
    game.test("lost-extension") {
      let stock = game.options.tree + "/map-server"
      try withOtherProgram {
        try Command.demand(["cp", stock, root], folder: root)
        try expectRefusals()
        try writeWrapper("exec '\(stock)' \"$@\"")
        try expectRefusals()
      }
    }
    game.test("isolation") { try withOtherProgram(checkIsolation) }
  }

  /// The wrapper fails unless it can write, and cannot reach the keys or the login-server.
  private func checkIsolation() throws {
    let marker = "trial-daemon-\(getpid())"
    try writeWrapper(
      """
      set -e
      for file in trace log/trace conf/trace; do echo started >>$file; done
      test ! -e '\(mesh.home.nodeFolder)/keys/operator'
      if (: <>/dev/tcp/127.0.0.1/6900); then exit 1; fi
      setsid -f bash -c 'exec -a \(marker) sleep 600'
      ./real-server "$@"
      """)
    _ = try mesh.home.run(["deploy", "--dry-run"]).demand("mesh-ctl deploy")
    let traces = ["trace", "log/trace", "conf/trace"].filter { Files.exists("\(root)/\($0)") }
    guard traces.isEmpty else { throw LabError("the trial has written \(traces)") }
    let search = ["pgrep", "-f", "^\(marker)|real-server .*\(mesh.home.nodeFolder)"]
    guard try Command.run(search, folder: mesh.home.directory).status == 1 else {
      throw LabError("the trial has left a process")
    }
  }

  private func withOtherProgram(_ body: () throws -> Void) throws {
    try Command.demand(["mv", root + "/map-server", root + "/real-server"], folder: root)
    defer { rename(root + "/real-server", root + "/map-server") }
    try body()
  }

  private func writeWrapper(_ script: String) throws {
    try Files.replace(root + "/map-server", with: "#!/bin/bash\n\(script)\n")
    chmod(root + "/map-server", 0o755)
  }

  private func expectRefusals() throws {
    let code: String = ErrorCode.extensionLost.rawValue
    for options in [[], ["--no-trial"]] {
      let output = try mesh.home.run(["deploy", "--yes"] + options + mesh.passphrase)
      guard output.status == ExitCode.refused.rawValue, output.errors.contains(code) else {
        throw LabError("a deploy with \(options) was not refused: \(output.errors)")
      }
    }
    let overruled = try mesh.home.run(["deploy", "--yes", "--accept", code] + mesh.passphrase)
    guard overruled.status == ExitCode.usage.rawValue, overruled.errors.contains(code) else {
      throw LabError("the refusal could be overruled: \(overruled.errors)")
    }
  }
}
