/* What a resume needs: the session's key, its ticket and the position of the game bytes in both directions. */
#ifndef MC_STREAM_H
#define MC_STREAM_H

#include "core/frames.h"

enum { BACKLOG_LIMIT = 64 * 1024, SEED_SIZE = 32 };

typedef struct {
  uint8_t secret_key[64];
  uint8_t ticket[TICKET_LIMIT];
  size_t ticket_size;
  uint64_t sent, received, acknowledged;
  Buffer history; /* The last BACKLOG_LIMIT bytes sent */
} Stream;

void mc_stream_init(Stream *stream, const uint8_t seed[SEED_SIZE], uint8_t public_key[MESH_KEY_SIZE]);
void mc_stream_free(Stream *stream);
void mc_stream_record_sent(Stream *stream, const uint8_t *bytes, size_t size);
/* Returns false if the ticket acknowledges bytes that were never sent. */
bool mc_stream_take_ticket(Stream *stream, const Frame *frame);
bool mc_stream_is_resumable(const Stream *stream);
void mc_stream_write_resume(const Stream *stream, const uint8_t challenge[CHALLENGE_SIZE], Buffer *out);

#endif
