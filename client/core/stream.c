#include "core/stream.h"

#include <assert.h>
#include <sodium.h>
#include <string.h>

void mc_stream_init(Stream *stream, const uint8_t seed[SEED_SIZE], uint8_t public_key[MESH_KEY_SIZE]) {
  *stream = (Stream){0};
  crypto_sign_seed_keypair(public_key, stream->secret_key, seed);
}

void mc_stream_free(Stream *stream) {
  mc_buffer_free(&stream->history);
  sodium_memzero(stream, sizeof *stream);
}

void mc_stream_record_sent(Stream *stream, const uint8_t *bytes, size_t size) {
  stream->sent += size;
  mc_buffer_append(&stream->history, bytes, size);
  if (stream->history.size > BACKLOG_LIMIT) mc_buffer_consume(&stream->history, stream->history.size - BACKLOG_LIMIT);
}

bool mc_stream_take_ticket(Stream *stream, const Frame *frame) {
  if (frame->ticket.acknowledged > stream->sent) return false;
  stream->acknowledged = frame->ticket.acknowledged;
  stream->ticket_size = frame->ticket.size;
  memcpy(stream->ticket, frame->ticket.bytes, frame->ticket.size);
  return true;
}

bool mc_stream_is_resumable(const Stream *stream) {
  return stream->ticket_size > 0 && stream->sent - stream->acknowledged <= stream->history.size;
}

void mc_stream_write_resume(const Stream *stream, const uint8_t challenge[CHALLENGE_SIZE], Buffer *out) {
  static const char domain[] = "mesh-resume/1";
  enum { DOMAIN_SIZE = sizeof domain - 1 };
  uint8_t message[DOMAIN_SIZE + CHALLENGE_SIZE + TICKET_LIMIT], signature[SIGNATURE_SIZE];
  assert(mc_stream_is_resumable(stream));
  memcpy(message, domain, DOMAIN_SIZE);
  memcpy(message + DOMAIN_SIZE, challenge, CHALLENGE_SIZE);
  memcpy(message + DOMAIN_SIZE + CHALLENGE_SIZE, stream->ticket, stream->ticket_size);
  crypto_sign_detached(signature, NULL, message, DOMAIN_SIZE + CHALLENGE_SIZE + stream->ticket_size, stream->secret_key);
  size_t backlog = (size_t)(stream->sent - stream->acknowledged);
  mc_write_resume(out, mc_reader(stream->ticket, stream->ticket_size), signature, stream->received,
                  mc_reader(mc_buffer_bytes(&stream->history) + stream->history.size - backlog, backlog));
}
