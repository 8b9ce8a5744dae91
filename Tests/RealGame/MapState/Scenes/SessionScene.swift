import MeshLab

/// A change of doors is not a logout.
final class SessionScene: ParityScene {
  private static let place: Stage.Place = Stage.Place("prontera", 156, 100)

  static let name: String = "session"
  static let disturbances: Set<Disturbance> = Disturbance.ofDoors
  static let content: SceneContent = SceneContent(
    script: """
      -\tscript\tParityDoors\t-1,{
      OnPCLoginEvent:
        parity_entries++;
        end;
      OnPCLogoutEvent:
        parity_exits++;
        end;
      OnRing:
        dispbottom "timer rang";
        end;
      }
      """,
    verbs: [
      "sessionbegin": """
      @round = atoi(getarg(0));
      setarray @words$[2], "it's", "kept";
      deltimer "ParityDoors::OnRing";
      addtimer 3600000, "ParityDoors::OnRing";
      sc_start SC_ENDURE, 1800000, 3;
      """,
      "sessionevents": #"return parity_entries + " logins, " + parity_exits + " logouts";"#,
      "sessionvariables": #"return @round + " " + @words$[2] + " " + @words$[3];"#,
      "sessionring": #"addtimercount -3600000, "ParityDoors::OnRing";"#,
      "sessionstatus": "return getstatus(SC_ENDURE, 1);",
      "sessionloot": #"atcommand "@autoloot " + getarg(0);"#,
    ])

  private let stage: Stage
  private var player: GameClient!
  private var friend: GameClient!

  init(_ stage: Stage) { self.stage = stage }

  var rows: [ParityRow] {
    [
      ParityRow(
        "notices", "welcome messages and notices about a friend",
        .text { [self] in "\(friend.takeAll { $0.id == 0x008e || $0.id == 0x0206 ? $0 : nil }.count)" }),
      asking("events", "`OnPCLoginEvent` and `OnPCLogoutEvent`", "sessionevents"),
      asking("variables", "`@` variables and arrays", "sessionvariables"),
      asking("status", "a status change that ends at a logout", "sessionstatus"),
      ParityRow(
        "timer", "an `addtimer` timer",
        .text { [self] in
          try stage.ask(player, "sessionring")
          return "timer " + (try player.hear("timer "))
        }),
      ParityRow(
        "autoloot", "`@autoloot` is on, so the command turns it off",
        .text { [self] in
          player.discardInbox()
          player.say("@autoloot")
          return try player.hear("Autoloot")
        }),
      ParityRow(
        "channel", "membership of a channel",
        .text { [self] in
          friend.whisper("selling apples", to: "#trade")
          return try player.hear("[Trade] ")
        }),
    ]
  }

  func setUp() throws {
    // Their ids are consecutive.
    let friends = [1, -1].map { step in
      Stage.Character(
        place: SessionScene.place, group: ShardCast.superPlayer,
        statements: { "INSERT INTO friends (char_id, friend_id) VALUES (\($0), \($0 + step));" })
    }
    let players = try stage.newPlayers(friends)
    (player, friend) = (players[0], players[1])
    for member in players { try member.joinChannel("#trade") }
  }

  func prepare() throws {
    try stage.ask(player, "sessionbegin \(stage.round)")
    try stage.ask(player, "sessionloot 25")
  }

  func interrupt() throws { friend.discardInbox() }

  private func asking(_ name: String, _ title: String, _ verb: String) -> ParityRow {
    ParityRow(name, title, .text { [self] in try stage.ask(player, verb) })
  }
}
