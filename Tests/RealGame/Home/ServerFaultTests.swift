import Glibc
import MeshLab

/// Home's servers fail while their host lives.
struct ServerFaultTests {
  let game: Game
  let homes: ThreeHomes

  /// A single login, which begins while the login-server hangs, is answered by its successor.
  func hangLoginServer() throws {
    defer { game.meshed.dismissAll() }
    let hung = try process("login-server")
    kill(hung, SIGSTOP)
    // A request for the key with which a client hashes its password.
    let script = #"exec 3<>/dev/tcp/127.0.0.1/\#(Rathena.loginPort); printf '\xdb\x01' >&3; od -An -N2 -tx1 <&3"#
    let door = homes.replicas[0].machine
    try door.launch(["bash", "-c", script], in: door.folder, log: door.folder + "/waiting-login")
    try game.loop.wait(for: "the waiting login's answer", upTo: 60, every: 0.2) {
      Files.text(door.folder + "/waiting-login").contains("dc 01")
    }
    try homes.awaitWhole()
    _ = try game.meshed.newPlayer(.poor(at: .prontera))
  }

  func killWebServer() throws {
    let (web, char) = try (process("web-server"), process("char-server"))
    kill(web, SIGKILL)
    try game.loop.wait(for: "another web-server", upTo: 60, every: 0.2) { (try? process("web-server")) ?? web != web }
    try homes.awaitWhole()
    guard try process("char-server") == char else { throw LabError("the char-server was restarted too") }
  }

  private func process(_ name: String) throws -> pid_t {
    guard let process = game.mesh.home.machine.processes(named: name).first else { throw LabError("no \(name) runs") }
    return process
  }
}
