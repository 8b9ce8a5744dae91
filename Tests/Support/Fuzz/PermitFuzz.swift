import RathenaMapHost
import RathenaProtocol
import ScriptAnalysis
import ScriptPermits
import Wire
import WorldData

enum PermitFuzz {
  private static let table: PermitTable = PermitTable([
    Permit(.call, TextPattern("a\u{1}b\u{2}".utf8), operands: [[.anything]]): .shards([ShardID(rawValue: 1)])
  ])
  private static let keys: [MapRecordKey] = [
    (MapRecordType.monster, "1"), (.npc, "presence\t1"), (.world, "command\ta"), (.world, "sql run\t1"), (.market, "A"),
    (.waitingScript, "A\t0"), (.player, "1"),
  ].map { MapRecordKey($0, map: Array("session".utf8), name: Array($1.utf8)) }

  static let seeds: [[UInt8]] =
    [
      #"OnA: while (1) { callsub L, $a; sleep2 1; } L: set getvariableofnpc(getd(".a" + 1), "A"), 1; return;"#,
      #"monster "a",1,1,"",1,1,"A::OnA"; bindatcmd "a", "A::OnA"; if (a) { end; } else initnpctimer 1; OnA:"#,
      "Script: |\n  $a++;\nScript: 'a''b'",
    ].map { Array($0.utf8) } + [table.encoded, WorldPermits(table)?.packed ?? [], [10, 2, 34, 0, 16, 1, 26, 2, 16, 4]]

  /// Reads the input as a table, a call, a record, a database and the body of a script.
  static func run(_ bytes: UnsafeRawBufferPointer) {
    let text = [UInt8](bytes)
    keep((try? PermitTable(decoding: bytes))?.encoded.count ?? WorldPermits(packed: text)?.packed.count ?? 0)
    if let call = try? ScriptCall(text) { keep(table.allows(.call, call.command, call.arguments, on: nil) ? 1 : 0) }
    if let fields = try? RecordFields(bytes) {
      precondition((try? RecordFields(bytes: fields.encoded)) == fields, "fields survive their encoding")
    }
    keep(StateScreen(table, shard: ShardID(rawValue: 1)).corrections(of: keys.map { MapRecordChange($0, text) }).count)
    let files = [
      "list": Array("npc: s".utf8), "s": Array("a,1,1,1\tscript\tA\t1,{".utf8) + text + [0x7d], "i.yml": text,
    ]
    func read(_ path: String) -> MapList.Reading { files[path].map { .found($0) } ?? .missing }
    guard let scripts = try? LoadedScripts(isRenewal: true, lists: ["list"], read: read),
      let databases = try? DatabaseScripts(among: ["i.yml"], beside: scripts, read: read)
    else { return }
    let encoded = PermitTable(scripts, databases, shards: [:], instanceMaps: []).encoded
    precondition(
      encoded.withUnsafeBytes { try? PermitTable(decoding: $0) }?.encoded == encoded, "a table has one encoding")
  }
}
