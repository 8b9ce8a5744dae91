import Control
import Glibc
import MeshLab

/// Sessions and forwarded calls while a shard moves, fails or is away. The single map-server is never disturbed.
final class OutageScene: ShardScene {
  private static let (dummy, veteran, passer): (Int, Int, Int) = (31_951, 31_952, 31_953)
  /// Seconds for which a question's shard stands still.
  private static let freezeTime: Double = 4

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
      OnHerd:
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
      \(CallStream.script)
      """,
    verbs: [
      "settle": #"@kept = 41; addtimer 600000, "ParityOutage::OnRing";"#,
      "kept": #"addtimercount -600000, "ParityOutage::OnRing"; return @kept;"#,
      "entries": #"return parity_entries + " logins, " + parity_exits + " logouts";"#,
      "early": #"return $parity_early1 + ", " + $parity_early2 + ", " + $parity_early3;"#,
      "calltwice":
        #"donpcevent "ParityCalled2::OnFirst"; donpcevent "ParityCalled2::OnSecond"; return $@parity_called$;"#,
      "store": "$Parity_Away = -55;",
      "herd": #"monster "geffen", 0, 0, "Herd", \#(dummy), 5, "ParityOutage::OnHerd";"#,
      "herd_size": #"return mobcount("geffen", "ParityOutage::OnHerd") + " and " + mobcount("nowhere", "all");"#,
      "herd_end": #"killmonster "geffen", "ParityOutage::OnHerd";"#,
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
    ], moreVerbs: CallStream.verbs,
    monsters: [dummy, veteran, passer, CallStream.monster].map { SceneContent.monster($0) },
    files: ["conf/motd.txt": "\n\(welcome)\n"])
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
      ShardRow("away", "a question to a frozen shard, and one about an unknown map", play: OutageScene.away),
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
    // A pinned shard returns to its host, and a door drops what a client sends during that re-entry.
    try mesh.settle()
    _ = try player.insist("zeny")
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

  private static func stream(_ cast: ShardCast) throws -> String {
    let (ann, bob) = (try cast.player("Ann", at: .payon), try cast.player("Bob", at: .geffen))
    let stream: CallStream = CallStream(sender: ann, listener: bob, cast)
    return try [(ann, "payon"), (bob, "geffen")].map { player, shard in
      try stream.play { try disturb(player, cast) { try $0.killMapServer(of: shard) } }
    }.joined(separator: "; ")
  }

  private static func held(_ cast: ShardCast) throws -> String {
    let ann = try cast.player("Ann", at: .prontera)
    if let mesh = cast.mesh {
      try mesh.settle()
      try mesh.killAllMapServers(of: "geffen")
      try cast.pause()
    }
    ann.say("@parity called calltwice")
    try cast.mesh?.settle()
    return try ann.hear("called=")
  }

  private static func away(_ cast: ShardCast) throws -> String {
    let (ann, cat) = (try cast.player("Ann", at: .prontera), try cast.player("Cat", at: .prontera))
    var delay: Double = 0
    func ask() throws {
      let start: Double = LabClock.now
      ann.say("@parity away herd_size")
      try cast.ask(cat, "zeny")
      delay = LabClock.now - start
      if cast.mesh != nil { try cast.pause(freezeTime) }
    }
    try cast.mesh?.settle()
    try cast.ask(ann, "herd")
    try cast.pause(2)
    try cast.mesh?.whileFrozen("geffen", ask) ?? ask()
    let answer: String = try ann.hear("away=")
    try cast.ask(ann, "herd_end")
    return "\(answer); other players are \(delay < 0.5 ? "served" : "stalled")"
  }
}
