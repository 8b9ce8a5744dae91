import Control
import Glibc
import MeshLab

/// Sessions and forwarded calls while a shard moves, fails or is away. The single map-server is never disturbed.
final class OutageScene: ShardScene {
  private static let (dummy, veteran, passer): (Int, Int, Int) = (31_951, 31_952, 31_953)
  /// Seconds in which a question to a shard that is away must be answered.
  private static let answerLimit: Double = 5
  /// Calls that must arrive before, between and after the kills.
  private static let callsPerStep: Int = 20

  static let name: String = "outage"
  static let content: SceneContent = SceneContent(
    script: """
      -\tscript\tParityOutage\t-1,{
      OnPCLoginEvent:
        parity_entries++;
        end;
      OnPCLogoutEvent:
        parity_exits++;
        end;
      OnRing:
        dispbottom "timer rang";
      OnCrowd:
        end;
      }
      -\tscript\tParityEarlyCaller\t-1,{
      OnInit:
        sleep 1000;
        donpcevent "ParityCalled1::OnEarly";
        donpcevent "ParityCalled2::OnEarly";
        donpcevent "ParityCalled3::OnEarly";
        end;
      }
      \(called(1, on: "prontera"))
      \(called(2, on: "geffen"))
      \(called(3, on: "payon"))
      payon,181,104,4\tscript\tParitySender\t4_F_KAFRA1,{
        end;
      OnStart:
        freeloop 1;
        .running = 1;
        while (.running) {
          .number++;
          monster "gef_fild07", 0, 0, "call " + .number, \(dummy), 1;
          mapannounce "geffen", "numbered call " + .number, bc_map;
          sleep 50;
        }
        end;
      }
      """,
    verbs: [
      "settle": #"@kept = 41; addtimer 600000, "ParityOutage::OnRing";"#,
      "kept": #"addtimercount -600000, "ParityOutage::OnRing"; return @kept;"#,
      "entries": #"return parity_entries + " logins, " + parity_exits + " logouts";"#,
      "early": #"return $parity_early1 + ", " + $parity_early2 + ", " + $parity_early3;"#,
      "calltwice": #"donpcevent "ParityCalled2::OnFirst"; donpcevent "ParityCalled2::OnSecond";"#,
      "called": "return $@parity_called$;",
      "store": "$Parity_Away = -55;",
      "startcalls": #"donpcevent "ParitySender::OnStart";"#,
      "stopcalls": #"set getvariableofnpc(.running, "ParitySender"), 0;"#,
      "doubles": """
      for (.@i = getmapunits(BL_MOB, "gef_fild07", .@name$) - 1; .@i >= 0; .@i--) {
        if (substr(.@name$[.@i] + "     ", 0, 4) != "call ") continue;
        .@all++;
        if (.@seen[atoi(delchar(delchar(delchar(delchar(.@name$[.@i], 0), 0), 0), 0))]++) .@doubles++;
      }
      return .@all ? .@doubles : -1;
      """,
      "monsters": #"return mobcount(getarg(0), "all");"#,
      // Unlike the script command, this one leaves rAthena's own id to the monster.
      "plain_monster": #"atcommand "@monster " + getarg(0);"#,
      "crowds": """
      for (.@i = atoi(getarg(0)); .@i > 0; .@i--) {
        monster "prtg_cas01", 0, 0, "Crowd", \(dummy), 1000, "ParityOutage::OnCrowd";
        killmonster "prtg_cas01", "ParityOutage::OnCrowd";
      }
      """,
      "fire": #"getmapxy .@map$, .@x, .@y; unitskillusepos atoi(getarg(0)), "AM_DEMONSTRATION", 1, .@x, .@y, -9;"#,
      "dismiss": "unitkill atoi(getarg(0));",
    ], monsters: [dummy, veteran, passer].map { SceneContent.monster($0) }, files: ["conf/motd.txt": "\n\(welcome)\n"])
  private static let welcome: String = "Welcome before the outage"

