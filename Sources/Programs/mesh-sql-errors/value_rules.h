// Decides what becomes of a save whose value does not fit its column. Only the database knows its live columns, so it
// fits the value, and the library then reads the warnings. Zeny and items are never given up in this way.
#pragma once
#include "statement_text.h"

typedef enum { other_verb, insert_verb, replace_verb, update_verb, delete_verb } verb;

typedef struct {
  // `other_verb` for a statement that must run as it is.
  verb verb;
  char table[table_size];
  // Where IGNORE belongs, or 0 if the statement takes none.
  size_t ignore_offset;
  bool has_goods;
  bool is_variable;
  bool is_cooldown;
  bool has_non_ascii;
} summary;

typedef enum {
  unrelated,
  // The database can store the nearest value.
  adjust_value,
  omit_row,
  keep_save,
} remedy;

// With the nearest value, a player would lose zeny or get another item.
static const char *const goods_columns[] = {"zeny", "nameid", "amount", "card0", "card1", "card2", "card3", NULL};
static const char *const money_variables[] = {"#BANKVAULT", "#CASHPOINTS", "#KAFRAPOINTS", NULL};
// With the nearest value, a row would belong to somebody else, or replace another variable.
static const char *const owner_columns[] = {"char_id", "account_id", "guild_id", NULL};
static const char *const variable_keys[] = {"key", "index", NULL};

static bool is_among(text name, const char *const *words) {
  while (*words != NULL && !is_keyword(name, *words)) words++;
  return *words != NULL;
}

static summary summarize(text whole, bool is_in_save) {
  summary about = {0};
  find_table(whole, about.table);
  if (!is_in_save) return about;
  text rest = whole;
  const text first = take_token(&rest);
  if (is_keyword(first, "INSERT")) about.verb = insert_verb;
  if (is_keyword(first, "REPLACE")) about.verb = replace_verb;
  if (is_keyword(first, "UPDATE")) about.verb = update_verb;
  if (is_keyword(first, "DELETE")) about.verb = delete_verb;
  if (about.verb == other_verb) return about;
  text next = take_token(&rest);
  if (is_among(next, (const char *const[]){"LOW_PRIORITY", "HIGH_PRIORITY", "DELAYED", NULL})) next = take_token(&rest);
  // A fork's statement that expects to lose rows.
  if (is_keyword(next, "IGNORE")) about.verb = other_verb;
  if (about.verb == insert_verb || about.verb == update_verb) about.ignore_offset = (size_t)(next.at - whole.at);
  bool has_skill = false;
  unsigned literals = 0;
  while (rest.at < rest.end) {
    const text token = take_token(&rest);
    if (token.end - token.at < 2) continue;
    const text name = is_word_part(*token.at) ? token : (text){token.at + 1, token.end - 1};
    if (*token.at == '\'' || *token.at == '"') {
      // A variable's name follows its owner. A later text may be a player's.
      if (++literals == 2 && about.is_variable) about.has_goods |= is_among(name, money_variables);
      continue;
    }
    // Its rows would be in the way of the query for warnings.
    if (is_keyword(token, "RETURNING")) about.verb = other_verb;
    about.has_goods |= is_among(name, goods_columns);
    about.is_variable |= *token.at == '`' && is_keyword(name, "key");
    has_skill |= is_keyword(name, "skill");
    about.is_cooldown |= has_skill && is_keyword(name, "tick");
  }
  for (const char *at = whole.at; at < whole.end; at++) about.has_non_ascii |= (unsigned char)*at >= 0x80;
  return about;
}

// Every language of the server quotes a column's name.
static bool names_column(const char *message, const char *const *columns) {
  for (const char *at = strpbrk(message, "'`"); at != NULL; at = strpbrk(at + 1, "'`")) {
    const char *end = strchr(at + 1, *at);
    if (end != NULL && is_among((text){at + 1, end}, columns)) return true;
  }
  return false;
}

enum { duplicate_key = 1062 };

// Out of range, cut, too long, no valid text or date, NULL, or no default.
static bool is_unfit_value(unsigned code) {
  switch (code) {
    case 1048: case 1263: case 1264: case 1265: case 1292: case 1364: case 1366: case 1406: return true;
    default: return false;
  }
}

static bool is_failed_check(unsigned code) { return code == 3819 || code == 4025; }

// A duplicate key, a missing foreign key or a failed CHECK.
static bool is_unfit_row(unsigned code) {
  switch (code) {
    case 1022: case duplicate_key: case 1169: case 1216: case 1452: case 1586: case 1859: return true;
    default: return is_failed_check(code);
  }
}

// Text that cannot be converted or compared. In Big5, GBK and Shift JIS it can also break the statement's syntax.
static bool is_unreadable_text(unsigned code) {
  return code == 1064 || code == 1267 || code == 1300 || code == 3854 || code == 3988;
}

// The other errors that IGNORE turns into warnings: exhausted ids, referenced rows, subqueries, views and partitions.
static bool is_ignored_fault(unsigned code) {
  switch (code) {
    case 167: case 1217: case 1242: case 1369: case 1451: case 1467: case 1526: case 1748: case 1761: case 1762:
      return true;
    default: return false;
  }
}

static remedy remedy_for_warning(const summary *about, unsigned code, const char *message) {
  if (is_unfit_row(code)) return about->has_goods ? keep_save : omit_row;
  if (!is_unfit_value(code)) return is_ignored_fault(code) ? keep_save : unrelated;
  if (about->has_goods && names_column(message, goods_columns)) return keep_save;
  if (about->has_goods && about->is_variable && names_column(message, (const char *const[]){"key", "value", NULL})) {
    return keep_save;
  }
  // An UPDATE only notes a character's guild or a companion's master, and scripts can set these.
  return code == 1264 && about->verb != update_verb && names_column(message, owner_columns) ? keep_save : adjust_value;
}

// `adjust_value` asks for a lenient repetition. If that fails too, the error has come from a trigger.
static remedy remedy_for_error(const summary *about, unsigned code, const char *message) {
  if (about->verb == other_verb) return keep_save;
  if (is_unreadable_text(code)) return about->has_non_ascii && !about->has_goods ? omit_row : keep_save;
  // MyISAM may have stored some rows of an INSERT, which a repetition would double.
  if (about->verb != update_verb && about->verb != replace_verb) return keep_save;
  const remedy found = remedy_for_warning(about, code, message);
  if (found == adjust_value) return about->is_variable && names_column(message, variable_keys) ? omit_row : found;
  if (found != omit_row) return keep_save;
  return about->verb == update_verb ? adjust_value : is_failed_check(code) ? omit_row : keep_save;
}
