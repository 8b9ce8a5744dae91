#include "connect/rewrite.h"

#include <string.h>

enum { VARIABLE = 0, CHAR_CREATED = 0x006d, SELECT_CHAR = 0x0066, LOWEST_PACKET = 0x0064, HOST_NAME_SIZE = 128 };

typedef struct {
  Service from;
  uint16_t id;
  size_t size;
  /* The offset of the first address, the distance between addresses, and from an address to its host name. */
  size_t address, stride, host_name;
} Packet;

#define LOGIN(...) {.from = SERVICE_LOGIN, .id = __VA_ARGS__}
#define CHAR(...) {.from = SERVICE_CHAR, .id = __VA_ARGS__}

/* Searching for the bytes of 0071 would not do: a character with 113 DEX has them in front of its map's name. */
static const Packet PACKETS[] = {
    LOGIN(0x0069, VARIABLE, 47, 32), LOGIN(0x0ac4, VARIABLE, 64, 160, 32),
    LOGIN(0x006a, 23),      LOGIN(0x0081, 3),       LOGIN(0x01dc, VARIABLE), LOGIN(0x083e, 26), LOGIN(0x0ae3, VARIABLE),
    CHAR(0x0071, 28, 22, 6), CHAR(0x0ac5, 156, 22, 134, 6),
    CHAR(0x006b, VARIABLE), CHAR(0x006c, 3),        CHAR(0x006e, 3),         CHAR(0x006f, 2),   CHAR(0x0070, 3),
    CHAR(0x0081, 3),        CHAR(0x0187, 6),        CHAR(0x020d, VARIABLE),  CHAR(0x028e, 4),   CHAR(0x0290, 4),
    CHAR(0x0828, 14),       CHAR(0x082a, 10),       CHAR(0x082c, 10),        CHAR(0x082d, VARIABLE),
    CHAR(0x0840, VARIABLE), CHAR(0x08b9, 12),       CHAR(0x08d5, VARIABLE),  CHAR(0x08fd, 6),   CHAR(0x099d, VARIABLE),
    CHAR(0x09a0, 6),        CHAR(0x0b6f, 177),      CHAR(0x0b70, VARIABLE),  CHAR(0x0b72, VARIABLE),
};

Rewriter rewriter_new(Service service, Redirect redirect, void *context) {
  /* The char-server starts with the bare account id. */
  return (Rewriter){.service = service, .redirect = redirect, .context = context, .passing = service == SERVICE_CHAR ? 4 : 0};
}

static const Packet *find_packet(Service service, uint16_t id) {
  /* Some versions of 09a0 end with a 4-byte count of slots, which is smaller than any packet's id. */
  static const Packet slot_count = CHAR(0, 4);
  for (size_t i = 0; i < sizeof PACKETS / sizeof *PACKETS; i++) {
    if (PACKETS[i].from == service && PACKETS[i].id == id) return &PACKETS[i];
  }
  return service == SERVICE_CHAR && id < LOWEST_PACKET ? &slot_count : NULL;
}

static void replace_addresses(const Rewriter *rewriter, const Packet *packet, uint8_t *bytes, size_t size) {
  for (size_t at = packet->address; at + packet->stride <= size; at += packet->stride) {
    Reader reader = mc_reader(bytes + at, 6);
    MeshAddress original = mc_read_address(&reader), address = original;
    if (!mc_address_is_usable(address)) continue;
    rewriter->redirect(rewriter->context, packet->from == SERVICE_LOGIN ? SERVICE_CHAR : SERVICE_MAP, &address);
    mc_put_address(bytes + at, address);
    /* A host name would take precedence over the address. */
    if (packet->host_name && !mc_same_address(address, original)) memset(bytes + at + packet->host_name, 0, HOST_NAME_SIZE);
  }
}

/* Sets `passing` or `is_lost` for the packet that `held` starts with. Returns false if it needs more bytes. */
static bool begin_packet(Rewriter *rewriter) {
  Reader header = mc_reader(mc_buffer_bytes(&rewriter->held), rewriter->held.size);
  uint16_t id = (uint16_t)mc_read_number(&header, 2);
  const Packet *packet = find_packet(rewriter->service, id);
  size_t size = !packet ? 0 : packet->size == VARIABLE ? (size_t)mc_read_number(&header, 2) : packet->size;
  if (header.failed) return false;
  if (!packet || (packet->size == VARIABLE && size < 4)) {
    /* The size of 006d depends on the client's version. */
    if (!rewriter->was_lost && id != CHAR_CREATED) rewriter->unknown = id;
    rewriter->is_lost = rewriter->was_lost = true;
    return true;
  }
  if (packet->address) {
    if (rewriter->held.size < size) return false;
    replace_addresses(rewriter, packet, mc_buffer_bytes(&rewriter->held), size);
  }
  rewriter->passing = size;
  return true;
}

void rewriter_from_server(Rewriter *rewriter, const uint8_t *bytes, size_t size, Buffer *out) {
  Buffer *held = &rewriter->held;
  mc_buffer_append(held, bytes, size);
  out->failed |= held->failed;
  while (held->size > 0 && (rewriter->is_lost || rewriter->passing > 0 || begin_packet(rewriter))) {
    size_t count = rewriter->is_lost ? held->size : (size_t)mc_min(held->size, rewriter->passing);
    if (!rewriter->is_lost) rewriter->passing -= count;
    mc_buffer_append(out, mc_buffer_bytes(held), count);
    mc_buffer_consume(held, count);
  }
}

/* Both protocols alternate between request and reply, so the server's next byte starts a packet. A keep-alive can make
 * that guess wrong; the choice of a character then corrects it. */
void rewriter_from_game(Rewriter *rewriter, const uint8_t *bytes, size_t size) {
  if (rewriter->was_lost && size >= 2 && bytes[0] == SELECT_CHAR && bytes[1] == 0) rewriter->passing = rewriter->held.size;
  rewriter->is_lost = false;
}

void rewriter_finish(Rewriter *rewriter, Buffer *out) {
  mc_buffer_append(out, mc_buffer_bytes(&rewriter->held), rewriter->held.size);
  mc_buffer_free(&rewriter->held);
}
