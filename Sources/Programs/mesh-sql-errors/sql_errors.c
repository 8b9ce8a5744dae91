// Loaded into home's char-server and login-server with LD_PRELOAD, because they confirm a save whose SQL has failed.
//
// It wraps the database's client library and remembers the first error. Before and after a save, the bridge reads the
// variables of a reserved account. Such a marker never reaches the database. Its result is one row: `mesh_sql`, the number
// of the first error since the previous marker or 0, and "TABLE\tMESSAGE" or nothing.
//
// With $MESH_EXIT_ON_LOST_WRITE, a transient error outside a save ends the server before it can answer.
#define _GNU_SOURCE
#include <ctype.h>
#include <dlfcn.h>
#include <errno.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

// Handles stay opaque and symbols have no version, so one build fits both libmariadb and libmysqlclient.
typedef struct connection connection;
typedef struct statement statement;
typedef struct result result;
unsigned mysql_errno(connection *handle);
const char *mysql_error(connection *handle);
unsigned mysql_stmt_errno(statement *handle);
const char *mysql_stmt_error(statement *handle);

enum {
  // 64 characters, if they are ASCII.
  table_size = 65,
  // A frame states a value's length in one byte.
  report_limit = 250,
  // The servers use one or two prepared statements at a time. An older one's error is reported without its table.
  prepared_limit = 16,
  column_count = 3,
  // rAthena reads a marker's texts, and then its numbers.
  queries_per_marker = 2,
  // In seconds. The bridge repeats a save that has had no answer for so long.
  answer_time = 10,
};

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
  struct {
    const statement *handle;
    char table[table_size];
  } prepared[prepared_limit];
  unsigned prepared_count;
} seen;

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

// MARK: Reading statements

typedef struct {
  const char *at;
  const char *end;
} text;

static bool take(text *rest, const char *expected) {
  const size_t size = strlen(expected);
  if ((size_t)(rest->end - rest->at) < size || memcmp(rest->at, expected, size) != 0) return false;
  rest->at += size;
  return true;
}

static bool is_word_part(char byte) { return isalnum((unsigned char)byte) || byte == '_' || byte == '$'; }

// Takes a word, a quoted text with its quotes, or one other byte.
static text take_token(text *rest) {
  while (rest->at < rest->end && isspace((unsigned char)*rest->at)) rest->at++;
  if (rest->at == rest->end) return *rest;
  const char *start = rest->at++;
  if (*start == '`' || *start == '\'' || *start == '"') {
    while (rest->at < rest->end) {
      const char byte = *rest->at++;
      if (byte == *start) break;
      if (byte == '\\' && *start != '`' && rest->at < rest->end) rest->at++;
    }
  } else if (is_word_part(*start)) {
    while (rest->at < rest->end && is_word_part(*rest->at)) rest->at++;
  }
  return (text){start, rest->at};
}

// Takes a table's name, and returns it without its quotes and its database.
static text take_name(text *rest) {
  text name = take_token(rest);
  if (take(rest, ".")) name = take_token(rest);
  if (name.end - name.at >= 2 && *name.at == '`') return (text){name.at + 1, name.end - 1};
  return name.at < name.end && is_word_part(*name.at) ? name : (text){name.at, name.at};
}

static bool is_keyword(text token, const char *word) {
  return (size_t)(token.end - token.at) == strlen(word) && strncasecmp(token.at, word, strlen(word)) == 0;
}

static void find_table(text rest, char table[table_size]) {
  table[0] = '\0';
  while (rest.at < rest.end) {
    const text token = take_token(&rest);
    if (is_keyword(token, "FROM") || is_keyword(token, "INTO") || is_keyword(token, "UPDATE")) {
      const text name = take_name(&rest);
      snprintf(table, table_size, "%.*s", (int)(name.end - name.at), name.at);
      return;
    }
  }
}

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

