import MeshLab

/// A battleground team with its score, and a queue that waits for more players.
final class BattleScene: ParityScene {
  private static let queue: String = "Parity Queue"

  static let name: String = "battle"
  static let disturbances: Set<Disturbance> = Disturbance.keepingSessions
  static let content: SceneContent = SceneContent(
    maps: ["bat_c03"],
    script: """
      -\tscript\tParityTeam\t-1,{
      OnInit:
        // The bench cannot bring a player back to such a map.
        removemapflag "bat_c03", MF_NOSAVE;
        end;
      OnDie:
        dispbottom "fell for team " + getcharid(4);
        end;
      }
      """,
    verbs: [
      // A successor that created the team anew would give it the first one's id.
      "battlecreate": """
      .@first = bg_create("bat_c03", 52, 129);
      .@team = bg_create("bat_c03", 52, 129, "", "ParityTeam::OnDie");
      bg_destroy .@first;
      return .@team;
      """,
      "battlejoin": "bg_join atoi(getarg(0));",
      "battlechange": """
      bg_updatescore "bat_c03", atoi(getarg(0)), 7;
      bg_team_setxy getcharid(4), 52 + atoi(getarg(0)) % 2, 128;
      """,
      "battleteam": """
      .@count = bg_get_data(getcharid(4), 1);
      return .@count + " in team " + getcharid(4) + ", first " + ($@arenamembers[0] == getcharid(3));
      """,
      "battlefall": "unitkill atoi(getarg(0));",
    ],
    entries: [
      "db/import/battleground_db.yml": [
        """
        {Id: 98, Name: \(queue), MinPlayers: 2, Locations: [{Map: bat_c03, \
        TeamA: {RespawnX: 52, RespawnY: 129, Variable: $@parity_a}, \
        TeamB: {RespawnX: 147, RespawnY: 55, Variable: $@parity_b}}]}
        """
      ]
    ])

  private let stage: Stage
  private var second: GameClient!
  private var first: GameClient!
  private var applicant: GameClient!

  init(_ stage: Stage) { self.stage = stage }

  var rows: [ParityRow] {
    [
      row("team", "a team's id and the order of its members") { [self] in try first.ask("battleteam") },
      row("score", "`bg_updatescore`") { [self] in
        guard let score = first.takeScore() else { throw LabError("no score has arrived") }
        return score
      },
      row("death", "a team's event and cemetery") { [self] in
        let loads = second.loads
        try first.ask("battlefall \(second.account)")
        try stage.loop.elapse(upTo: 20, for: "the respawn") { second.loads > loads }
        return try second.hear("fell for ") + " at " + second.ask("place")
      },
      row("queue", "a place in a queue") { [self] in
        applicant.discardInbox()
        applicant.send(GamePacket(0x090a, .name(BattleScene.queue)))
        return "\(try applicant.receive(0x08d9).u32(at: 26)) queued"
      },
    ]
  }

  /// The members join in another order than they re-enter.
  func setUp() throws {
    let players = try stage.newPlayers(Array(repeating: .init(place: Stage.Place("prontera", 156, 60)), count: 3))
    (second, first, applicant) = (players[0], players[1], players[2])
    let team = try first.ask("battlecreate")
    for member in players[...1].reversed() { try member.awaitMap { member.say("@parity none battlejoin \(team)") } }
    try applicant.queue(for: BattleScene.queue)
  }

  func prepare() throws { try first.ask("battlechange \(stage.round)") }

  private func row(_ name: String, _ title: String, _ read: @escaping ParityRow.Text) -> ParityRow {
    ParityRow(name, title, after: BattleScene.disturbances, .text(read))
  }
}
