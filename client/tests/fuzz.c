#include "tests/fuzz.h"

#include <assert.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <zlib.h>

#include "connect/rewrite.h"
#include "connect/settings.h"
#include "core/fetch.h"
#include "core/world.h"

#define APPEND(buffer, literal) mc_buffer_append(buffer, literal, sizeof(literal) - 1)
#define ZEROS_8 "\0\0\0\0\0\0\0\0"
#define ZEROS_32 ZEROS_8 ZEROS_8 ZEROS_8 ZEROS_8
#define WELCOME(host) "\x81\x19\0\0\0\1" host "\0\0\0\0\0\0\0" ZEROS_8 ZEROS_8

static void answer_fetch(void *fetch, const Tunnel *tunnel, const Frame *frame, uint64_t now) {
  if (mc_fetch_answer(fetch, tunnel, frame, now)) mc_fetch_start(fetch, OBJECT_MAP, (uint8_t[HASH_SIZE]){0}, now);
}

/* The input is a series of {tunnel and action 1, pause in 20 ms 1, length 1, bytes}. */
static bool run_frames(Reader input) {
  Session session;
  Fetch fetch;
  uint64_t now = 1;
  mc_session_init(&session, (MeshAddress){{127, 0, 0, 1}, 1}, (uint8_t[SEED_SIZE]){0}, (Log){0}, now);
  mc_fetch_start(&fetch, OBJECT_MAP, (uint8_t[HASH_SIZE]){0}, now);
  session.on_object = answer_fetch;
  session.object_context = &fetch;
  mc_session_send(&session, (const uint8_t *)"login", 5);
  for (;;) {
    size_t action = (size_t)mc_read_number(&input, 1);
    now += mc_read_number(&input, 1) * 20 * MILLISECOND;
    size_t size = (size_t)mc_read_number(&input, 1);
    const uint8_t *bytes = mc_read_bytes(&input, size);
    if (!bytes) break;
    Tunnel *tunnel = &session.pool.tunnels[action % 8 % MESH_SOCKET_LIMIT];
    if (action == 0xff) mc_session_close(&session, now);
    else if (action >= 0xf0) mc_session_move(&session, action & 15);
    else if (action >= 0xe0) mc_session_send(&session, bytes, size);
    else if (tunnel->serial && action >= 0x80) mc_session_disconnected(&session, tunnel, "closed", now);
    else if (tunnel->serial && mc_session_wants_input(&session, tunnel)) {
      if (!tunnel->connected) mc_session_connected(&session, tunnel, now);
      mc_session_input(&session, tunnel, bytes, size, now);
    }
    mc_session_tick(&session, now);
    if (!session.status.direct) mc_fetch_tick(&fetch, &session, now);
    assert(session.stream.received == session.inbox.size);
  }
  bool has_resumed = session.status.resumes > 0;
  mc_session_free(&session);
  return has_resumed;
}

static void write_frames(Buffer *sample) {
  APPEND(sample, "\0\1\x1e" WELCOME("\1"));
  APPEND(sample, "\0\1\x11\x84\x0c\0\0\0" ZEROS_8 "\1\0tg");
  APPEND(sample, "\0\1\x14\x85\x0f\0\0\0\1\2\0\0\0\0\0\0\0\x7f\0\0\1\2\0");
  APPEND(sample, "\1\1\x1e" WELCOME("\2"));
  APPEND(sample, "\1\1\x28\x87\x23\0\0\0\2" ZEROS_32 "\0x");
  APPEND(sample, "\0\1\x2d\x86\x28\0\0\0" ZEROS_8 ZEROS_32);
  APPEND(sample, "\0\1\x1d\x8b\x18\0\0\0" ZEROS_8 "prontera" ZEROS_8);
  APPEND(sample, "\x80\1\0\xe0\1\1g\1\1\x05\x88\0\0\0\0");
  APPEND(sample, "\1\1\x0d\x83\x08\0\0\0\1\0\0\0\0\0\0\0");
  APPEND(sample, "\1\1\x2b\x8a\x26\0\0\0\x7f\0\0\1\3\0" ZEROS_32);
}

static bool run_world(Reader input) {
  World world;
  assert(mc_world_open(&world, input, (uint8_t[HASH_SIZE]){0}, NULL, 0) == WORLD_DAMAGED);
  if (!mc_world_parse(&world, input)) return false;
  const WorldMap *neighbours[4];
  for (size_t i = 0; i < world.map_count; i++) {
    size_t count = mc_world_neighbours(&world, &world.maps[i], neighbours, 4);
    while (count-- > 0) assert(mc_world_find_map(&world, neighbours[count]->name));
  }
  Reader files = mc_reader(mc_buffer_bytes(&world.files), world.files.size);
  for (size_t i = 0; i < world.file_count; i++) {
    WorldFile file;
    mc_world_read_file(&files, &file);
    assert(!files.failed &&
           !(file.is_safe && (file.path[0] == '/' || strstr(file.path, "/../") || !strncmp(file.path, "../", 3))));
  }
  bool has_catalogue = world.has_catalogue;
  mc_world_free(&world);
  return has_catalogue;
}

