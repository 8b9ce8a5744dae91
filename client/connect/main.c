/* mesh-connect's command line. */
#include <errno.h>
#include <sodium.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "connect/commands.h"
#include "connect/display.h"
#include "connect/system.h"

static const char SETTINGS_NAME[] = "mesh-connect.conf";

static const char HELP[] =
    "Usage: mesh-connect [OPTION...]\n"
    "Keeps your game connected when one of the server's machines fails.\n"
    "Start it first, with the game's login address set to 127.0.0.1:6900.\n"
    "\n"
    "  --config FILE          Settings (default: mesh-connect.conf, here or beside the program)\n"
    "  --server HOST:PORT     The login-server\n"
    "  --listen ADDRESS:PORT  The loopback address for the game (default: 127.0.0.1:6900)\n"
    "  --operator-key HEX     The operator's public key; may be repeated\n"
    "  --game-dir FOLDER      The game's folder (default: that of the settings)\n"
    "  --cache-dir FOLDER     Where downloads are kept\n"
    "  --check                Check the game's files, and exit\n"
    "  --door ADDRESS:PORT    The door that --check asks (default: those used last)\n"
    "  --show-settings        Print the settings in effect, and exit\n"
    "  --version, --help\n";

enum { OVERRIDE_LIMIT = 64 };

typedef struct {
  const char *config, *door;
  bool check, show_settings;
  struct { const char *key, *value; } overrides[OVERRIDE_LIMIT];
  size_t override_count;
} Flags;

MC_PRINTF(2) static _Noreturn void quit(int status, const char *format, ...) {
  char message[PATH_LIMIT];
  va_list arguments;
  va_start(arguments, format);
  vsnprintf(message, sizeof message, format, arguments);
  va_end(arguments);
  system_write(stderr, "Error: ");
  system_write(stderr, message);
  system_write(stderr, ".\n");
  system_hold_window();
  exit(status);
}

static _Noreturn void print_and_exit(const char *text) {
  system_write(stdout, text);
  exit(0);
}

static bool is_one_of(const char *flag, const char *const *flags) {
  while (*flags && strcmp(flag, *flags) != 0) flags++;
  return *flags != NULL;
}

static void parse_flags(Flags *flags, char **arguments) {
  static const char *const with_value[] = {"--config", "--door", "--server", "--listen", "--operator-key",
                                           "--game-dir", "--cache-dir", NULL};
  for (char *flag; (flag = *arguments++);) {
    if (!strcmp(flag, "--help") || !strcmp(flag, "-h") || !strcmp(flag, "/?")) print_and_exit(HELP);
    if (!strcmp(flag, "--version")) print_and_exit("mesh-connect " MESH_VERSION "\n");
    bool *toggle = !strcmp(flag, "--check") ? &flags->check : !strcmp(flag, "--show-settings") ? &flags->show_settings : NULL;
    if (toggle) {
      *toggle = true;
      continue;
    }
    char *value = strchr(flag, '=');
    if (value) *value++ = '\0';
    if (!is_one_of(flag, with_value)) quit(EXIT_USAGE, "unknown option '%s' (see --help)", flag);
    if (!value && !(value = *arguments++)) quit(EXIT_USAGE, "%s needs a value", flag);
    if (!strcmp(flag, "--config")) {
      flags->config = value;
    } else if (!strcmp(flag, "--door")) {
      flags->door = value;
    } else {
      if (flags->override_count == OVERRIDE_LIMIT) quit(EXIT_USAGE, "there are more than %d options", OVERRIDE_LIMIT);
      flags->overrides[flags->override_count].key = flag + 2;
      flags->overrides[flags->override_count++].value = value;
    }
  }
}

static void folder_of(const char *path, char folder[PATH_LIMIT]) {
  size_t length = strlen(path);
  while (length > 0 && path[length - 1] != '/' && path[length - 1] != '\\') length--;
  if (length == 0) snprintf(folder, PATH_LIMIT, ".");
  else snprintf(folder, PATH_LIMIT, "%.*s", (int)(length > 1 ? length - 1 : 1), path);
}

