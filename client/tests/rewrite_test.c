#include <string.h>

#include "connect/rewrite.h"
#include "tests/check.h"

typedef struct {
  Buffer original, expected;
} Streams;

static void redirect(void *context, Service service, MeshAddress *address) {
  (void)context;
  *address = (MeshAddress){{127, 0, 0, (uint8_t)service}, (uint16_t)(address->port + 1)};
}

static void number(Streams *streams, uint64_t value, size_t width) {
  mc_buffer_number(&streams->original, value, width);
  mc_buffer_number(&streams->expected, value, width);
}

static void filler(Streams *streams, size_t size) {
  while (size-- > 0) number(streams, 0x71, 1);
}

static void address(Streams *streams, Service service, uint16_t port, size_t gap, size_t host_name) {
  mc_buffer_append(&streams->original, (uint8_t[]){203, 0, 113, 9}, 4);
  mc_buffer_append(&streams->expected, (uint8_t[]){127, 0, 0, (uint8_t)service}, 4);
  mc_buffer_number(&streams->original, port, 2);
  mc_buffer_number(&streams->expected, port + 1u, 2);
  filler(streams, gap);
  while (host_name-- > 0) {
    mc_buffer_number(&streams->original, 'h', 1);
    mc_buffer_number(&streams->expected, 0, 1);
  }
}

/* Feeds the stream in pieces of every size. The game speaks once, at `reply_at`. */
static void check_all_splits(Streams *streams, Service service, size_t reply_at, uint16_t unknown) {
  for (size_t piece = 1; piece <= streams->original.size; piece++) {
    Rewriter rewriter = rewriter_new(service, redirect, NULL);
    Buffer out = {0};
    for (size_t at = 0, size; at < streams->original.size; at += size) {
      size = (size_t)mc_min(piece, (at < reply_at ? reply_at : streams->original.size) - at);
      if (at == reply_at) rewriter_from_game(&rewriter, (const uint8_t *)"\x66\0\0", 3);
      rewriter_from_server(&rewriter, mc_buffer_bytes(&streams->original) + at, size, &out);
    }
    CHECK(out.size == streams->expected.size &&
          !memcmp(mc_buffer_bytes(&out), mc_buffer_bytes(&streams->expected), out.size));
    CHECK(rewriter.unknown == unknown);
    rewriter_finish(&rewriter, &out);
    mc_buffer_free(&out);
  }
  mc_buffer_free(&streams->original);
  mc_buffer_free(&streams->expected);
}

TEST(rewrites_each_char_server_of_both_formats) {
  for (int is_old = 0; is_old < 2; is_old++) {
    Streams streams = {0};
    number(&streams, 0x01dc | 20 << 16, 4);
    filler(&streams, 16);
    number(&streams, is_old ? 0x0069 : 0x0ac4, 2);
    number(&streams, is_old ? 47 + 2 * 32 : 64 + 2 * 160, 2);
    filler(&streams, is_old ? 43 : 60);
    address(&streams, SERVICE_CHAR, 6121, 26, is_old ? 0 : 128);
    address(&streams, SERVICE_CHAR, 6122, 26, is_old ? 0 : 128);
    check_all_splits(&streams, SERVICE_LOGIN, 0, 0);
  }
}

static void map_server(Streams *streams, bool is_old) {
  number(streams, is_old ? 0x0071 : 0x0ac5, 2);
  filler(streams, 20);
  address(streams, SERVICE_MAP, 5121, 0, is_old ? 0 : 128);
}

TEST(rewrites_the_map_address_but_not_a_character_that_resembles_it) {
  static const char character[] = "\x71\0\0\0\0\0prontera.gat\0\0\0\0\1\2\3\4\5\6";
  for (int is_old = 0; is_old < 2; is_old++) {
    Streams streams = {0};
    number(&streams, 0x0ac5, 4);
    number(&streams, 0x006b | (4 + sizeof character) << 16, 4);
    for (size_t i = 0; i < sizeof character; i++) number(&streams, (uint8_t)character[i], 1);
    number(&streams, 0x09a0 | 5 << 16, 6);
    if (is_old) number(&streams, 15, 4);
    number(&streams, 0x08b9, 2);
    filler(&streams, 10);
    map_server(&streams, is_old);
    check_all_splits(&streams, SERVICE_CHAR, 0, 0);
  }
}

TEST(recovers_after_a_packet_of_unknown_length) {
  for (uint16_t id = 0x006d; id != 0; id = id == 0x006d ? 0x4753 : 0) {
    Streams streams = {0};
    number(&streams, 2000001, 4);
    number(&streams, id, 2);
    filler(&streams, 147);
    map_server(&streams, false);
    check_all_splits(&streams, SERVICE_CHAR, 153, id == 0x006d ? 0 : id);
  }
}
