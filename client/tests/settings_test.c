#include <string.h>

#include "connect/settings.h"
#include "tests/check.h"

#define KEY "000102030405060708090a0b0c0d0e0f101112131415161718191A1B1C1D1E1F"

static Settings settings;

static bool parse(Reader file) {
  settings_init(&settings);
  return settings_parse(&settings, file, "base");
}

static bool refuses(Reader file, const char *message) { return !parse(file) && strstr(settings.error, message); }

TEST(reads_settings_as_people_save_them) {
  CHECK(parse(TEXT("\xef\xbb\xbf// note\r\n\r\n  Server :\xc2\xa0play.example.org:6901 # ours\r# note\n"
                   "operator_key: " KEY "\t\nOperator-Key = '" KEY "'\nlisten:localhost:7000\n"
                   "game_dir: \"C:\\Tom's RO #2\" // quoted\ncache_dir: RO#2/cache\x1a")));
  CHECK(!strcmp(settings.server_name, "play.example.org") && settings.server_port == 6901 &&
        settings.listen.port == 7000);
  CHECK(settings.key_count == 1 && settings.keys[31] == 0x1f);
  CHECK(!strcmp(settings.game_dir, "C:\\Tom's RO #2") && !strcmp(settings.cache_dir, "base/RO#2/cache"));
  CHECK(parse(TEXT("server: 127.000.000.010:1\ngame_dir:\nlisten:\ncache_dir: //host/share")));
  CHECK(!strcmp(settings.server_name, "127.0.0.10") && !settings.game_dir[0] && settings.listen.port == 6900);
  CHECK(!strcmp(settings.cache_dir, "//host/share"));
}

TEST(reads_several_servers_with_one_port) {
  CHECK(parse(TEXT("server: 192.0.2.01, play.example.org,192.0.2.3:6901")));
  CHECK(!strcmp(settings.server_name, "192.0.2.1,play.example.org,192.0.2.3") && settings.server_port == 6901);
  CHECK(refuses(TEXT("server: a,:1"), "and a port") && refuses(TEXT("server: a:1,b:1"), "and a port"));
}

TEST(reads_utf16_of_both_orders_only_with_its_mark) {
  static const uint16_t text[] = u"\ufeffgame_dir: /\u00e9\ub77c\U0001f600\r\n";
  for (size_t form = 0; form < 4; form++) {
    Buffer file = {0};
    for (const uint16_t *unit = text + form / 2; *unit; unit++) {
      mc_buffer_number(&file, (uint16_t)(form % 2 ? *unit >> 8 | *unit << 8 : *unit), 2);
    }
    if (form < 2) CHECK(parse(check_reader(&file)) && !strcmp(settings.game_dir, "/\u00e9\ub77c\U0001f600"));
    else CHECK(refuses(check_reader(&file), "byte order mark"));
    mc_buffer_free(&file);
  }
}

TEST(refuses_damaged_utf16) {
  CHECK(refuses(TEXT("\xff\xfe#"), "not a text file"));
  CHECK(refuses(TEXT("\xff\xfe#\0\0\xd8\n\0"), "not a text file"));
  CHECK(refuses(TEXT("\xff\xfe#\0\0\xdc\0\xdc"), "not a text file"));
}

TEST(accepts_a_code_page_only_in_comments) {
  CHECK(parse(TEXT("# caf\xe9\ngame_dir: /RO # caf\xe9")) && !strcmp(settings.game_dir, "/RO"));
  CHECK(refuses(TEXT("\ngame_dir: /caf\xe9"), "line 2: the value of game_dir is not UTF-8"));
  CHECK(parse(TEXT("")) && parse(TEXT("#")));
}

TEST(names_the_line_and_the_fault) {
  CHECK(refuses(TEXT("\r\n\r\nsever: a:1"), "line 3: 'sever' is not a setting"));
  CHECK(refuses(TEXT("server: a"), "and a port") && refuses(TEXT("server: a:65536"), "and a port"));
  CHECK(refuses(TEXT("server: :1"), "and a port") && refuses(TEXT("server: 1.2.3:1"), "and a port"));
  CHECK(refuses(TEXT("server: a:1\nserver: b:1"), "line 2: server is set twice"));
  CHECK(refuses(TEXT("listen: 0.0.0.0:6900"), "loopback"));
  CHECK(refuses(TEXT("operator_key: 0001"), "64 hexadecimal") &&
        refuses(TEXT("operator_key: " KEY "00"), "64 hexadecimal"));
  CHECK(refuses(TEXT("game_dir: \"C:\\RO"), "closing quote") && refuses(TEXT("My settings"), "no colon"));
  CHECK(refuses(TEXT("PK\3\4\0\0"), "not a text file"));
}
