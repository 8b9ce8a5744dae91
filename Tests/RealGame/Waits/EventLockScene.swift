import MeshLab

/// Events that rAthena runs by itself take locks like other scripts, and a waiting script keeps its lock.
final class EventLockScene: ShardScene {
  /// Players or NPCs on each of the two shards.
  private static let perShard: Int = 50
  private static let towns: [String] = ["geffen", "payon"]
  private static let complete: String = "\(2 * perShard) entries, \(2 * perShard) different"
  private static let table: String = "lock_gate"
  /// Seconds, longer than a volunteer may keep a lock and than a map-server may be silent.
  private static let holdingTime: Double = 12

  static let name: String = "locks"
  static let content: SceneContent = SceneContent(
    script: (1...2 * perShard).map(herald).joined() + """
      -\tscript\tFarewell\t-1,{
      OnPCLogoutEvent:
        if (compare(strcharinfo(0), "Leaver")) { \(append("getcharid(0) % 1000", to: "$lock_leavers")) }
        end;
      }
      """,
    verbs: [
      "lock_leavers": census(of: "$lock_leavers"),
      "lock_start": "agitstart3;",
      "lock_started": census(of: "$lock_started"),
      "lock_end": "agitend3;",
      "lock_ended": census(of: "$lock_ended"),
      "lock_slow": TicketRace.draw("$lock_held", between: #"query_sql "SELECT n FROM \#(table)", .@one;"#),
      "lock_quick": TicketRace.draw("$lock_held"),
    ],
    files: ["sql-files/real-game.sql": "CREATE TABLE \(table) ENGINE=MyISAM SELECT 1 n;\n"])

  private static func append(_ value: String, to array: String) -> String {
    ".@size = getarraysize(\(array)); \(array)[.@size] = \(value);"
  }

  private static func census(of array: String) -> String {
    """
    .@size = getarraysize(\(array));
    for (.@i = 0; .@i < .@size; .@i++) {
      .@entry = \(array)[.@i];
      if (!.@seen[.@entry]) .@different++;
      .@seen[.@entry] = 1;
    }
    return .@size + " entries, " + .@different + " different";
    """
  }

  private static func herald(_ number: Int) -> String {
    """
    \(towns[number % 2]),0,0,0\tscript\tHerald\(number)\t-1,{
    OnAgitStart3:
      \(append("\(number)", to: "$lock_started"))
      end;
    OnAgitEnd3:
      \(append("\(number)", to: "$lock_ended"))
      end;
    }

    """
  }

  var rows: [ShardRow] {
    let complete: String = EventLockScene.complete
    return [
      ShardRow("war", "war events of NPCs on two shards append to an array", gives: complete) { cast in
        let ann: GameClient = try cast.player("Ann", at: .prontera)
        try cast.ask(ann, "lock_start")
        try cast.stage.awaitText(complete) { try cast.ask(ann, "lock_started") }
        try cast.ask(ann, "lock_end")
        return try EventLockScene.entries("lock_ended", seenBy: ann, cast)
      },
      holder("holder", "a script holds its lock while it waits long") { cast in
        if cast.mesh != nil { try cast.pause(EventLockScene.holdingTime) }
      },
      holder("holder-crash", "it holds the lock through a failover") { cast in
        // Only a write waits for the replicas.
        try cast.pause(2)
        try cast.crash("geffen")
      },
      ShardRow("logouts", "simultaneous logouts on two shards append to an array", gives: complete) { cast in
        let witness: GameClient = try cast.player("Ann", at: .prontera)
        let leavers: [GameClient] = try (1...2 * EventLockScene.perShard).map { number in
          let leaver: GameClient = try cast.player("Leaver\(number)x", at: number % 2 == 0 ? .geffen : .payon)
          leaver.ignoresOthers = true
          return leaver
        }
        leavers.forEach(cast.stage.dismiss)
        return try EventLockScene.entries("lock_leavers", seenBy: witness, cast)
      },
    ]
  }

  /// Reads once more, because an event that runs twice would add to a complete array.
  private static func entries(_ verb: String, seenBy player: GameClient, _ cast: ShardCast) throws -> String {
    try cast.stage.awaitText(complete) { try cast.ask(player, verb) }
    try cast.pause()
    return try cast.ask(player, verb)
  }

  /// Bob's script has read the counter and waits for a table. Ann's script on another shard wants the counter too.
  private func holder(_ name: String, _ title: String, meanwhile: @escaping (ShardCast) throws -> Void) -> ShardRow {
    ShardRow(name, title, gives: "Ann draws 1 more") { cast in
      let (ann, bob) = (try cast.player("Ann", at: .payon), try cast.player("Bob", at: .geffen))
      try cast.whileWaiting(for: EventLockScene.table, after: { bob.say("@parity drawn lock_slow") }) {
        ann.say("@parity drawn lock_quick")
        try meanwhile(cast)
      }
      let tickets: [Int] = try [ann, bob].map { Int(try $0.hear("ticket=")) ?? 0 }
      return "Ann draws \(tickets[0] - tickets[1]) more"
    }
  }
}
