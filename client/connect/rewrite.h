/* Finds the addresses that the login-server and the char-server give the game, and replaces them. No I/O. */
#ifndef CONNECT_REWRITE_H
#define CONNECT_REWRITE_H

#include "core/bytes.h"

typedef enum { SERVICE_LOGIN, SERVICE_CHAR, SERVICE_MAP } Service;

/* Replaces `address` with the local one that leads there, or leaves it. */
typedef void (*Redirect)(void *context, Service service, MeshAddress *address);

typedef struct {
  Service service;
  Redirect redirect;
  void *context;
  Buffer held;      /* The start of a packet */
  size_t passing;   /* Bytes that remain of a packet without an address */
  bool is_lost;     /* A packet of unknown length hides where the next one starts. */
  bool was_lost;
  uint16_t unknown; /* The first packet that rAthena does not send, or 0 */
} Rewriter;

Rewriter rewriter_new(Service service, Redirect redirect, void *context);
void rewriter_from_server(Rewriter *rewriter, const uint8_t *bytes, size_t size, Buffer *out);
void rewriter_from_game(Rewriter *rewriter, const uint8_t *bytes, size_t size);
/* Passes on an incomplete packet, and frees the rewriter's memory. */
void rewriter_finish(Rewriter *rewriter, Buffer *out);

#endif
