import MeshLab

/// Questions to a shard get its true answer, also while it fails or is away.
final class FarAnswerScene: ShardScene {
  private static let monster: Int = 31_840
  private static let cave: String = "1@def03"
  /// Seconds in which a change reaches the replicas.
  private static let replication: Double = 2
  /// Answers that must arrive before and after a disturbance.
  private static let pollsPerStep: Int = 5

  static let name: String = "answers"
  static let content: SceneContent = SceneContent(
    maps: [cave],
    script: """
      geffen,0,0,0\tscript\tKeeper\t-1,{
      OnInit:
        .motto$ = "far and wide";
        end;
      OnKeeperCall:
        $@answer_calls = 1 + $@answer_calls;
        end;
      OnHerd:
      OnStray:
        end;
      }
      \(cave),80,74,4\tscript\tCaveKeeper\t-1,{
        end;
      OnInstanceInit:
        'floor = 7;
        end;
      }
      """,
    verbs: [
      "answer_herd": """
      killmonster "gef_fild07", "Keeper::OnHerd";
      monster "gef_fild07", 0, 0, "Herd", \(monster), 5, "Keeper::OnHerd";
      """,
      "answer_count": #"return mobcount("gef_fild07", "Keeper::OnHerd");"#,
      "answer_summon": """
      $@mobid[0] = 0;
      monster "gef_fild07", 0, 0, "Stray", \(monster), 1, "Keeper::OnStray";
      .@id = $@mobid[0];
      return unitexists(.@id) + " of " + mobcount("gef_fild07", "Keeper::OnStray");
      """,
      "answer_motto": #"return getvariableofnpc(.motto$, "Keeper");"#,
      "answer_everywhere": #"donpcevent "::OnKeeperCall"; return $@answer_calls;"#,
      "answer_cave": #"return instance_create("Answer Cave", IM_CHAR);"#,
      "answer_floor": ".@floor = getinstancevar('floor, atoi(getarg(0))); return .@floor;",
      "answer_groups": #"return getcharid(1) + " " + getcharid(2);"#,
      // PARTY GUILD
      "answer_names": """
      return getpartyname(atoi(getarg(0))) + ", guild " + (getguildname(atoi(getarg(1))) == "Guild" + getarg(1));
      """,
    ],
    monsters: [SceneContent.monster(monster)],
    entries: ["db/import/instance_db.yml": ["{Id: 396, Name: Answer Cave, Enter: {Map: \(cave), X: 80, Y: 70}}"]])

  var rows: [ShardRow] {
    [
      ShardRow("monsters", "every `mobcount` while the monsters' map-server is killed", gives: "5") { cast in
        let ann: GameClient = try cast.player("Ann", at: .payon)
        try cast.ask(ann, "answer_herd")
        try cast.pause(FarAnswerScene.replication)
        return try FarAnswerScene.poll("answer_count", by: ann, cast) { try cast.crash("geffen") }
      },
      ShardRow(
        "absent", "questions and a call to all shards while a shard has neither map-server nor standby",
        gives: "5; 1 of 1; far and wide; 1; 7", play: FarAnswerScene.absence),
      ShardRow(
        "member-left", "questions about a party and a guild whose first member logs out", gives: "Waiters, guild 1",
        play: FarAnswerScene.departure),
    ]
  }

  /// Asks again as soon as an answer has come. Returns the different answers.
  private static func poll(_ verb: String, by player: GameClient, _ cast: ShardCast, during disturb: () throws -> Void)
    throws -> String
  {
    var (answers, isPolling): ([String], Bool) = ([], true)
    defer { isPolling = false }
    func awaitAnswers() throws {
      let goal: Int = answers.count + pollsPerStep
      try player.wait(for: "answer \(goal) to \(verb)") { answers.count >= goal }
    }
    player.say("@parity polled \(verb)")
    cast.stage.loop.repeating(every: 0.02) {
      let news: [String] = player.takeAll { $0.text(after: "polled=") }
      answers += news
      if isPolling, !news.isEmpty { player.say("@parity polled \(verb)") }
      return isPolling
    }
    try awaitAnswers()
    try disturb()
    try awaitAnswers()
    return Set(answers).sorted().joined(separator: " or ")
  }

  /// Each question has its own player, so that all of them meet the absence.
  private static func absence(_ cast: ShardCast) throws -> String {
    let bob: GameClient = try cast.player("Bob", at: .geffen)
    try cast.ask(bob, "answer_herd")
    let instance: Int = try cast.stage.number(bob, "answer_cave")
    let questions: [String] = ["count", "summon", "motto", "everywhere", "floor \(instance)"]
    let askers: [GameClient] = try ["Ann", "Cat", "Dan", "Eve", "Fay"].map { try cast.player($0, at: .payon) }
    try cast.pause(replication)
    try cast.mesh?.killAllMapServers(of: "geffen")
    for (asker, question) in zip(askers, questions) { asker.say("@parity asked answer_\(question)") }
    try cast.mesh?.settle()
    return try askers.map { try $0.hear("asked=") }.joined(separator: "; ")
  }

  /// The asker's shard has no member.
  private static func departure(_ cast: ShardCast) throws -> String {
    let (ann, bob) = (try cast.guildMaster("Ann", at: .geffen), try cast.player("Bob", at: .geffen))
    let cat: GameClient = try cast.player("Cat", at: .prontera)
    try ann.createParty("Waiters")
    try ann.inviteToParty(bob)
    try cast.join(bob, thenGoTo: .payon, by: ann.inviteToGuild)
    return try poll("answer_names \(cast.ask(ann, "answer_groups"))", by: cat, cast) {
      try ann.logOut()
      try cast.pause(1)
    }
  }
}
