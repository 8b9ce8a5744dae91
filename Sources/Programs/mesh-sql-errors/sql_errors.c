// Loaded into home's char-server and login-server with LD_PRELOAD, because they confirm a save whose SQL has failed.
//
// It wraps the database's client library and remembers the first error. Before and after a save, the bridge reads the
// variables of a reserved account. Such a marker never reaches the database. Its result is one row: `mesh_sql`, the number
// of the first error since the previous marker or 0, and "TABLE\tMESSAGE" or "ok".
//
// Within a save, it has the database store the nearest value where one does not fit. The row then has 0 and that message.
//
// With $MESH_EXIT_ON_LOST_WRITE, a transient error outside a save ends the server before it can answer.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "value_rules.h"

// Handles stay opaque and symbols have no version, so one build fits both libmariadb and libmysqlclient.
typedef struct connection connection;
typedef struct statement statement;
typedef struct result result;
unsigned mysql_errno(connection *handle);
const char *mysql_error(connection *handle);
unsigned mysql_stmt_errno(statement *handle);
const char *mysql_stmt_error(statement *handle);
unsigned mysql_warning_count(connection *handle);
int mysql_real_query(connection *handle, const char *query, unsigned long size);
int mysql_stmt_execute(statement *handle);
result *mysql_store_result(connection *handle);
char **mysql_fetch_row(result *rows);
void mysql_free_result(result *rows);
unsigned long long mysql_affected_rows(connection *handle);
unsigned long long mysql_insert_id(connection *handle);

enum {
  // A frame states a value's length in one byte.
  report_limit = 250,
  // The servers use one or two prepared statements at a time. An older one's error is reported without its table.
  prepared_limit = 16,
  column_count = 3,
  // rAthena reads a marker's texts, and then its numbers.
  queries_per_marker = 2,
  // In seconds. The bridge repeats a save that has had no answer for so long.
  answer_time = 10,
  // The client library's number for it.
  unknown_error = 2000,
  // The client library's longest message.
  message_size = 512,
  // Bytes of a line in the server's log. The longest UPDATE of a character fits.
  log_limit = 2048,
};

// A statement on its way to the database.
typedef struct {
  connection *link;
  // Only one of these two is set.
  statement *prepared;
  text query;
  summary about;
} request;

// Each thread has its own, so a fork's background queries are never taken for a part of a save.
static _Thread_local struct {
  bool is_in_save;
  // Queries that have begun a save, less those that have ended one.
  unsigned open_queries;
  unsigned error;
  time_t error_time;
  // One more byte than is sent shows whether the limit cuts a character.
  char report[report_limit + 2];
  char query_table[table_size];
  request prepared[prepared_limit];
  unsigned prepared_count;
} seen;

// What the server's last write has returned, because this library's own queries replace it in the connection.
static _Thread_local struct {
  const connection *link;
  unsigned long long affected_rows;
  unsigned long long insert_id;
} written;

// The result of a marker.
static _Thread_local struct {
  const connection *asker;
  bool is_fetched;
  char number[12];
  char report[report_limit + 2];
  char *row[column_count];
  unsigned long lengths[column_count];
} answer;

static void *find_original(const char *name) {
  void *function = dlsym(RTLD_NEXT, name);
  if (function != NULL) return function;
  dprintf(STDERR_FILENO, "[Fatal Error]: athena-mesh: the database's client library has no %s.\n", name);
  _exit(EXIT_FAILURE);
}

