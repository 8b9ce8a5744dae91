import RathenaTree
import ScriptAnalysis
import WorldData

enum CallSiteFuzz {
  private static let template: SQLTemplate = SQLTemplate(
    [.sql(Array("DO ".utf8)), .number(.accountID), .sql([0x2c]), .literal(prefix: [0x25], .text, suffix: [])],
    isLog: false)

  static let seeds: [[UInt8]] =
    [
      #"DO 7,'%a\'''b'"#, #"/* */ if (c == '"') Sql_Query(h, "SELECT a FROM `t`"); // x"#,
      #"set .t$, "t"; .@q$ = "DO `" + .t$ + "`,\x31"; .@q$ += sprintf(",%d", getcharid(0)); query_sql .@q$ + ",'" + escape_sql(.@s$[1]) + "'=" + (a ? 1 : 2);"#,
      "\u{2}\u{b}aa bb aa cc",
    ].map { Array($0.utf8) } + [CallSite.encode([CallSite(at: Place(file: "s", line: 1), .template(template))])]

  /// Reads the input as a volunteer's statement, as encoded sites and joins, as C++ and as the body of a script.
  static func run(_ bytes: UnsafeRawBufferPointer) {
    let text = [UInt8](bytes)
    for case .sql(let sql) in SQLMatch(text, to: template)?.pieces ?? [] {
      precondition(template.pieces.contains(.sql(sql)) || sql.allSatisfy { $0 &- 0x30 < 10 }, "values stay values")
    }
    keep((try? CallSite.decode(bytes))?.count ?? 0)
    if let joins = try? WorldJoin.decode(bytes) {
      precondition(
        (try? WorldJoin.encode(joins).withUnsafeBytes(WorldJoin.decode)) == joins, "joins survive their encoding")
    }
    keep(ProgramQueries.lines(in: text).count)
    let files = ["list": Array("npc: s".utf8), "s": Array("function\tscript\tF\t{".utf8) + text + [0x7d]]
    guard
      let scripts = try? LoadedScripts(
        isRenewal: true, lists: ["list"], read: { files[$0].map { .found($0) } ?? .missing })
    else { return }
    let sites = ScriptQueries(scripts, instanceMaps: []).sites(in: [:])
    precondition(
      (try? CallSite.encode(sites).withUnsafeBytes(CallSite.decode)) == sites, "sites survive their encoding")
  }
}
