// What an SQL statement does, for the extension and the SQL proxy.
// MESH_SQL_KIND(kind, first words, a word anywhere in the statement or ""). The first row that matches counts, and a
// statement without a row is a `write`. Each `@` is a word. Comments, quoted text and other marks are left out.
// After a change, run `MESH_WRITE_PAGES=1 bootstrap/test StatementKindTests` to generate the Swift form.

// These forms of SET change the server or run another statement.
MESH_SQL_KIND(write, "set", "global")
MESH_SQL_KIND(write, "set", "persist")
MESH_SQL_KIND(write, "set", "persist_only")
MESH_SQL_KIND(write, "set statement", "")
MESH_SQL_KIND(write, "set password", "")
MESH_SQL_KIND(write, "set default", "")
MESH_SQL_KIND(write, "with", "update")
MESH_SQL_KIND(write, "with", "delete")
MESH_SQL_KIND(write, "begin not atomic", "")

// These copy rows, which would be outdated by the time that a standby takes over.
MESH_SQL_KIND(write, "create table", "select")
MESH_SQL_KIND(write, "select", "outfile")

// harmless: a standby may run it beside the shard's owner.
MESH_SQL_KIND(harmless, "select", "")
MESH_SQL_KIND(harmless, "with", "")
MESH_SQL_KIND(harmless, "show", "")
MESH_SQL_KIND(harmless, "describe", "")
MESH_SQL_KIND(harmless, "desc", "")
MESH_SQL_KIND(harmless, "explain", "")
MESH_SQL_KIND(harmless, "create table if not exists", "")
MESH_SQL_KIND(harmless, "set", "from")
MESH_SQL_KIND(harmless, "set", "transaction")

// setting: harmless too, and a new session needs it again. A user variable is none.
MESH_SQL_KIND(setting, "set @ @", "")
MESH_SQL_KIND(harmless, "set @", "")
MESH_SQL_KIND(setting, "set", "")
MESH_SQL_KIND(setting, "use", "")

// session: not for a standby, but its effect ends with the session.
MESH_SQL_KIND(session, "begin", "")
MESH_SQL_KIND(session, "start transaction", "")
MESH_SQL_KIND(session, "commit", "")
MESH_SQL_KIND(session, "rollback", "")
MESH_SQL_KIND(session, "savepoint", "")
MESH_SQL_KIND(session, "release savepoint", "")
MESH_SQL_KIND(session, "lock", "")
MESH_SQL_KIND(session, "unlock", "")
MESH_SQL_KIND(session, "prepare", "")
MESH_SQL_KIND(session, "deallocate", "")
MESH_SQL_KIND(session, "drop prepare", "")
MESH_SQL_KIND(session, "drop temporary", "")

// temporary: the same, and it creates a table.
MESH_SQL_KIND(temporary, "create temporary", "")
MESH_SQL_KIND(temporary, "create or replace temporary", "")

// rows: a write that changes rows and returns none.
MESH_SQL_KIND(rows, "insert", "")
MESH_SQL_KIND(rows, "replace", "")
MESH_SQL_KIND(rows, "update", "")
MESH_SQL_KIND(rows, "delete", "")
