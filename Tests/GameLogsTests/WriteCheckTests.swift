import Database
import GameLogs
import MeshLab
import Testing

@Suite(.enabled(if: LabDatabase.isInstalled, "MariaDB is not installed")) struct WriteCheckTests {
  private func makeCheck(as user: String, port: UInt16) -> WriteCheck {
    let target = WriteCheck.Target(address: "game", characterTable: "char", mailTable: "mail") {
      () throws(DatabaseFailure) -> any DatabaseConnection in try LogBench.connect("game", as: user, port: port)
    }
    return WriteCheck { target }
  }

  @Test func findsReadOnlyModeAStopAndARestart() throws {
    let folder = try Lab.scratchFolder()
    defer { Lab.removeScratch(folder) }
    let server = try LabDatabase(folder: folder)
    defer { server.stop() }
    try server.rows(
      """
      CREATE DATABASE game; CREATE TABLE game.`char` (char_id INT) ENGINE=MyISAM;
      GRANT ALL ON game.* TO ordinary IDENTIFIED BY '\(LabDatabase.password)'
      """)
    let ordinary = makeCheck(as: "ordinary", port: server.port)
    let privileged = makeCheck(as: LabDatabase.user, port: server.port)
    #expect(ordinary.run() == WriteCheck.Answer(address: "game", problem: nil))
    #expect(WriteCheck.mail(in: ordinary.readMail()) == nil)
    try server.rows("CREATE TABLE game.mail SELECT 1 id, 2 send_id, 3 dest_id, 4 time UNION SELECT 2, 5, 6, 7")
    #expect(WriteCheck.mail(in: ordinary.readMail())?.map { [$0, $1, $2] } == [[5, 6, 7], [2, 3, 4]])

    try server.rows("SET GLOBAL read_only = 1")
    #expect(ordinary.run().problem?.contains("read-only") == true)
    #expect(privileged.run().problem == nil)
    try server.rows("SET GLOBAL read_only = 0")
    #expect(ordinary.run().problem == nil)

    try server.rows("SHUTDOWN")
    try #require(server.process?.waitForEnding(within: 60) != nil)
    for _ in 0..<2 {
      let answer = ordinary.run()
      #expect(answer.problem != nil && answer.address == "game" && WriteCheck.Answer(answer.bytes) == answer)
    }
    try server.start()
    #expect(ordinary.run().problem == nil)
    // This one has not run during the outage.
    #expect(privileged.run().problem != nil)
    #expect(privileged.run().problem == nil)
  }
}
