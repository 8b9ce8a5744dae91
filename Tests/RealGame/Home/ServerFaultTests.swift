import Glibc
import MeshLab

/// Home's servers fail while their host lives.
struct ServerFaultTests {
  /// A request for the key with which a client hashes its password.
  private static let login: String =
    #"exec 3<>/dev/tcp/127.0.0.1/\#(Rathena.loginPort); printf '\xdb\x01' >&3; od -An -N2 -tx1 <&3; echo over"#

  let game: Game
  let homes: ThreeHomes

  /// A single login, which begins while the login-server hangs, is answered by its successor.
  func hangLoginServer() throws {
    defer { game.meshed.dismissAll() }
    let hung = try process("login-server")
    kill(hung, SIGSTOP)
    let log = try startClient("waiting-login", ServerFaultTests.login)
    try game.loop.wait(for: "the waiting login's answer", upTo: 60, every: 0.2) { Files.text(log).contains("dc 01") }
    try homes.awaitWhole()
    _ = try game.meshed.newPlayer(.poor(at: .prontera))
  }

  /// The login might be the cause of the crash, so no successor gets it.
  func crashLoginServer() throws {
    defer { game.meshed.dismissAll() }
    let server = try process("login-server")
    kill(server, SIGSTOP)
    let log = try startClient("last-login", ServerFaultTests.login)
    // A connection from the door, whose address and request are unread.
    try game.loop.wait(for: "the login's arrival", every: 0.2) {
      let sockets = try Command.demand(["cat", "/proc/\(server)/net/tcp"], folder: game.mesh.home.machine.folder)
      return sockets.split(separator: "\n").contains { $0.contains(" 0200007F:") && $0.contains(":00000006 ") }
    }
    kill(server, SIGKILL)
    try game.loop.wait(for: "the login's end", upTo: 60, every: 0.2) { Files.text(log).contains("over") }
    guard !Files.text(log).contains("dc 01") else { throw LabError("the next login-server got the login") }
    try homes.awaitWhole()
    _ = try game.meshed.newPlayer(.poor(at: .prontera))
  }

  /// More clients than the web-server has threads send their headers slowly, until they are disconnected.
  func occupyWebServer() throws {
    let web = try process("web-server")
    let script = #"""
      for _ in $(seq $(($(nproc --all) + 8))); do
        (printf 'GET / HTTP/1.1\r\n'; while printf 'A: b\r\n' && ! read -t0; do sleep 1; done) <>/dev/tcp/127.0.0.1/8888 >&0 &
      done
      wait; curl -si --noproxy '*' http://127.0.0.1:8888/
      """#
    let log = try startClient("slow-clients", script)
    try game.loop.wait(for: "the next client's answer", upTo: 90, every: 0.2) { Files.text(log).contains("HTTP/1.1") }
    guard try process("web-server") == web else { throw LabError("the web-server was restarted") }
  }

  func killWebServer() throws {
    let (web, char) = try (process("web-server"), process("char-server"))
    kill(web, SIGKILL)
    try game.loop.wait(for: "another web-server", upTo: 60, every: 0.2) { (try? process("web-server")) ?? web != web }
    try homes.awaitWhole()
    guard try process("char-server") == char else { throw LabError("the char-server was restarted too") }
  }

  /// At a replica's door. Returns the file with its output.
  private func startClient(_ name: String, _ script: String) throws -> String {
    let door = homes.replicas[0].machine
    let log = door.folder + "/" + name
    try door.launch(["bash", "-c", script], in: door.folder, log: log)
    return log
  }

  private func process(_ name: String) throws -> pid_t {
    guard let process = game.mesh.home.machine.processes(named: name).first else { throw LabError("no \(name) runs") }
    return process
  }
}