static void write_world(Buffer *sample) {
  APPEND(sample, "MW2\0" ZEROS_8 ZEROS_8 "\2\1a\2\0\2\0" ZEROS_32 "\1b\2\0\2\0" ZEROS_32);
  size_t catalogue = sample->size;
  APPEND(sample, "\4help\1\10x/./y.gr" ZEROS_8 ZEROS_32 "\1\1\2\0\1\x14\0\0\0");
  mc_buffer_number(sample, catalogue, 4);
  APPEND(sample, "MCC1");
}

/* Adds the check value, which a fuzzer cannot guess. */
static bool run_map(Reader input) {
  uint8_t cells[64] = {0}, check[HASH_SIZE];
  WorldMap map = {.width = 8, .height = 8};
  Buffer object = {0};
  mc_hash(map.address, "map/1", mc_reader((const uint8_t *)"\10\0\10\0", 4), mc_reader(cells, sizeof cells));
  mc_hash(check, "map-object/1", input, (Reader){0});
  mc_buffer_append(&object, input.next, input.left);
  mc_buffer_append(&object, check, 8);
  bool is_intact = mc_map_object_open(&map, mc_reader(mc_buffer_bytes(&object), object.size), cells);
  assert(!is_intact || sodium_is_zero(cells, sizeof cells));
  mc_buffer_free(&object);
  return is_intact;
}

static void write_map(Buffer *sample) {
  uint8_t stream[128];
  uLongf size = sizeof stream;
  compress2(stream, &size, (uint8_t[64]){0}, 64, 9);
  APPEND(sample, "\10\0\10\0");
  mc_buffer_number(sample, size, 4);
  mc_buffer_append(sample, stream, size);
}

static void redirect(void *was_called, Service service, MeshAddress *address) {
  *(bool *)was_called = true;
  address->port = (uint16_t)service;
}

/* The first byte chooses the service and the size of the reads. */
static bool run_rewrite(Reader input) {
  size_t choice = (size_t)mc_read_number(&input, 1), total = input.left;
  bool was_called = false;
  Rewriter rewriter = rewriter_new(choice & 1 ? SERVICE_CHAR : SERVICE_LOGIN, redirect, &was_called);
  Buffer out = {0};
  while (input.left > 0) {
    size_t size = (size_t)mc_min(input.left, 1 + choice / 2);
    const uint8_t *bytes = mc_read_bytes(&input, size);
    rewriter_from_server(&rewriter, bytes, size, &out);
    if (bytes[0] == 0x66) rewriter_from_game(&rewriter, bytes, size);
  }
  rewriter_finish(&rewriter, &out);
  assert(out.size == total);
  mc_buffer_free(&out);
  return was_called;
}

static void write_login(Buffer *sample) {
  APPEND(sample, "\x10\x81\0\0\x69\0\x4f\0" ZEROS_32 ZEROS_8 "\0\0\0\1\2\3\4\5\6" ZEROS_32);
}
static void write_char(Buffer *sample) {
  APPEND(sample, "\x11\1\2\3\4\x6b\0\5\0\0\x71\0\1\0\0\0prontera" ZEROS_8 "\1\2\3\4\5\6");
}

static bool run_settings(Reader input) {
  static Settings settings;
  settings_init(&settings);
  bool ok = settings_parse(&settings, input, "base");
  assert(ok ? settings.listen.ip[0] == 127 : settings.error[0] != '\0');
  return ok;
}

static void write_settings(Buffer *sample) {
  APPEND(sample,
         "\xef\xbb\xbfserver: a.example:6900 # note\r\nlisten: 127.0.0.1:1\ngame_dir: \"C:\\RO\"\noperator_key: "
         "0000000000000000000000000000000000000000000000000000000000000000\n");
}

const FuzzTarget FUZZ_TARGETS[] = {{"frames", run_frames, write_frames},
                                   {"world", run_world, write_world},
                                   {"map", run_map, write_map},
                                   {"login", run_rewrite, write_login},
                                   {"char", run_rewrite, write_char},
                                   {"settings", run_settings, write_settings},
                                   {0}};

#ifdef MESH_LIBFUZZER
static const FuzzTarget *target = FUZZ_TARGETS;

/* Without MESH_FUZZ_TARGET, lists the targets. The last argument is the corpus, which gets the target's sample. */
int LLVMFuzzerInitialize(int *count, char ***arguments) {
  const char *name = getenv("MESH_FUZZ_TARGET");
  for (; target->name && (!name || strcmp(name, target->name) != 0); target++) {
    if (!name) puts(target->name);
  }
  if (!target->name || sodium_init() < 0) exit(name ? 64 : 0);
  Buffer sample = {0};
  target->write_sample(&sample);
  if (!mc_file_store((*arguments)[*count - 1], "sample", mc_reader(mc_buffer_bytes(&sample), sample.size))) exit(73);
  mc_buffer_free(&sample);
  return 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size) {
  target->run(mc_reader(bytes, size));
  return 0;
}
#endif
