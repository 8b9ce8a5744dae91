import GameLogs
import RathenaTree

/// The script that keeps `$` variables current in a map-server without the extension
/// (docs/manual/without-extension.md).
///
/// An owner records each change in `p2p_variables` and `mapreg`. A standby applies the recorded changes, and undoes the
/// changes of its own scripts. Names and values reach the script only as query results. The comment in front of each
/// query keeps it in this host's database.
struct VariableScript {
  /// Rows handled without a pause in the game loop.
  private static let sliceRows: Int = 100
  private static let passMilliseconds: Int = 3_000
  /// Seconds before the start in which a change may not have reached `mapreg` yet.
  private static let startMargin: UInt64 = 5

  /// The name of rAthena's table.
  let mapreg: String
  /// Unix seconds, before the map-server reads `mapreg`.
  let startTime: UInt64

  /// OnInterIfInit also runs on a standby; OnAgitInit needs the castles, which only an owner receives. Without castles a
  /// promotion shows only at the first login, so nothing is undone. `@reloadscript` skips OnInterIfInitOnce.
  ///
  /// Deleting a variable before setting it makes rAthena write the row at once, and not again minutes later.
  var text: String {
    let (own, mapreg) = (VariableTable.name, VariableScript.escaped(Quoting.sqlName(mapreg)))
    return """
      -\tscript\tMeshVariables\t-1,{
      OnInterIfInitOnce:
      \t.started = \(startTime - min(startTime, VariableScript.startMargin));
      \tend;
      OnInterIfInit:
      \tif (.running) end;
      \t.running = 1;
      \tfreeloop 1;
      \tsleep 1;
      \twhile (!callsub(L_Prepare)) sleep 300000;
      \twhile (1) {
      \t\t.@began = gettimetick(2);
      \t\t.@last = 0;
      \t\twhile ((.@last = callsub(L_Compare, "id > " + .@last + " ORDER BY id LIMIT \(VariableScript.sliceRows)")) > 0) sleep 20;
      \t\tif (.@last == 0) .compared = .@began;
      \t\tsleep (.@last < 0 ? 300000 : \(VariableScript.passMilliseconds));
      \t}
      OnAgitInit:
      OnPCLoginEvent:
      \tif (.serving) end;
      \tfreeloop 1;
      \tif (callsub(L_Prepare) && !.serving) callsub L_Compare, "arrived >= " + (.compared + .offset - 2);
      \t.serving = 1;
      \tend;
      L_Prepare:
      \tif (.since) return 1;
      \tif (query_sql("/*mesh-local*/\(VariableTable.creation)") < 0) return 0;
      \tif (query_sql("/*mesh-local*/SELECT UNIX_TIMESTAMP()", .@now) < 1) return 0;
      \t.@count = query_sql("/*mesh-local*/SELECT id, CONCAT(varname, '[', `index`, ']') FROM \(own)", .@id, .@variable$);
      \tif (.@count < 0) return 0;
      \tfor (.@i = 0; .@i < .@count; .@i++) .seen$[.@id[.@i]] = callsub(L_Read, .@variable$[.@i]);
      \tif (!.started) .serving = 1;
      \t.compared = .started ? .started : gettimetick(2);
      \t.offset = .@now - gettimetick(2);
      \t.since = .compared + .offset;
      \t.undoes = getcastlename("prtg_cas01") != "";
      \treturn 1;
      L_Read:
      \tif (compare(getarg(0), "$[")) return getd(getarg(0));
      \treturn getd(getarg(0)) ? "" + getd(getarg(0)) : "";
      L_Compare:
      \t.@count = query_sql("/*mesh-local*/SELECT id, varname, `index`, value, value, changed, arrived FROM \(own) WHERE " + getarg(0), .@id, .@name$, .@index, .@value$, .@number, .@changed, .@arrived);
      \tif (.@count <= 0) return .@count;
      \tfor (.@i = 0; .@i < .@count; .@i++) {
      \t\t.@variable$ = .@name$[.@i] + "[" + .@index[.@i] + "]";
      \t\t.@isText = compare(.@variable$, "$[");
      \t\t.@stored$ = .@isText ? .@value$[.@i] : (.@number[.@i] ? "" + .@number[.@i] : "");
      \t\t.@memory$ = callsub(L_Read, .@variable$);
      \t\t.@isChanged = .@memory$ != .seen$[.@id[.@i]];
      \t\t.seen$[.@id[.@i]] = .@memory$;
      \t\tif (.@memory$ == .@stored$) continue;
      \t\tif (.serving) {
      \t\t\tif (!.@isChanged && .@arrived[.@i] >= .since) continue;
      \t\t\t.@row$ = " WHERE varname = '" + escape_sql(.@name$[.@i]) + "' AND `index` = " + .@index[.@i];
      \t\t\tif (!.@isChanged && .@memory$ == "" && query_sql("/*mesh-local*/SELECT 1 FROM \(mapreg)" + .@row$, .@one)) continue;
      \t\t\tcallsub L_Record, .@id[.@i], .@memory$, .@row$;
      \t\t} else if (.@changed[.@i] && (.@arrived[.@i] >= .since || (.@isChanged && .undoes))) {
      \t\t\tif (.@isText) {
      \t\t\t\tsetd .@variable$, "";
      \t\t\t\tif (.@stored$ != "") setd .@variable$, .@stored$;
      \t\t\t} else {
      \t\t\t\tsetd .@variable$, 0;
      \t\t\t\tif (.@stored$ != "") setd .@variable$, .@number[.@i];
      \t\t\t}
      \t\t\t.seen$[.@id[.@i]] = .@stored$;
      \t\t}
      \t}
      \treturn .@id[.@count - 1];
      L_Record:
      \tquery_sql "/*mesh-local*/UPDATE \(own) SET value = LEFT('" + escape_sql(getarg(1)) + "', 255), changed = GREATEST(changed + 1, UNIX_TIMESTAMP()), arrived = UNIX_TIMESTAMP() WHERE id = " + getarg(0);
      \tif (getarg(1) != "") query_sql "/*mesh-local*/INSERT INTO \(mapreg) (varname, `index`, value) SELECT varname, `index`, value FROM \(own) WHERE id = " + getarg(0) + " \(VariableTable.update)";
      \telse query_sql "/*mesh-local*/DELETE FROM \(mapreg)" + getarg(2);
      \treturn;
      }

      """
  }

  private static func escaped(_ text: String) -> String {
    text.replacing("\\", with: "\\\\").replacing("\"", with: "\\\"")
  }
}
