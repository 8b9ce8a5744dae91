#include "connect/settings.h"

#include <ctype.h>
#include <sodium.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "connect/unicode.h"
#include "core/text.h"

static const char *const KEYS[] = {"server", "operator_key", "listen", "game_dir", "cache_dir"};
enum { SERVER, OPERATOR_KEY, LISTEN, GAME_DIR, CACHE_DIR, KEY_COUNT };

void settings_init(Settings *settings) { *settings = (Settings){.listen = {{127, 0, 0, 1}, 6900}}; }

MC_PRINTF(2) static bool refuse(Settings *settings, const char *format, ...) {
  char message[sizeof settings->error];
  va_list arguments;
  va_start(arguments, format);
  vsnprintf(message, sizeof message, format, arguments);
  va_end(arguments);
  mc_copy_printable(settings->error, (const uint8_t *)message, strlen(message));
  return false;
}

/* Appends one name of the list. Returns false if it is no name, or does not fit. */
static bool add_server_name(char names[HOST_NAME_LIMIT], const char *name, size_t length) {
  char text[HOST_NAME_LIMIT + 2];
  MeshAddress address;
  if (length == 0 || length >= HOST_NAME_LIMIT) return false;
  snprintf(text, sizeof text, "%.*s:1", (int)length, name);
  if (strspn(text, "0123456789.") < length) {
    text[length] = '\0';
  } else {
    if (!mesh_address_parse(text, &address)) return false;
    /* The system's resolver would read leading zeros as octal. */
    snprintf(text, sizeof text, "%u.%u.%u.%u", address.ip[0], address.ip[1], address.ip[2], address.ip[3]);
  }
  size_t used = strlen(names);
  return (size_t)snprintf(names + used, HOST_NAME_LIMIT - used, "%s%s", used ? "," : "", text) < HOST_NAME_LIMIT - used;
}

