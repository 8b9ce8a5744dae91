import MeshLab

/// `donpcevent` returns only after the event's run, on whichever shard that is.
final class FarEventScene: ShardScene {
  private static let table: String = "event_notes"
  private static let insert: String = #"query_sql "INSERT INTO \#(table) VALUES (" + $@event_caller + ")";"#

  static let name: String = "events"
  static let content: SceneContent = SceneContent(
    script: ShardLayout.townNames.map(clerk).joined() + """
      -\tscript\tClerkAtLarge\t-1,{
      OnClerkCensus:
        $@event_census = 1 + $@event_census;
        end;
      }
      """,
    verbs: [
      "event_far": #"donpcevent "Clerk-geffen::OnSet"; return $@event_set;"#,
      "event_command": #"cmdothernpc "Clerk-geffen", "Stamp"; return $@event_stamp;"#,
      "event_everywhere": #"donpcevent "::OnClerkCensus"; return $@event_census;"#,
      "event_sleep": #"donpcevent "Clerk-geffen::OnNap"; return $@event_nap;"#,
      "event_draw": """
      $event_count = 1 + $event_count;
      if (strcharinfo(3) == "geffen") donpcevent "Clerk-payon::OnCount";
      else donpcevent "Clerk-geffen::OnCount";
      dispbottom "ticket=" + $event_count;
      """,
      "event_callback": """
      $@event_trail$ = "caller";
      donpcevent "Clerk-geffen::OnRelay";
      $@event_trail$ += " caller";
      return $@event_trail$;
      """,
      "event_query": """
      $@event_caller = getcharid(0);
      \(insert)
      donpcevent "Clerk-geffen::OnQuery";
      \(count(into: ".@rows"))
      return $@event_rows + " " + .@rows;
      """,
      "event_order": """
      $@event_caller = getcharid(0);
      donpcevent "Clerk-geffen::OnQuery";
      event_rows = $@event_rows;
      event_orders++;
      """,
      "event_orders": """
      $@event_caller = getcharid(0);
      \(count(into: ".@rows"))
      return event_orders + " orders saw " + event_rows + " of " + .@rows + " rows";
      """,
    ],
    files: ["sql-files/real-game.sql": "CREATE TABLE \(table) (caller INT) ENGINE=MyISAM;\n"])

  private static func count(into variable: String) -> String {
    #"query_sql "SELECT COUNT(*) FROM \#(table) WHERE caller = " + $@event_caller, \#(variable);"#
  }

  private static func clerk(in town: String) -> String {
    """
    \(town),0,0,0\tscript\tClerk-\(town)\t-1,{
    OnSet:
      $@event_set = 1;
      end;
    OnCommandStamp:
      $@event_stamp = 1;
      end;
    OnClerkCensus:
      $@event_census = 1 + $@event_census;
      end;
    OnNap:
      $@event_nap = 1;
      sleep 2000;
      $@event_nap = 2;
      end;
    OnCount:
      $event_count = 1 + $event_count;
      end;
    OnRelay:
      $@event_trail$ += " far";
      donpcevent "Clerk-payon::OnBack";
      $@event_trail$ += " far";
      end;
    OnBack:
      $@event_trail$ += " back";
      end;
    OnQuery:
      \(insert)
      \(count(into: ".@rows"))
      $@event_rows = .@rows;
      end;
    }

    """
  }

  var rows: [ShardRow] {
    let tickets: String = (1...3 * TicketRace.rounds).map { "\(2 * $0)" }.joined(separator: " ")
    return [
      call("far", "the next line reads what the event has set", gives: "1"),
      call("command", "the same after `cmdothernpc`", gives: "1"),
      call("everywhere", "the same after `::OnLabel`", gives: "4"),
      call("sleep", "the caller goes on at the event's first `sleep`", gives: "1"),
      call("callback", "the event calls back to the caller's shard", gives: "caller far back far caller"),
      call("query", "the caller and the event write and count rows", gives: "2 2"),
      ShardRow("local-query", "the same on one shard", gives: "2 2") { cast in
        try cast.ask(cast.player("Ann", at: .geffen), "event_query")
      },
      ShardRow("same-variable", "three towns' callers and their events write one variable", gives: tickets) { cast in
        try TicketRace(cast).play(verb: "event_draw")
      },
      crash("event-crash", "the event's map-server dies while the event waits for SQL", of: "geffen"),
      crash("caller-crash", "the caller's map-server dies meanwhile", of: "payon"),
    ]
  }

  private func call(_ name: String, _ title: String, gives wanted: String) -> ShardRow {
    ShardRow(name, title, gives: wanted) { try $0.ask($0.player("Ann", at: .payon), "event_\(name)") }
  }

  private func crash(_ name: String, _ title: String, of shard: String) -> ShardRow {
    ShardRow(name, title, gives: "1 orders saw 1 of 1 rows") { cast in
      let ann: GameClient = try cast.player("Ann", at: .payon)
      try cast.whileWaiting(for: FarEventScene.table, after: { ann.say("@parity ordered event_order") }) {
        try cast.crash(shard)
      }
      try ann.hear("ordered=")
      return try ann.insist("event_orders")
    }
  }
}
