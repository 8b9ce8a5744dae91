// Reads the words and names of an SQL statement.
#pragma once
#include <ctype.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>

// 64 characters, if they are ASCII.
enum { table_size = 65 };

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