#define ORIGINAL(name)                               \
  ({                                                 \
    static _Thread_local __typeof__(name) *found;    \
    if (found == NULL) found = find_original(#name); \
    found;                                           \
  })

// A server with AddressSanitizer would refuse to start behind another library. This one replaces nothing of the C library.
const char *__asan_default_options(void) { return "verify_asan_link_order=0"; }

// The whole statement must match, so that a player's text inside another one cannot.
static bool is_marker(text rest, bool *begins_save) {
  if (!take(&rest, "SELECT `key`, `index`, `value` FROM ")) return false;
  const text table = take_name(&rest);
  if (table.at == table.end || !take(&rest, " WHERE `account_id`=")) return false;
  *begins_save = take(&rest, "'2147483646'");
  return (*begins_save || take(&rest, "'2147483645'")) && rest.at == rest.end;
}

// MARK: Errors

// `LostWrite` in HomeHost names these exit codes. 0 is for an error that a restart would not cure.
static int exit_code(unsigned error) {
  switch (error) {
    case 1213: return 100;                                   // Deadlock
    case 1205: return 101;                                   // Lock timeout
    case 1021: case 1114: return 102;                        // Full
    case 1053: case 2006: case 2013: case 2055: return 103;  // Lost connection
    case 1290: case 1836: return 104;                        // Read-only
    case 1040: case 2002: case 2003: return 105;             // Cannot connect
    case 1317: case 1927: return 106;                        // Killed
    default: return 0;
  }
}

static void set_report(const char *table, const char *message) {
  if (snprintf(seen.report, sizeof seen.report, "%s\t%s", table, message) > report_limit) {
    size_t size = report_limit;
    while (size > report_limit - 3 && (seen.report[size] & 0xc0) == 0x80) size--;
    seen.report[size] = '\0';
  }
}

static void note(unsigned error, const char *table, const char *message) {
  if (!seen.is_in_save && exit_code(error) != 0 && getenv("MESH_EXIT_ON_LOST_WRITE") != NULL) {
    dprintf(STDERR_FILENO, "[Fatal Error]: athena-mesh: ending, because a write may be lost. Table `%s`, error %u: %s\n",
            table, error, message);
    // `exit` would run handlers, which may send the answers.
    _exit(exit_code(error));
  }
  if (seen.error != 0) return;
  // A failure without a number must not read as a success.
  seen.error = error != 0 ? error : unknown_error;
  seen.error_time = time(NULL);
  set_report(table, message);
}

static void note_query(connection *handle) {
  note(ORIGINAL(mysql_errno)(handle), seen.query_table, ORIGINAL(mysql_error)(handle));
}

// NULL for a statement that is no longer remembered.
static request *request_of(const statement *handle) {
  // Newest first, because a closed statement's address is used again.
  for (unsigned age = 1; age <= prepared_limit; age++) {
    request *entry = &seen.prepared[(seen.prepared_count - age) % prepared_limit];
    if (entry->prepared == handle) return entry;
  }
  return NULL;
}

static int checked(statement *handle, int status) {
  if (status == 0) return 0;
  const request *entry = request_of(handle);
  note(ORIGINAL(mysql_stmt_errno)(handle), entry != NULL ? entry->about.table : "", ORIGINAL(mysql_stmt_error)(handle));
  return status;
}

static bool is_login_server(void) { return strcmp(program_invocation_short_name, "login-server") == 0; }

// Several games can share a login-server, where their saves can overlap. An error may then belong to any of them.
static bool is_other_save_open(bool begins_save) {
  if (!is_login_server()) return false;
  // A char-server can end between its markers.
  if (seen.error != 0 && time(NULL) - seen.error_time > answer_time) seen.open_queries = 0;
  if (begins_save) return seen.open_queries++ >= queries_per_marker;
  return seen.open_queries > 0 && --seen.open_queries >= queries_per_marker;
}

static void answer_marker(const connection *asker, bool begins_save) {
  static char key[] = "mesh_sql";
  answer.asker = asker;
  answer.is_fetched = false;
  snprintf(answer.number, sizeof answer.number, "%u", seen.error);
  snprintf(answer.report, sizeof answer.report, "%s", seen.report[0] != '\0' ? seen.report : "ok");
  answer.row[0] = key;
  answer.row[1] = answer.number;
  answer.row[2] = answer.report;
  for (int column = 0; column < column_count; column++) answer.lengths[column] = strlen(answer.row[column]);
  seen.is_in_save = begins_save;
  if (is_other_save_open(begins_save)) return;
  seen.error = 0;
  seen.report[0] = '\0';
}

// MARK: Values that do not fit

typedef struct {
  // 0 for a success.
  unsigned code;
  char message[message_size];
} outcome;

// The log keeps the original values. They may be a player's text, so only printable ASCII reaches a terminal.
static void log_remedy(const request *write, remedy chosen, const char *message) {
  const char *action = chosen == keep_save ? "kept a save" : chosen == omit_row ? "left out a row" : "adjusted a value";
  char line[log_limit];
  snprintf(line, sizeof line, "%s of table `%s`: %s. %.*s", action, write->about.table, message,
           (int)(write->query.end - write->query.at), write->prepared != NULL ? "" : write->query.at);
  for (char *at = line; *at != '\0'; at++) {
    if (*at < ' ' || *at > '~') *at = '?';
  }
  dprintf(STDERR_FILENO, "[Notice]: athena-mesh: %s\n", line);
}

// Returns the status for the server. After a failure, the char-server goes on with its older copy of the character,
// which is right only if the bridge repeats the save.
static int apply_remedy(const request *write, remedy chosen, unsigned code, const char *message) {
  log_remedy(write, chosen, message);
  if (chosen == keep_save) {
    note(code, write->about.table, message);
    return 1;
  }
  // rAthena inserts cooldowns without deleting the stored ones, so a repeated save meets its own rows.
  const bool is_expected = write->about.is_cooldown && code == duplicate_key;
  if (!is_expected && seen.report[0] == '\0') set_report(write->about.table, message);
  return 0;
}

static bool run_own(connection *link, const char *query) {
  if (ORIGINAL(mysql_real_query)(link, query, strlen(query)) == 0) return true;
  note_query(link);
  return false;
}

// The caller frees the result. NULL if the statement stays as it is; without memory, an unfit value then keeps the save.
static char *insert_ignore(text *query, size_t offset) {
  static const char word[] = " IGNORE ";
  const size_t size = (size_t)(query->end - query->at);
  char *copy = offset != 0 ? malloc(size + sizeof word) : NULL;
  if (copy == NULL) return NULL;
  char *end = mempcpy(stpcpy(mempcpy(copy, query->at, offset), word), query->at + offset, size - offset);
  *query = (text){copy, end};
  return copy;
}

static outcome attempt(const request *write, bool is_lenient) {
  text query = write->query;
  statement *prepared = write->prepared;
  char *copy = is_lenient && prepared == NULL ? insert_ignore(&query, write->about.ignore_offset) : NULL;
  const int status = prepared != NULL
                         ? ORIGINAL(mysql_stmt_execute)(prepared)
                         : ORIGINAL(mysql_real_query)(write->link, query.at, (unsigned long)(query.end - query.at));
  free(copy);
  written.link = write->link;
  written.affected_rows = status == 0 ? ORIGINAL(mysql_affected_rows)(write->link) : 0;
  written.insert_id = status == 0 ? ORIGINAL(mysql_insert_id)(write->link) : 0;
  outcome ending = {0};
  if (status == 0) return ending;
  ending.code = prepared != NULL ? ORIGINAL(mysql_stmt_errno)(prepared) : ORIGINAL(mysql_errno)(write->link);
  if (ending.code == 0) ending.code = unknown_error;
  snprintf(ending.message, sizeof ending.message, "%s",
           prepared != NULL ? ORIGINAL(mysql_stmt_error)(prepared) : ORIGINAL(mysql_error)(write->link));
  return ending;
}

// Applies the remedy for the worst warning of a successful write.
static int review_warnings(const request *write, bool is_lenient) {
  connection *link = write->link;
  const unsigned count = ORIGINAL(mysql_warning_count)(link);
  if (count == 0) return 0;
  if (!run_own(link, "SHOW WARNINGS")) return 1;
  result *rows = ORIGINAL(mysql_store_result)(link);
  if (rows == NULL) {
    note_query(link);
    return 1;
  }
  remedy worst = unrelated;
  outcome cause = {0};
  unsigned listed = 0;
  for (char **row; (row = ORIGINAL(mysql_fetch_row)(rows)) != NULL; listed++) {
    const unsigned code = (unsigned)strtoul(row[1], NULL, 10);
    const remedy found = strcmp(row[0], "Note") == 0 ? unrelated : remedy_for_warning(&write->about, code, row[2]);
    if (found <= worst) continue;
    worst = found;
    cause.code = code;
    snprintf(cause.message, sizeof cause.message, "%s", row[2]);
  }
  ORIGINAL(mysql_free_result)(rows);
  // An unlisted warning may be about an item. The bridge's repetition gets the whole list.
  if (worst != keep_save && is_lenient && write->about.has_goods && listed < count) {
    run_own(write->link, "SET SESSION max_error_count = 65535");
    return apply_remedy(write, keep_save, unknown_error, "more warnings than max_error_count");
  }
  return worst == unrelated ? 0 : apply_remedy(write, worst, cause.code, cause.message);
}

static int conclude(const request *write, const outcome *ending, bool is_lenient) {
  if (ending->code == 0) return review_warnings(write, is_lenient);
  if (remedy_for_error(&write->about, ending->code, ending->message) != omit_row) {
    note(ending->code, write->about.table, ending->message);
    return 1;
  }
  // This clears the connection's error, which rAthena reads again.
  return run_own(write->link, "DO 0") ? apply_remedy(write, omit_row, ending->code, ending->message) : 1;
}

// An INSERT must run only once, and a prepared UPDATE cannot get IGNORE later.
static bool starts_lenient(const request *write) {
  return write->about.verb == insert_verb || (write->about.verb == update_verb && write->prepared != NULL);
}

static int write_fitting(const request *write) {
  const bool is_lenient = starts_lenient(write);
  outcome ending = attempt(write, is_lenient);
  if (ending.code == 0 || remedy_for_error(&write->about, ending.code, ending.message) != adjust_value) {
    return conclude(write, &ending, is_lenient);
  }
  // REPLACE takes no IGNORE. The one mode that stays decides how the server has escaped its texts.
  if (!run_own(write->link, "SET @mesh_sql_mode = @@sql_mode, sql_mode = "
                            "IF(FIND_IN_SET('NO_BACKSLASH_ESCAPES', @@sql_mode), 'NO_BACKSLASH_ESCAPES', '')")) {
    return 1;
  }
  ending = attempt(write, true);
  const int status = conclude(write, &ending, true);
  if (status != 0 && ending.code != 0) log_remedy(write, keep_save, ending.message);
  // A new connection has no such variable.
  return run_own(write->link, "SET sql_mode = IFNULL(@mesh_sql_mode, @@sql_mode)") ? status : 1;
}

// MARK: Calls that can fail

// libmariadb takes the largest size for "up to the null byte".
static text text_of(const char *query, unsigned long size) {
  return (text){query, query + (size == (unsigned long)-1 ? strlen(query) : size)};
}

static summary summary_of(text query) {
  summary about = summarize(query, seen.is_in_save);
  // The login-server saves only variables, and serves logins between the markers.
  if (!about.is_variable && is_login_server()) about.verb = other_verb;
  return about;
}

int mysql_real_query(connection *handle, const char *query, unsigned long size) {
  const text whole = text_of(query, size);
  bool begins_save = false;
  if (is_marker(whole, &begins_save)) {
    answer_marker(handle, begins_save);
    return 0;
  }
  if (answer.asker == handle) answer.asker = NULL;
  written.link = NULL;
  const request asked = {.link = handle, .query = whole, .about = summary_of(whole)};
  const bool is_plain = asked.about.verb == other_verb;
  const int status = is_plain ? ORIGINAL(mysql_real_query)(handle, query, size) : write_fitting(&asked);
  // Afterwards, because a reconnection runs queries of its own.
  memcpy(seen.query_table, asked.about.table, table_size);
  if (is_plain && status != 0) note_query(handle);
  return status;
}

static bool has_asked(const connection *handle) { return handle != NULL && answer.asker == handle; }

result *mysql_store_result(connection *handle) {
  if (has_asked(handle)) return (result *)&answer;
  // A write has no rows, and those of SHOW WARNINGS are already taken.
  if (written.link == handle) return NULL;
  result *rows = ORIGINAL(mysql_store_result)(handle);
  if (ORIGINAL(mysql_errno)(handle) != 0) note_query(handle);
  return rows;
}

statement *mysql_stmt_init(connection *link) {
  statement *handle = ORIGINAL(mysql_stmt_init)(link);
  seen.prepared[seen.prepared_count++ % prepared_limit] = (request){.link = link, .prepared = handle};
  return handle;
}

int mysql_stmt_prepare(statement *handle, const char *query, unsigned long size) {
  text whole = text_of(query, size);
  request *entry = request_of(handle);
  if (entry != NULL) entry->about = summary_of(whole);
  char *copy = entry != NULL && starts_lenient(entry) ? insert_ignore(&whole, entry->about.ignore_offset) : NULL;
  const int status = ORIGINAL(mysql_stmt_prepare)(handle, whole.at, (unsigned long)(whole.end - whole.at));
  free(copy);
  return checked(handle, status);
}

int mysql_stmt_execute(statement *handle) {
  written.link = NULL;
  const request *entry = request_of(handle);
  if (entry != NULL && entry->about.verb != other_verb) return write_fitting(entry);
  return checked(handle, ORIGINAL(mysql_stmt_execute)(handle));
}

int mysql_stmt_store_result(statement *handle) { return checked(handle, ORIGINAL(mysql_stmt_store_result)(handle)); }

// MARK: Calls that read a write's result

unsigned long long mysql_affected_rows(connection *handle) {
  return written.link == handle ? written.affected_rows : ORIGINAL(mysql_affected_rows)(handle);
}

unsigned long long mysql_insert_id(connection *handle) {
  return written.link == handle ? written.insert_id : ORIGINAL(mysql_insert_id)(handle);
}

// MARK: Calls that read a marker's result

static bool is_answer(const result *rows) { return rows == (const result *)&answer; }

// The connection still holds the error of the statement before the marker.
unsigned mysql_errno(connection *handle) { return has_asked(handle) ? 0 : ORIGINAL(mysql_errno)(handle); }

unsigned mysql_num_fields(result *rows) { return is_answer(rows) ? column_count : ORIGINAL(mysql_num_fields)(rows); }

unsigned long long mysql_num_rows(result *rows) { return is_answer(rows) ? 1 : ORIGINAL(mysql_num_rows)(rows); }

char **mysql_fetch_row(result *rows) {
  if (!is_answer(rows)) return ORIGINAL(mysql_fetch_row)(rows);
  if (answer.is_fetched) return NULL;
  answer.is_fetched = true;
  return answer.row;
}

unsigned long *mysql_fetch_lengths(result *rows) {
  return is_answer(rows) ? answer.lengths : ORIGINAL(mysql_fetch_lengths)(rows);
}

void mysql_free_result(result *rows) {
  if (is_answer(rows)) {
    answer.asker = NULL;
  } else {
    ORIGINAL(mysql_free_result)(rows);
  }
}
