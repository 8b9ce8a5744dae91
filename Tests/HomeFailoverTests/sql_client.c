// sql_client SOCKET USER PASSWORD STATEMENT...: prints each row, or "failed". A leading `?` prepares a statement.
#include <mariadb/mysql.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>

static bool run_prepared(MYSQL *connection, const char *text) {
  MYSQL_STMT *statement = mysql_stmt_init(connection);
  const bool has_failed = mysql_stmt_prepare(statement, text, strlen(text)) || mysql_stmt_execute(statement) ||
                          mysql_stmt_store_result(statement);
  mysql_stmt_close(statement);
  return !has_failed;
}

static bool run(MYSQL *connection, const char *text) {
  if (mysql_real_query(connection, text, strlen(text)) != 0) return false;
  MYSQL_RES *rows = mysql_store_result(connection);
  if (mysql_errno(connection) != 0) return false;
  if (rows == NULL) return true;
  for (MYSQL_ROW row; (row = mysql_fetch_row(rows)) != NULL; puts("")) {
    for (unsigned column = 0; column < mysql_num_fields(rows); column++) {
      printf("%s%.*s", column == 0 ? "" : "|", (int)mysql_fetch_lengths(rows)[column], row[column]);
    }
  }
  mysql_free_result(rows);
  return true;
}

int main(int count, char **words) {
  setlinebuf(stdout);
  MYSQL *connection = mysql_init(NULL);
  mysql_options(connection, MYSQL_SET_CHARSET_NAME, "utf8mb4");
  if (count < 4 || !mysql_real_connect(connection, "localhost", words[2], words[3], "game", 0, words[1], 0)) return 1;
  for (int index = 4; index < count; index++) {
    const char *text = words[index];
    if (!(text[0] == '?' ? run_prepared(connection, text + 1) : run(connection, text))) puts("failed");
  }
  mysql_close(connection);
  return 0;
}