/* Notepad adds .txt to a new file's name, and Explorer hides it. */
static bool find_settings(char path[PATH_LIMIT]) {
  char folders[2][PATH_LIMIT] = {".", "."};
  FileFacts facts;
  if (system_program_path(path)) folder_of(path, folders[1]);
  for (size_t i = 0; i < 4; i++) {
    const char *name = i < 2 ? SETTINGS_NAME : "mesh-connect.conf.txt";
    if (mc_path_join(path, folders[i % 2], name) && mc_file_facts(path, &facts)) return true;
  }
  return false;
}

static void load_settings(Settings *settings, const Flags *flags) {
  char found[PATH_LIMIT], folder[PATH_LIMIT] = ".";
  const char *path = flags->config ? flags->config : find_settings(found) ? found : NULL;
  settings_init(settings);
  if (path) {
    Buffer content = {0};
    folder_of(path, folder);
    bool loaded = mc_file_load(path, SETTINGS_SIZE_LIMIT, &content);
    const char *cause = loaded ? settings->error : strerror(errno);
    loaded = loaded && settings_parse(settings, mc_reader(mc_buffer_bytes(&content), content.size), folder);
    mc_buffer_free(&content);
    if (!loaded) quit(EXIT_SETTINGS, "%s: %s", path, cause);
  }
  bool has_own_keys = false;
  for (size_t i = 0; i < flags->override_count; i++) {
    if (!has_own_keys && !strcmp(flags->overrides[i].key, "operator-key")) {
      has_own_keys = true;
      settings->key_count = 0;
    }
    if (!settings_set(settings, flags->overrides[i].key, flags->overrides[i].value, NULL)) quit(EXIT_USAGE, "%s", settings->error);
  }
  if (!settings->server_name[0] && !flags->door) {
    if (path) quit(EXIT_SETTINGS, "%s names no server. Add a line such as 'server: play.example.org:6900'", path);
    quit(EXIT_SETTINGS, "%s was not found. Get it from the server's operator, and put it in the game's folder", SETTINGS_NAME);
  }
  if (!settings->game_dir[0]) memcpy(settings->game_dir, folder, sizeof folder);
  if (!settings->cache_dir[0] && !system_cache_folder(settings->cache_dir)) {
    mc_path_join(settings->cache_dir, folder, "mesh-connect-cache");
  }
}

static _Noreturn void show_settings(const Settings *settings) {
  char text[2 * PATH_LIMIT + 64], key[2 * MESH_KEY_SIZE + 1];
  snprintf(text, sizeof text, "server: %s:%u\nlisten: %s\n", settings->server_name, settings->server_port,
           mc_address_text(settings->listen).text);
  for (size_t i = 0; i < settings->key_count; i++) {
    system_write(stdout, text);
    snprintf(text, sizeof text, "operator_key: %s\n", sodium_bin2hex(key, sizeof key, settings->keys + i * MESH_KEY_SIZE, MESH_KEY_SIZE));
  }
  system_write(stdout, text);
  snprintf(text, sizeof text, "game_dir: %s\ncache_dir: %s\n", settings->game_dir, settings->cache_dir);
  print_and_exit(text);
}

int connect_main(int count, char **arguments) {
  static Settings settings;
  Flags flags = {0};
  MeshAddress door;
  if (count > 0) parse_flags(&flags, arguments + 1);
  if (flags.door && !flags.check) quit(EXIT_USAGE, "--door needs --check");
  if (flags.door && !(mesh_address_parse(flags.door, &door) && mc_address_is_usable(door))) {
    quit(EXIT_USAGE, "--door is '%s', but must be an IPv4 address and a port", flags.door);
  }
  load_settings(&settings, &flags);
  if (flags.show_settings) show_settings(&settings);

  MeshOptions options = {.operator_keys = settings.keys,
                         .operator_key_count = settings.key_count,
                         .cache_dir = settings.cache_dir,
                         .log = display_log};
  MeshClient *client = mesh_client_new(&options);
  if (!client || !display_start()) quit(EXIT_UNAVAILABLE, "cannot start: memory or the network is unavailable");
  int status = flags.check ? run_check(&settings, client, flags.door ? &door : NULL) : run_proxy(&settings, client);
  display_stop();
  mesh_client_free(client);
  if (status != 0 || flags.check) system_hold_window();
  return status;
}