  private static func called(_ number: Int, on map: String) -> String {
    """
    \(map),1,2,4\tscript\tParityCalled\(number)\t-1,{
    OnEarly:
      $parity_early\(number)++;
      end;
    OnFirst:
      $@parity_called$ += "first ";
      end;
    OnSecond:
      $@parity_called$ += "second";
      end;
    }
    """
  }

  var rows: [ShardRow] {
    [
      ShardRow("early", "calls a second after the first start, when other shards may still be loading") { cast in
        try cast.ask(cast.player("Ann", at: .prontera), "early")
      },
      login("move-login", "login events and the welcome message after a move") { try OutageScene.moveGeffen($0) },
      session("move-session", "`@` variables, a timer, `@autoloot` and a channel after a move") {
        try OutageScene.moveGeffen($0)
      },
      login("kill-login", "login events and the welcome message after a failover") {
        try $0.killMapServer(of: "geffen")
      },
      session("kill-session", "`@` variables, a timer, `@autoloot` and a channel after a failover") {
        try $0.killMapServer(of: "geffen")
      },
      ShardRow(
        "monster-id", "a monster's id and ground skill after a failover and large summons", play: OutageScene.id),
      ShardRow("twice", "numbered calls while the sender and then the receiver are killed", play: OutageScene.stream),
      ShardRow("held", "calls to a shard that has lost its map-server and its standby", play: OutageScene.held),
      ShardRow("mapreg", "a `$` variable reaches the operator's table while the operator's host serves no shard") {
        cast in
        let bob = try cast.player("Bob", at: .geffen)
        if let mesh = cast.mesh {
          for shard in try mesh.shards().map(\.name) where mesh.serving(shard) === mesh.home {
            try mesh.pin(shard, to: mesh.hosts[1])
          }
        }
        // Bob may still be re-entering after the move.
        _ = try bob.insist("store")
        let query = "SELECT CONCAT(varname, ' = ', value) FROM mapreg WHERE varname = '$Parity_Away'"
        try cast.stage.loop.wait(for: "the row in mapreg", every: 0.3) { try !cast.stage.rathena.query(query).isEmpty }
        return try cast.stage.rathena.query(query).joined()
      },
      ShardRow("away", "a question to a frozen shard, beside one about an unknown map", play: OutageScene.away),
    ]
  }

  private static func moveGeffen(_ mesh: Mesh) throws {
    guard let next = mesh.standby("geffen") else { throw LabError("geffen has no standby") }
    try mesh.pin("geffen", to: next)
  }

  private static func disturb(_ player: GameClient, _ cast: ShardCast, by action: (Mesh) throws -> Void) throws {
    guard let mesh = cast.mesh else { return }
    try mesh.settle()
    try cast.arrive(player, on: player.map, upTo: Mesh.loadingLimit) { try action(mesh) }
    try cast.pause()
  }

  private func login(_ name: String, _ title: String, action: @escaping (Mesh) throws -> Void) -> ShardRow {
    ShardRow(name, title) { cast in
      let bob = try cast.player("Bob", at: .geffen)
      try cast.pause(1)
      try OutageScene.disturb(bob, cast, by: action)
      return try "\(cast.ask(bob, "entries")), \(cast.hearing(OutageScene.welcome, by: bob))"
    }
  }

  private func session(_ name: String, _ title: String, action: @escaping (Mesh) throws -> Void) -> ShardRow {
    ShardRow(name, title) { cast in
      let ann = try cast.player("Ann", at: .prontera, group: ShardCast.superPlayer)
      let bob = try cast.player("Bob", at: .geffen, group: ShardCast.superPlayer)
      for player in [ann, bob] { try player.joinChannel("#trade") }
      bob.say("@autoloot 25")
      try cast.ask(bob, "settle")
      try cast.pause(2)
      try OutageScene.disturb(bob, cast, by: action)
      ann.whisper("still there?", to: "#trade")
      return try [
        cast.ask(bob, "kept"), cast.hearing("timer rang", by: bob), cast.hearing("still there?", by: bob),
        cast.output(of: "@autoloot", typedBy: bob, containing: "Autoloot"),
      ].joined(separator: "; ")
    }
  }