static bool set_server(Settings *settings, const char *value) {
  char names[HOST_NAME_LIMIT] = "";
  const char *at = value;
  uint16_t port = 0;
  bool is_valid;
  for (;; at += 1 + strspn(at + 1, " ")) {
    size_t length = strspn(at, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-_");
    is_valid = add_server_name(names, at, length);
    at += length;
    if (!is_valid || *at != ',') break;
  }
  if (!is_valid || *at != ':' || !mc_parse_port(at + 1, &port) || port == 0) {
    return refuse(settings, "server is '%.100s', but must be a name or an IPv4 address and a port, such as "
                            "play.example.org:6900", value);
  }
  memcpy(settings->server_name, names, sizeof names);
  settings->server_port = port;
  return true;
}

static bool set_listen(Settings *settings, const char *value) {
  if (strncmp(value, "localhost:", 10) == 0 && mc_parse_port(value + 10, &settings->listen.port)) {
    memcpy(settings->listen.ip, (uint8_t[]){127, 0, 0, 1}, 4);
    return true;
  }
  if (mesh_address_parse(value, &settings->listen) && settings->listen.ip[0] == 127) return true;
  return refuse(settings, "listen is '%.100s', but must be a loopback address and a port, such as 127.0.0.1:6900",
                value);
}

static bool add_key(Settings *settings, const char *value) {
  uint8_t key[MESH_KEY_SIZE];
  size_t size = 0;
  if (sodium_hex2bin(key, sizeof key, value, strlen(value), " ", &size, NULL) != 0 || size != sizeof key) {
    return refuse(settings, "operator_key is '%.100s', but must be 64 hexadecimal digits", value);
  }
  for (size_t i = 0; i < settings->key_count; i++) {
    if (memcmp(settings->keys + i * MESH_KEY_SIZE, key, sizeof key) == 0) return true;
  }
  if (settings->key_count == MESH_KEY_LIMIT)
    return refuse(settings, "there are more than %d operator keys", MESH_KEY_LIMIT);
  memcpy(settings->keys + settings->key_count++ * MESH_KEY_SIZE, key, sizeof key);
  return true;
}

static bool set_folder(Settings *settings, char folder[PATH_LIMIT], const char *value, const char *base) {
  bool is_absolute = value[0] == '/' || value[0] == '\\' || (isalpha((unsigned char)value[0]) && value[1] == ':');
  bool fits = base && value[0] && !is_absolute ? mc_path_join(folder, base, value)
                                               : snprintf(folder, PATH_LIMIT, "%s", value) < PATH_LIMIT;
  return fits || refuse(settings, "the folder's path is longer than %d bytes", PATH_LIMIT - 1);
}

/* Ignores case, and takes '-' or a space for '_'. Returns KEY_COUNT for an unknown key. */
static size_t find_key(const char *key) {
  size_t index = 0;
  for (; index < KEY_COUNT; index++) {
    size_t at = 0;
    while (key[at] && (key[at] == '-' || key[at] == ' ' ? '_' : tolower((unsigned char)key[at])) == KEYS[index][at])
      at++;
    if (!key[at] && !KEYS[index][at]) break;
  }
  return index;
}

bool settings_set(Settings *settings, const char *key, const char *value, const char *base) {
  switch (find_key(key)) {
  case SERVER: return set_server(settings, value);
  case OPERATOR_KEY: return add_key(settings, value);
  case LISTEN: return set_listen(settings, value);
  case GAME_DIR: return set_folder(settings, settings->game_dir, value, base);
  case CACHE_DIR: return set_folder(settings, settings->cache_dir, value, base);
  default:
    return refuse(settings, "'%.100s' is not a setting. The settings are server, operator_key, listen, game_dir and "
                            "cache_dir, each followed by a colon", key);
  }
}

static bool starts_comment(const char *text) { return text[0] == '#' || (text[0] == '/' && text[1] == '/'); }

/* Removes quotes, as Explorer's "Copy as path" adds them, and a comment. Returns NULL if a quote is not closed. */
static char *extract_value(char *text) {
  text = unicode_trim(text);
  size_t opening = unicode_quote_length(text);
  for (char *at = text + opening; *at; at++) {
    size_t closing = opening ? unicode_quote_length(at) : 0;
    if (closing) {
      const char *rest = at + closing;
      while (unicode_space_length(rest)) rest += unicode_space_length(rest);
      if (*rest && !starts_comment(rest)) continue;
      *at = '\0';
      return text + opening;
    }
    size_t space = unicode_space_length(at);
    if (!opening && ((space && starts_comment(at + space)) || (at == text && *at == '#'))) {
      *at = '\0';
      break;
    }
  }
  return opening ? NULL : unicode_trim(text);
}

/* `seen` holds the earlier value of each key. */
static bool parse_line(Settings *settings, char *line, const char *base, const char *seen[KEY_COUNT]) {
  line = unicode_trim(line);
  if (!*line || starts_comment(line)) return true;
  char *colon = strpbrk(line, ":=");
  if (!colon) return refuse(settings, "'%.100s' has no colon. Write 'key: value', or start a comment with #", line);
  *colon = '\0';
  const char *key = unicode_trim(line), *value = extract_value(colon + 1);
  if (!value) return refuse(settings, "the value of %.100s has no closing quote", key);
  if (!unicode_is_utf8(value)) return refuse(settings, "the value of %.100s is not UTF-8. Save the file as UTF-8", key);
  size_t index = find_key(key);
  if (index == KEY_COUNT || index == OPERATOR_KEY) return settings_set(settings, key, value, base);
  if (seen[index] && strcmp(seen[index], value) != 0) {
    return refuse(settings, "%s is set twice, to '%.100s' and to '%.100s'. Delete one line", KEYS[index], seen[index],
                  value);
  }
  seen[index] = value;
  return (index == LISTEN && !*value) || settings_set(settings, key, value, base);
}

bool settings_parse(Settings *settings, Reader file, const char *base) {
  Buffer text = {0};
  bool ok = unicode_decode(file, &text) ||
            refuse(settings, "this is not a text file in UTF-8, or in UTF-16 with a byte order mark. Save it as UTF-8");
  const char *seen[KEY_COUNT] = {0};
  char *line = (char *)mc_buffer_bytes(&text);
  for (int number = 1; ok && *line; number++) {
    char *end = line + strcspn(line, "\r\n");
    char *next = end + (end[0] == '\r' && end[1] == '\n' ? 2 : *end ? 1 : 0);
    *end = '\0';
    ok = parse_line(settings, line, base, seen) || refuse(settings, "line %d: %s", number, settings->error);
    line = next;
  }
  mc_buffer_free(&text);
  return ok;
}