static void note(unsigned error, const char *table, const char *message) {
  if (!seen.is_in_save && exit_code(error) != 0 && getenv("MESH_EXIT_ON_LOST_WRITE") != NULL) {
    dprintf(STDERR_FILENO, "[Fatal Error]: athena-mesh: ending, because a write may be lost. Table `%s`, error %u: %s\n",
            table, error, message);
    // `exit` would run handlers, which may send the answers.
    _exit(exit_code(error));
  }
  if (seen.error != 0) return;
  // A failure without a number must not read as a success. 2000 is the client's "unknown error".
  seen.error = error != 0 ? error : 2000;
  seen.error_time = time(NULL);
  if (snprintf(seen.report, sizeof seen.report, "%s\t%s", table, message) > report_limit) {
    size_t size = report_limit;
    while (size > report_limit - 3 && (seen.report[size] & 0xc0) == 0x80) size--;
    seen.report[size] = '\0';
  }
}

static void note_query(connection *handle) {
  note(ORIGINAL(mysql_errno)(handle), seen.query_table, ORIGINAL(mysql_error)(handle));
}

static const char *table_of(const statement *handle) {
  // Newest first, because a closed statement's address is used again.
  for (unsigned age = 1; age <= prepared_limit; age++) {
    const unsigned slot = (seen.prepared_count - age) % prepared_limit;
    if (seen.prepared[slot].handle == handle) return seen.prepared[slot].table;
  }
  return "";
}

static int checked(statement *handle, int status) {
  if (status != 0) note(ORIGINAL(mysql_stmt_errno)(handle), table_of(handle), ORIGINAL(mysql_stmt_error)(handle));
  return status;
}

// Several games can share a login-server, where their saves can overlap. An error may then belong to any of them.
static bool is_other_save_open(bool begins_save) {
  if (strcmp(program_invocation_short_name, "login-server") != 0) return false;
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
  memcpy(answer.report, seen.report, sizeof answer.report);
  answer.row[0] = key;
  answer.row[1] = answer.number;
  answer.row[2] = answer.report;
  for (int column = 0; column < column_count; column++) answer.lengths[column] = strlen(answer.row[column]);
  seen.is_in_save = begins_save;
  if (is_other_save_open(begins_save)) return;
  seen.error = 0;
  seen.report[0] = '\0';
}

// MARK: Calls that can fail

int mysql_real_query(connection *handle, const char *query, unsigned long size) {
  // libmariadb takes the largest size for "up to the null byte".
  const text whole = {query, query + (size == (unsigned long)-1 ? strlen(query) : size)};
  bool begins_save = false;
  if (is_marker(whole, &begins_save)) {
    answer_marker(handle, begins_save);
    return 0;
  }
  if (answer.asker == handle) answer.asker = NULL;
  const int status = ORIGINAL(mysql_real_query)(handle, query, size);
  // Afterwards, because a reconnection runs queries of its own.
  find_table(whole, seen.query_table);
  if (status != 0) note_query(handle);
  return status;
}

static bool has_asked(const connection *handle) { return handle != NULL && answer.asker == handle; }

result *mysql_store_result(connection *handle) {
  if (has_asked(handle)) return (result *)&answer;
  result *rows = ORIGINAL(mysql_store_result)(handle);
  if (ORIGINAL(mysql_errno)(handle) != 0) note_query(handle);
  return rows;
}

int mysql_stmt_prepare(statement *handle, const char *query, unsigned long size) {
  const unsigned slot = seen.prepared_count++ % prepared_limit;
  seen.prepared[slot].handle = handle;
  find_table((text){query, query + (size == (unsigned long)-1 ? strlen(query) : size)}, seen.prepared[slot].table);
  return checked(handle, ORIGINAL(mysql_stmt_prepare)(handle, query, size));
}

int mysql_stmt_execute(statement *handle) { return checked(handle, ORIGINAL(mysql_stmt_execute)(handle)); }

int mysql_stmt_store_result(statement *handle) { return checked(handle, ORIGINAL(mysql_stmt_store_result)(handle)); }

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
