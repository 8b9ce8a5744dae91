import MeshLab

/// A guild's emblem goes to the web-server through a replica's door, and comes back through home's.
struct EmblemTest {
  private static let (token, image): (String, String) = ("emblem-token", "GIF89a-emblem")
  private static let guild: Int = 9_000

  private let game: Game
  private let account: Substring

  /// The guild's master never logs in, so only the database has its token.
  init(_ game: Game) throws {
    let user = try game.meshed.newAccount(.poor(at: .prontera))
    let rows = try game.mesh.rathena.query(
      """
      SELECT account_id INTO @account FROM login WHERE userid = '\(user)';
      UPDATE login SET web_auth_token = '\(EmblemTest.token)', web_auth_token_enabled = 1 WHERE account_id = @account;
      INSERT INTO guild (guild_id, name, char_id)
      SELECT \(EmblemTest.guild), 'Painters', char_id FROM `char` WHERE account_id = @account;
      SELECT @account
      """)
    (self.game, account) = (game, rows.last ?? "")
  }

  func upload() throws {
    guard let door = game.mesh.hosts.first(where: { $0 !== game.mesh.home }) else { throw LabError("no replica") }
    let answer = try post("upload", ["ImgType=GIF", "Img=" + EmblemTest.image], at: door)
    guard answer.contains(#""version":1"#) else { throw LabError("the upload was answered with \(answer)") }
  }

  func download() throws {
    let home = game.mesh.home
    let answer = try post("download", [], at: home)
    guard answer == EmblemTest.image else { throw LabError("the download was answered with \(answer)") }
    let logs = [home.nodeFolder + "/home-rathena", game.mesh.rathena.tree.root].map { $0 + "/log/web-server.log" }
    try game.loop.wait(for: "the player's address in the web-server's log", every: 0.2) {
      logs.contains { Files.text($0).contains("127.0.0.77 [POST /emblem/download] 200") }
    }
  }

  private func post(_ action: String, _ fields: [String], at host: Host) throws -> String {
    let common = ["AID=\(account)", "AuthToken=\(EmblemTest.token)", "GDID=\(EmblemTest.guild)", "WorldName=world"]
    let curl = ["curl", "-sS", "--noproxy", "*", "--interface", "127.0.0.77", "http://127.0.0.1:8888/emblem/" + action]
    let words = curl + (common + fields).flatMap { ["-F", $0] }
    return try Command.demand(host.machine.command(words, in: host.machine.folder), folder: host.machine.folder)
  }
}
