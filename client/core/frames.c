#include "core/frames.h"

#include "core/text.h"

enum { PROTOCOL_VERSION = 1, DOOR_BODY_LIMIT = 2 << 20, DATA_CHUNK = 16 * 1024 };
enum { SEND_HELLO = 1, SEND_DATA, SEND_PING, SEND_RESUME, SEND_FETCH, SEND_REPORT, SEND_BYE };

static void read_fields(Reader *body, Frame *frame) {
  switch (frame->kind) {
  case FRAME_WELCOME:
    mc_read_number(body, 1); /* A newer door still speaks the version of the hello. */
    frame->welcome.host = mc_read_number(body, 8);
    mc_read_into(body, frame->welcome.challenge, CHALLENGE_SIZE);
    break;
  case FRAME_PONG: frame->token = mc_read_number(body, 8); break;
  case FRAME_TICKET:
    frame->ticket.acknowledged = mc_read_number(body, 8);
    frame->ticket.size = (size_t)mc_read_number(body, 2);
    frame->ticket.bytes = mc_read_bytes(body, frame->ticket.size);
    if (frame->ticket.size > TICKET_LIMIT) body->failed = true;
    break;
  case FRAME_DOORS:
    frame->doors.count = (size_t)mc_min(mc_read_number(body, 1), LISTED_DOOR_LIMIT);
    for (size_t i = 0; i < frame->doors.count; i++) {
      frame->doors.list[i] = (MeshDoor){.host = mc_read_number(body, 8)};
      frame->doors.list[i].address = mc_read_address(body);
    }
    break;
  case FRAME_WORLD:
    frame->world.version = mc_read_number(body, 8);
    mc_read_into(body, frame->world.root, HASH_SIZE);
    break;
  case FRAME_OBJECT:
    frame->object.name.type = (uint8_t)mc_read_number(body, 1);
    mc_read_into(body, frame->object.name.hash, HASH_SIZE);
    frame->object.status = (uint8_t)mc_read_number(body, 1);
    break;
  case FRAME_END: frame->reason = (uint8_t)mc_read_number(body, 1); break;
  case FRAME_TRANSFER:
    frame->next_door = mc_read_address(body);
    if (body->left < TRANSFER_ADDRESS_OFFSET + 6 || body->left > MESH_TRANSFER_PACKET_LIMIT) body->failed = true;
    break;
  case FRAME_PLACE: {
    uint8_t name[sizeof frame->place.map - 1];
    frame->place.host = mc_read_number(body, 8);
    mc_read_into(body, name, sizeof name);
    mc_copy_printable(frame->place.map, name, sizeof name);
    break;
  }
  default: break;
  }
}

DecodeResult mc_frame_decode(Reader *input, Frame *frame) {
  Reader ahead = *input;
  frame->kind = (uint8_t)mc_read_number(&ahead, 1);
  size_t size = (size_t)mc_read_number(&ahead, 4);
  if (size > DOOR_BODY_LIMIT) return DECODE_MALFORMED;
  const uint8_t *body = mc_read_bytes(&ahead, size);
  if (!body) return DECODE_INCOMPLETE;
  frame->rest = mc_reader(body, size);
  read_fields(&frame->rest, frame);
  *input = ahead;
  return frame->rest.failed ? DECODE_MALFORMED : DECODE_FRAME;
}

static void begin(Buffer *out, uint8_t kind, size_t size) {
  mc_buffer_number(out, kind, 1);
  mc_buffer_number(out, size, 4);
}

void mc_write_hello(Buffer *out, const uint8_t public_key[MESH_KEY_SIZE]) {
  mc_buffer_append(out, "\xff\xffMESH\r\n", 8);
  begin(out, SEND_HELLO, 1 + MESH_KEY_SIZE);
  mc_buffer_number(out, PROTOCOL_VERSION, 1);
  mc_buffer_append(out, public_key, MESH_KEY_SIZE);
}

void mc_write_data(Buffer *out, const uint8_t *bytes, size_t size) {
  for (size_t at = 0; at < size; at += DATA_CHUNK) {
    size_t part = (size_t)mc_min(size - at, DATA_CHUNK);
    begin(out, SEND_DATA, part);
    mc_buffer_append(out, bytes + at, part);
  }
}

void mc_write_ping(Buffer *out, uint64_t token) {
  begin(out, SEND_PING, 8);
  mc_buffer_number(out, token, 8);
}

void mc_write_resume(Buffer *out, Reader ticket, const uint8_t signature[SIGNATURE_SIZE], uint64_t received,
                     Reader backlog) {
  begin(out, SEND_RESUME, 2 + ticket.left + SIGNATURE_SIZE + 8 + backlog.left);
  mc_buffer_number(out, ticket.left, 2);
  mc_buffer_append(out, ticket.next, ticket.left);
  mc_buffer_append(out, signature, SIGNATURE_SIZE);
  mc_buffer_number(out, received, 8);
  mc_buffer_append(out, backlog.next, backlog.left);
}

void mc_write_fetch(Buffer *out, const ObjectName *name) {
  begin(out, SEND_FETCH, 1 + HASH_SIZE);
  mc_buffer_number(out, name->type, 1);
  mc_buffer_append(out, name->hash, HASH_SIZE);
}

void mc_write_report(Buffer *out, const MeshStatus *status, const FileReport *files) {
  begin(out, SEND_REPORT, 25);
  mc_buffer_number(out, status->round_trip_us, 4);
  mc_buffer_number(out, status->jitter_us, 4);
  mc_buffer_number(out, status->longest_silence_ms, 4);
  mc_buffer_number(out, mc_min(status->resumes, UINT16_MAX), 2);
  mc_buffer_number(out, files->verdict, 1);
  mc_buffer_number(out, mc_min(files->differing, UINT16_MAX), 2);
  mc_buffer_number(out, files->world_version, 8);
}

void mc_write_bye(Buffer *out) { begin(out, SEND_BYE, 0); }
