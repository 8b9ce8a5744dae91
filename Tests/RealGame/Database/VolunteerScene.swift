import Control
import MeshLab

/// A volunteer runs a shard only while its call sites are approved. The scene replaces the suite's scripts, so it is last.
struct VolunteerScene {
  private static let shard: String = "payon"
  private static let content: SceneContent = SceneContent(
    script: """
      -\tscript\tGuestBook\t-1,{
      OnInit:
        query_sql "SELECT note FROM guest_book WHERE who = 0", .motto$;
        end;
      OnPCLogoutEvent:
        query_sql "INSERT INTO guest_book (who, note) VALUES (" + getcharid(3) + ", 'left')";
        end;
      }
      """,
    verbs: [
      "motto": #"return getvariableofnpc(.motto$, "GuestBook");"#,
      "sign": #"""
      query_sql "INSERT INTO guest_book (who, name, note) VALUES (" + getcharid(0) + ", '" + escape_sql(strcharinfo(0)) + "', '" + escape_sql("'\\\xe9") + "')";
      query_sql "SELECT LAST_INSERT_ID()", .@id;
      return .@id;
      """#,
      // The author has forgotten `escape_sql`.
      "careless": #"query_sql "DELETE FROM guest_book WHERE note = '" + getarg(0) + "'";"#,
      // The analysis does not see `setd`, so the script names an absent player as a lying host would.
      "forge": #".@who = getcharid(0); setd ".@who", 0; query_sql "DELETE FROM guest_book WHERE who = " + .@who;"#,
    ])

  let game: Game
  private var mesh: Mesh { game.mesh }
  private var checks: PlayChecks { PlayChecks(game.meshed) }

  func play() {
    game.test("volunteer", expecting: [.sqlWithoutCallSite, .sqlAboutAbsentPlayer]) {
      game.meshed.dismissAll()
      defer { game.meshed.dismissAll() }
      try checks.query(
        """
        CREATE TABLE guest_book (id SERIAL, who INT, name VARCHAR(24), note VARBINARY(24));
        INSERT INTO guest_book (who, note) VALUES (0, 'welcome')
        """)
      try mesh.rathena.tree.replaceAddedScript(with: SceneContent.script(of: [.common, Self.content]))
      let deploy = try mesh.deploy()
      _ = try deploy.demand("mesh-ctl deploy")
      let sites = (try mesh.home.control(json: ["sql", "list"]) as CallSitesReply).sites
      let own = sites.filter { $0.statement?.contains("guest_book") == true }
      if let site = sites.first(where: { $0.id == nil && $0.file != own.first?.file }) {
        throw Inapplicable(reason: "\(site.file):\(site.line) cannot be approved")
      }
      guard own.count == 5, let id = own.last?.id,
        deploy.errors.contains(": unapproved SQL at \(sites[0].file):\(sites[0].line)")
      else { throw LabError("deploy said \(deploy.errors) about \(sites)") }

      let volunteer = try mesh.join(game.network.addMachine("volunteer"), trustClass: 1)
      try mesh.order(["pin", Self.shard, volunteer.name, "--yes"])
      try awaitRefusedPin(of: volunteer)
      try mesh.home.control(["sql", "approve", "--all", "--yes"] + mesh.passphrase)
      try mesh.pin(Self.shard, to: volunteer)
      try mesh.settle()
      try query(on: volunteer)

      let player = try game.meshed.newPlayer(.init(place: .payon))
      try mesh.home.control(["sql", "revoke", id, "--yes"] + mesh.passphrase)
      try awaitRefusedPin(of: volunteer)
      guard try player.insist("motto") == "welcome" else { throw LabError("the player has not followed the shard") }
    }
  }

  private func awaitRefusedPin(of volunteer: Host) throws {
    try mesh.wait(for: "a restricted shard on class 0, and `status` to explain the pin") {
      let text: String = try (mesh.home.ask(StatusRequest()) as StatusReply).warnings.map(\.sentence).joined(
        separator: "\n")
      guard text.contains("despite the pin"), text.contains("on class 0 hosts") else { return false }
      return mesh.serving(Self.shard) != nil && volunteer.mapServer(of: Self.shard) == nil
    }
  }

  private func query(on volunteer: Host) throws {
    let player = try game.meshed.newPlayer(.init(place: .payon))
    let (motto, id) = (try player.ask("motto"), try player.ask("sign"))
    let note = try checks.query("SELECT HEX(note) FROM guest_book WHERE id = \(id) AND who = \(player.character)")
    guard motto == "welcome", note == "275CE9" else { throw LabError("the volunteer read \(motto) and wrote \(note)") }
    for (verb, reason) in [("careless x'OR'1", "matches no call site"), ("forge", "is not on this shard")] {
      player.say("@parity refused \(verb)")
      try game.loop.wait(for: "the refusal of \(verb)", upTo: 60, every: 0.2) {
        Files.text(volunteer.console(of: Self.shard)).contains(reason)
      }
    }
    try checks.logOut(player)
    try game.loop.wait(for: "the first row, the player's and that of the logout", upTo: 60, every: 0.2) {
      try checks.query("SELECT COUNT(*) FROM guest_book WHERE who IN (0, \(player.character), \(player.account))")
        == "3"
    }
  }
}
