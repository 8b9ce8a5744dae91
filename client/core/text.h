/* Messages for the player, and addresses as text. */
#ifndef MC_TEXT_H
#define MC_TEXT_H

#include <inttypes.h>

#include "meshclient.h"

#if defined(__MINGW32__)
#define MC_PRINTF(at) __attribute__((format(gnu_printf, at, at + 1)))
#elif defined(__GNUC__)
#define MC_PRINTF(at) __attribute__((format(printf, at, at + 1)))
#else
#define MC_PRINTF(at)
#endif

#define MC_HOST "%016" PRIx64

typedef struct {
  MeshLog write;
  void *context;
} Log;

typedef struct {
  char text[22];
} AddressText;

void mc_log(const Log *log, MeshLevel level, const char *format, ...) MC_PRINTF(3);
AddressText mc_address_text(MeshAddress address);
/* Reads up to five digits that end the text. */
bool mc_parse_port(const char *text, uint16_t *port);
/* The length of the well-formed UTF-8 character at `bytes`, or 0. */
size_t mc_utf8_length(const uint8_t *bytes, size_t size);
/* Copies text up to its first zero into size + 1 bytes. Control characters and malformed UTF-8 become '?', so that
 * text from the network cannot command a terminal. */
void mc_copy_printable(char *to, const uint8_t *bytes, size_t size);

#endif