  /// A restored monster keeps its id, even if the successor's id counter has not reached that id yet.
  private static func id(_ cast: ShardCast) throws -> String {
    try cast.mesh?.settle()
    let bob = try cast.player("Bob", at: .geffen)
    func find(_ kind: Int) throws -> Int { try cast.stage.monster(kind, on: bob.map, askedBy: bob) }
    try cast.ask(bob, "crowds 3")
    try cast.ask(bob, "plain_monster \(veteran)")
    let id = try find(veteran)
    try cast.pause(2)
    try disturb(bob, cast) { try $0.killMapServer(of: "geffen") }
    if let mesh = cast.mesh, let successor = mesh.serving("geffen") { try mesh.pin("geffen", to: successor) }
    _ = try bob.insist("entries")
    try cast.ask(bob, "plain_monster \(passer)")
    let counter = try find(passer)
    guard cast.mesh == nil || counter < id else { throw LabError("the successor's id counter has passed the monster") }
    try cast.ask(bob, "fire \(id)")
    try cast.pause()
    try cast.ask(bob, "crowds \(max(0, id - counter) / 1_000 + 1)")
    // The fire looks up its caster once a second.
    try cast.pause(1.5)
    let current = try find(veteran)
    for monster in [current, counter] { try cast.ask(bob, "dismiss \(monster)") }
    return current == id ? "kept" : "changed"
  }

  /// Each call spawns a monster and makes an announcement. A failover may lose calls, but must not repeat one.
  private static func stream(_ cast: ShardCast) throws -> String {
    let (ann, bob) = (try cast.player("Ann", at: .payon), try cast.player("Bob", at: .geffen))
    var numbers: [Int] = []
    func collect() { numbers += bob.takeAll { $0.text(after: "numbered call ").flatMap { Int($0) } } }
    func awaitCalls() throws {
      collect()
      let goal = numbers.count + callsPerStep
      try bob.wait(for: "call \(goal)") {
        collect()
        return numbers.count >= goal
      }
    }
    for (player, shard) in [(ann, "payon"), (bob, "geffen")] {
      // A standby may load for minutes, in which the calls would use up the sender's budget of monsters.
      try cast.mesh?.settle()
      try cast.ask(ann, "startcalls")
      try awaitCalls()
      try disturb(player, cast) { try $0.killMapServer(of: shard) }
      try awaitCalls()
      _ = try ann.insist("stopcalls")
      try cast.mesh?.settle()
      _ = try player.insist("entries")
      try cast.pause()
    }
    collect()
    if cast.mesh != nil { Report.note("\(Set(numbers).count) of \(numbers.max() ?? 0) announcements arrived") }
    let doubles = try cast.stage.number(bob, "doubles")
    guard doubles >= 0 else { throw LabError("no monster was spawned") }
    return "\(numbers.count - Set(numbers).count) announcements and \(doubles) monsters twice"
  }

  private static func held(_ cast: ShardCast) throws -> String {
    let ann = try cast.player("Ann", at: .prontera)
    return try cast.change(of: "called", askedBy: ann) {
      if let mesh = cast.mesh {
        try mesh.settle()
        try mesh.killAllMapServers(of: "geffen")
        try cast.pause()
      }
      try cast.ask(ann, "calltwice")
      try cast.mesh?.settle()
    }
  }

  private static func away(_ cast: ShardCast) throws -> String {
    let (ann, cat) = (try cast.player("Ann", at: .prontera), try cast.player("Cat", at: .prontera))
    func ask(about map: String) throws -> String {
      let start = LabClock.now
      ann.say("@parity away monsters \(map)")
      try cast.ask(cat, "zeny")
      let other = LabClock.now - start
      let answer = try ann.hear("away=")
      let own = LabClock.now - start
      if cast.mesh != nil { Report.note("answered after \(own.shown) s, another player after \(other.shown) s") }
      return "\(answer) \(own < answerLimit ? "within" : "after more than") \(Int(answerLimit)) s; "
        + "other players are \(other < 0.5 ? "served" : "stalled")"
    }
    guard let mesh = cast.mesh else { return try ask(about: "nowhere") }
    try mesh.settle()
    return try mesh.whileFrozen("geffen") { try ask(about: "geffen") }
  }
}
