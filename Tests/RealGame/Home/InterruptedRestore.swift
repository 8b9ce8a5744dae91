import MeshLab

/// Kills `restore` at each of its steps in turn. In between, a website with all rights writes whenever it can.
struct InterruptedRestore {
  let mesh: Mesh
  let loop: GameLoop

  func play(_ words: [String]) throws {
    let command = InterruptedCommand(host: mesh.home, words: words, loop: loop)
    var (confirmed, refused) = (0, 0)
    while let step = try command.runToNextStep() {
      let ban = "INSERT INTO ipbanlist VALUES ('192.0.2.\(confirmed)', NOW(), NOW() + INTERVAL 1 DAY, 'restore')"
      if (try? mesh.rathena.query(ban)) != nil {
        confirmed += 1
        guard try mesh.rathena.query("SHOW TABLES LIKE 'mesh_restoring%'").isEmpty else {
          throw LabError("after `\(step)`, a website has written to a half-loaded database")
        }
      } else {
        refused += 1
        guard confirmed == 0, mesh.home.machine.processes(named: "login-server").isEmpty else {
          throw LabError("after `\(step)`, the game has been opened but its database refuses a write")
        }
      }
    }
    let kept = try mesh.rathena.query("SELECT list FROM ipbanlist WHERE reason = 'restore'").count
    guard refused > 0, confirmed > 0, kept == confirmed else {
      throw LabError("during the restore, \(refused) writes were refused, \(confirmed) confirmed and \(kept) kept")
    }
  }
}
