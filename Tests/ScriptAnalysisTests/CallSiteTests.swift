import ScriptAnalysis
import Testing
import WorldData

@Suite struct CallSiteTests {
  private func sites(_ tree: ToyTree) throws -> [CallSite] {
    var queries = try ScriptQueries(tree.scripts(), instanceMaps: [])
    try queries.addDatabases(among: tree.files.keys.sorted(), read: tree.read)
    return queries.sites(in: Dictionary(uniqueKeysWithValues: tree.maps.map { (ShardName($0.text)!, [$0]) }))
  }

  private func site(_ code: String) throws -> CallSite { try #require(sites(ToyTree(npc("aa", "A", code))).last) }

  static let templates: [(String, String)] = [
    (
      #"query_sql "DO " + getcharid(0) + ",'" + getcharid(3) + "'," + getcharid(0, "x");"#,
      "DO {char_id},'{account_id}',{integer}"
    ),
    (#"if (query_sql("DO \"" + escape_sql(strcharinfo(0)) + "\"", .@a)) end;"#, "DO '{char_name}'"),
    (#"query_sql "DO 'it''s', '%" + .@s$[1] + "\\'%'";"#, "DO 'it''s', '%{text}''%'"),
    (#"query_sql "DO '<" + .@a + "," + strcharinfo(0) + ">'";"#, "DO '<{text}>'"),
    (#"query_sql "DO " + (.@a + 1) + "," + .@b * 2 + "," + escape_sql(Zeny);"#, "DO {integer},{integer},{integer}"),
    (#"query_sql "DO a = " + getarg(0) + ",'" + getarg(1) + "'";"#, "DO a = {integer},'{text}'"),
    (#"set .@c, getcharid(0); while (1) query_sql "DO " + .@c;"#, "DO {char_id}"),
    (#".@c = getcharid(0); while (1) { query_sql "DO " + .@c; .@c++; }"#, "DO {integer}"),
    (#".@c = getcharid(0); if (a) input .@c; query_sql "DO " + .@c;"#, "DO {integer}"),
    (#".c = getcharid(0); query_sql "DO " + .c;"#, "DO {integer}"),
    (#".@q$ = "DO " + .@a; .@q$ += ",1"; .@q$ = .@q$ + ",2"; query_sql .@q$;"#, "DO {integer},1,2"),
    (#"query_sql "DELETE FROM `" + .t$ + "`"; end; OnInit: .t$ = "t";"#, "DELETE FROM `t`"),
    (#"query_sql sprintf("DO %d,'%s%%'", getcharid(0), .@s$);"#, "DO {char_id},'{text}%'"),
    (#"query_sql "DO\t\x31\062";"#, "DO\t12"),
    (#"query_sql "SELECT LAST_INSERT_ID()", .@id;"#, "SELECT LAST_INSERT_ID()"),
  ]

  @Test(arguments: templates) func callsBecomeTemplates(code: String, expected: String) throws {
    #expect(try site(code).template?.shown == expected)
  }

  static let obstacles: [(String, String)] = [
    ("query_sql .@q$;", "built at run time"),
    (#".@q$ = "DO 1"; if (a) .@q$ += ",2"; query_sql .@q$;"#, "built at run time"),
    (#"if (a) { .@w$ = "LIMIT 1"; } query_sql "DO 1 " + .@w$;"#, ".@w$ is text outside quotes"),
    (#"query_sql "DO a = " + escape_sql(.@s$);"#, "outside quotes"),
    (#"query_sql "DO a IN (" + getarg(0) + ")";"#, "may be text"),
    (#"query_sql "DO 1" + (a ? ",2" : "");"#, "outside quotes"),
    (#"query_sql "DELETE FROM `t" + .@i + "`";"#, "table or column name"),
    (#"query_sql "DO card" + .@i;"#, "part of a name"),
    (#"query_sql "DO " + .@i + "th";"#, "part of a name"),
    (#"query_sql "DO /* '" + .@s$ + "' */ 1";"#, "comment"),
    (#"query_sql "DO '\\" + .@s$ + "'";"#, "backslash"),
    (#"query_sql "DO x'" + .@s$ + "'";"#, "prefix"),
    (#"query_sql "DO '" + .@s$;"#, "not closed"),
    (#"query_sql "SELECT @rank";"#, "session"),
    (#"query_sql "DO `é`,'" + .@s$ + "'";"#, "character set"),
    (#"query_sql "EXECUTE IMMEDIATE '" + .@s$ + "'";"#, "EXECUTE"),
    (#".@q$ = "DO 1";"# + String(repeating: ".@q$ += .@q$;", count: 20) + "query_sql .@q$;", "too long"),
  ]

  @Test(arguments: obstacles) func splicesCannotBeApproved(code: String, expected: String) throws {
    let form = try site(code).form
    let reason: String? = if case .unapprovable(let reason) = form { reason } else { nil }
    #expect(reason?.contains(expected) == true, "\(form)")
  }

  @Test func theIDFollowsTheStatementAndNotItsPlace() throws {
    let id = try #require(site(#"query_sql "DO " + .@a;"#).template?.id)
    #expect(try site("\n\n" + #"query_sql("D" + "O " + .@b);"#).template?.id == id)
    for edit in [#"query_sql "DO -" + .@a;"#, #"query_logsql "DO " + .@a;"#, #"query_sql "DO " + getcharid(0);"#] {
      #expect(try site(edit).template?.id != id)
    }
  }

  @Test func legacyTextKeepsItsBytes() throws {
    var tree = ToyTree(npc("aa", "A", #"query_sql "DO '~'";"#))
    tree.files["s"]?.replace([0x7e], with: [0xb0, 0xa1])
    #expect(try sites(tree).first?.template?.pieces == [.sql(Array("DO '".utf8) + [0xb0, 0xa1, 0x27])])
  }

  @Test func sitesBelongToEveryShardThatCanRunThem() throws {
    func shards(_ script: String, _ files: [String: String] = [:]) throws -> Int {
      let tree = ToyTree(script, files)
      let sites = try sites(tree)
      return tree.maps.count { map in sites.contains { $0.belongs(to: .init(named: ShardName(map.text)!)) } }
    }
    let query = #"query_sql_async "SELECT 1 FROM `p2p_maps`";"#
    #expect(try shards(npc("bb", "A", query)) == 1)
    #expect(try shards(npc("bb", "A", #"query_sql "SELECT NOW(), 'from " + .@s$ + "'";"#)) == 0)
    #expect(try shards(npc("-", "A", query) + "aa,1,1,1|duplicate(A)|B|1\ncc,1,1,1|duplicate(A)|C|1\n") == 2)
    #expect(try shards(npc("-", "A", "OnClock0000: " + query)) == 5)
    #expect(try shards(npc("1@x", "A", query)) == 5)
    #expect(try shards("function|script|F|{ \(query) }") == 5)
    #expect(try shards("", ["db/item_db.yml": "Script: " + query]) == 5)
    #expect(try shards("", ["db/item_db.yml": "# " + query]) == 0)
  }

  @Test func standbysOnlyReadAndNeverForAPlayer() throws {
    #expect(try site(#"OnInit: query_sql "SELECT a FROM t";"#).runsOnStandby)
    #expect(try !site(#"OnInit: query_sql "DELETE FROM t";"#).runsOnStandby)
    #expect(try !site(#"OnPCLoginEvent: query_sql "SELECT a FROM t";"#).runsOnStandby)
    #expect(try !site(#"query_sql "SELECT a FROM t";"#).runsOnStandby)
  }

  @Test func sitesBeyondTheLimitRestrictEveryShard() throws {
    let query = "query_sql \"DO \(String(repeating: "1", count: 50_000))\";"
    let last = try site(String(repeating: query, count: 9))
    #expect(last.template == nil && last.shards.isEmpty)
  }
}
